//! Decides what counts as one word beyond letters: emoji, and codes that people write in groups.
//! Search and rules both ask here, so they agree. All texts here are folded.
//!
//! One customer writes `DE89 3704 0044 0532 0130 00`, and another `DE89370400440532013000`. The
//! same happens to phone, order and tracking numbers. A *group* is a run with a digit, or a short
//! run of letters such as `ABNA` or `ORD`. Groups with only separators between them form a *chain*,
//! and a *code* is a row of a chain's groups without the separators. A text does not show where
//! its code begins and ends, as in `to NL91 ABNA 0417 1643 00 for`, so it has every likely row.

use std::ops::{Range, RangeInclusive};

/// The longest IBAN has 34 characters.
const CODE_CHARS: RangeInclusive<usize> = 5..=34;
const MIN_CODE_DIGITS: usize = 2;
/// More letters are a word of the sentence.
const MAX_LETTERS_IN_GROUP: usize = 4;
const MAX_GROUPS_IN_CODE: usize = 12;
/// As in ` / `.
const MAX_SEPARATOR_CHARS: usize = 3;
/// Fewer digits after a full stop are decimals: `100.00` is not `10000`.
const MIN_CHARS_AFTER_STOP: usize = 3;

/// Whether a word goes on with this character. Scripts without lower case have no such words.
pub fn continues_word(c: char) -> bool {
    c.is_lowercase() || c.is_numeric()
}

/// The places of the emoji. A skin tone does not count, and a flag has two characters.
pub fn find_emoji(text: &[char]) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(c) = text.get(at) {
        let end = match c {
            '\u{1f3fb}'..='\u{1f3ff}' => at,
            '\u{1f1e6}'..='\u{1f1ff}' => match text.get(at + 1) {
                Some('\u{1f1e6}'..='\u{1f1ff}') => at + 2,
                _ => at + 1,
            },
            '\u{2300}'..='\u{23ff}'
            | '\u{2600}'..='\u{27bf}'
            | '\u{2b00}'..='\u{2bff}'
            | '\u{1f000}'..='\u{1faff}' => at + 1,
            _ => at,
        };
        if end > at {
            found.push(at..end);
        }
        at = end.max(at + 1);
    }
    found
}

struct CodeGroup {
    places: Range<usize>,
    digits: usize,
}

fn find_chains(text: &[char]) -> Vec<Vec<CodeGroup>> {
    let mut chains: Vec<Vec<CodeGroup>> = Vec::new();
    let mut end = 0;
    for run in text.chunk_by(|a, b| continues_word(*a) == continues_word(*b)) {
        let start = end;
        end += run.len();
        let digits = run.iter().filter(|c| c.is_ascii_digit()).count();
        if !continues_word(run[0]) || digits == 0 && run.len() > MAX_LETTERS_IN_GROUP {
            continue;
        }

        let group = CodeGroup { places: start..end, digits };
        let continues = |chain: &[CodeGroup]| {
            chain.last().is_some_and(|previous| are_neighbours(text, previous, &group))
        };
        if !chains.last().is_some_and(|chain| continues(chain)) {
            // Most chains are a short word of the sentence.
            chains.pop_if(|chain| chain.iter().all(|group| group.digits == 0));
            chains.push(Vec::new());
        }
        if let Some(chain) = chains.last_mut() {
            chain.push(group);
        }
    }
    chains
}

fn are_neighbours(text: &[char], first: &CodeGroup, second: &CodeGroup) -> bool {
    if first.digits == 0 && second.digits == 0 {
        return false;
    }
    let gap = &text[first.places.end..second.places.start];
    if gap == ['.'] {
        return second.places.len() >= MIN_CHARS_AFTER_STOP;
    }
    let is_separator =
        |c: &char| matches!(c, ' ' | '-' | '/' | '(' | ')' | '\u{2010}'..='\u{2013}');
    gap.len() <= MAX_SEPARATOR_CHARS && gap.iter().all(is_separator)
}

/// `None` if the groups are too few, too many, or mostly letters.
fn join_groups(text: &[char], groups: &[CodeGroup]) -> Option<String> {
    let length: usize = groups.iter().map(|group| group.places.len()).sum();
    let digits: usize = groups.iter().map(|group| group.digits).sum();
    if !CODE_CHARS.contains(&length) || digits < MIN_CODE_DIGITS {
        return None;
    }
    Some(groups.iter().flat_map(|group| &text[group.places.clone()]).collect())
}

fn span_of(groups: &[CodeGroup]) -> Range<usize> {
    groups[0].places.start..groups[groups.len() - 1].places.end
}

/// Calls `found` with each code that the text may mean, and with its places.
pub fn for_each_code(text: &[char], mut found: impl FnMut(&str, Range<usize>)) {
    let is_number = |group: &CodeGroup| group.digits == group.places.len();
    for chain in find_chains(text) {
        for first in 0..chain.len() {
            // A number after a number counts only by itself, so that a table does not fill an index.
            let follows_number = first > 0 && chain[first - 1..=first].iter().all(is_number);
            let max_groups = if follows_number { 1 } else { MAX_GROUPS_IN_CODE };
            for end in first + 1..=chain.len().min(first + max_groups) {
                if let Some(code) = join_groups(text, &chain[first..end]) {
                    found(&code, span_of(&chain[first..end]));
                }
            }
        }
    }
}

/// The code without its separators, if the phrase has no other word.
pub fn read_as_code(phrase: &str) -> Option<String> {
    if !phrase.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let text = Vec::from_iter(phrase.chars());
    let code = join_groups(&text, find_chains(&text).first()?)?;
    let is_whole = phrase.chars().filter(|c| !" -/().+#‐‒–".contains(*c)).eq(code.chars());
    if is_whole { Some(code) } else { None }
}

/// Writes a search again with each chain as one word, unless that changes nothing. Letters at an
/// end of a chain may belong to it (`RR 1234 5678 9 DE`) or not (`iban DE89 3704 …`), so there are
/// up to four results.
pub fn join_searched_codes(search: &[char]) -> Vec<String> {
    let chains = find_chains(search);
    let mut spellings = Vec::new();
    for (skips_first, skips_last) in [(false, false), (true, false), (false, true), (true, true)] {
        let mut spelling = String::new();
        let mut end = 0;
        for chain in &chains {
            let mut groups = chain.as_slice();
            if skips_first && groups.len() > 1 && groups[0].digits == 0 {
                groups = &groups[1..];
            }
            if skips_last && groups.len() > 1 && groups[groups.len() - 1].digits == 0 {
                groups = &groups[..groups.len() - 1];
            }
            if groups.len() > 1
                && let Some(code) = join_groups(search, groups)
            {
                spelling.extend(&search[end..span_of(groups).start]);
                spelling.push_str(&code);
                end = span_of(groups).end;
            }
        }
        spelling.extend(&search[end..]);
        if end > 0 && !spellings.contains(&spelling) {
            spellings.push(spelling);
        }
    }
    spellings
}
