//! Finds the names of the things that entries name by id. The log cannot be erased, so it never
//! stores the name of a customer, and a reader gets only the names that exist today.

use crate::shared::api::ApiCall;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::access::audit::{AuditEntry, MAX_PAGE_ENTRIES};
use frontdesk_desk_core::customers::records::CustomerRecord;
use frontdesk_desk_store::desk::{Row, StoreResult, as_list};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::time::Duration;
use uuid::Uuid;

const REFERENCES_DEADLINE: Duration = Duration::from_secs(2);

pub(super) async fn load_names(
    call: &ApiCall,
    entries: &[AuditEntry],
) -> StoreResult<Vec<v1::AuditName>> {
    let mut ids = list_ids(entries);
    if ids.is_empty() {
        return Ok(Vec::new());
    }

    let mut names = Vec::new();
    for (kind, id, name) in load_stored_names(call, &ids).await? {
        ids.remove(&id);
        // The scope `audit` opens no content.
        if kind == "account" || !call.caller.is_bot {
            names.push(v1::AuditName { id: id.to_string(), kind: kind.into(), name });
        }
    }

    let others = Vec::from_iter(ids.into_iter().map(ConversationId::from_uuid));
    for batch in others.chunks(MAX_PAGE_ENTRIES as usize) {
        names.extend(load_references(call, batch).await);
    }
    Ok(names)
}

/// The subjects, and the details that are single ids. The results of a search get no names.
fn list_ids(entries: &[AuditEntry]) -> BTreeSet<Uuid> {
    let mut ids = BTreeSet::new();
    for entry in entries {
        let details: Map<String, Value> = serde_json::from_str(&entry.details).unwrap_or_default();
        let texts = details.values().filter_map(Value::as_str).chain([entry.subject.as_str()]);
        ids.extend(texts.filter_map(|text| text.parse::<Uuid>().ok()));
    }
    ids
}

async fn load_stored_names(
    call: &ApiCall,
    ids: &BTreeSet<Uuid>,
) -> StoreResult<Vec<(&'static str, Uuid, String)>> {
    let site = call.site();
    let list = || as_list(ids.iter().copied());
    let accounts = sql!(
        "SELECT id, profile::json ->> 'name' FROM accounts WHERE site = $1 AND id = ANY($2)",
        site,
        list()
    );
    let articles = sql!(
        "SELECT a.id, coalesce(v.content::json -> 'texts' -> 0 ->> 'title', a.slug)
        FROM articles a JOIN article_versions v
            ON v.site = a.site AND v.article = a.id AND v.version = a.version
        WHERE a.site = $1 AND a.id = ANY($2)",
        site,
        list()
    );
    let companies =
        sql!("SELECT id, name FROM companies WHERE site = $1 AND id = ANY($2)", site, list());
    // Direct rooms and personal views are private.
    let rooms = sql!(
        "SELECT id, name FROM rooms WHERE site = $1 AND id = ANY($2) AND name IS NOT NULL",
        site,
        list()
    );
    let views = sql!(
        "SELECT id, name FROM saved_views WHERE site = $1 AND id = ANY($2) AND account IS NULL",
        site,
        list()
    );

    let store = &call.desk.store;
    let mut names = Vec::new();
    for (kind, select) in [
        ("account", accounts),
        ("article", articles),
        ("company", companies),
        ("room", rooms),
        ("view", views),
    ] {
        let found: Vec<(Uuid, String)> =
            store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        names.extend(found.into_iter().map(|(id, name)| (kind, id, name)));
    }

    let select = sql!(
        "SELECT details FROM customers WHERE site = $1 AND id = ANY($2) AND NOT is_being_erased",
        site,
        list()
    );
    let customers: Vec<CustomerRecord> = store.fetch_all(select, Row::read_json).await?;
    for customer in customers {
        names.push(("customer", customer.id.as_uuid(), customer.display_name().to_owned()));
    }
    Ok(names)
}

/// People read the log when something is wrong, so it must not need the conversations' processes.
async fn load_references(call: &ApiCall, ids: &[ConversationId]) -> Vec<v1::AuditName> {
    let site = call.site().clone();
    let filter = ConversationFilter::WithIds(ids.to_vec());
    let right = SystemRight::CheckedCaller;
    let found = call.sessions.list_conversation_summaries(site, filter, MAX_PAGE_ENTRIES, right);
    let Ok(Ok(summaries)) = tokio::time::timeout(REFERENCES_DEADLINE, found).await else {
        return Vec::new();
    };

    let mut names = Vec::new();
    for summary in summaries {
        let name = summary.reference.to_string();
        names.push(v1::AuditName { id: summary.id.to_string(), kind: "conversation".into(), name });
    }
    names
}
