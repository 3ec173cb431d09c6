//! The arguments of the handlers that answer the public API. The gateway has already checked the
//! caller, the budget and the form of the request. A call may be repeated, so each handler must be
//! safe to run twice.

use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::site_records::site_change_audit_entry;
use derive_more::Deref;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::ReadAuthority;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::principal::Principal;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor, AuditEntry};
use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
use frontdesk_desk_rpc::desk_api::{ApiHandlers, ForwardedCall};
use frontdesk_desk_rpc::outgoing_email::SensitiveCall;
use frontdesk_desk_rpc::sign_in::RECENT_SIGN_IN_PROBLEM;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_rpc::ApiError;
use serde_json::Value;
use std::sync::Arc;

pub(crate) use frontdesk_desk_rpc::desk_api::parse_optional;

/// Collects the handlers of one feature.
pub(crate) struct FeatureHandlers<'a, State = ()> {
    pub(crate) table: &'a mut ApiHandlers<ApiCall>,
    pub(crate) state: &'a Arc<State>,
}

impl<State: Send + Sync + 'static> FeatureHandlers<'_, State> {
    /// The handler takes an `ApiCall` or a `CallTo<State>`. Its request's type selects the method.
    pub(crate) fn add<C, R, F, E>(&mut self, handler: fn(C, R) -> F)
    where
        C: From<CallTo<State>> + 'static,
        R: UnaryRequest,
        F: Future<Output = Result<R::Answer, E>> + Send + 'static,
        E: Into<ApiError>,
    {
        let feature = self.state.clone();
        self.table.add(move |call, request| handler(CallTo { call, feature }.into(), request));
    }
}

/// A call together with the state of the feature that answers it.
#[derive(Deref)]
pub(crate) struct CallTo<State> {
    #[deref]
    pub(crate) call: ApiCall,
    pub(crate) feature: Arc<State>,
}

impl<State> From<CallTo<State>> for ApiCall {
    fn from(with_state: CallTo<State>) -> Self {
        with_state.call
    }
}

/// One call of a method: who makes it, and what its handler may use.
#[derive(Deref)]
pub(crate) struct ApiCall {
    #[deref(forward)]
    deps: Arc<FeatureDeps>,
    pub(crate) caller: Principal,
    pub(crate) sign_in: Option<SignInId>,
    has_recent_sign_in: bool,
    /// The caller as the audit log names them, with the time of the call.
    pub(crate) author: AuditAuthor,
    audit_action: Option<AuditAction>,
    /// For an id or a secret that the call creates. A repetition of the call has the same bytes.
    pub(crate) random_bytes: [u8; 32],
}

impl ApiCall {
    /// Also returns the request.
    pub(crate) fn from_forwarded(
        deps: Arc<FeatureDeps>,
        forwarded: ForwardedCall,
    ) -> (Self, Vec<u8>) {
        let has_recent_sign_in = forwarded.has_recent_sign_in;
        let ForwardedCall { request, caller, sign_in, author, audit_action, random_bytes, .. } =
            forwarded;
        (
            Self { deps, caller, sign_in, has_recent_sign_in, author, audit_action, random_bytes },
            request,
        )
    }

    /// The only site that the call may read or change, unless it is the platform.
    pub(crate) fn site(&self) -> &SiteId {
        &self.caller.site
    }

    /// The site that a request of the operator names.
    pub(crate) fn parse_operated_site(&self, name: &str) -> Result<SiteId, ApiError> {
        if !self.site().is_platform() {
            return Err(ApiError::Forbidden("only the operator may do this".into()));
        }
        match name.parse::<SiteId>() {
            Ok(site) if !site.is_platform() => Ok(site),
            _ => Err(ApiError::invalid_field(
                "site",
                "must have 1 to 64 characters of a-z, 0-9 and -",
            )),
        }
    }

    /// `NotFound` unless the caller may read the conversation. Its owner decides that.
    pub(crate) async fn read_summary(
        &self,
        conversation: ConversationId,
    ) -> Result<ConversationSummary, DeskError> {
        let authority = ReadAuthority::from(&self.caller);
        Ok(self.sessions.read_conversation_summary(conversation, authority).await?)
    }

    /// For a method with `SENSITIVITY_BY_HANDLER`: demands a recent sign-in, and tells the
    /// administrators about `subject`. Call it before the change.
    pub(crate) async fn guard_sensitive_change(&self, subject: String) -> Result<(), ApiError> {
        if !self.has_recent_sign_in {
            return Err(ApiError::Forbidden(RECENT_SIGN_IN_PROBLEM.into()));
        }

        // A call without a sign-in is the server's own, such as one that adds sample data.
        if let Some(action) = self.audit_action.clone().filter(|_| self.sign_in.is_some()) {
            let call = SensitiveCall { author: self.author.clone(), action, subject };
            call.report_to_administrators(&*self.courier.outgoing_email, self.site()).await;
        }
        Ok(())
    }

    /// Writes the entry of a method whose audit rule has `by_handler`. Call it before the change.
    pub(crate) async fn audit(
        &self,
        subject: impl ToString,
        details: Value,
    ) -> Result<(), DeskError> {
        self.desk.write_audit_entry(self.audit_entry(subject, details)?).await
    }

    pub(crate) fn audit_entry(
        &self,
        subject: impl ToString,
        details: Value,
    ) -> Result<AuditEntry, DeskError> {
        let no_rule = || DeskError::Internal("the method has no audit rule".into());
        let action = self.audit_action.clone().ok_or_else(no_rule)?;
        let entry = site_change_audit_entry(self.site(), action, self.author.clone(), &details);
        Ok(AuditEntry { subject: subject.to_string(), ..entry })
    }
}

#[cfg(test)]
mod tests {
    use crate::shared::test_api::TestApi;
    use frontdesk_desk_rpc::desk_api::ForwardedCall;
    use frontdesk_proto::v1;
    use frontdesk_rpc::ApiError;

    #[tokio::test]
    async fn repeated_call_creates_no_second_secret() {
        let api = TestApi::start().await;
        let request = v1::CreateApiKeyRequest { bot: "Helper".into(), ..Default::default() };
        let same_call = |call: &mut ForwardedCall| call.random_bytes = [7; 32];
        let first = api.call_with(request.clone(), same_call).await.unwrap();
        assert_eq!(api.call_with(request.clone(), same_call).await.unwrap(), first);
        assert_ne!(api.call(request).await.unwrap().api_key, first.api_key);
        assert_eq!(api.call(v1::ListApiKeysRequest {}).await.unwrap().keys.len(), 2);
    }

    #[tokio::test]
    async fn invalid_document_is_an_error_with_its_line() {
        let document = "title: Shop\nqueus: []\n".into();
        let request = v1::ApplyConfigurationRequest { document, ..Default::default() };
        let rejection = TestApi::start().await.call(request).await;
        assert!(
            matches!(rejection, Err(ApiError::InvalidFields(problems)) if problems[0].line == 2)
        );
    }
}
