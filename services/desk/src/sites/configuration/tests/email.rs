//! Tests the section `email` of a document.

use super::{assert_has_lines, change_lines, check_text};
use crate::sites::configuration::export;
use crate::sites::configuration::outcome::{ApplyOptions, SiteConfigProblem};
use crate::tests::{cheap_hash_settings, demo_site_id, operator_author, start_demo_desk};
use crate::{DESK_SCHEMAS, DeskSettings, StandaloneDesk};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::domain_grants::DomainGrant;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_store::sqlite::DataFolder;
use std::path::Path;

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

/// Starts the site `demo`, and the further site `tea` with a grant for one domain.
async fn start_two_sites(folder: &Path, domain_of_tea: &str) -> (StandaloneDesk, SiteId) {
    let tea: SiteId = "tea".parse().unwrap();
    let domain_grants = vec![
        DomainGrant { site: tea.clone(), domain: domain_of_tea.into() },
        DomainGrant { site: demo_site_id(), domain: "a.example".into() },
    ];
    let store =
        DeskDatabase::open_sqlite(&DataFolder::lock(folder).unwrap(), DESK_SCHEMAS).unwrap();
    let settings = DeskSettings { domain_grants, ..cheap_hash_settings() };
    let desk = StandaloneDesk::new(store, &settings).await.unwrap();
    desk.setup.ensure_dev_site().await.unwrap();
    desk.setup.create_site(&tea, "Tea", "kim@tea.example", operator_author()).await.unwrap();
    (desk, tea)
}

/// Returns the fields that have a problem.
async fn apply_section(desk: &StandaloneDesk, site: &SiteId, section: &str) -> Vec<String> {
    let text = format!("queues: [{{ name: general }}]\n{section}");
    let options = ApplyOptions { prune: true, ..Default::default() };
    let applying = desk.documents.apply_site_config(site, &text, options, Some(operator_author()));
    let problems = applying.await.unwrap().problems;
    problems.into_iter().map(|problem| problem.field).collect()
}

#[tokio::test]
async fn address_of_another_site_is_rejected_until_it_is_released() {
    let folder = tempfile::tempdir().unwrap();
    let (desk, tea) = start_two_sites(folder.path(), "a.example").await;
    let owner = demo_site_id();
    let owned = "email: { sender_address: out@a.example, addresses: [{ address: in@a.example }] }";
    for _ in 0..2 {
        assert!(apply_section(&desk, &owner, owned).await.is_empty());
    }

    for (email, field) in [
        ("email: { addresses: [{ address: IN@a.example }] }", "email.addresses[0].address"),
        ("email: { addresses: [{ address: out@a.example }] }", "email.addresses[0].address"),
        ("email: { sender_address: out@a.example }", "email.sender_address"),
        ("email: { sender_address: in+tag@a.example }", "email.sender_address"),
    ] {
        assert_eq!(apply_section(&desk, &tea, email).await, [field]);
    }
    assert!(apply_section(&desk, &owner, "email: {}").await.is_empty());
    assert!(apply_section(&desk, &tea, owned).await.is_empty());
}

#[tokio::test]
async fn further_site_uses_only_the_domains_that_were_granted() {
    let folder = tempfile::tempdir().unwrap();
    let (desk, tea) = start_two_sites(folder.path(), "tea.co.uk").await;

    for (section, field) in [
        ("email: { sender_address: security@bank.example }", "email.sender_address"),
        ("email: { sender_address: ceo@a.example }", "email.sender_address"),
        ("email: { addresses: [{ address: a@co.uk }] }", "email.addresses[0].address"),
        ("help_centre: { domain: help.a.example }", "help_centre.domain"),
    ] {
        assert_eq!(apply_section(&desk, &tea, section).await, [field]);
    }
    let granted = "email: { sender_address: a@tea.co.uk }\nhelp_centre: { domain: help.tea.co.uk }";
    assert!(apply_section(&desk, &tea, granted).await.is_empty());

    // The courier relies on this mark, so a document must not remove it.
    let stored = desk.records.store.find_site(&tea).await.unwrap().unwrap();
    assert!(stored.value.is_further_site);
}

#[tokio::test]
async fn first_site_needs_no_grant_and_keeps_its_domain_beside_a_second() {
    let (desk, _temp) = start_demo_desk().await;
    let first = demo_site_id();
    let sender = |address: &str| format!("email: {{ sender_address: {address} }}");
    assert!(apply_section(&desk, &first, &sender("a@shop.example")).await.is_empty());

    let tea: SiteId = "tea".parse().unwrap();
    desk.setup.create_site(&tea, "Tea", "kim@tea.example", operator_author()).await.unwrap();

    assert!(apply_section(&desk, &first, &sender("b@shop.example")).await.is_empty());
    for site in [&first, &tea] {
        let fields = apply_section(&desk, site, &sender("security@bank.example")).await;
        assert_eq!(fields, ["email.sender_address"]);
    }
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
