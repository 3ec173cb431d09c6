//! Tests versions, the history, and what stays when a document leaves it out.

use super::{DEMO_EMAIL, VALID_DOCUMENT, apply_document, supervisor_author};
use crate::sites::configuration::outcome::{ApplyOptions, ApplySiteConfigResult};
use crate::tests::{demo_site_id, start_demo_desk};
use crate::{DeskError, StandaloneDesk};
use frontdesk_proto::v1;

async fn apply_without_prune(
    desk: &StandaloneDesk,
    text: &str,
    expected_version: Option<u32>,
) -> Result<ApplySiteConfigResult, DeskError> {
    let options = ApplyOptions { expected_version, ..Default::default() };
    desk.documents
        .apply_site_config(&demo_site_id(), text, options, Some(supervisor_author()))
        .await
}

async fn export(desk: &StandaloneDesk, known_version: u32) -> v1::Configuration {
    desk.documents.export_site_document(&demo_site_id(), known_version).await.unwrap()
}

#[tokio::test]
async fn omitted_parts_stay_in_their_order_without_prune() {
    let (desk, _temp) = start_demo_desk().await;
    apply_document(&desk, &format!("{VALID_DOCUMENT}retention: {{ resolved: 9d }}"), false).await;
    let text =
        "queues: [{ name: new }]\nroutes: [{ name: german, when: { text: [x] }, queue: tax }]";
    let applied = apply_without_prune(&desk, text, None).await.unwrap();
    assert_eq!(applied.problems, []);
    let kept = ["calendar office", "route vip", "retention", "queue general", "queue tax"];
    assert_eq!(applied.kept_parts, kept);
    assert_eq!(applied.change_lines.len(), 4, "{:?}", applied.change_lines);
    let site = desk.find_site_config(&demo_site_id()).await.unwrap().unwrap();
    let queues: Vec<_> = site.queues.iter().map(|queue| queue.id.as_str()).collect();
    assert_eq!(queues, ["general", "tax", "new"]);
    assert_eq!((&*site.routes[0].name, &*site.routes[1].name), ("german", "vip"));

    let rejected = apply_document(&desk, "queues: [{ name: general }]", false).await.problems;
    assert_eq!(
        rejected[0].reason,
        "queue tax cannot be deleted while agent@demo.example serves it"
    );
}

#[tokio::test]
async fn one_of_concurrent_editors_succeeds() {
    let (desk, _temp) = start_demo_desk().await;
    let version = export(&desk, 0).await.version;
    let texts: Vec<_> = (0..4).map(|n| format!("agents: [{{ email: a{n}@b, name: A }}]")).collect();
    let edits = texts.iter().map(|text| apply_without_prune(&desk, text, Some(version)));
    let results = futures::future::join_all(edits).await;
    let is_stale = |result: &&Result<_, _>| matches!(result, Err(DeskError::StaleVersion { .. }));
    assert_eq!(results.iter().filter(is_stale).count(), 3, "{results:?}");
    assert_eq!(desk.list_accounts(&demo_site_id()).await.unwrap().len(), 3);

    let changed = export(&desk, version).await;
    assert_eq!((changed.version, &*changed.change.unwrap().author_name), (version + 1, "Sue"));
    assert!(!changed.json.is_empty() && export(&desk, version + 1).await.json.is_empty());
}

#[tokio::test]
async fn account_change_without_a_document_is_a_version() {
    let (desk, _temp) = start_demo_desk().await;
    let mut alex = desk.list_accounts(&demo_site_id()).await.unwrap().remove(0);
    let first = export(&desk, 0).await;
    alex.profile.name = "Alexa".into();
    desk.store.change_account(alex.clone()).await.unwrap();
    desk.documents.record_config_version(&demo_site_id(), (&alex).into()).await;
    let change = export(&desk, first.version).await.change.unwrap();
    assert_eq!(change.author_name, "Alexa");
    assert_eq!(change.changes, ["~ agent agent@demo.example: name Alex -> Alexa"]);

    // Even a change that nobody has recorded is not overwritten.
    alex.profile.capacity = 9;
    desk.store.change_account(alex).await.unwrap();
    let stale = apply_without_prune(&desk, &first.json, Some(change.version)).await;
    assert!(matches!(stale, Err(DeskError::StaleVersion { .. })), "{stale:?}");
}

#[tokio::test]
async fn earlier_version_is_restored() {
    let (desk, _temp) = start_demo_desk().await;
    let text = "queues: [{ name: sales }, { name: general }]\ndefault_queue: general";
    let text = format!("{text}{DEMO_EMAIL}");
    assert_eq!(
        apply_document(&desk, &text, false).await.change_lines,
        ["~ queues: order general, sales -> sales, general"]
    );

    apply_without_prune(&desk, "widget: { theme: dark }\norigins: ['*']", None).await.unwrap();
    let first = desk.documents.export_config_version(&demo_site_id(), 1).await.unwrap();
    assert_eq!(apply_document(&desk, &first.yaml, false).await.version, 4);
    assert_eq!(export(&desk, 0).await.json, first.json);
    let history = desk.documents.list_config_history(&demo_site_id(), 5, 1).await.unwrap();
    assert_eq!(
        history[0].changes,
        [
            "~ origins: [\"*\"] -> []",
            "~ queues: order sales, general -> general, sales",
            "~ widget: theme dark -> null"
        ]
    );
}

#[tokio::test]
async fn last_administrator_stays() {
    let (desk, _temp) = start_demo_desk().await;
    let sam = "email: supervisor@demo.example, name: Sam";
    for (change, field) in
        [("role: supervisor", "role"), ("role: administrator, disabled: true", "disabled")]
    {
        let text = format!("agents: [{{ {sam}, {change} }}]");
        let problems = apply_without_prune(&desk, &text, None).await.unwrap().problems;
        assert_eq!(problems[0].field, format!("agents[0].{field}"));
    }
    let handover = format!("agents: [{{ {sam} }}, {{ email: a@b, name: A, role: administrator }}]");
    assert_eq!(apply_without_prune(&desk, &handover, None).await.unwrap().problems, []);
}
