//! Checks that each claim about security and privacy names its tests, and that these tests exist.
//!
//! Each `.txt` file in this folder begins with the path of a page. Every paragraph, list item and
//! table row of that page needs a line `ITS FIRST WORDS => TEST; TEST`. A line for a heading covers
//! its section. A `-` stands for the tests of a text that promises nothing, such as advice.

use crate::{assert_no_violations, read_files_with_endings, read_repository_file};
use std::collections::HashSet;

const LISTS_FOLDER: &str = "tests/lint/tidy/claims/";
const NO_PROMISE: &str = "-";

struct Claim<'a> {
    heading: &'a str,
    first_line: &'a str,
}

impl Claim<'_> {
    fn is_named_by(&self, words: &str) -> bool {
        self.heading == words || self.first_line.starts_with(words)
    }
}

/// The text after the mark of a list item or a table row.
fn strip_item_mark(line: &str) -> Option<&str> {
    let numbered = line.split_once(". ").filter(|(number, _)| number.parse::<u8>().is_ok());
    line.strip_prefix("- ").or(line.strip_prefix("| ")).or(numbered.map(|(_, text)| text))
}

/// Leaves out code and the heads of tables.
fn find_claims(markdown: &str) -> Vec<Claim<'_>> {
    let mut claims = Vec::new();
    let mut heading = "";
    let mut is_code = false;
    let mut follows_gap = true;
    for line in markdown.lines().map(str::trim) {
        if line.starts_with("```") {
            is_code = !is_code;
        } else if is_code {
            continue;
        } else if line.starts_with('#') {
            heading = line;
        } else if line.starts_with("|-") {
            claims.pop();
        } else if let Some(first_line) = strip_item_mark(line) {
            claims.push(Claim { heading, first_line });
        } else if follows_gap && !line.is_empty() {
            claims.push(Claim { heading, first_line: line });
        }
        follows_gap = line.is_empty();
    }
    claims
}

/// A function of Rust or Python, or the title of a test in JavaScript.
fn find_test_name(line: &str) -> Option<&str> {
    let line = line.trim_start().trim_start_matches("pub ").trim_start_matches("async ");
    let forms = [("fn ", '('), ("def ", '('), ("test(\"", '"'), ("it(\"", '"')];
    forms.into_iter().find_map(|(start, end)| Some(line.strip_prefix(start)?.split_once(end)?.0))
}

fn find_violations(page: &str, list: &str, tests: &HashSet<&str>) -> Vec<String> {
    let claims = find_claims(page);
    let entries = Vec::from_iter(list.lines().filter_map(|line| line.split_once(" => ")));

    let mut violations = Vec::new();
    for claim in &claims {
        if !entries.iter().any(|(words, _)| claim.is_named_by(words)) {
            violations.push(format!("no test is listed for: {}", claim.first_line));
        }
    }
    for (words, names) in entries {
        if !claims.iter().any(|claim| claim.is_named_by(words)) {
            violations.push(format!("no claim begins with: {words}"));
        }
        let unknown = names.split("; ").filter(|name| *name != NO_PROMISE && !tests.contains(name));
        violations.extend(unknown.map(|name| format!("no test is named: {name}")));
    }
    violations
}

#[test]
fn each_claim_names_tests_that_exist() {
    let sources = read_files_with_endings(&[".rs", ".py", ".mjs", ".test.ts", ".test.tsx"]);
    let lines = sources.iter().flat_map(|file| file.text.lines());
    let tests: HashSet<&str> = lines.filter_map(find_test_name).collect();
    let mut lists = read_files_with_endings(&[".txt"]);
    lists.retain(|file| file.path.starts_with(LISTS_FOLDER));
    assert!(!lists.is_empty(), "{LISTS_FOLDER} has no lists");

    let mut violations = Vec::new();
    for list in lists {
        let page = list.text.lines().next().and_then(read_repository_file);
        let page = page.expect("a list must begin with the path of its page");
        let found = find_violations(&page.text, &list.text, &tests);
        violations.extend(found.iter().map(|violation| format!("{}: {violation}", list.path)));
    }
    assert_no_violations("claims and their tests", violations);
}

#[test]
fn untested_claims_and_stale_lines_are_found() {
    let page = "# A\n\nKeys are\nhashed.\n\n| data |\n|---|\n| logs |\n\n## Advice\n\n1. Use TLS.";
    let list = "Keys => known; renamed\nFiles => known\n## Advice => -";

    let violations = find_violations(page, list, &HashSet::from(["known"]));

    let expected = [
        "no test is listed for: logs |",
        "no test is named: renamed",
        "no claim begins with: Files",
    ];
    assert_eq!(violations, expected);
}
