//! The first half of every call, whatever its transport: it checks the caller and the budget, and
//! produces the `Call` that a handler gets.

use super::operator_calls::{check_operator_access, enter_site, find_named_site};
use super::rejected_calls::record_rejected_call;
use super::state::ApiState;
use crate::admission::call_rejection::CallRejection;
use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::identity::audit;
use crate::identity::auth::MAX_SITE_KEY_BYTES;
use crate::identity::http_callers::{apply_key_scope, authenticate_request_for};
use crate::identity::page_origins::{CallingPage, check_page_origin, page_rejected_error};
use crate::identity::sign_in::ClientDevice;
use crate::identity::tokens::{TokenUse, VerifiedToken};
use crate::live::requests::conversation_editor::ConversationEditor;
use axum::http::{HeaderMap, Method};
use derive_more::Deref;
use frontdesk_conversation::COLLABORATOR_REJECTION;
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::rejection;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::api_methods::ApiMethod;
use frontdesk_desk_rpc::convert::enums::scope_from_proto;
use frontdesk_proto::v1::{ApiKeyScope, Budget, CallRules, Callers};
use frontdesk_rpc::ApiError;
use prost_reflect::{DynamicMessage, SerializeOptions};
use serde_json::{Value, json};
use std::sync::Arc;

/// A call that needs no token. Its handler draws on the budgets, and checks `page` if the method
/// has `cross_origin`.
#[derive(Deref)]
pub(super) struct PublicCall {
    #[deref(forward)]
    pub(super) gateway: Arc<ApiState>,
    pub(super) peer: PeerAddress,
    pub(super) device: ClientDevice,
    pub(super) page: Option<CallingPage>,
}

/// A call of the staff or of an API key that has passed its method's rules.
#[derive(Deref)]
pub(super) struct Call {
    #[deref(forward)]
    pub(super) gateway: Arc<ApiState>,
    pub(super) method: &'static ApiMethod,
    pub(super) peer: PeerAddress,
    pub(super) device: ClientDevice,
    pub(super) token: VerifiedToken,
    /// The caller as the audit log names them.
    pub(super) author: AuditAuthor,
    _budget: Option<LimitPermit>,
}

pub(super) enum AdmittedCall {
    Public(PublicCall),
    SignedIn(Box<Call>),
}

/// Needs only the headers, so that a stranger cannot make the gateway read a large body.
pub(super) async fn admit_call(
    gateway: &Arc<ApiState>,
    method: &'static ApiMethod,
    peer: PeerAddress,
    headers: &HeaderMap,
) -> Result<AdmittedCall, CallRejection> {
    Ok(match method.rules.callers() {
        Callers::Anybody => {
            AdmittedCall::Public(PublicCall::admit(gateway, method, peer, headers)?)
        }
        _ => {
            let token_use = if method.rules.generated_password {
                TokenUse::ReplacePassword
            } else {
                TokenUse::Ordinary
            };
            let token = authenticate_request_for(gateway, peer, headers, token_use).await?;
            AdmittedCall::SignedIn(Call::admit(gateway, method, peer, headers, token).await?.into())
        }
    })
}

impl PublicCall {
    fn admit(
        gateway: &Arc<ApiState>,
        method: &ApiMethod,
        peer: PeerAddress,
        headers: &HeaderMap,
    ) -> Result<Self, ApiError> {
        let device = ClientDevice::new(peer, headers);
        match CallingPage::from_headers(headers) {
            // Such a page could use up the sign-in attempts of its visitors' networks.
            Some(page) if !page.is_served_by_gateway() && !method.rules.cross_origin => {
                Err(page_rejected_error(&page.origin))
            }
            page => Ok(Self { gateway: gateway.clone(), peer, device, page }),
        }
    }

    /// The site of a widget's key, if the calling page may use the widget.
    pub(super) async fn admit_widget(&self, key: &str) -> Result<Arc<SiteConfig>, ApiError> {
        if key.is_empty() || key.len() > MAX_SITE_KEY_BYTES {
            return Err(ApiError::InvalidArgument("site_key is missing or too long".into()));
        }
        let site = self.deps.desk.find_site_by_widget_key(key).await?;
        let site =
            site.ok_or_else(|| ApiError::Unauthenticated("no site has this site_key".into()))?;
        self.peer.check_pass_covers_site(&site.id)?;
        self.admit_site(&site)?;
        check_page_origin(self, &site, self.page.as_ref())?;
        Ok(site)
    }
}

