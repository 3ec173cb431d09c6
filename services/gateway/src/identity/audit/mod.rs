//! Records supervisors' actions, and all reads of others' conversations, before they are carried
//! out. An action that cannot be recorded is refused. Changes by agents and visitors are not
//! recorded here, because the conversation itself contains them.

#[cfg(test)]
mod tests;

use crate::admission::peer_address::PeerAddress;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::IdentityState;
use frontdesk_core::audit::{AuditAction, AuditAuthor, AuditEntry, MAX_DETAILS_BYTES};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{AuditId, SiteId};
use frontdesk_core::principal::Principal;
use frontdesk_core::site::queue_limit::is_uninvolved_agent;
use frontdesk_core::text::cut_to_bytes;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::metric_catalog;
use serde_json::{Value, json};
use uuid::Uuid;

/// Enough for a mail address.
const MAX_DETAIL_TEXT_BYTES: usize = 256;

/// Records what a supervisor is about to do. Does nothing for other callers. `details` is a JSON
/// object and must not contain chat text.
pub(crate) async fn record_principal_action_if_supervisor(
    shared: &IdentityState,
    principal: &Principal,
    peer: PeerAddress,
    act: AuditAction,
    subject: impl ToString + Send,
    details: Value,
) -> Result<(), ApiError> {
    let Some(author) =
        audit_author(shared, principal, peer).filter(|author| author.role.may_supervise())
    else {
        return Ok(());
    };
    record_action(shared, &principal.site, author, act, subject.to_string(), details).await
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
    let by = author.id;
    let entry = AuditEntry { id, site: site.clone(), author, action, subject, details };
    let call = shared.deps.desk.record_audit_entry(entry);
    with_deadline(CALL_DEADLINE, "desk", call).await.map_err(|error| {
        metric_catalog::GATEWAY_AUDIT_FAILURES.increment(1);
        tracing::warn!(
            event = "gateway.audit_failed",
            %site,
            %by,
            %error,
            "failed to write audit log, refusing the request"
        );
        ApiError::unavailable(format!("the audit log cannot be written: {error}"))
    })
}

/// Details come from requests that nobody has checked yet, and the log can never be erased.
fn shorten_texts(details: &mut Value) {
    match details {
        Value::String(text) => *text = cut_to_bytes(text, MAX_DETAIL_TEXT_BYTES).to_owned(),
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
    AuditAuthor::from_principal(principal, shared.now(), peer.0.to_string())
}

/// Records that the caller reads a conversation of somebody else. Returns whether it is one.
pub(crate) async fn record_every_access_unless_own(
    shared: &IdentityState,
    principal: &Principal,
    peer: PeerAddress,
    act: AuditAction,
    summary: &ConversationSummary,
) -> Result<bool, ApiError> {
    let is_others = is_audited_access(principal, summary);
    if is_others && let Some(author) = audit_author(shared, principal, peer) {
        let details = conversation_audit_details(summary);
        record_action(shared, &principal.site, author, act, summary.id.to_string(), details)
            .await?;
    }
    Ok(is_others)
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
