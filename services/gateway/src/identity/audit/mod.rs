//! Records supervisors' actions, reads of others' conversations, and each way by which a
//! conversation leaves the desk. An action that cannot be recorded first is rejected. Routine changes
//! by agents and visitors are not recorded here, because the conversation itself contains them.

#[cfg(test)]
mod tests;

use super::state::IdentityState;
use crate::admission::peer_address::PeerAddress;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::ids::{AuditId, ConversationId, SiteId};
use frontdesk_core::principal::Principal;
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::access::audit::{
    AuditAction, AuditAuthor, AuditEntry, AuditFrequency, MAX_DETAILS_BYTES,
};
use frontdesk_desk_core::sites::configuration::queue_limit::is_uninvolved_agent;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use serde_json::{Value, json};
use uuid::Uuid;

/// Enough for an email address.
const MAX_DETAIL_TEXT_BYTES: usize = 256;

/// Something that a caller is about to do with a conversation.
pub(crate) struct ConversationAccess {
    pub(crate) action: AuditAction,
    pub(crate) conversation: ConversationId,
    /// A JSON object without data of the customer.
    pub(crate) details: Value,
    /// The caller takes no part in the conversation, so every action is recorded.
    pub(crate) is_uninvolved: bool,
}

/// The action decides whether a participant's access is recorded.
pub(crate) async fn record_conversation_access(
    shared: &IdentityState,
    principal: &Principal,
    peer: PeerAddress,
    access: ConversationAccess,
) -> Result<(), ApiError> {
    let ConversationAccess { action, conversation, details, is_uninvolved } = access;
    let frequency = match action.frequency_for_participant(principal.role) {
        _ if is_uninvolved => AuditFrequency::EveryTime,
        AuditFrequency::Never => return Ok(()),
        frequency => frequency,
    };

    let site = &principal.site;
    let subject = conversation.to_string();
    let author = audit_author(shared, principal, peer);
    let author = author.unwrap_or_else(|| AuditAuthor::visitor(shared.now()));
    if frequency == AuditFrequency::EveryTime {
        return record_action(shared, site, author, action, subject, details).await;
    }
    let details = details.to_string();
    let entry = AuditEntry::for_first_time(site.clone(), author, action, subject, details);
    store_entry(shared, entry).await
}

/// Records what `author` is about to do, whatever their role.
pub(crate) async fn record_action(
    shared: &IdentityState,
    site: &SiteId,
    author: AuditAuthor,
    action: AuditAction,
    subject: String,
    mut details: Value,
) -> Result<(), ApiError> {
    shorten_texts(&mut details);
    let mut details = details.to_string();
    if details.len() > MAX_DETAILS_BYTES {
        details = json!({ "omitted_bytes": details.len() }).to_string();
    }

    let id = AuditId::from_uuid(Uuid::now_v7());
    let entry = AuditEntry { id, site: site.clone(), author, action, subject, details };
    store_entry(shared, entry).await
}

async fn store_entry(shared: &IdentityState, entry: AuditEntry) -> Result<(), ApiError> {
    let site = entry.site.clone();
    let by = entry.author.id;
    shared.deps.desk.record_audit_entry(entry).await.map_err(|error| {
        metric_catalog::GATEWAY_AUDIT_FAILURES.increment(1);
        tracing::warn!(
            event = "gateway.audit_failed",
            %site,
            %by,
            %error,
            "failed to write audit log, rejecting the request"
        );
        ApiError::unavailable(format!("the audit log cannot be written: {error}"))
    })
}

/// Details come from requests that nobody has checked yet, and the log can never be erased.
fn shorten_texts(details: &mut Value) {
    match details {
        Value::String(text) => {
            *text = Shortened::to_bytes(text, MAX_DETAIL_TEXT_BYTES).with_ellipsis().into_owned()
        }
        Value::Array(items) => items.iter_mut().for_each(shorten_texts),
        Value::Object(fields) => fields.values_mut().for_each(shorten_texts),
        _ => {}
    }
}

/// The caller as named in the audit log; `None` for a visitor.
pub(crate) fn audit_author(
    shared: &IdentityState,
    principal: &Principal,
    peer: PeerAddress,
) -> Option<AuditAuthor> {
    AuditAuthor::from_principal(principal, shared.now(), peer.ip.to_string())
}

/// Records a read or a download. Returns whether the conversation is that of somebody else.
pub(crate) async fn record_conversation_read(
    shared: &IdentityState,
    principal: &Principal,
    peer: PeerAddress,
    action: AuditAction,
    summary: &ConversationSummary,
) -> Result<bool, ApiError> {
    let is_uninvolved = is_audited_access(principal, summary);
    let details = if is_uninvolved { conversation_audit_details(summary) } else { json!({}) };
    let access = ConversationAccess { action, conversation: summary.id, details, is_uninvolved };
    record_conversation_access(shared, principal, peer, access).await?;
    Ok(is_uninvolved)
}

pub(crate) fn is_audited_access(principal: &Principal, summary: &ConversationSummary) -> bool {
    let is_supervising = principal.role.may_supervise() && !is_own_conversation(principal, summary);
    is_supervising || is_uninvolved_agent(principal, summary)
}

/// The queue and agent of the conversation, for the log entry.
pub(crate) fn conversation_audit_details(summary: &ConversationSummary) -> Value {
    let agent = summary.assigned_or_offered_agent().map(|agent| agent.to_string());
    json!({ "queue": summary.queue.as_str(), "agent": agent })
}

/// Whether the caller has the conversation, is offered it, or had it when it was resolved or
/// snoozed.
pub(crate) fn is_own_conversation(principal: &Principal, summary: &ConversationSummary) -> bool {
    let was_last_agent =
        || summary.last_agent.as_ref().is_some_and(|agent| agent.id == principal.id);
    match summary.phase.assigned_or_offered_agent() {
        Some(agent) => agent.id == principal.id,
        None => !summary.phase.is_live() && was_last_agent(),
    }
}