impl Call {
    pub(super) async fn admit(
        gateway: &Arc<ApiState>,
        method: &'static ApiMethod,
        peer: PeerAddress,
        headers: &HeaderMap,
        mut token: VerifiedToken,
    ) -> Result<Self, CallRejection> {
        let access = if token.principal.is_operator() {
            check_operator_access(&method.rules, find_named_site(headers)).map(Some)
        } else {
            check_access(&method.rules, &mut token).map(|()| None)
        };
        let operated_site = match access {
            Ok(site) => site,
            Err(error) => {
                let caller = &token.principal;
                return Err(record_rejected_call(gateway, method, peer, caller, error.into()).await);
            }
        };

        let author = audit::audit_author(gateway, &token.principal, peer);
        let mut author = author.ok_or_else(|| forbidden("only the staff may do this"))?;
        let limiter = &gateway.limiter;
        let requester = peer.signed_in_requester(&token.principal);
        let spend_one = |resource| limiter.spend(resource, &requester, 1).map(|()| None);
        let _budget = match method.rules.budget() {
            Budget::Unspecified | Budget::Lists => None,
            Budget::ExpensiveQueries => {
                Some(limiter.hold(Resource::ExpensiveQueries, &requester, 1)?)
            }
            Budget::ProfileChanges => spend_one(Resource::ProfileChanges)?,
            Budget::Broadcasts => spend_one(Resource::Broadcasts)?,
            Budget::OutboundCalls => spend_one(Resource::OutboundCalls)?,
        };
        if matches!(method.rules.budget(), Budget::Lists | Budget::ExpensiveQueries) {
            gateway.overload.admit_query(&token.principal.site).await?;
        }

        if let Some(site) = operated_site {
            // A site's administrators must be able to tell the operator from their own bots.
            author.name = format!("operator ({})", author.name).into();
            author.role = UserRole::Administrator;
            if method.rules.callers() != Callers::Operator {
                enter_site(gateway, method, &mut token.principal, &author, site).await?;
            }
        }

        let device = ClientDevice::new(peer, headers);
        Ok(Self { gateway: gateway.clone(), method, peer, device, token, author, _budget })
    }

    /// Needs no rule, so a new method cannot forget it. An import brings the texts of years.
    pub(super) fn spend_written_bytes(&self, bytes: usize) -> Result<(), ApiError> {
        if self.method.verb == Method::GET || self.method.rules.scope() == ApiKeyScope::Import {
            return Ok(());
        }
        let requester = self.peer.signed_in_requester(self.caller());
        Ok(self.limiter.spend(Resource::ApiWriteBytes, &requester, bytes as u64)?)
    }

    pub(super) fn caller(&self) -> &Principal {
        &self.token.principal
    }

    /// The only site that the call may read or change.
    pub(super) fn site(&self) -> &SiteId {
        &self.token.principal.site
    }

    pub(super) fn as_editor(&self) -> ConversationEditor<'_> {
        ConversationEditor { gateway: self, caller: self.caller(), peer: self.peer }
    }

    pub(super) fn audit_action(&self) -> Result<AuditAction, ApiError> {
        let action = self.method.audit_action.clone();
        action.ok_or_else(|| ApiError::Internal("the method has no audit rule".into()))
    }

    /// Writes the entry of the method's audit rule. An action that cannot be recorded is rejected.
    pub(super) async fn audit(&self, subject: String, details: Value) -> Result<(), ApiError> {
        let action = self.audit_action()?;
        audit::record_action(self, self.site(), self.author.clone(), action, subject, details).await
    }

    pub(super) async fn audit_by_rule(&self, request: &DynamicMessage) -> Result<(), ApiError> {
        let Some(rule) = self.method.rules.audit.as_ref().filter(|rule| !rule.by_handler) else {
            return Ok(());
        };
        let options = SerializeOptions::new().use_proto_field_name(true).skip_default_fields(false);
        let fields = request.serialize_with_options(serde_json::value::Serializer, &options);
        let fields = fields.map_err(|error| ApiError::InvalidArgument(error.to_string()))?;
        let details = rule.details.iter().map(|name| (name.clone(), json!(fields[name])));
        self.audit(self.site().to_string(), Value::Object(details.collect())).await
    }
}

/// A person passes by their role, and a key by its scopes. A method without a scope is for people.
pub(super) fn check_access(rules: &CallRules, token: &mut VerifiedToken) -> Result<(), ApiError> {
    if rules.callers() == Callers::Operator {
        return Err(forbidden("only the operator may do this"));
    }

    let has_key = token.basis.api_key_id().is_some();
    match scope_from_proto(rules.scope()) {
        Some(scope) if has_key => return apply_key_scope(token, scope),
        None if has_key || token.principal.is_bot => return Err(forbidden("no bot may do this")),
        _ => {}
    }
    let (lowest_role, rejection) = match rules.callers() {
        Callers::Staff
            if token.principal.role == UserRole::Collaborator && !rules.collaborators =>
        {
            return Err(forbidden(COLLABORATOR_REJECTION));
        }
        Callers::Staff => (UserRole::Collaborator, "only the staff may do this"),
        Callers::Supervisors => (UserRole::Supervisor, rejection::SUPERVISORS_ONLY),
        _ => (UserRole::Administrator, "only an administrator may do this"),
    };
    if token.principal.role >= lowest_role { Ok(()) } else { Err(forbidden(rejection)) }
}

fn forbidden(reason: &str) -> ApiError {
    ApiError::Forbidden(reason.into())
}
