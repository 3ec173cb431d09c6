//! Checks a model's own words against the texts from which they may come. It compares letters and
//! must never be trusted with meaning: a paraphrase or a wrong "yes" passes.

use crate::knowledge::articles::find_addresses;
use frontdesk_conversation::content::text::{fold_words, is_unspaced};
use serde_json::Value;
use std::collections::BTreeSet;

/// About five words, or eight Chinese characters.
const QUOTE_BYTES: usize = 24;
/// Codes of countries, currencies and airports, which a model derives from their names.
const MAX_DERIVED_CODE_BYTES: usize = 3;

/// Whether each number and each address in `text` stands in `source`.
pub fn is_backed_by_source(text: &str, source: &str) -> bool {
    has_only_numbers_of(text, source) && has_only_links_of(text, source)
}

pub fn has_only_numbers_of(text: &str, source: &str) -> bool {
    find_numbers(text).is_subset(&find_numbers(source))
}

pub fn has_only_links_of(text: &str, source: &str) -> bool {
    // Markdown can hide an address behind escapes and entities.
    find_addresses(text).iter().all(|address| source.contains(address.as_str()))
        && find_links(text).is_subset(&find_links(source))
}

/// Numbers, one short code and the letters inside a time need no source.
pub(super) fn has_only_words_of(text: &str, folded_source: &str) -> bool {
    let is_code = |word: &str| {
        word.len() <= MAX_DERIVED_CODE_BYTES && word.bytes().all(|byte| byte.is_ascii_uppercase())
    };
    let words =
        text.split(|c: char| !c.is_alphabetic()).filter(|word| !matches!(*word, "" | "T" | "Z"));
    let mut foreign = words.filter(|word| !has_whole_word(folded_source, &fold_words(word)));
    foreign.next().is_none_or(is_code) && foreign.next().is_none()
}

/// With parts of words, a model could spell anything.
fn has_whole_word(source: &str, word: &str) -> bool {
    let joins = |letter: char| letter.is_alphabetic() && !is_unspaced(letter);
    source.match_indices(word).any(|(start, _)| {
        word.contains(is_unspaced)
            || !(source[..start].ends_with(joins)
                || source[start + word.len()..].starts_with(joins))
    })
}

/// Whether `text` has a run of words, or a code such as a voucher's, that only `secret` has.
pub(super) fn quotes_secret(text: &str, secret: &str, known: &str) -> bool {
    let said = keep_letters_and_digits(text);
    let known = keep_letters_and_digits(known);
    let is_code =
        |word: &&str| word.len() > 4 && word.bytes().skip(1).any(|byte| !byte.is_ascii_lowercase());
    let codes = secret.split(|c: char| !c.is_ascii_alphanumeric()).filter(is_code);
    if codes.map(fold_words).any(|code| said.contains(&code) && !known.contains(&code)) {
        return true;
    }

    let secret = keep_letters_and_digits(secret);
    let said_runs: BTreeSet<&[u8]> = said.as_bytes().windows(QUOTE_BYTES).collect();
    let mut quoted: BTreeSet<&[u8]> =
        secret.as_bytes().windows(QUOTE_BYTES).filter(|run| said_runs.contains(run)).collect();
    for run in known.as_bytes().windows(QUOTE_BYTES) {
        quoted.remove(run);
    }
    !quoted.is_empty()
}

/// The names of all members, and all texts and numbers, at any depth.
#[derive(Default)]
pub(super) struct JsonWords {
    pub(super) names: Vec<String>,
    pub(super) values: Vec<String>,
}

impl JsonWords {
    pub(super) fn add_json(&mut self, json: &Value) {
        match json {
            Value::Object(members) => {
                self.names.extend(members.keys().cloned());
                members.values().for_each(|member| self.add_json(member));
            }
            Value::Array(items) => items.iter().for_each(|item| self.add_json(item)),
            Value::String(text) => self.values.push(text.clone()),
            Value::Number(number) => self.values.push(number.to_string()),
            Value::Bool(_) | Value::Null => {}
        }
    }
}

/// Spaces, signs and accents would otherwise disguise a quote.
fn keep_letters_and_digits(text: &str) -> String {
    let mut folded = fold_words(text);
    folded.retain(char::is_alphanumeric);
    folded
}

fn find_numbers(text: &str) -> BTreeSet<String> {
    let folded = fold_words(text);
    let numbers = folded.split(|c: char| !c.is_numeric() && !".,".contains(c));
    let numbers = numbers.map(|number| number.trim_matches(['.', ',']).replace(',', "."));
    numbers
        .filter(|number| !number.is_empty())
        .flat_map(|number| normalize_number(&number))
        .collect()
}

/// A look-up returns `2027-01-05` and `49.9`, but people write "5 January", "05.01.2027" and "49.90".
fn normalize_number(number: &str) -> Vec<String> {
    let unpad = |digits: &str| {
        digits.strip_prefix('0').filter(|rest| rest.len() == 1).unwrap_or(digits).to_owned()
    };
    match *Vec::from_iter(number.split('.')) {
        [day, month, year] if year.len() == 4 => vec![unpad(day), unpad(month), year.into()],
        // Three digits may be thousands, so their zeros count.
        [_, cents] if cents.len() <= 2 => {
            vec![number.trim_end_matches('0').trim_end_matches('.').into()]
        }
        _ => vec![unpad(number)],
    }
}

fn find_links(text: &str) -> BTreeSet<String> {
    // Folding would make `shöp.example` equal to `shop.example`.
    let text = text.to_lowercase().replace('．', ".");
    let words = text.split(|c: char| c.is_whitespace() || "()[]<>\",。，（）".contains(c));
    let words = words.map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()));
    let is_domain_part = |part: &str| part.chars().take_while(|c| c.is_alphabetic()).count() > 1;
    let is_link = |word: &&str| word.contains("://") || word.split('.').skip(1).any(is_domain_part);
    words.filter(is_link).map(String::from).collect()
}
