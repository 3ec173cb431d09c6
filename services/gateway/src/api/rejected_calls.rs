//! Records the rejected calls of callers with a valid token, in the log and in the audit log.

use super::state::ApiState;
use crate::admission::call_rejection::{CallRejection, RECENT_SIGN_IN_REASON};
use crate::admission::peer_address::PeerAddress;
use crate::identity::audit::{audit_author, record_action};
use frontdesk_core::principal::Principal;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_rpc::ApiError;
use serde_json::json;

/// Returns the rejection as the client gets it.
pub(super) async fn record_rejected_call(
    gateway: &ApiState,
    method: &ApiMethod,
    peer: PeerAddress,
    caller: &Principal,
    mut rejection: CallRejection,
) -> CallRejection {
    // The other reasons ask for a code or a password, and the sign-in has recorded a wrong one.
    let is_sign_in_old = rejection.reason == Some(RECENT_SIGN_IN_REASON);
    if rejection.reason.is_some() && !is_sign_in_old {
        return rejection;
    }

    let name = method.descriptor.name();
    gateway.security_log.log_rejection(peer.ip, Some(caller), name, &rejection.error);
    let is_denied = matches!(rejection.error, ApiError::Forbidden(_));
    // Anybody can become a visitor, so visitors get no entry.
    let Some(author) = audit_author(gateway, caller, peer).filter(|_| is_denied) else {
        return rejection;
    };

    // A token lacks the address, which the client needs to sign in again.
    if is_sign_in_old {
        let account = gateway.deps.find_account(&caller.site, author.id).await.ok().flatten();
        rejection
            .details
            .extend(account.map(|account| ("email".to_owned(), account.email.clone())));
    }
    if gateway.security_log.admit_audit_entry(caller.id) {
        let details = json!({ "reason": rejection.reason.unwrap_or("not_allowed") });
        let action = AuditAction::DENIED_CALL;
        let _failure_is_logged =
            record_action(gateway, &caller.site, author, action, name.to_owned(), details).await;
    }
    rejection
}
