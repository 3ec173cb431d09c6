//! Tests documents with the actual store: which are refused, and what they change when applied once
//! and twice.

mod absent_values;
mod access_changes;
mod agents_and_queues;
mod earlier_documents;
mod email;
mod export;
mod history;
mod holidays;
mod hostile_documents;
mod privacy;
mod rules;
mod schema;
mod tickets;
mod webhooks;

use super::change_lines::describe_changes;
use super::export::export_json;
use crate::sites::configuration::outcome::{
    ApplyOptions, ApplySiteConfigResult, SiteConfigProblem,
};
use crate::tests::{demo_site_id, operator_author, sign_in, start_demo_desk};
use frontdesk_conversation::agent_matching::SelectionPolicy;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_desk_core::sites::configuration::SiteConfig;

const VALID_DOCUMENT: &str = "
title: Möbel
default_queue: general
queues:
  - { name: general, hours: office, when_closed: { queue: tax }, max_waiting: 50, max_wait: 10m, when_max_wait_reached: callback }
  - name: tax
    priority: 5m
    slots_per_chat: 2
    offer_timeout: 20s
    wrap_up: 1m
    agent_selection: best-proficiency
    wait_for_previous_agent: 30s
    skills:
      - require: { tax: 4, german: 2 }
      - after: 30s
        require: { tax: 2 }
      - after: 2m
calendars:
  - name: office
    zone: Europe/Berlin
    week: { mon-fri: ['09:00-12:30', '13:30-18:00'] }
    holidays: { 2026-12-25: [] }
routes:
  - { name: german, when: { language: [de] }, queue: general }
  - { name: vip, when: { attributes: { tier: [gold] }, page: ['*/tax*'] }, queue: tax }
agents:
  - { email: Agent@demo.example, name: Alex, capacity: 6, queues: [tax, general], skills: { tax: 5, german: 3 } }
  - { email: new@demo.example, name: Nora, role: supervisor }
";

/// The section that the demo site has from the start.
const DEMO_EMAIL: &str = "
email: { sender_address: support@demo.example, unread_after: 30s, addresses: [{ address: support@demo.example }] }
";

fn supervisor_author() -> AuditAuthor {
    let id = crate::access::accounts::store_tests::agent_id(1);
    AuditAuthor { id, name: "Sue".into(), role: UserRole::Supervisor, ..operator_author() }
}

async fn read_demo_site(desk: &crate::StandaloneDesk) -> std::sync::Arc<SiteConfig> {
    desk.find_site_config(&demo_site_id()).await.unwrap().unwrap()
}

fn check_text(text: &str) -> Result<SiteConfig, Vec<SiteConfigProblem>> {
    crate::preview_config(text, &demo_site_id(), &[]).map(|preview| preview.site)
}

fn change_lines(before: &SiteConfig, now: &SiteConfig) -> Vec<String> {
    let [before, now] = [before, now].map(|site| export_json(site, &[]).unwrap());
    describe_changes(&before, &now)
}

#[track_caller]
fn assert_has_lines(changes: &[String], lines: &[&str]) {
    for line in lines {
        assert!(changes.iter().any(|change| change == line), "{line}: {changes:#?}");
    }
}

#[track_caller]
fn assert_rejected(text: &str, field: &str, reason: &str) {
    let problems = check_text(text).err().unwrap_or_default();
    let is_expected = |p: &SiteConfigProblem| p.field == field && p.reason.contains(reason);
    assert!(problems.iter().any(is_expected), "{field}: {reason}: {problems:?}");
}

/// Applies a document as a supervisor, and deletes what it leaves out.
pub(crate) async fn apply_document(
    desk: &crate::StandaloneDesk,
    text: &str,
    dry_run: bool,
) -> ApplySiteConfigResult {
    let options = ApplyOptions { prune: true, ..Default::default() };
    let author = (!dry_run).then(supervisor_author);
    desk.documents.apply_site_config(&demo_site_id(), text, options, author).await.unwrap()
}

