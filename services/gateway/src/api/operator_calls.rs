//! Carries out the rules `CALLERS_OPERATOR` and `operator` of the schema.
//!
//! An operator's key belongs to the platform. With a site's name after it, it acts as that site's
//! administrator for one call, but only in the methods that the schema opens to it. The name is never
//! optional there, because a forgotten one would turn a seller's new key into an operator's key.

use super::state::ApiState;
use crate::identity::audit::record_action;
use crate::identity::auth::parse_bearer_token;
use axum::http::{HeaderMap, Method, header};
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::{Principal, ReadableQueues, UserRole};
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_rpc::api_keys::find_site_after_operator_key;
use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_proto::v1::{CallRules, Callers, OperatorReach};
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(super) fn find_named_site(headers: &HeaderMap) -> Option<&str> {
    let authorization = headers.get(header::AUTHORIZATION)?.to_str().ok();
    find_site_after_operator_key(parse_bearer_token(authorization).ok()?)
}

/// Returns the site in which the call acts.
pub(super) fn check_operator_access(
    rules: &CallRules,
    named_site: Option<&str>,
) -> Result<SiteId, ApiError> {
    let forbidden = |reason: &str| Err(ApiError::Forbidden(reason.into()));
    if rules.callers() == Callers::Operator {
        return match named_site {
            None => Ok(SiteId::platform()),
            Some(_) => forbidden("this call takes the operator's key without a site's name"),
        };
    }

    let site = named_site.map(str::parse::<SiteId>).transpose()?;
    match (rules.operator(), site) {
        (OperatorReach::Unspecified, _) => forbidden("an operator's key may not do this"),
        (_, None) => forbidden("append @ and a site's name to the operator's key, or @_platform"),
        (OperatorReach::Platform, Some(site)) if !site.is_platform() => {
            forbidden("an operator's key may do this only with @_platform")
        }
        (OperatorReach::Platform | OperatorReach::AnySite, Some(site)) => Ok(site),
    }
}

/// Makes the operator an administrator of the site, also of a suspended one.
pub(super) async fn enter_site(
    gateway: &ApiState,
    method: &ApiMethod,
    operator: &mut Principal,
    author: &AuditAuthor,
    site: SiteId,
) -> Result<(), ApiError> {
    // The method's own entry goes to the site's log, but the platform's must show all that a key did.
    if !site.is_platform() {
        gateway.deps.load_site(&site).await?;
        let is_read = method.verb == Method::GET;
        let action = if is_read { AuditAction::READ_IN_SITE } else { AuditAction::CALL_IN_SITE };
        let details = json!({ "method": method.descriptor.name() });
        record_action(gateway, &operator.site, author.clone(), action, site.to_string(), details)
            .await?;
    }

    operator.site = site;
    operator.role = UserRole::Administrator;
    operator.is_bot = false;
    operator.queues = ReadableQueues::All;
    Ok(())
}
