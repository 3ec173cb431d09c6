//! Gathers the texts and the embeddings with which a message is compared to the site's actions.

use super::{SiteArticleMatchers, task_failure};
use crate::matcher::Embedding;
use crate::matcher::wishes::{find_wanted_action, other_wishes};
use crate::models::{EmbeddingModel, EmbeddingWork};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::assistant::remove_codes;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::{self, spawn_blocking};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// Then the letters decide alone, and the embedding goes on for later messages.
const WAIT_FOR_VECTORS: Duration = Duration::from_secs(2);

impl SiteArticleMatchers {
    pub(crate) async fn match_wish(
        self: &Arc<Self>,
        site: &SiteId,
        message: &str,
        mut examples: Vec<Vec<String>>,
    ) -> Result<Option<usize>, ApiError> {
        let message = remove_codes(message);
        for texts in &mut examples {
            texts.iter_mut().for_each(|text| *text = remove_codes(text));
            texts.retain(|text| !text.is_empty());
        }

        let model = self.models.embedding_model(site).await;
        let (article_texts, mut embeddings) =
            self.find_rival_texts(site, &message, model.clone()).await?;
        if let Some(model) = model.filter(|_| embeddings.contains_key(&message)) {
            let texts = examples.concat().into_iter().chain(other_wishes().map(str::to_owned));
            let embedding =
                timeout(WAIT_FOR_VECTORS, self.embed_wordings(site, model, texts.collect()));
            embeddings.extend(embedding.await.ok().flatten().unwrap_or_default());
        }

        let find = move || find_wanted_action(&message, &examples, &article_texts, &embeddings);
        spawn_blocking(find).await.map_err(task_failure)
    }

    /// `None` if the model fails, which `Models` has logged.
    async fn embed_wordings(
        &self,
        site: &SiteId,
        model: EmbeddingModel,
        texts: BTreeSet<String>,
    ) -> Option<HashMap<String, Embedding>> {
        let mut cache = self.cached_site(site).wordings.lock_owned().await;
        let is_same_model = cache.model_id == model.id();
        cache.known.retain(|text, _| is_same_model && texts.contains(text));
        cache.model_id = model.id().into();
        let missing =
            Vec::from_iter(texts.into_iter().filter(|text| !cache.known.contains_key(text)));
        if missing.is_empty() {
            return Some(cache.known.clone());
        }

        // A task finishes the work, because the caller may give up first.
        let models = self.models.clone();
        let site = site.clone();
        let embedding = tasks::spawn("assistant.embed_wordings", async move {
            let vectors =
                models.embed(&site, &model, EmbeddingWork::Examples, &missing).await.ok()?;
            cache.known.extend(missing.into_iter().zip(vectors.into_iter().map(Embedding::from)));
            Some(cache.known.clone())
        });
        embedding.await.ok()?
    }
}
