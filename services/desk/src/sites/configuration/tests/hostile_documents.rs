//! Tests documents that try to exhaust memory or time. Without limits, these tests would not end.

use super::check_text;
use crate::sites::configuration::read_document::MAX_DOCUMENT_BYTES;

#[test]
fn huge_deep_and_recursive_documents_are_rejected() {
    let mut nested_aliases = String::from("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
    for n in 1..12 {
        let alias = format!("*a{}", n - 1);
        nested_aliases += &format!("a{n}: &a{n} [{}]\n", [alias.as_str(); 10].join(", "));
    }

    let deep = format!("title: {}{}", "[".repeat(100_000), "]".repeat(100_000));
    let dashes = format!("queues:\n  {}x", "- ".repeat(100_000));
    let large = format!("title: {}", "x".repeat(MAX_DOCUMENT_BYTES));
    let self_reference = "title: &a [*a]".to_owned();
    let long_text = "x".repeat(MAX_DOCUMENT_BYTES / 2);
    let repeated_text = format!("title: &a {long_text}\norigins: [{}]", ["*a"; 90].join(", "));
    let long_key = format!("queues: [{{ name: a }}]\n? {long_text}\n: 1");
    let many_queues = format!("queues: [{}]", ["{ name: a }"; 10_000].join(", "));
    for (attack, text) in [
        ("aliases", nested_aliases),
        ("brackets", deep),
        ("dashes", dashes),
        ("size", large),
        ("itself", self_reference),
        ("repeated text", repeated_text),
        ("long key", long_key),
        ("many queues", many_queues),
    ] {
        let problems = check_text(&text).err().unwrap_or_default();
        assert_eq!(problems.len(), 1, "{attack}");
        // The reason for an unknown key lists all sections, so it grows with the settings.
        assert!(problems[0].field.len() + problems[0].reason.len() < 1_000, "{attack}");
    }
}

#[test]
fn anchors_hold_and_aliases_repeat_only_a_limited_number_of_values() {
    for (values, aliases, is_too_large) in
        [(1_000, 40, false), (1_000, 60, true), (60_000, 0, true)]
    {
        let text = format!("a: &a [{}]\nb: [{}]", "x, ".repeat(values), "*a, ".repeat(aliases));

        let reason = &check_text(&text).unwrap_err()[0].reason;

        assert_eq!(reason.contains("too large"), is_too_large, "{values}, {aliases}: {reason}");
    }
}

#[test]
fn errors_give_no_advice_about_the_parser() {
    for text in ["queues: []\nqueues: []", "queues: []\n---\ntitle: a", "queues: &a [*a]"] {
        let problems = check_text(text).err().unwrap_or_default();
        let reason = &problems[0].reason;
        assert!(!["Options", "from_str", "weak"].iter().any(|w| reason.contains(w)), "{reason}");
    }
}
