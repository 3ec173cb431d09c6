//! Tests the section `webhooks` of a document.

use super::{change_lines, check_text};
use crate::sites::configuration::export::export_json;
use crate::sites::configuration::outcome::SiteConfigProblem;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::integrations::webhooks::{EncryptedWebhookKey, MAX_WEBHOOKS};
use frontdesk_desk_core::sites::configuration::SiteConfig;

fn preview(webhooks: &str) -> Result<SiteConfig, Vec<SiteConfigProblem>> {
    check_text(&format!("queues: [{{name: general}}]\nwebhooks: [{webhooks}]"))
}

#[test]
fn secrets_are_stored_and_inherited_but_not_exported() {
    let mut applied = preview("{name: a, url: 'https://a'}").unwrap();
    let mut stored = SiteConfig { widget_key: "pk_key".into(), ..applied.clone() };
    stored.sign_in.last_api_key_id.0 = 7;
    stored.webhooks[0].secrets.rotate(
        EncryptedWebhookKey(vec![9; 32]),
        Timestamp::ZERO,
        Timestamp::ZERO,
    );
    assert_eq!(export_json(&stored, &[]).unwrap(), export_json(&applied, &[]).unwrap());
    applied.inherit_hidden_fields(&stored, Timestamp::ZERO);
    assert_eq!(serde_json::from_value::<SiteConfig>(serde_json::json!(applied)).unwrap(), stored);
}

#[test]
fn issued_secret_does_not_follow_its_webhook_to_another_address() {
    let shop = |url: &str| preview(&format!("{{name: a, format: shopify, url: '{url}'}}")).unwrap();
    let mut stored = shop("https://a");
    let now = Timestamp::ZERO;
    stored.webhooks[0].secrets.rotate(EncryptedWebhookKey(vec![9; 32]), now, now);
    for (url, active_customer_cards) in [("https://a", 1), ("https://b", 0)] {
        let mut applied = shop(url);
        applied.inherit_hidden_fields(&stored, now);
        assert_eq!(applied.active_customer_cards().count(), active_customer_cards, "{url}");
    }
}

#[test]
fn action_of_an_mcp_server_needs_a_tool_that_is_safe() {
    let is_accepted = |format: &str, tool: &str| {
        let webhook = format!("{{name: a, format: {format}, url: 'https://a'}}");
        let action = format!("{{name: b, webhook: a, kind: read, {tool}}}");
        let queues = "queues: [{name: general}]";
        check_text(&format!("{queues}\nwebhooks: [{webhook}]\nactions: [{action}]")).is_ok()
    };

    assert!(is_accepted("mcp", "tool: {name: list, customer_id_argument: user}"));
    assert!(!is_accepted("mcp", "tool: {name: list}"));
    assert!(!is_accepted("mcp", "examples: [Hello]"));
    assert!(!is_accepted("events", "tool: {name: list, public: true}"));
}

#[test]
fn webhooks_that_cannot_work_are_rejected() {
    let valid = "{name: a, url: 'https://a.example'}";
    let many = (0..=MAX_WEBHOOKS).map(|n| format!("{{name: w{n}, url: 'https://a'}}"));
    for (webhooks, reason) in [
        ("{name: a, url: 'file:///etc'}".to_owned(), "url must look like"),
        ("{name: a, url: 'https://u:p@a'}".to_owned(), "password"),
        ("{name: a, url: 'https://a', secret: b}".to_owned(), "secret"),
        ("{name: a, url: 'https://a', events: [mesage]}".to_owned(), "one of started, message"),
        ("{name: a, url: 'https://a', events: [note, note]}".to_owned(), "listed twice"),
        (
            "{name: a, url: 'https://a', events: [note], only_from_rules: true}".to_owned(),
            "only_from_rules",
        ),
        ("{name: a, url: 'https://a', format: card, events: [note]}".to_owned(), "no effect"),
        (
            "{name: a, url: 'https://a', format: card, only_unread_after: 5s}".to_owned(),
            "no effect",
        ),
        (
            "{name: a, url: 'https://a', events: [note], only_unread_after: 5s}".to_owned(),
            "with only_unread_after",
        ),
        ("{name: a, url: 'https://a', only_unread_after: 0s}".to_owned(), "1s"),
        ("{name: a, url: 'https://a', format: mailchimp}".to_owned(), "question for consent"),
        ("{name: a, url: 'https://a', format: mailchimp, agreed: b}".to_owned(), "no question b"),
        (format!("{valid}, {valid}"), "listed twice"),
        (many.collect::<Vec<_>>().join(", "), "more than 32"),
    ] {
        let problems = format!("{:?}", preview(&webhooks).unwrap_err());
        assert!(problems.contains(reason), "{webhooks}: {problems}");
    }
}

#[test]
fn changes_name_the_webhook_and_the_field() {
    let convert = |webhooks: &str| preview(webhooks).unwrap();
    let before = convert("{name: a, url: 'https://a'}, {name: b, url: 'https://b'}");
    let now = convert(
        "{name: a, url: 'https://z/secret', audience: internal}, {name: c, url: 'https://c'}",
    );
    let expected = [
        "~ webhook a: audience public -> internal",
        "~ webhook a: url a/… -> z/…",
        "+ webhook c: host c, audience public",
        "- webhook b",
    ];
    assert_eq!(change_lines(&before, &now), expected);
}
