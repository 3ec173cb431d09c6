//! Implements the trait `DeskApi`: the API calls that gateways forward, and their other RPCs.

use crate::knowledge::help::HelpLibraries;
use crate::shared::api::ApiCall;
use crate::shared::feature_deps::FeatureDeps;

use crate::channels::voice_calls::VoiceCallKeeper;
use crate::settings::RelaySettings;

use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::open_sign_ins::TokenOrigin;
use frontdesk_desk_core::channels::voice_calls::VoiceCallState;
use frontdesk_desk_core::conversations::inbox::{ListChanges, ListCursor};
use frontdesk_desk_core::knowledge::help::{HelpContent, HelpQuery};
use frontdesk_desk_rpc::desk_api::{
    AgentsListViews, ApiHandlers, DeskApi, ForwardedAnswer, ForwardedCall, ListEntry,
};
use frontdesk_desk_rpc::personal_fields::mask_personal_fields;
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

const OVERFLOW_WORDS: &str =
    "too many conversations are unresolved, so the workspace's lists lack some: resolve old ones";

pub(crate) struct DeskApiService {
    pub(crate) deps: Arc<FeatureDeps>,
    pub(crate) handlers: ApiHandlers<ApiCall>,
    pub(crate) help: Arc<HelpLibraries>,
    pub(crate) relay: Arc<RelaySettings>,
}

impl DeskApiService {
    fn calls_at(&self, now: Timestamp) -> VoiceCallKeeper<'_> {
        let reachability = self.deps.clock.reachability_at(now);
        VoiceCallKeeper { desk: &self.deps.desk, sessions: &*self.deps.sessions, reachability, now }
    }
}

#[async_impl]
impl DeskApi for DeskApiService {
    async fn answer_forwarded_call(
        &self,
        forwarded: ForwardedCall,
    ) -> Result<ForwardedAnswer, ApiError> {
        let unknown = || ApiError::Unimplemented(forwarded.method.clone());
        let handler = self.handlers.find_handler(&forwarded.method).ok_or_else(unknown)?;

        let masked = mask_personal_fields(&forwarded.method, &forwarded.request)?;
        let (call, mut request) = ApiCall::from_forwarded(self.deps.clone(), forwarded);
        if let Some(masked) = masked
            && call.desk.masks_card_numbers(call.site()).await?
        {
            request = masked;
        }
        ForwardedAnswer::of_handler(handler(call, request)).await
    }

    async fn read_help(
        &self,
        site: &SiteId,
        query: HelpQuery,
        language_tag: String,
    ) -> Result<HelpContent, ApiError> {
        Ok(self.help.answer_visitor(&*self.deps.assistant, site, query, language_tag).await?)
    }

    async fn read_list_changes(
        &self,
        site: &SiteId,
        cursor: ListCursor,
    ) -> Result<ListChanges, ApiError> {
        let store = &self.deps.desk.store;
        if cursor.has_overflowed {
            store.report_flood(site, "backlog", OVERFLOW_WORDS, self.deps.clock.now()).await;
        }
        Ok(store.read_list_changes(site, cursor).await?)
    }

    async fn load_list_entries(
        &self,
        site: &SiteId,
        ids: Vec<ConversationId>,
    ) -> Result<Vec<ListEntry>, ApiError> {
        Ok(crate::conversations::inbox::load_list_entries(&self.deps, site, ids).await?)
    }

    async fn load_list_views(
        &self,
        site: &SiteId,
        agents: Vec<AgentId>,
    ) -> Result<AgentsListViews, ApiError> {
        Ok(crate::conversations::inbox::load_list_views(&self.deps.desk, site, &agents).await?)
    }

    async fn open_call(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        new_agent: Option<(AgentId, TokenOrigin)>,
        now: Timestamp,
    ) -> Result<VoiceCallState, ApiError> {
        Ok(self.calls_at(now).open_call(site, conversation, new_agent).await?)
    }

    async fn withdraw_call(&self, agent_secret: &str) -> Result<(), ApiError> {
        Ok(self.deps.desk.store.delete_unopened_call(agent_secret).await?)
    }

    async fn sync_call(
        &self,
        request: v1::SyncCallRequest,
        now: Timestamp,
    ) -> Result<v1::SyncCallResponse, ApiError> {
        Ok(self.calls_at(now).sync_call(&request, &self.relay).await?)
    }
}
