//! Switches off the parts of Markdown that a message cannot show, such as headings, so that their
//! signs stay in the text: `# 12 is missing` keeps its `#`, and `[1]: see-page-4` is not taken for
//! the definition of a link.
//!
//! A backslash would do that too, but it would show inside code. So we put a guard beside each such
//! sign, which is a character that no text has, and remove it from everything that the parser
//! returns. `services/web/src/ui/text/literal-signs.ts` has the same rules and the same test cases.

/// Unicode reserves this code point for use inside programs.
pub(super) const GUARD: char = '\u{fdd0}';

pub(super) fn guard_unused_syntax(markdown: &str) -> String {
    let markdown = markdown.replace("\r\n", "\n");
    let lines = Vec::from_iter(markdown.split(['\n', '\r']));
    // A single line with an asterisk is a footnote, and no list.
    let has_footnote = lines.iter().filter(|line| line.trim_start().starts_with("* ")).count() == 1;

    let mut guarded = Vec::<String>::new();
    for line in lines {
        let is_in_quote = guarded.last().is_some_and(|above| above.starts_with('>'));
        let begins_with_sign =
            has_footnote && line.starts_with("* ") || !is_in_quote && is_comparison(line);
        let block_at = if begins_with_sign { Some(0) } else { find_unused_block(line) };
        guarded.push(guard_line(line, block_at));
    }
    guarded.join("\n")
}

/// Such as `> 5 kg costs more`.
fn is_comparison(line: &str) -> bool {
    let begins_figure = |c: char| c.is_ascii_digit() || "$€£¥".contains(c);
    line.strip_prefix("> ").is_some_and(|rest| rest.starts_with(begins_figure))
}

/// The place, after the marks of lists and quotes, at which a heading, a dividing line, a block of
/// HTML or another unused form would begin.
fn find_unused_block(line: &str) -> Option<usize> {
    let only_signs_from = line.trim_end_matches(['-', '=', '_', '*', ' ', '\t']).len();
    let mut rest = line;
    loop {
        rest = rest.trim_start_matches([' ', '\t']);
        let at = line.len() - rest.len();
        let after_digits = rest.trim_start_matches(|c: char| c.is_ascii_digit());
        let has_number = after_digits.len() < rest.len();
        let quoted = rest.strip_prefix('>');
        if rest.starts_with(['#', '+', '<'])
            || rest.starts_with("~~~")
            || has_number && after_digits.starts_with(')')
            || quoted.is_some_and(|text| text.starts_with(|c: char| !" \t>".contains(c)))
            || !rest.is_empty() && at >= only_signs_from
        {
            return Some(at);
        }

        let item =
            if has_number { after_digits.strip_prefix('.') } else { rest.strip_prefix(['-', '*']) };
        rest = quoted.or(item.filter(|text| text.starts_with([' ', '\t'])))?;
    }
}

fn guard_line(line: &str, block_at: Option<usize>) -> String {
    let mut guarded = String::new();
    for (at, sign) in line.char_indices() {
        let after = &line[at + sign.len_utf8()..];
        let begins_syntax = match sign {
            // The definition of a link.
            ']' => after.starts_with(':'),
            // A character reference such as `&copy;`.
            '&' => after.starts_with(|c: char| c == '#' || c.is_ascii_alphabetic()),
            // The link after "Thanks!" is no picture.
            '!' => after.starts_with('[') && line[..at].ends_with(|c: char| !" \t[".contains(c)),
            // A forced line break.
            '\\' => after.is_empty(),
            _ => false,
        };
        guarded.extend((block_at == Some(at)).then_some(GUARD));
        guarded.push(sign);
        guarded.extend(begins_syntax.then_some(GUARD));
    }
    guarded
}
