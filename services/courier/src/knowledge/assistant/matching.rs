//! Finds the articles for a question. The questions that a site gets at once share their calls.

use crate::follow::CallGroup;
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::knowledge::article_matcher::MAX_MATCHED_QUESTIONS;
use frontdesk_desk_core::knowledge::assistant::{AnswerPolicy, MatchedTexts};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::assistant::Assistant;
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Belongs to one site.
pub(super) struct SharedMatching {
    assistant: Arc<dyn Assistant>,
    group: CallGroup<Vec<String>, Arc<MatchedTexts>>,
}

impl SharedMatching {
    pub(super) fn new(assistant: Arc<dyn Assistant>) -> Self {
        Self { assistant, group: CallGroup::new() }
    }

    pub(super) async fn match_texts(
        &self,
        site: &SiteConfig,
        conversation: ConversationId,
        texts: Vec<String>,
    ) -> Result<MatchedTexts, ApiError> {
        if texts.is_empty() {
            return Ok(MatchedTexts::default());
        }

        // Groups take turns, so a slow model would hold up all later questions.
        let found = if site.models.embeddings.is_some() {
            self.match_group(site, vec![texts.clone()]).await?
        } else {
            self.group.join(conversation, texts.clone(), |all| self.match_group(site, all)).await?
        };

        let own = texts.iter().map(|text| (text.clone(), found.matches_of(text).to_vec()));
        Ok(MatchedTexts { by_text: own.collect(), policy: found.policy })
    }

    async fn match_group(
        &self,
        site: &SiteConfig,
        texts: Vec<Vec<String>>,
    ) -> Result<Arc<MatchedTexts>, ApiError> {
        let precision = site.rules.assistant.precision;
        let mut by_text = BTreeMap::new();
        let mut threshold = None;
        for chunk in texts.concat().chunks(MAX_MATCHED_QUESTIONS) {
            let (matches, latest_threshold) =
                self.assistant.match_with_threshold(&site.id, chunk.to_vec(), precision).await?;
            by_text.extend(chunk.iter().cloned().zip(matches));
            threshold = latest_threshold;
        }

        let answers_without_proof = site.rules.assistant.answers_without_proof;
        let policy = AnswerPolicy { threshold, answers_without_proof };
        Ok(Arc::new(MatchedTexts { by_text, policy }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::{ArticleId, SiteId};
    use frontdesk_desk_core::knowledge::article_matcher::ArticleMatch;
    use frontdesk_fakes::conversation_id;

    struct PairMatcher;

    #[async_trait::async_trait]
    impl frontdesk_desk_rpc::assistant::stand_in::Assistant for PairMatcher {
        async fn match_with_threshold(
            &self,
            _: &SiteId,
            questions: Vec<String>,
            _: u8,
        ) -> Result<(Vec<Vec<ArticleMatch>>, Option<ArticleMatch>), ApiError> {
            assert_eq!(questions, ["unknown", "known"]);
            let article = ArticleId::from_uuid(uuid::Uuid::nil());
            let section = Default::default();
            let found = ArticleMatch { article, section, confidence: 0.9, uses_embeddings: false };
            Ok((vec![vec![], vec![found]], None))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn concurrent_questions_share_a_call_and_get_their_own_matches() {
        let matching = SharedMatching::new(<dyn Assistant>::from_stand_in(Arc::new(PairMatcher)));
        let site = SiteConfig::default();

        let (known, unknown) = tokio::join!(
            matching.match_texts(&site, conversation_id(2), vec!["known".into()]),
            matching.match_texts(&site, conversation_id(1), vec!["unknown".into()]),
        );

        assert_eq!(known.unwrap().matches_of("known").len(), 1);
        assert!(unknown.unwrap().by_text.values().all(Vec::is_empty));
    }
}
