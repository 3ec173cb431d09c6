//! Tests retention, consent and the accepted page parameters and files in a document.

use super::{apply_document, assert_has_lines, read_demo_site};
use crate::tests::start_demo_desk;
use frontdesk_core::time::Millis;

const QUEUES_YAML: &str = "queues: [{ name: general }]\n";

#[tokio::test]
async fn retention_and_consent_are_applied_and_removed() {
    let (desk, _temp) = start_demo_desk().await;
    apply_document(&desk, QUEUES_YAML, false).await;
    let text = "retention: { resolved: 365d, attachments: 90d }
consent: { version: '2', text: { en: May we keep it?, de: Dürfen wir? }, link: 'https://shop.example/p' }
";
    let text = format!("{text}{QUEUES_YAML}");
    let changes = apply_document(&desk, &text, false).await.change_lines;
    let lines = ["~ consent: version null -> 2", "~ retention: resolved null -> 365days"];
    assert_has_lines(&changes, &lines);

    let site = read_demo_site(&desk).await;
    let days = |n: u64| Some(Millis::from_mins(n * 24 * 60));
    let retention = site.privacy.retention;
    assert_eq!((retention.resolved_conversations, retention.attachments), (days(365), days(90)));
    let consent = site.privacy.consent.clone().unwrap();
    assert_eq!(
        (&*consent.version, &*consent.text.text_for_language("de-AT")),
        ("2", "Dürfen wir?")
    );
    assert_eq!(apply_document(&desk, &text, false).await.change_lines, [""; 0]);

    apply_document(&desk, &format!("consent: none\n{QUEUES_YAML}"), false).await;
    let site = read_demo_site(&desk).await;
    assert_eq!(site.privacy, Default::default());
}

#[tokio::test]
async fn invalid_retention_and_consent_are_rejected_with_line() {
    let (desk, _temp) = start_demo_desk().await;
    for (text, expected_reason) in [
        ("retention: { resolved: 5m }", "resolved 5m is not within 1h to"),
        ("retention: { resolved: 1d, attachments: 2d }", "attachments cannot be kept longer"),
        ("retention: { resolved: soon }", "is not a duration"),
        ("retention: { audit: 1d }", "audit"),
        ("file_extensions: [tar.gz]", "must have 1 to 64 characters"),
        ("file_extensions: []", "needs at least one entry"),
        ("page_parameters: ['a=b']", "must have 1 to 64 characters"),
        ("consent: { version: '', text: { en: x } }", "version must have 1 to 64 bytes"),
        ("consent: { version: '1', text: {} }", "text needs at least one"),
        ("consent: { version: '1', text: { en: ' ' } }", "en must have 1 to 2000 bytes"),
        ("consent: { version: '1', text: { en: x }, link: 'javascript:x' }", "must begin with"),
    ] {
        let applied = apply_document(&desk, &format!("{QUEUES_YAML}{text}\n"), false).await;
        let [problem] = &applied.problems[..] else { panic!("{text}: {applied:?}") };
        assert_eq!(problem.line, 2, "{text}: {problem:?}");
        assert!(problem.reason.contains(expected_reason), "{text}: {problem:?}");
    }
}
