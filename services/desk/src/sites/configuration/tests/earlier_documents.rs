//! Applies partial and earlier documents at random, and restores versions. None may open the site or
//! destroy anything without saying so.
//!
//! The judge is `list_open_doors`, which reads the typed settings that the roles use. It shares no
//! code with the guards.

use super::read_demo_site;
use crate::shared::test_api::TestApi;
use crate::tests::demo_site_id;
use frontdesk_core::principal::{Audience, UserRole};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_desk_core::integrations::webhooks::WebhookFormat;
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const SEEDS: u64 = 3;
const STEPS: usize = 30;

type ApplyRequest = v1::ApplyConfigurationRequest;

fn from_file(text: &str) -> ApplyRequest {
    ApplyRequest { document: text.into(), ..Default::default() }
}

fn restoring(version: u32) -> ApplyRequest {
    ApplyRequest { restore_version: version, ..Default::default() }
}

async fn export(api: &TestApi) -> v1::Configuration {
    api.call(v1::GetConfigurationRequest::default()).await.unwrap()
}

/// Each as the name of its setting, and who or what may pass.
async fn list_open_doors(api: &TestApi) -> BTreeSet<(&'static str, String)> {
    let site = read_demo_site(&api.desk).await;
    let mut doors = BTreeSet::new();
    let mut add = |setting: &'static str, subject: &str, is_open: bool| {
        if is_open {
            doors.insert((setting, subject.to_owned()));
        }
    };

    for account in api.desk.store.list_accounts(&site.id).await.unwrap() {
        add("disabled", &account.email, !account.disabled);
        add("bot", &account.email, !account.profile.bot);
        for role in [UserRole::Agent, UserRole::Supervisor, UserRole::Administrator] {
            add("role", &format!("{} {role:?}", account.email), account.role.includes_role(role));
        }
        let queues = &account.profile.queues;
        let reads_sales = !site.privacy.limit_agents_to_own_queues
            || queues.is_empty()
            || queues.iter().any(|queue| queue.as_str() == "sales");
        add("queues", &account.email, reads_sales);
    }
    for webhook in site.webhooks.iter().filter(|it| it.secrets.newest_key().is_some()) {
        for (event, audience) in [
            ("started", Audience::Public),
            ("message", Audience::Public),
            ("note", Audience::Internal),
        ] {
            let gets_it = webhook.format == WebhookFormat::Events
                && webhook.selects_event(event, audience, None);
            add("webhooks", &format!("{} {event}", webhook.url), gets_it);
        }
    }
    for rule in &site.rules.rules {
        add("disabled", &rule.name, !rule.disabled);
    }
    add("allow_anonymous", "", site.identity.allow_anonymous);
    add("consent", "", site.privacy.consent.is_none());
    add("enabled", "", site.rules.assistant.enabled);
    add("file_extensions", "", site.privacy.accepts_file_name("a.exe"));
    add("hide_team", "", !site.widget.hide_team);
    add("keep_card_numbers", "", site.privacy.keep_card_numbers);
    add("origins", "", !site.origins.is_empty());
    add("proof_of_work_bits", "", site.proof_of_work_bits.is_none());
    add("require_two_factor", "", !site.require_two_factor);
    doors
}

/// The retention of conversations, and whether the webhook has its secret.
async fn read_period_and_secret(api: &TestApi) -> (Millis, bool) {
    let site = read_demo_site(&api.desk).await;
    let period = site.privacy.retention.resolved_conversations.unwrap_or(Millis::new(u64::MAX));
    (period, site.webhooks.iter().any(|webhook| webhook.secrets.newest_key().is_some()))
}

/// The whole document, as a person might leave it on the settings pages.
fn any_settings(rng: &mut StdRng) -> Value {
    let mut any = |values: Value| values.as_array().unwrap().choose(rng).unwrap().clone();
    let mut webhook = any(json!([
        { "audience": "internal" }, { "events": ["started"] }, { "only_from_rules": true },
        { "format": "card" }, {},
    ]));
    webhook["name"] = "crm".into();
    webhook["url"] = any(json!(["https://a.example", "https://b.example"]));
    let switch = json!([true, false]);
    json!({
        "queues": [{ "name": "general" }, { "name": "sales" }],
        "agents": [
            { "email": "kim@a.example", "name": "Kim", "disabled": any(switch.clone()),
              "role": any(json!(["collaborator", "restricted_agent", "agent", "administrator"])),
              "queues": any(json!([[], ["general"]])) },
            { "email": "helper@a.example", "name": "Helper", "bot": any(switch.clone()) },
        ],
        "webhooks": [webhook],
        "rules": [{ "name": "hello", "on": "started", "do": ["notify"], "disabled": any(switch.clone()) }],
        "identity": { "allow_anonymous": any(switch.clone()) },
        "consent": any(json!([null, { "version": "1", "text": { "en": "May we?" } }])),
        "assistant": { "enabled": any(switch.clone()) },
        "file_extensions": any(json!([null, ["pdf"], ["pdf", "exe"]])),
        "widget": { "hide_team": any(switch.clone()), "theme": "dark" },
        "keep_card_numbers": any(switch.clone()),
        "limit_agents_to_own_queues": any(switch.clone()),
        "origins": any(json!([[], ["https://shop.example"]])),
        "proof_of_work_bits": any(json!([null, 8])),
        "require_two_factor": any(switch),
        "retention": { "resolved": any(json!([null, "30d", "365d"])) },
    })
}

