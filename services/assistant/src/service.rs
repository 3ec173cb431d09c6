//! Answers the calls of the role.

use crate::accuracy::find_threshold;
use crate::built_in::BuiltInModel;
use crate::models::Models;
use crate::site_matchers::SiteArticleMatchers;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::article_matcher::{ArticleMatch, FoundSections};
use frontdesk_desk_core::knowledge::assistant::MessageReading;
use frontdesk_desk_core::knowledge::models::{
    BuiltInModelStatus, ChatAnswer, ChatPrompt, ModelAccess, ModelJob,
};
use frontdesk_desk_core::knowledge::sorted_questions::Accuracy;
use frontdesk_desk_rpc::assistant::Assistant;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::outbound::OutboundClient;
use frontdesk_runtime::tasks::spawn_blocking;
use std::sync::Arc;

pub struct AssistantService {
    models: Models,
    matchers: Arc<SiteArticleMatchers>,
    tasks: Supervisor,
}

impl AssistantService {
    pub fn new(desk: Arc<dyn Desk>, outbound: OutboundClient) -> Self {
        Self::start(desk.clone(), Models::new(desk, outbound))
    }

    pub fn with_built_in_model(
        desk: Arc<dyn Desk>,
        outbound: OutboundClient,
        model: BuiltInModel,
    ) -> Self {
        let models = Models::new(desk.clone(), outbound).with_built_in_model(model.clone());
        let service = Self::start(desk.clone(), models);

        let keeper = move || model.clone().follow_sites(desk.clone());
        service.tasks.spawn_isolated("assistant.built_in_model", keeper);
        service
    }

    fn start(desk: Arc<dyn Desk>, models: Models) -> Self {
        let matchers = Arc::new(SiteArticleMatchers::new(desk, models.clone()));
        let tasks = Supervisor::new();
        tasks.spawn_job(matchers.refresh_job());
        tasks.spawn_job(matchers.embedding_job());
        Self { matchers, models, tasks }
    }

    /// Does now what would happen in the background, so that a measurement can wait for it.
    pub async fn embed_articles(&self, site: &SiteId) {
        self.matchers.embed_changed_site(site).await;
    }
}

#[async_trait]
impl Assistant for AssistantService {
    async fn ask_chat_model(
        &self,
        site: &SiteId,
        prompt: ChatPrompt,
    ) -> Result<ChatAnswer, ApiError> {
        self.models.chat(site, &prompt).await
    }

    async fn test_model(&self, site: &SiteId, job: ModelJob) -> Result<(), ApiError> {
        self.models.test(site, job).await
    }

    async fn list_provider_models(
        &self,
        site: &SiteId,
        provider: ModelAccess,
    ) -> Result<Vec<String>, ApiError> {
        self.models.list_provider_models(site, &provider).await
    }

    async fn read_built_in_model(&self) -> Result<BuiltInModelStatus, ApiError> {
        self.models.built_in_model().map(BuiltInModel::read_status)
    }

    async fn check_built_in_model(&self) -> Result<(), ApiError> {
        self.models.built_in_model().map(BuiltInModel::check_now)
    }

    async fn match_questions(
        &self,
        site: &SiteId,
        questions: Vec<String>,
    ) -> Result<Vec<Vec<ArticleMatch>>, ApiError> {
        self.matchers.match_questions(site, questions).await
    }

    async fn match_with_threshold(
        &self,
        site: &SiteId,
        questions: Vec<String>,
        wanted_percent: u8,
    ) -> Result<(Vec<Vec<ArticleMatch>>, Option<ArticleMatch>), ApiError> {
        let matches = self.matchers.match_questions(site, questions).await?;
        let threshold = find_threshold(&self.matchers, site, wanted_percent).await;
        Ok((matches, threshold))
    }

    async fn find_sections(
        &self,
        site: &SiteId,
        question: String,
        language_tag: String,
    ) -> Result<FoundSections, ApiError> {
        self.matchers.find_sections(site, question, language_tag).await
    }

    async fn search_sections(
        &self,
        site: &SiteId,
        query: String,
    ) -> Result<Vec<ArticleMatch>, ApiError> {
        self.matchers.search_sections(site, query).await
    }

    async fn measure_accuracy(
        &self,
        site: &SiteId,
        wanted_percent: u8,
    ) -> Result<Accuracy, ApiError> {
        crate::accuracy::measure_accuracy(self.matchers.clone(), site.clone(), wanted_percent).await
    }

    async fn classify_message(&self, text: String) -> Result<MessageReading, ApiError> {
        let read = move || crate::matcher::message_classes::read_message(&text);
        spawn_blocking(read).await.map_err(crate::site_matchers::task_failure)
    }

    async fn match_wish(
        &self,
        site: &SiteId,
        message: String,
        examples: Vec<Vec<String>>,
    ) -> Result<Option<usize>, ApiError> {
        self.matchers.match_wish(site, &message, examples).await
    }

    async fn group_questions(&self, questions: Vec<String>) -> Result<Vec<u32>, ApiError> {
        let group = move || crate::matcher::groups::group_by_likeness(&questions);
        spawn_blocking(group).await.map_err(crate::site_matchers::task_failure)
    }

    async fn match_held_out_questions(
        &self,
        site: &SiteId,
        questions: Vec<String>,
    ) -> Result<Vec<Vec<ArticleMatch>>, ApiError> {
        self.matchers.match_held_out_questions(site, questions).await
    }
}
