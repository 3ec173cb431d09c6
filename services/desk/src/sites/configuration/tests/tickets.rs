//! Tests priorities, fields and targets in a document.

use super::{apply_document, assert_rejected};
use crate::tests::{demo_site_id, start_demo_desk};

const TICKET_DOCUMENT: &str = "
priorities: [{ name: urgent, title: Urgent, minutes: 240 }, { name: low, minutes: -60 }]
fields:
  - { name: order, title: Order number, required: true }
  - { name: cause, kind: choice, choices: [Bug, 'No'] }
queues: [{ name: general, answer_within: 1h, reply_within: 4h, resolve_within: 3d }, { name: sales }]
rules:
  - { name: escalate, on: due, when: { target: [reply, resolve] }, do: [{ priority: urgent }, notify] }
";

#[tokio::test]
async fn ticket_settings_are_exported_and_their_changes_described() {
    let (desk, _temp) = start_demo_desk().await;
    let applied = apply_document(&desk, TICKET_DOCUMENT, false).await;
    assert_eq!(applied.problems, []);
    for line in ["+ priority low", "+ field cause", "~ queue general: reply_within null -> 4h"] {
        assert!(applied.change_lines.iter().any(|l| l == line), "{:?}", applied.change_lines);
    }

    let exported = desk.documents.export_site_document(&demo_site_id(), 0).await.unwrap();
    for text in [exported.yaml, exported.json] {
        let again = apply_document(&desk, &text, false).await;
        assert_eq!((again.problems, again.change_lines), (vec![], vec![]), "{text}");
        assert_eq!(again.version, applied.version);
    }

    let changed = TICKET_DOCUMENT.replace("-60", "-30").replace("name: order", "name: invoice");
    assert_eq!(
        apply_document(&desk, &changed, false).await.change_lines,
        ["+ field invoice", "- field order", "~ priority low: minutes -60 -> -30"]
    );
}

#[test]
fn wrong_ticket_settings_are_rejected_at_their_field() {
    for (valid, wrong, field, reason) in [
        ("name: low", "name: urgent", "priorities[1].name", "listed twice"),
        ("name: low", "name: 4th", "priorities[1].name", "begin with a letter"),
        ("-60", "240", "priorities[1].minutes", "same minutes"),
        ("-60", "-1441", "priorities[1].minutes", "is not within"),
        ("name: cause", "name: order", "fields[1].name", "listed twice"),
        ("kind: choice", "kind: date", "fields[1].choices", "only the kind choice"),
        ("[Bug, 'No']", "[]", "fields[1].choices", "at least one choice"),
        ("'No'", "Bug", "fields[1].choices[1]", "listed twice"),
        ("3d", "91d", "queues[0].resolve_within", "is not within"),
        ("priority: urgent", "priority: high", "rules[0].do[0]", "no priority high"),
        (", reply_within: 4h, resolve_within: 3d", "", "rules[0].on", "can never fire"),
    ] {
        assert_rejected(&TICKET_DOCUMENT.replace(valid, wrong), field, reason);
    }
}
