//! All that the assistant knows while it composes one reply. Conversations and trials share this
//! path, so a turn must never change anything except through `TurnEffects`.

use super::matching::SharedMatching;
use crate::CourierContext;
use async_trait::async_trait;
use frontdesk_conversation::{CitedArticle, ModelStepRecord};
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::knowledge::actions::{
    ActionCall, ActionCustomer, ActionOutcome, SiteAction,
};
use frontdesk_desk_core::knowledge::articles::{Article, ArticleSection, ArticleText};
use frontdesk_desk_core::knowledge::assistant::Transcript;
use frontdesk_desk_core::knowledge::help::article_url;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;

/// All that a turn does to the shop or to the conversation.
#[async_trait]
pub(super) trait TurnEffects: Sync {
    /// A turn has calls only for reads.
    async fn run_action(&self, call: &ActionCall) -> ActionOutcome;

    /// False if the action cannot succeed now.
    async fn may_propose(&self, _action: SiteAction<'_>) -> bool {
        true
    }

    async fn record_step(&self, record: &ModelStepRecord) -> Result<(), ApiError>;

    /// Whether a person or a newer message has ended the turn, so that any reply would be dropped.
    async fn has_turn_ended(&self) -> bool {
        false
    }
}

pub(super) struct AssistantTurn<'t> {
    pub(super) context: &'t CourierContext,
    pub(super) matching: &'t SharedMatching,
    pub(super) site: &'t SiteConfig,
    /// A trial makes one up.
    pub(super) conversation: ConversationId,
    pub(super) transcript: &'t Transcript,
    pub(super) customer: Option<&'t ActionCustomer>,
    pub(super) effects: &'t dyn TurnEffects,
}

impl AssistantTurn<'_> {
    pub(super) fn cite_article(&self, article: &Article, text: &ArticleText) -> CitedArticle {
        let public_url = self.context.settings.url_for_links().unwrap_or_default();
        let own_url = || article_url(self.site, public_url, &text.language, &article.slug);
        let url = article.source_url.clone().unwrap_or_else(own_url);
        CitedArticle { id: article.id, title: text.title.clone(), url, passage: String::new() }
    }

    pub(super) fn cite_section(
        &self,
        article: &Article,
        text: &ArticleText,
        section: &ArticleSection,
    ) -> CitedArticle {
        let mut cited = self.cite_article(article, text);
        if !section.heading.is_empty() && section.heading != text.title {
            cited.title = format!("{} › {}", text.title, section.heading);
            cited.url = format!("{}#{}", cited.url, section.anchor);
        }
        cited
    }
}
