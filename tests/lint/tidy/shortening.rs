//! Checks that no code cuts a user's text or list without saying what becomes of the rest.

use crate::{RepositoryFile, assert_no_violations, read_files_with_endings, read_repository_file};
use std::collections::BTreeSet;

const LIST_CUTS_PATH: &str = "tests/lint/tidy/list_cuts.txt";
/// These files cut at a border of characters for another reason than a limit.
const FILES_THAT_DIVIDE_TEXTS: [&str; 5] = [
    "services/lib/core/src/shortened.rs",
    // It splits a reply into several messages.
    "services/lib/desk-core/src/channels/messengers/limits.rs",
    // An excerpt lacks its beginning too, and shows both ellipses.
    "services/lib/desk-core/src/conversations/search/excerpt.rs",
    // It hands a page to the parser piece by piece.
    "services/courier/src/knowledge/websites/parsing.rs",
    // Its crate does not depend on the core, and a model reads only the beginning of a text anyway.
    "services/lib/embeddings/src/encoder.rs",
];

/// The product's code without its tests, and without white space, because a call may span lines.
fn read_product_code(endings: &[&str]) -> Vec<RepositoryFile> {
    let mut files = read_files_with_endings(endings);
    files.retain(|file| file.path.starts_with("services/") || file.path.starts_with("proto/src/"));
    let is_test = |path: &str| ["test", "/examples/", "/fuzz"].iter().any(|it| path.contains(it));
    files.retain(|file| !is_test(&file.path));
    for file in &mut files {
        let code = file.text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        file.text = code.split_whitespace().collect();
    }
    files
}

#[test]
fn texts_are_cut_only_by_shortened() {
    let mut violations = Vec::new();
    for file in read_product_code(&[".rs"]) {
        for call in ["floor_char_boundary(", "chars().take(MAX_", "chars().take(max_"] {
            if file.text.contains(call) && !FILES_THAT_DIVIDE_TEXTS.contains(&file.path.as_str()) {
                violations.push(format!("{}: {call}", file.path));
            }
        }
    }
    assert_no_violations("reject with a `SizeLimit`, or cut with `Shortened`", violations);
}

#[test]
fn each_cut_at_a_limit_has_a_reason() {
    let mut cuts = BTreeSet::new();
    for file in read_product_code(&[".rs", ".ts", ".tsx"]) {
        for call in [".take(MAX_", ".truncate(MAX_", ".slice(0,MAX_", ".slice(-MAX_"] {
            for rest in file.text.split(call).skip(1) {
                let is_in_name = |c: &char| c.is_ascii_uppercase() || *c == '_';
                let name = String::from_iter(rest.chars().take_while(is_in_name));
                cuts.insert(format!("{} MAX_{name}", file.path.trim_start_matches("services/")));
            }
        }
    }

    let list = read_repository_file(LIST_CUTS_PATH).unwrap().text;
    let entries = list.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let listed = BTreeSet::from_iter(entries.map(str::to_owned));
    let new = cuts.difference(&listed).map(|cut| format!("new: {cut}"));
    let gone = listed.difference(&cuts).map(|cut| format!("gone: {cut}"));
    assert_no_violations(
        &format!("cut a user's list with `Shortened`, and name any other cut in {LIST_CUTS_PATH}"),
        new.chain(gone).collect(),
    );
}
