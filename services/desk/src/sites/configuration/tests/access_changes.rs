//! Tests that each change of people and access in a document gets its own entry in the audit log.

use crate::shared::test_api::TestApi;
use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;
use frontdesk_proto::v1;
use serde_json::{Value, json};

/// Returns the new entries besides that of the whole document, and the names in them.
async fn apply(api: &TestApi, document: &Value) -> v1::ListAuditEntriesResponse {
    let list = v1::ListAuditEntriesRequest { with_names: true, ..Default::default() };
    let earlier = api.call(list.clone()).await.unwrap().entries;
    let request = v1::ApplyConfigurationRequest {
        document: document.to_string(),
        confirm: true,
        ..Default::default()
    };
    api.call(request).await.unwrap();

    let mut log = api.call(list).await.unwrap();
    log.entries.retain(|entry| !earlier.contains(entry) && entry.action != "apply_configuration");
    log
}

fn list_actions(log: &v1::ListAuditEntriesResponse) -> Vec<&str> {
    log.entries.iter().map(|entry| entry.action.as_str()).collect()
}

#[tokio::test]
async fn every_setting_of_an_account_has_its_entry() {
    let api = TestApi::start().await;
    // An absent setting never widens access, so only an explicit one can undo a change.
    let kim = json!({
        "email": "kim@demo.example", "name": "Kim",
        "role": "agent", "queues": [], "bot": false, "disabled": false,
    });
    let created = apply(&api, &json!({ "agents": [kim] })).await;
    assert_eq!(list_actions(&created), ["create_account"]);

    let settings = SITE_SCHEMA["properties"]["agents"]["items"]["properties"].as_object().unwrap();
    for setting in settings.keys().filter(|name| *name != "email") {
        let (value, action, undoing) = match setting.as_str() {
            "disabled" => (json!(true), "disable_account", "enable_account"),
            "role" => (json!("supervisor"), "change_role", "change_role"),
            "queues" => (json!(["general"]), "change_queues", "change_queues"),
            "name" => (json!("金"), "update_account", "update_account"),
            "bot" => (json!(true), "update_account", "update_account"),
            "capacity" => (json!(9), "update_account", "update_account"),
            "skills" => (json!({ "tax": 2 }), "update_account", "update_account"),
            "languages" => (json!(["de"]), "update_account", "update_account"),
            other => panic!("give `{other}` an entry in access_changes.rs, and a case here"),
        };
        let mut changed = kim.clone();
        changed[setting] = value;

        let log = apply(&api, &json!({ "agents": [changed] })).await;
        assert_eq!(list_actions(&log), [action], "{setting}");
        let named = log.names.iter().find(|name| name.id == log.entries[0].subject).unwrap();
        assert_eq!(named.name, changed["name"].as_str().unwrap());

        let log = apply(&api, &json!({ "agents": [kim] })).await;
        assert_eq!(list_actions(&log), [undoing], "{setting}");
    }
}

#[tokio::test]
async fn settings_of_access_have_their_entries() {
    let api = TestApi::start().await;
    let log = apply(&api, &json!({ "limit_agents_to_own_queues": true, "title": "New" })).await;

    assert_eq!(list_actions(&log), ["change_access_setting"]);
    let details: Value = log.entries[0].details.parse().unwrap();
    assert_eq!(details, json!({ "setting": "limit_agents_to_own_queues", "is_on": true }));
}