#[tokio::test]
async fn document_is_previewed_then_applied_once() {
    let (desk, _temp) = start_demo_desk().await;

    let document = format!("{VALID_DOCUMENT}{DEMO_EMAIL}");
    let planned = apply_document(&desk, &document, true).await;
    assert!(planned.problems.is_empty(), "{:?}", planned.problems);
    assert_eq!(
        planned.change_lines,
        [
            "~ agent agent@demo.example: capacity 4 -> 6",
            "~ agent agent@demo.example: queues [] -> [\"tax\",\"general\"]",
            "~ agent agent@demo.example: skills.german null -> 3",
            "~ agent agent@demo.example: skills.tax null -> 5",
            "+ agent new@demo.example: role supervisor",
            "+ calendar office",
            "~ queue general: hours null -> office",
            "~ queue general: max_wait null -> 10m",
            "~ queue general: max_waiting null -> 50",
            "~ queue general: when_closed form -> {\"queue\":\"tax\"}",
            "~ queue general: when_max_wait_reached form -> callback",
            "+ queue tax",
            "- queue sales",
            r#"+ route german: when {"language":["de"]}, queue general"#,
            r#"+ route vip: when {"attributes":{"tier":["gold"]},"page":["*/tax*"]}, queue tax"#,
            "~ title: Demo shop -> Möbel",
        ]
    );
    assert_eq!(read_demo_site(&desk).await.title, "Demo shop", "a preview changes nothing");

    let applied = apply_document(&desk, &document, false).await;
    assert_eq!(applied.change_lines, planned.change_lines);
    assert_eq!(applied.version, planned.version + 1);
    assert_eq!(applied.created_accounts.len(), 1);
    let site = read_demo_site(&desk).await;
    let tax = &site.queues[1];
    assert_eq!((tax.weight, tax.priority_minutes), (2, 5));
    assert_eq!(tax.rules.policy, SelectionPolicy::BestProficiency);
    assert_eq!(tax.rules.wait_for_previous_agent, Millis::from_secs(30));
    assert_eq!(tax.rules.skill_requirements.steps().len(), 3);
    assert_eq!(site.routes.iter().map(|r| &*r.name).collect::<Vec<_>>(), ["german", "vip"]);
    let general = &site.queues[0];
    assert_eq!(general.limits.max_waiting, Some(50));
    assert_eq!(
        site.opening_hours_of_queue(general).map(|hours| hours.time_zone_name()),
        Some("Europe/Berlin")
    );
    let created_account = &applied.created_accounts[0];
    let nora = sign_in(&desk, &created_account.email, &created_account.password).await.unwrap();
    assert_eq!(&*nora.profile.name, "Nora");

    let again = apply_document(&desk, &document, false).await;
    assert_eq!(
        (again.version, again.change_lines.len(), again.created_accounts.len()),
        (applied.version, 0, 0)
    );
}

