//! Lists the audit log of the caller's site, page by page.

use super::names::load_names;
use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::validate::normalize_email;
use frontdesk_conversation_proto::participant_to_proto;
use frontdesk_core::principal::{Principal, ReadableQueues};
use frontdesk_desk_core::access::audit::{
    AuditActorFilter, AuditAuthor, AuditEntry, AuditQuery, MAX_PAGE_ENTRIES,
};
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_proto::convert::{timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::api::list_size::truncate_list_by_bytes;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(list_audit_entries);
}

async fn list_audit_entries(
    call: ApiCall,
    request: v1::ListAuditEntriesRequest,
) -> Result<v1::ListAuditEntriesResponse, DeskError> {
    let limit = resolve_page_limit(request.page_size, MAX_PAGE_ENTRIES, MAX_PAGE_ENTRIES)?;
    let if_set = |text: String| Some(text).filter(|text| !text.is_empty());
    let query = AuditQuery {
        site: call.site().clone(),
        from: request.from.as_ref().and_then(timestamp_from_proto),
        to: request.to.as_ref().and_then(timestamp_from_proto),
        actor: parse_actor(&call, request.actor).await?,
        action: parse_optional("action", &request.action)?,
        subject: if_set(request.subject),
        before: parse_optional("page_token", &request.page_token)?,
        limit: limit + 1,
    };

    let mut entries = call.desk.store.list_audit_entries(query).await?;
    let is_full = entries.len() > limit as usize;
    entries.truncate(limit as usize);
    let has_more = truncate_list_by_bytes(&mut entries) || is_full;
    let next_page = entries.last().filter(|_| has_more).map(AuditEntry::position);
    let names = if request.with_names { load_names(&call, &entries).await? } else { Vec::new() };
    Ok(v1::ListAuditEntriesResponse {
        names,
        entries: entries.into_iter().map(audit_entry_to_proto).collect(),
        next_page_token: next_page.map(|place| place.to_string()).unwrap_or_default(),
    })
}

async fn parse_actor(call: &ApiCall, actor: String) -> Result<Option<AuditActorFilter>, DeskError> {
    if actor.is_empty() {
        return Ok(None);
    }
    if let Ok(id) = actor.parse() {
        return Ok(Some(AuditActorFilter::ById(id)));
    }
    if let Ok(email) = normalize_email(&actor)
        && let Some(account) = call.desk.store.find_account_by_email(call.site(), &email).await?
    {
        return Ok(Some(AuditActorFilter::ById(account.id)));
    }
    Ok(Some(AuditActorFilter::ByName(actor)))
}

fn audit_entry_to_proto(entry: AuditEntry) -> v1::AuditEntry {
    let AuditAuthor { at, id, name, role, network_address } = entry.author;
    let actor = Principal {
        site: entry.site,
        role,
        id: id.as_uuid(),
        name,
        is_bot: false,
        queues: ReadableQueues::All,
    };
    v1::AuditEntry {
        id: entry.id.to_string(),
        at: Some(timestamp_to_proto(at)),
        actor: Some(participant_to_proto(&actor.to_participant())),
        actor_role: role.as_str().into(),
        action: entry.action.to_string(),
        subject: entry.subject,
        details: entry.details,
        network_address: network_address.to_string(),
    }
}