/// Removes fields at any depth, or leaves them without a value. The required ones stay.
fn drop_fields(value: &mut Value, rng: &mut StdRng) {
    let required = ["name", "email", "url", "on", "do", "version", "text", "en", "queues"];
    if let Some(items) = value.as_array_mut() {
        items.iter_mut().for_each(|item| drop_fields(item, rng));
    }
    // A site cannot lose its last administrator.
    if value["email"] == "supervisor@demo.example" {
        return;
    }
    let is_agent = value.get("email").is_some_and(Value::is_string);
    let Some(fields) = value.as_object_mut() else { return };
    fields.retain(|name, field| {
        let may_go = !required.contains(&name.as_str()) || (is_agent && name == "queues");
        match rng.random_range(0..6) {
            0 | 1 if may_go => return false,
            2 if may_go => *field = Value::Null,
            _ => drop_fields(field, rng),
        }
        true
    });
}

/// Without any data, a shorter retention would destroy nothing.
async fn add_old_customer(api: &TestApi) {
    let request = v1::CreateCustomerRequest { name: "Ada".into(), ..Default::default() };
    api.call(request).await.unwrap();
    let age = sql!("UPDATE customers SET active_at = 1 WHERE site = $1", demo_site_id());
    api.desk.store.execute(age).await.unwrap();
}

async fn create_secret(api: &TestApi) {
    let request = v1::CreateWebhookSecretRequest { name: "crm".into(), ..Default::default() };
    api.call(request).await.unwrap();
}

#[tokio::test]
async fn no_partial_or_earlier_document_opens_or_destroys_in_silence() {
    let mut kinds = BTreeSet::new();
    for seed in 0..SEEDS {
        let rng = &mut StdRng::seed_from_u64(seed);
        let api = TestApi::start().await;
        add_old_customer(&api).await;
        let mut exports = Vec::new();

        for step in 0..STEPS {
            let edit = from_file(&any_settings(rng).to_string());
            api.call(ApplyRequest { edited: true, prune: true, confirm: true, ..edit })
                .await
                .unwrap();
            create_secret(&api).await;
            exports.push(export(&api).await);

            let earlier = exports.choose(rng).unwrap();
            let is_partial_earlier = step % 4 == 0;
            let mut partial: Value =
                if is_partial_earlier { &earlier.json } else { &exports[step].json }
                    .parse()
                    .unwrap();
            drop_fields(&mut partial, rng);
            let request = match step % 4 {
                0 | 1 => ApplyRequest { prune: rng.random(), ..from_file(&partial.to_string()) },
                2 => ApplyRequest { prune: rng.random(), ..from_file(&earlier.yaml) },
                _ => restoring(earlier.version),
            };

            let doors = list_open_doors(&api).await;
            let (period, had_secret) = read_period_and_secret(&api).await;
            let planned = api.call(ApplyRequest { dry_run: true, ..request.clone() }).await;
            let said = match planned {
                Ok(plan) => plan.consequences,
                // An old audience does not fit a webhook that has become a card since.
                Err(ApiError::InvalidFields(problems))
                    if is_partial_earlier && problems[0].field.ends_with(".audience") =>
                {
                    continue;
                }
                Err(error) => panic!("{error:?} {request:?}"),
            };
            let answer = api.call(request.clone()).await;

            let case = format!("seed {seed}, step {step}: {request:?} {said:#?}");
            assert_eq!(answer.is_err(), said.iter().any(|it| it.kind == "destroys"), "{case}");
            let (new_period, has_secret) = read_period_and_secret(&api).await;
            assert!(new_period >= period && has_secret == had_secret, "{case}");
            for (setting, subject) in list_open_doors(&api).await.difference(&doors) {
                // Only a value that is written in a file may open anything.
                let is_said = |it: &v1::ConfigurationConsequence| {
                    it.kind != "withheld" && it.path.iter().any(|step| step.contains(setting))
                };
                assert!(
                    is_partial_earlier && said.iter().any(is_said),
                    "{setting} {subject}: {case}"
                );
            }
            kinds.extend(said.into_iter().map(|consequence| consequence.kind));
        }
    }
    for kind in ["destroys", "widens_access", "withheld"] {
        assert!(kinds.contains(kind), "no document has tried {kind}");
    }
}

