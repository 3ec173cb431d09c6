//! Tests the section `email` of a document.

use super::{assert_has_lines, change_lines, check_text};
use crate::configuration::export;
use crate::configuration::outcome::{ApplyOptions, SiteConfigProblem};
use crate::tests::{demo_site_id, operator_author, start_demo_desk};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::site::SiteConfig;

const REST: &str = "queues: [{ name: billing }]
agents: [{ email: sue@shop.example, name: Sue, role: supervisor }]";

fn check_section(email: &str) -> Result<SiteConfig, Vec<SiteConfigProblem>> {
    check_text(&format!("{REST}\nemail: {email}"))
}

#[test]
fn email_section_round_trips_and_has_change_lines() {
    let site = check_section(
        "{ sender_address: Help@Shop.example, sender_name: Shop, unread_after: 2m,
  addresses: [{ address: pay@shop.example, queue: billing }],
  templates: { come-back: { subject: { en: Hello }, text: { en: \"Hi {name}\" } } } }",
    )
    .unwrap();
    let exported: serde_json::Value =
        serde_json::from_str(&export::export_json(&site, &[]).unwrap()).unwrap();
    assert_eq!(check_section(&exported["email"].to_string()).unwrap().email, site.email);

    let changes = change_lines(&check_section("{}").unwrap(), &site);
    let lines = [
        "~ email: sender_address null -> help@shop.example",
        "~ email: templates.come-back.subject.en null -> Hello",
    ];
    assert_has_lines(&changes, &lines);
}

#[tokio::test]
async fn address_of_another_site_is_rejected_until_it_is_released() {
    let (desk, _temp) = start_demo_desk().await;
    let owner = demo_site_id();
    let other = "other".parse::<SiteId>().unwrap();
    desk.setup.ensure_example_site(&other, &[]).await.unwrap();

    let apply_email = async |site: &SiteId, email: &str| {
        let text = format!("queues: [{{ name: general }}]\nemail: {email}");
        let options = ApplyOptions { prune: true, ..Default::default() };
        let author = Some(operator_author());
        desk.documents.apply_site_config(site, &text, options, author).await.unwrap().problems
    };
    let owned = "{ sender_address: out@a.example, addresses: [{ address: in@a.example }] }";
    for _ in 0..2 {
        assert_eq!(apply_email(&owner, owned).await, []);
    }

    for (email, field) in [
        ("{ addresses: [{ address: IN@a.example }] }", "email.addresses[0].address"),
        ("{ addresses: [{ address: out@a.example }] }", "email.addresses[0].address"),
        ("{ sender_address: out@a.example }", "email.sender_address"),
        ("{ sender_address: ceo@a.example }", "email.sender_address"),
        ("{ addresses: [{ address: new@mail.a.example }] }", "email.addresses[0].address"),
        ("{ sender_address: in+tag@a.example }", "email.sender_address"),
    ] {
        let problems = apply_email(&other, email).await;
        assert_eq!(problems.iter().map(|p| &*p.field).collect::<Vec<_>>(), [field]);
        assert!(problems[0].reason.contains("another site already uses"), "{problems:?}");
    }
    assert_eq!(apply_email(&owner, "{}").await, []);
    assert_eq!(apply_email(&other, owned).await, []);
}

#[test]
fn mistakes_in_the_email_section_name_their_field() {
    for (email, field) in [
        ("{ sender_address: nobody }", "email.sender_address"),
        ("{ unread_after: 3d }", "email.unread_after"),
        ("{ addresses: [{ address: a+b@shop.example }] }", "email.addresses[0].address"),
        ("{ addresses: [{ address: a@shop.example, queue: x }] }", "email.addresses[0].queue"),
        ("{ templates: { a: { text: { en: Hi } } } }", "email.templates.a.subject"),
    ] {
        let problems = check_section(email).unwrap_err();
        assert_eq!(problems.iter().map(|p| &*p.field).collect::<Vec<_>>(), [field]);
    }
}
