//! Checks rules for every source file.

use crate::{RepositoryFile, assert_no_violations, read_files_with_endings};

#[test]
fn code_is_neither_unfinished_nor_unbounded() {
    // Assembled here, so that the check does not find this file.
    let forbidden = [
        ["todo", "!("],
        ["unimplemented", "!("],
        ["dbg", "!("],
        ["#[ig", "nore"],
        ["unbounded_", "channel"],
        ["channel::un", "bounded"],
        ["mpsc::un", "bounded"],
        ["TO", "DO"],
        ["FIX", "ME"],
        ["XX", "X:"],
    ]
    .map(|parts| parts.concat());

    let mut found = Vec::new();
    for file in read_files_with_endings(&[".rs"]) {
        for (number, line) in file.text.lines().enumerate() {
            for word in forbidden.iter().filter(|word| line.contains(word.as_str())) {
                found.push(format!("{}:{}: {word}", file.path, number + 1));
            }
        }
    }
    assert_no_violations("unfinished code or unbounded channels", found);
}

/// PostgreSQL would stop writes to build any other index, and skip one whose name exists.
#[test]
fn later_index_stands_alone_and_has_a_new_name() {
    let mut names = std::collections::BTreeSet::new();
    for RepositoryFile { path, text } in read_files_with_endings(&[".sql"]) {
        let code = text.lines().filter_map(|line| line.split("--").next());
        let words = code.flat_map(str::split_whitespace).collect::<Vec<_>>();
        let sql = words.join(" ").replace("CREATE UNIQUE", "CREATE");
        let lower = sql.to_lowercase().replace("create unique", "create");
        let is_alone = sql.starts_with("CREATE INDEX ")
            && sql.split(' ').nth(3) == Some("ON")
            && !sql.trim_end_matches(';').contains(';');
        for index in lower.split("create index ").skip(1).filter(|_| !path.contains("/sqlite/")) {
            let name = index.split(' ').next().unwrap();
            assert!(names.insert(name.to_owned()), "{path}: the name {name} is taken");
            assert!(
                is_alone || path.ends_with("schema.sql"),
                "{path}: see services/docs/develop/released-table.md"
            );
        }
    }
}
