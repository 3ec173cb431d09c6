//! Tests documents that try to exhaust memory or time.

use super::{MAX_DOCUMENT_BYTES, parse_config_document};
use std::time::{Duration, Instant};

#[test]
fn huge_deep_and_recursive_documents_are_refused() {
    let mut nested_aliases = String::from("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
    for n in 1..12 {
        let alias = format!("*a{}", n - 1);
        nested_aliases += &format!("a{n}: &a{n} [{}]\n", [alias.as_str(); 10].join(", "));
    }
    let deep = format!("title: {}{}", "[".repeat(100_000), "]".repeat(100_000));
    let dashes = format!("queues:\n  {}x", "- ".repeat(100_000));
    let large = format!("title: {}", "x".repeat(MAX_DOCUMENT_BYTES));
    let self_reference = "title: &a [*a]".to_owned();
    for (attack, text) in [
        ("aliases", nested_aliases),
        ("brackets", deep),
        ("dashes", dashes),
        ("size", large),
        ("itself", self_reference),
    ] {
        let began = Instant::now();
        let problems = parse_config_document(&text).err().unwrap_or_default();
        assert_eq!(problems.len(), 1, "{attack}");
        assert!(problems[0].reason.len() < 500, "{attack}: {}", problems[0].reason.len());
        assert!(began.elapsed() < Duration::from_secs(5), "{attack}: {:?}", began.elapsed());
    }
}