#[tokio::test]
async fn origins_are_normalized() {
    let (desk, _temp) = start_demo_desk().await;
    let text = "
origins:
  - HTTPS://Shop.Example/
  - 'https://*.example.com'
queues: [{ name: general }, { name: sales }]
";
    let applied = apply_document(&desk, &format!("{text}{DEMO_EMAIL}"), false).await;
    assert_eq!(
        applied.change_lines,
        [r#"~ origins: [] -> ["https://shop.example","https://*.example.com"]"#]
    );

    let origins = async || read_demo_site(&desk).await.origins.len();
    assert_eq!(origins().await, 2);
    let without = format!("queues: [{{ name: general }}, {{ name: sales }}]{DEMO_EMAIL}");
    assert_eq!(apply_document(&desk, &without, false).await.change_lines.len(), 1);
    assert_eq!(origins().await, 0);
}

fn with_rule(rule: &str) -> String {
    format!("rules: [{{ name: r, {rule} }}]\nqueues: [{{ name: a }}]\n")
}

fn with_queue(fields: &str) -> String {
    format!("queues:\n  - {{ name: a, {fields} }}\n")
}

fn with_section(section: &str) -> String {
    format!("queues: [{{ name: a }}]\n{section}\n")
}

fn with_route(fields: &str) -> String {
    with_section(&format!("routes:\n  - {{ name: r, queue: a, {fields} }}"))
}

/// Each document with the line that must be refused and a word of the reason. Nothing may change.
#[tokio::test]
async fn invalid_documents_are_rejected_with_line() {
    let (desk, _temp) = start_demo_desk().await;
    let mut failures = Vec::new();
    let agent = "agents:\n  - { email: a@b, name: A, skills: { tax: 3 } }\n";
    for (line, word, text) in [
        (1, "one queue", "queues: []\n".to_owned()),
        (0, "one queue", "title: x\n".to_owned()),
        (2, "colour", with_queue("colour: red")),
        (2, "a-z", "queues:\n  - { name: Ä }\n".to_owned()),
        (2, "not a duration", with_queue("wrap_up: soon")),
        (2, "tax 9 is not within 1 to 5", with_queue("skills: [{ require: { tax: 9 } }]")),
        (3, "twice", "queues:\n  - name: a\n  - name: a\n".to_owned()),
        (3, "slots_per_chat 0", "queues:\n  - name: b\n  - { name: a, slots_per_chat: 0 }\n".to_owned()),
        (2, "slots_per_chat 101", with_queue("slots_per_chat: 101")),
        (2, "exceeds the capacity", with_queue("slots_per_chat: 5")),
        (2, "offer_timeout", with_queue("offer_timeout: 1s")),
        (2, "whole minutes", with_queue("priority: 30s")),
        (3, "nowhere", "queues:\n  - name: a\ndefault_queue: nowhere\n".to_owned()),
        (
            2,
            "higher level of tax",
            format!("queues:\n  - {{ name: a, skills: [{{ require: {{ tax: 1 }} }}, {{ after: 9s, require: {{ tax: 2 }} }}] }}\n{agent}"),
        ),
        (2, "skill cooking", with_queue("skills: [{ require: { cooking: 1 } }, { after: 1m }]")),
        (2, "last step", format!("queues:\n  - {{ name: a, skills: [{{ require: {{ tax: 4 }} }}] }}\n{agent}")),
        (4, "queue b", "queues:\n  - name: a\nagents:\n  - { email: a@b, name: A, queues: [b] }\n".to_owned()),
        (4, "name@host", "queues:\n  - name: a\nagents:\n  - { email: ab, name: A }\n".to_owned()),
        (4, "capacity", "queues:\n  - name: a\nagents:\n  - { email: a@b, name: A, capacity: 0 }\n".to_owned()),
        (
            3,
            r#""shop.example" does not begin with https:// or http://: write "https://shop.example""#,
            with_section("origins: [https://a.example,\n  shop.example]"),
        ),
        (1, "answer_within 0s", "queues: [{ name: a, answer_within: 0s }]\n".to_owned()),
        (1, "no calendar b", "queues: [{ name: a, hours: b }]\n".to_owned()),
        (1, "needs hours", "queues: [{ name: a, when_closed: wait }]\n".to_owned()),
        (
            1,
            "needs max_wait",
            "queues: [{ name: a, max_wait: 1m, when_full: form }, { name: b, when_max_wait_reached: form }]\n".to_owned(),
        ),
        (1, "wait has no effect", "queues: [{ name: a, max_wait: 1m, when_max_wait_reached: wait }]\n".to_owned()),
        (1, "max_waiting 0", "queues: [{ name: a, max_waiting: 0 }]\n".to_owned()),
        (1, "max_wait 1s", "queues: [{ name: a, max_wait: 1s }]\n".to_owned()),
        (1, "no queue b", "queues: [{ name: a, max_wait: 1m, when_max_wait_reached: { queue: b } }]\n".to_owned()),
        (
            2,
            "a -> b -> a",
            "queues:\n  - { name: a, max_wait: 1m, when_max_wait_reached: { queue: b } }\n  - { name: b, max_waiting: 9, when_full: { queue: a } }\n".to_owned(),
        ),
        (1, "no queue b", with_rule("on: late, after: 1m, do: [{ queue: b }]")),
        (1, "use late or due", with_rule("on: unanswered, after: 1m, do: [{ queue: a }]")),
        (1, "use discard", with_rule("on: late, after: 1m, do: [resolve]")),
        (1, "use discard", with_rule("on: unanswered, after: 1m, do: [resolve]")),
        (2, "visitor_gone_after 1s", with_queue("visitor_gone_after: 1s")),
        (1, "after resolve", with_rule("on: hand, do: [resolve, notify]")),
        (1, "do needs at least one", with_rule("on: hand, do: []")),
        (1, "notify is listed twice", with_rule("on: hand, do: [notify, notify]")),
        (1, "after 0s", with_rule("on: unanswered, after: 0s, do: [notify]")),
        (1, "after 1month", with_rule("on: late, after: 1month, do: [notify]")),
        (1, "whole minutes", with_rule("on: late, after: 1m, do: [{ priority: 90s }]")),
        (1, "not within 1m to 1day", with_rule("on: late, after: 1m, do: [{ priority: 2days }]")),
        (1, "message needs at least one", with_rule("on: late, after: 1m, do: [{ message: {} }]")),
        (1, "language tag", with_rule("on: late, after: 1m, do: [{ message: { english!: x } }]")),
        (1, "1 to 2000 bytes", with_rule("on: late, after: 1m, do: [{ message: { en: ' ' } }]")),
        (1, "unknown variant", with_rule("on: late, after: 1m, do: [explode]")),
        (1, "return_transfer_after 1s", "queues: [{ name: a, return_transfer_after: 1s }]\n".to_owned()),
        (2, "Mars", with_section("calendars: [{ name: c, zone: Mars/Olympus }]")),
        (2, "never opens", with_section("calendars: [{ name: c, zone: UTC }]")),
        (6, "overlap", with_section("calendars:\n  - name: c\n    zone: UTC\n    week:\n      mon: ['09:00-12:00', '11:00-13:00']")),
        (6, "25:00", with_section("calendars:\n  - name: c\n    zone: UTC\n    holidays:\n      2026-12-24: ['09:00-25:00']")),
        (3, "no queue b", with_section("routes:\n  - { name: r, queue: b }")),
        (3, "colour", with_route("when: { colour: [x] }")),
        (3, "t needs at least one", with_route("when: { attributes: { t: [] } }")),
        (4, "can never match", with_section("routes:\n  - { name: r, queue: a }\n  - { name: s, queue: a, when: { text: [x] } }")),
        (
            4,
            "twice",
            with_section("routes:\n  - { name: r, queue: a, when: { text: [y] } }\n  - { name: r, queue: a, when: { text: [x] } }"),
        ),
    ] {
        let applied = apply_document(&desk, &text, false).await;
        let first = applied.problems.first();
        if first.is_none_or(|first| first.line != line || !first.reason.contains(word)) {
            failures.push((line, word, applied.problems, text));
        }
        assert!(applied.change_lines.is_empty());
    }
    assert!(failures.is_empty(), "{failures:#?}");
    assert_eq!(read_demo_site(&desk).await.queues.len(), 2, "refused documents change nothing");
}

#[tokio::test]
async fn times_of_a_queue_are_stored() {
    let (desk, _temp) = start_demo_desk().await;
    let text = "
queues:
  - name: general
    answer_within: 1m
    return_transfer_after: 0s
    visitor_gone_after: 1h
  - { name: sales }
";
    let applied = apply_document(&desk, text, false).await;
    assert_eq!(applied.problems, []);
    assert_has_lines(&applied.change_lines, &["~ queue general: return_transfer_after 2m -> 0s"]);

    let site = read_demo_site(&desk).await;
    let general = &site.queues[0];
    let sales = &site.queues[1];
    assert_eq!(general.visitor_gone_after, Millis::from_mins(60));
    assert_eq!(
        (general.return_transfer_after, sales.return_transfer_after),
        (None, Some(Millis::from_mins(2)))
    );
    assert_eq!(
        apply_document(&desk, text, false).await.change_lines,
        [""; 0],
        "applying it again changes nothing"
    );
}

#[tokio::test]
async fn bots_are_identified_by_email() {
    let (desk, _temp) = start_demo_desk().await;
    let bot_emails = async || {
        let accounts = desk.list_accounts(&demo_site_id()).await.unwrap();
        let bots = accounts.into_iter().filter(|account| account.profile.bot);
        bots.map(|account| account.email).collect::<Vec<_>>()
    };
    let document_with_agent = |agent: &str| format!("queues:\n  - name: a\nagents:\n  - {agent}\n");
    let helper = document_with_agent("{ email: Helper@b.example, name: Helper, bot: true }");
    let applied = apply_document(&desk, &helper, false).await;
    assert!(applied.problems.is_empty(), "{:?}", applied.problems);
    assert_eq!(bot_emails().await, ["helper@b.example"]);

    // An agent that the document does not contain stays unchanged.
    apply_document(&desk, "queues:\n  - name: b\n", false).await;
    assert_eq!(bot_emails().await, ["helper@b.example"]);

    let person = apply_document(
        &desk,
        &document_with_agent("{ email: helper@b.example, name: Helper, bot: false }"),
        false,
    )
    .await;
    assert_has_lines(&person.change_lines, &["~ agent helper@b.example: bot true -> false"]);
    assert!(bot_emails().await.is_empty());

    let bot_supervisor =
        document_with_agent("{ email: a@b, name: A, role: supervisor, bot: true }");
    let rejected = apply_document(&desk, &bot_supervisor, true).await.problems;
    assert_eq!(rejected.len(), 1);
    assert!(rejected[0].reason.contains("bot"), "{rejected:?}");
}

#[tokio::test]
async fn document_is_previewed_without_store() {
    let (desk, _temp) = start_demo_desk().await;
    let alex = desk.setup.ensure_dev_site().await.unwrap().accounts.remove(0).account;
    let preview =
        crate::preview_config(VALID_DOCUMENT, &demo_site_id(), std::slice::from_ref(&alex))
            .unwrap();
    let tax = preview.site.find_queue(&"tax".parse().unwrap()).unwrap();
    assert_eq!((tax.weight, tax.rules.policy), (2, SelectionPolicy::BestProficiency));
    assert_eq!(
        (preview.existing_accounts.len(), preview.existing_accounts[0].profile.capacity),
        (1, 6)
    );
    assert_eq!(preview.existing_accounts[0].id, alex.id);
    assert!(preview.new_accounts.iter().all(|account| account.email != alex.email));
    let preview_without_accounts =
        crate::preview_config(VALID_DOCUMENT, &demo_site_id(), &[]).unwrap();
    assert!(preview_without_accounts.existing_accounts.is_empty(), "no accounts were given");

    let new = preview_without_accounts
        .new_accounts
        .iter()
        .find(|account| account.email == alex.email)
        .unwrap();
    assert_eq!(
        (new.profile.capacity, &new.profile.name),
        (6, &preview.existing_accounts[0].profile.name)
    );
    assert_eq!(check_text("queues: []\n").unwrap_err().len(), 1);
}