#[tokio::test]
async fn leaver_returns_only_by_a_written_value() {
    let api = TestApi::start().await;
    let kim = |fields: &str| {
        from_file(&format!("agents: [{{ email: Kim@a.example, name: Kim{fields} }}]"))
    };
    api.call(kim(", role: restricted_agent, disabled: true")).await.unwrap();

    let unchanged = api.call(kim("")).await.unwrap();
    let enabled = api.call(kim(", disabled: false")).await.unwrap();

    assert_eq!(unchanged.changes, [""; 0]);
    assert!(unchanged.consequences[0].text.ends_with("write `disabled: false`"), "{unchanged:?}");
    assert_eq!(enabled.changes, ["~ agent kim@a.example: disabled true -> false"]);
    assert_eq!(enabled.consequences[0].kind, "widens_access");
}

#[tokio::test]
async fn shorter_retention_asks_once_there_is_data() {
    let api = TestApi::start().await;
    api.call(from_file("retention: { resolved: 365d }")).await.unwrap();
    add_old_customer(&api).await;
    let shorter = from_file("retention: { resolved: 30d }");

    let rejection = api.call(shorter.clone()).await.unwrap_err();
    let confirmed = api.call(ApplyRequest { confirm: true, ..shorter }).await.unwrap();

    assert!(matches!(rejection, ApiError::Conflict(_)), "{rejection:?}");
    assert!(rejection.to_string().contains("0 conversations, up to 1 customer,"), "{rejection}");
    assert_eq!(confirmed.consequences[0].counts["customers"], 1);
    api.call(from_file("retention: { resolved: 31d }")).await.unwrap();
}

async fn connect_mailbox(api: &TestApi) {
    let mut stored = api.desk.store.find_site(&demo_site_id()).await.unwrap().unwrap();
    stored.value.mailboxes.push(MailboxConnection {
        address: "support@demo.example".parse().unwrap(),
        imap: None,
        smtp: None,
        user: "support".into(),
        folder: "INBOX".into(),
        oauth: None,
        encrypted_secrets: "c2VjcmV0".into(),
        read_since: Timestamp::ZERO,
        connected_at: Timestamp::ZERO,
    });
    api.desk.store.put_site_if_unchanged(stored.value, stored.version).await.unwrap();
}

#[tokio::test]
async fn undo_of_a_restore_brings_everything_back() {
    let api = TestApi::start().await;
    let bare = api.call(from_file("email: { addresses: [] }")).await.unwrap().version;
    let full = "webhooks: [{ name: crm, url: 'https://a' }]\norigins: ['https://shop.example']
email: { addresses: [{ address: support@demo.example }] }";
    let full = api.call(from_file(full)).await.unwrap().version;
    create_secret(&api).await;
    connect_mailbox(&api).await;
    let before = read_demo_site(&api.desk).await;

    api.call(restoring(bare)).await.unwrap();
    let restored = read_demo_site(&api.desk).await;
    api.call(restoring(full)).await.unwrap();

    assert!(restored.webhooks.is_empty() && restored.mailboxes.is_empty());
    let mut undone = read_demo_site(&api.desk).await.as_ref().clone();
    undone.removed_addresses.clone_from(&before.removed_addresses);
    assert_eq!(undone, *before);
}

#[tokio::test]
async fn secret_is_deleted_only_with_a_confirmation_and_never_returns() {
    let api = TestApi::start().await;
    let with_webhook =
        api.call(from_file("webhooks: [{ name: crm, url: 'https://a' }]")).await.unwrap();
    create_secret(&api).await;
    connect_mailbox(&api).await;
    api.call(from_file("email: { sender_name: Tea }")).await.unwrap();
    assert_eq!(read_demo_site(&api.desk).await.mailboxes.len(), 1);

    let pruning = ApplyRequest { prune: true, ..from_file("queues: [{ name: general }]") };
    assert!(api.call(from_file("email: { addresses: [] }")).await.is_err());
    assert!(api.call(pruning.clone()).await.is_err());
    api.call(ApplyRequest { confirm: true, ..pruning }).await.unwrap();
    let restored = api.call(restoring(with_webhook.version)).await.unwrap();

    assert!(restored.consequences[0].text.contains("without a secret"), "{restored:?}");
    assert!(!read_period_and_secret(&api).await.1);
}
