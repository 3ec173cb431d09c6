//! A desk that has started, and its answers to the RPCs that gateways forward.

use crate::api::{Call, DeskContext, HandlerDeps};
use crate::error::DeskError;
use crate::help::HelpLibraries;
use crate::import_jobs::ImportRunner;
use crate::service_parts::DeskService;
use crate::settings::RelaySettings;
use crate::statistics::StatisticsService;
use crate::visitor_data::VisitorDataService;
use crate::voice_calls::VoiceCallKeeper;
use crate::websites::WebsiteCrawler;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::help::{HelpContent, HelpQuery};
use frontdesk_desk_core::identity::open_sign_ins::TokenOrigin;
use frontdesk_desk_core::inbox::{ListChanges, ListCursor};
use frontdesk_desk_core::voice_calls::VoiceCallState;
use frontdesk_desk_rpc::assistant::Assistant;
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_desk_rpc::desk_api::{
    AgentsListViews, ApiHandlers, DeskApi, ForwardedAnswer, ForwardedCall, ListEntry,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Job;
use std::sync::Arc;

const OVERFLOW_WORDS: &str =
    "too many conversations are unresolved, so the workspace's lists lack some: resolve old ones";

pub struct RunningDesk {
    pub service: Arc<DeskService>,
    pub statistics: Arc<StatisticsService>,
    pub visitor_data: Arc<VisitorDataService>,
    pub(crate) context: DeskContext,
    pub(crate) handlers: Arc<ApiHandlers<Call>>,
}

impl RunningDesk {
    /// The courier and the assistant use the desk, so in one process they start after it.
    pub fn public_api(
        &self,
        courier: CourierCalls,
        assistant: Arc<dyn Assistant>,
    ) -> Arc<dyn DeskApi> {
        Arc::new(DeskApiService {
            deps: Arc::new(HandlerDeps { context: self.context.clone(), courier, assistant }),
            handlers: self.handlers.clone(),
            help: self.service.help.clone(),
            relay: self.service.relay.clone(),
        })
    }

    /// These jobs call the courier, so they start after the others.
    pub fn jobs_with_courier(&self, courier: CourierCalls) -> [Job; 2] {
        let crawler = WebsiteCrawler {
            articles: self.service.articles.clone(),
            courier: courier.websites,
            clock: self.context.clock.clone(),
            wake_up: self.service.crawler_wake_up.clone(),
        };
        let imports = ImportRunner {
            context: self.context.clone(),
            courier: courier.old_desks,
            targets: self.service.import_targets.clone(),
            wake_up: self.service.import_wake_up.clone(),
        };
        [crawler.into_job(), imports.into_job()]
    }
}

struct DeskApiService {
    deps: Arc<HandlerDeps>,
    handlers: Arc<ApiHandlers<Call>>,
    help: Arc<HelpLibraries>,
    relay: Arc<RelaySettings>,
}

impl DeskApiService {
    fn calls_at(&self, now: Timestamp) -> VoiceCallKeeper<'_> {
        VoiceCallKeeper { desk: &self.deps.desk, sessions: &*self.deps.sessions, now }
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

        let (call, request) = Call::from_forwarded(self.deps.clone(), forwarded);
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
        Ok(store.read_list_changes(site, cursor).await.map_err(DeskError::from)?)
    }

    async fn load_list_entries(
        &self,
        site: &SiteId,
        ids: Vec<ConversationId>,
    ) -> Result<Vec<ListEntry>, ApiError> {
        Ok(crate::inbox::load_list_entries(&self.deps.context, site, ids).await?)
    }

    async fn load_list_views(
        &self,
        site: &SiteId,
        agents: Vec<AgentId>,
    ) -> Result<AgentsListViews, ApiError> {
        Ok(crate::inbox::load_list_views(&self.deps.desk, site, &agents).await?)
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
        Ok(self.calls_at(now).sync_call(&request, &self.relay).await?)
    }
}
