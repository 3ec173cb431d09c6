//! Checks that everything in the client protocol's schema is documented, and that each file names
//! its packages for Go and Java.

use crate::{assert_no_violations, read_files_with_endings};

/// Whether this line declares something that needs a comment before it.
fn line_needs_comment(line: &str) -> bool {
    let word = line.split_whitespace().next();
    matches!(word, Some("message" | "enum" | "service" | "rpc")) && line.contains(['{', ';'])
}

#[test]
fn everything_in_the_schema_has_a_comment() {
    let mut undocumented = Vec::new();
    let schema = read_files_with_endings(&[".proto"]);
    assert!(schema.iter().any(|f| f.path.contains("frontdesk/v1/")), "cannot find the schema");
    for file in schema.iter().filter(|f| f.path.contains("frontdesk/v1/")) {
        let mut previous_line = "";
        for (number, line) in file.text.lines().map(str::trim).enumerate() {
            if line_needs_comment(line) && !previous_line.starts_with("//") {
                undocumented.push(format!("{}:{}: {line}", file.path, number + 1));
            }
            previous_line = line;
        }
    }
    assert_no_violations("declarations in the schema without a comment", undocumented);
}

#[test]
fn every_file_names_its_packages_for_go_and_java() {
    let mut missing = Vec::new();
    for file in read_files_with_endings(&[".proto"]) {
        let (go, java) = match file.path.rsplit_once('/').map(|(folder, _)| folder) {
            Some("proto/frontdesk/v1") => ("frontdesk/v1;frontdeskv1", "com.frontdesk.v1"),
            Some("proto/frontdesk/internal/v1") => {
                ("frontdesk/internal/v1;internalv1", "com.frontdesk.internal.v1")
            }
            _ => continue,
        };

        let options = [
            format!("option go_package = {go:?};"),
            "option java_multiple_files = true;".to_owned(),
            format!("option java_package = {java:?};"),
        ];
        let absent = options.iter().filter(|option| !file.text.contains(option.as_str()));
        missing.extend(absent.map(|option| format!("{}: {option}", file.path)));
    }
    assert_no_violations("options that the schema lacks", missing);
}
