//! `ListAuditEntries`: the audit log of the caller's site, page by page.

use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::live::requests::common::resolve_page_limit;
use frontdesk_core::audit::{
    AuditAction, AuditActorFilter, AuditAuthor, AuditEntry, AuditPosition, AuditQuery,
    MAX_PAGE_ENTRIES, MalformedAuditActionName,
};
use frontdesk_core::principal::Principal;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::{participant_to_proto, timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::{protobuf_time, v1};
use frontdesk_rpc::ApiError;

pub(crate) async fn list_audit_entries(
    shared: &ApiState,
    principal: &Principal,
    request: v1::ListAuditEntriesRequest,
) -> Result<v1::ListAuditEntriesResponse, ApiError> {
    let query = parse_audit_query(principal, request)?;
    let page =
        with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.read_audit_page(query)).await?;
    Ok(v1::ListAuditEntriesResponse {
        entries: page.entries.into_iter().map(audit_entry_to_proto).collect(),
        next_page_token: page.next_page.map(encode_page_token).unwrap_or_default(),
    })
}

fn parse_audit_query(
    principal: &Principal,
    request: v1::ListAuditEntriesRequest,
) -> Result<AuditQuery, ApiError> {
    let time = |time: Option<protobuf_time::ProtoTimestamp>, field_name: &str| {
        let parsed = |t| {
            timestamp_from_proto(t)
                .ok_or(ApiError::InvalidArgument(format!("{field_name} is not a valid time")))
        };
        time.as_ref().map(parsed).transpose()
    };
    let action: Option<Result<AuditAction, MalformedAuditActionName>> =
        Some(request.action).filter(|action| !action.is_empty()).map(|action| action.parse());
    let action = action.transpose().map_err(|e| ApiError::InvalidArgument(e.to_string()))?;
    let actor = Some(request.actor).filter(|actor| !actor.is_empty());
    let page_token = Some(request.page_token).filter(|token| !token.is_empty());
    Ok(AuditQuery {
        site: principal.site.clone(),
        from: time(request.from, "from")?,
        to: time(request.to, "to")?,
        actor: actor.map(|actor| {
            actor.parse().map_or(AuditActorFilter::ByName(actor), AuditActorFilter::ById)
        }),
        action,
        subject: Some(request.subject).filter(|subject| !subject.is_empty()),
        before: page_token.map(|token| decode_page_token(&token)).transpose()?,
        limit: resolve_page_limit(request.limit, MAX_PAGE_ENTRIES, MAX_PAGE_ENTRIES)?,
    })
}

fn audit_entry_to_proto(entry: AuditEntry) -> v1::AuditEntry {
    let AuditAuthor { at, id, name, role, network_address } = entry.author;
    let actor = Principal { site: entry.site, role, id: id.as_uuid(), name, is_bot: false };
    v1::AuditEntry {
        id: entry.id.to_string(),
        at: Some(timestamp_to_proto(at)),
        actor: Some(participant_to_proto(&actor.to_participant())),
        action: entry.action.to_string(),
        subject: entry.subject,
        details: entry.details,
        network_address: network_address.to_string(),
    }
}

pub(crate) fn encode_page_token(place: AuditPosition) -> String {
    format!("{}.{}", place.at.as_millis(), place.id)
}

pub(crate) fn decode_page_token(token: &str) -> Result<AuditPosition, ApiError> {
    let parsed = token.split_once('.').and_then(|(at, id)| {
        let at = Timestamp::from_millis(at.parse().ok()?);
        Some(AuditPosition { at, id: id.parse().ok()? })
    });
    parsed.ok_or_else(|| ApiError::InvalidArgument("page_token is invalid".into()))
}
