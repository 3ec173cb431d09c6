//! Checks that log lines for warnings and errors have a stable event name. Alerts and tests then do
//! not depend on their text.

use crate::{assert_no_violations, read_files_with_endings};
use std::collections::BTreeSet;

const LOG_MACROS: [&str; 3] = ["warn!(", "warn_after_start!(", "error!("];

/// The places that log a warning or an error, with the text after the opening bracket.
fn find_warning_calls() -> Vec<(String, String)> {
    let mut found = Vec::new();
    for file in read_files_with_endings(&[".rs"]) {
        let is_test = file.path.contains("/tests") || file.path.ends_with("_tests.rs");
        if !file.path.starts_with("services/") || is_test {
            continue;
        }
        let source = file.text.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        for name in LOG_MACROS {
            for (at, _) in source.match_indices(name) {
                if source[..at].ends_with("compile_") {
                    continue;
                }
                let line = source[..at].lines().count();
                let arguments = source[at + name.len()..].trim_start().to_owned();
                found.push((format!("{}:{line}", file.path), arguments));
            }
        }
    }
    assert!(found.len() > 80, "found only {} log lines", found.len());
    found
}

/// The name in `event = "area.what_happened"`, when that is the first field.
fn parse_event_name(arguments: &str) -> Option<&str> {
    let (name, _) = arguments.strip_prefix("event = \"")?.split_once('"')?;
    name.contains('.').then_some(name)
}

#[test]
fn warnings_and_errors_name_their_event_first() {
    assert_eq!(parse_event_name("event = \"bus.lost\", %error"), Some("bus.lost"));
    assert_eq!(parse_event_name("%error, event = \"bus.lost\""), None);
    let unnamed_calls = find_warning_calls()
        .into_iter()
        .filter(|(_, arguments)| parse_event_name(arguments).is_none());
    assert_no_violations(
        "warnings and errors must begin with `event = \"area.what_happened\"`",
        unnamed_calls.map(|(location, _)| location).collect(),
    );
}

/// A search for one event must not find another.
#[test]
fn event_names_do_not_contain_each_other() {
    let warning_calls = find_warning_calls();
    let events: BTreeSet<&str> =
        warning_calls.iter().filter_map(|(_, rest)| parse_event_name(rest)).collect();
    let mut found = Vec::new();
    for part in &events {
        let others = events.iter().filter(|whole| *whole != part && whole.contains(part));
        found.extend(others.map(|whole| format!("{whole} contains {part}")));
    }
    assert_no_violations("event names that contain each other", found);
}
