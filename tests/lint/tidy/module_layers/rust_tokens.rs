//! Splits Rust source into words and signs, without comments, literals and test-only code.

#[derive(Clone, Copy)]
pub(super) struct Token<'a> {
    pub text: &'a str,
    pub line: usize,
}

pub(super) fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

pub(super) fn starts_with(tokens: &[Token], texts: &[&str]) -> bool {
    tokens.iter().map(|token| token.text).take(texts.len()).eq(texts.iter().copied())
}

pub(super) fn product_tokens(source: &str) -> Vec<Token<'_>> {
    let all = split_into_tokens(source);
    let mut rest = all.as_slice();
    let mut kept = Vec::new();

    while let Some(token) = rest.first() {
        if starts_with(rest, &["#", "[", "cfg", "(", "test", ")"]) {
            rest = &rest[item_length(rest)..];
        } else {
            kept.push(*token);
            rest = &rest[1..];
        }
    }
    kept
}

/// The number of tokens in the item, statement or field with which `tokens` begins.
pub(super) fn item_length(tokens: &[Token]) -> usize {
    let mut depth = 0;
    let mut ends_at_comma = true;

    for (index, token) in tokens.iter().enumerate() {
        match (token.text, depth) {
            ("fn" | "impl" | "struct" | "enum" | "type" | "const", 0) => ends_at_comma = false,
            (",", 0) if ends_at_comma => return index + 1,
            (";", 0) | ("}", 1) => return index + 1,
            (")" | "]" | "}", 0) => return index,
            ("(" | "[" | "{", _) => depth += 1,
            (")" | "]" | "}", _) => depth -= 1,
            _ => {}
        }
    }
    tokens.len()
}

fn split_into_tokens(mut rest: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut line = 1;

    while let Some(first) = rest.chars().next() {
        let skipped = comment_or_literal_length(rest);
        let length = match skipped {
            Some(length) => length,
            None if is_word_char(first) => rest.find(|c| !is_word_char(c)).unwrap_or(rest.len()),
            None if matches!(
                rest.as_bytes(),
                [b':', b':', ..] | [b'-', b'>', ..] | [b'.', b'.', ..]
            ) =>
            {
                2
            }
            None => first.len_utf8(),
        };

        let (text, after) = rest.split_at(length);
        if skipped.is_none() && !first.is_whitespace() {
            tokens.push(Token { text, line });
        }
        line += text.bytes().filter(|byte| *byte == b'\n').count();
        rest = after;
    }
    tokens
}

fn comment_or_literal_length(text: &str) -> Option<usize> {
    let up_to = |start: usize, end: &str| Some(start + text[start..].find(end)? + end.len());

    match text.as_bytes() {
        [b'/', b'/', ..] => up_to(2, "\n").or(Some(text.len())),
        [b'/', b'*', ..] => up_to(2, "*/"),
        [b'\'', b'\\', ..] => up_to(3, "'"),
        [b'\'', ..] if text.chars().nth(2) == Some('\'') => up_to(1, "'"),
        [b'"', ..] => {
            let mut end = 1;
            while *text.as_bytes().get(end)? != b'"' {
                end += if text.as_bytes()[end] == b'\\' { 2 } else { 1 };
            }
            Some(end + 1)
        }
        [b'r', b'"' | b'#', ..] | [b'b', b'r', b'"' | b'#', ..] => {
            let content = text.trim_start_matches(['b', 'r']).trim_start_matches('#');
            let start = text.len() - content.strip_prefix('"')?.len();
            up_to(start, &format!("\"{}", text[..start].trim_matches(['b', 'r', '"'])))
        }
        _ => None,
    }
}
