//! Answers the methods of the public API that gateways forward. The gateway has already checked the
//! caller, the budget and the form of the request. A call may be repeated, so each handler must be
//! safe to run twice.

use crate::audit::site_change_audit_entry;
use crate::calls::CallKeeper;
use crate::error::DeskError;
use crate::{DeskService, StatisticsService, VisitorDataService};
use async_trait::async_trait;
use derive_more::Deref;
use frontdesk_core::audit::{AuditAction, AuditAuthor, AuditEntry};
use frontdesk_core::calls::CallState;
use frontdesk_core::identity::open_sign_ins::{SignInId, TokenOrigin};
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::principal::Principal;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::v1;
use frontdesk_rpc::{
    ApiError, ApiHandlers, Assistant, CourierCalls, DeskApi, ForwardedAnswer, ForwardedCall,
    Sessions,
};
use serde_json::Value;
use std::str::FromStr;
use std::sync::Arc;

pub(crate) type Handlers = ApiHandlers<Call>;

/// The parts of the desk and the other roles that handlers use.
pub struct DeskApiDeps {
    pub desk: Arc<DeskService>,
    pub statistics: Arc<StatisticsService>,
    pub visitor_data: Arc<VisitorDataService>,
    pub sessions: Arc<dyn Sessions>,
    pub courier: CourierCalls,
    pub assistant: Arc<dyn Assistant>,
}

pub struct DeskApiService {
    deps: Arc<DeskApiDeps>,
    handlers: Handlers,
}

impl DeskApiService {
    pub fn new(deps: DeskApiDeps) -> Self {
        let mut handlers = Handlers::default();
        crate::FEATURES.iter().for_each(|add_handlers| add_handlers(&mut handlers));
        Self { deps: Arc::new(deps), handlers }
    }

    fn calls_at(&self, now: Timestamp) -> CallKeeper<'_> {
        CallKeeper { desk: &self.deps.desk, sessions: &*self.deps.sessions, now }
    }
}

#[async_trait]
impl DeskApi for DeskApiService {
    async fn answer_forwarded_call(
        &self,
        forwarded: ForwardedCall,
    ) -> Result<ForwardedAnswer, ApiError> {
        let ForwardedCall {
            method,
            request,
            caller,
            sign_in,
            author,
            audit_action,
            random_bytes,
            ..
        } = forwarded;
        let handler = self.handlers.find_handler(&method).ok_or(ApiError::Unimplemented(method))?;
        let deps = self.deps.clone();
        let call = Call { deps, caller, sign_in, author, audit_action, random_bytes };
        match handler(call, request).await {
            Err(ApiError::InvalidFields(problems)) => Ok(ForwardedAnswer::InvalidFields(problems)),
            answer => answer.map(ForwardedAnswer::Message),
        }
    }

    async fn open_call(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        new_agent: Option<(AgentId, TokenOrigin)>,
        now: Timestamp,
    ) -> Result<CallState, ApiError> {
        Ok(self.calls_at(now).open_call(site, conversation, new_agent).await?)
    }

    async fn withdraw_call(&self, agent_secret: &str) -> Result<(), ApiError> {
        Ok(self
            .deps
            .desk
            .store
            .delete_unopened_call(agent_secret)
            .await
            .map_err(DeskError::from)?)
    }

    async fn sync_call(
        &self,
        request: v1::SyncCallRequest,
        now: Timestamp,
    ) -> Result<v1::SyncCallResponse, ApiError> {
        Ok(self.calls_at(now).sync_call(&request).await?)
    }
}

/// One call of a method: who makes it, and what its handler may use.
#[derive(Deref)]
pub(crate) struct Call {
    #[deref(forward)]
    deps: Arc<DeskApiDeps>,
    pub(crate) caller: Principal,
    pub(crate) sign_in: Option<SignInId>,
    /// The caller as the audit log names them, with the time of the call.
    pub(crate) author: AuditAuthor,
    audit_action: Option<AuditAction>,
    /// For a secret that the call creates. A repetition of the call has the same bytes.
    pub(crate) random_bytes: [u8; 32],
}

impl Call {
    /// The only site that the call may read or change.
    pub(crate) fn site(&self) -> &SiteId {
        &self.caller.site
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

/// Parses a field of a request that may be empty.
pub(crate) fn parse_optional<T: FromStr>(field: &str, text: &str) -> Result<Option<T>, ApiError> {
    let parse = || text.parse().map_err(|_| ApiError::invalid_field(field, "is not valid"));
    (!text.is_empty()).then(parse).transpose()
}

#[cfg(test)]
mod tests {
    use crate::test_api::TestApi;
    use frontdesk_proto::v1;
    use frontdesk_rpc::{ApiError, ForwardedCall};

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
        let refusal = TestApi::start().await.call(request).await;
        assert!(matches!(refusal, Err(ApiError::InvalidFields(problems)) if problems[0].line == 2));
    }
}
