//! Embeds the passages of each site in the background, and has the desk store the vectors. Short
//! passages come first, so all titles and headings are soon there.

use super::site_index::{SiteIndex, SiteMeanings};
use super::vector_cache::{LockedVectors, VectorCache};
use super::{CachedSite, SiteArticleMatchers};
use crate::matcher::Meanings;
use crate::models::{EmbeddingModel, EmbeddingWork};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::article_matcher::{
    Passage, PassageKind, StoredVector, VectorChange, VectorKey, cut_matched_text,
};
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_rpc::desk::list_sites_including;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::{ChangeTopic, FeedRevision};
use frontdesk_runtime::{Job, tasks, with_clone};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

const CHECK_INTERVAL: Duration = Duration::from_secs(30);
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(30);
const WAIT_FOR_FIRST_VECTORS: Duration = Duration::from_secs(3);

/// A failure loses only this many vectors.
const TEXTS_IN_A_CALL: usize = 64;
/// After each step, questions use the new vectors.
const TEXTS_IN_A_STEP: usize = 128;
const TEXTS_IN_A_LONG_JOB: usize = 2 * TEXTS_IN_A_STEP;

impl SiteArticleMatchers {
    /// Embeds new articles before somebody asks.
    pub(crate) fn embedding_job(self: &Arc<Self>) -> Job {
        let seen_until = Arc::new(Mutex::new(FeedRevision::default()));
        let embed = with_clone(&(self.clone(), seen_until), |(matchers, seen_until)| async move {
            let feed = matchers.desk.change_feed();
            let newest = feed.last_change(None, &[ChangeTopic::Articles]);
            let earlier = std::mem::replace(&mut *seen_until.lock(), newest);
            let mut sites = feed.list_sites_changed_after(earlier, &[ChangeTopic::Articles]);

            // A seller's site that this has missed is embedded at its first question.
            match list_sites_including(&*matchers.desk, vec![SiteMark::Own]).await {
                Ok(listed) => {
                    let own = listed.iter().filter(|site| !site.belongs_to_seller());
                    sites.extend(own.map(|site| site.id.clone()));
                }
                Err(error) => tracing::info!(
                    event = "assistant.sites_not_listed", %error,
                    "failed to look for new articles, retrying later"
                ),
            }
            for site in sites {
                matchers.embed_changed_site(&site).await;
            }
        });
        Job::every("assistant.embed_sites", CHECK_INTERVAL, embed).starting_after(CHECK_INTERVAL)
    }

    pub(crate) async fn embed_changed_site(self: &Arc<Self>, site: &SiteId) {
        let Some(model) = self.models.embedding_model(site).await else { return };
        // The next round tries again.
        let Ok(revision) = self.desk.find_passages_revision(site).await else { return };
        let version = (revision, Some(model.id().to_owned()));
        if self.embedded_versions.lock().get(site) == Some(&version) {
            return;
        }

        let cached = self.cached_site(site);
        let vectors = cached.vectors.clone().lock_owned().await;
        self.clone().embed_site(site.clone(), cached, vectors).await;
    }

    /// Waits a moment after a change, which is enough for a few new passages.
    pub(super) async fn wait_for_meanings(
        self: &Arc<Self>,
        site: &SiteId,
        index: &SiteIndex,
        model: &EmbeddingModel,
    ) -> Option<Arc<SiteMeanings>> {
        if index.meanings_by(model).is_none() {
            let cached = self.cached_site(site);
            // A long step would make every question wait in vain.
            if index.passages().count() > TEXTS_IN_A_LONG_JOB && cached.vectors.try_lock().is_err()
            {
                return None;
            }

            let embedding = async {
                let vectors = cached.vectors.clone().lock_owned().await;
                let work = self.clone().embed_site(site.clone(), cached, vectors);
                tasks::spawn("assistant.embed_site", work).await
            };
            let _goes_on_alone = timeout(WAIT_FOR_FIRST_VECTORS, embedding).await;
        }
        index.meanings_by(model)
    }

    async fn embed_site(self: Arc<Self>, site: SiteId, cached: CachedSite, vectors: LockedVectors) {
        if let Err(error) = self.embed_in_steps(&site, &cached, vectors).await {
            tracing::info!(
                event = "assistant.indexing_paused", %site, %error,
                "failed to embed articles, retrying later"
            );
        }
    }

    /// Each step starts from the latest articles and the latest model.
    async fn embed_in_steps(
        self: &Arc<Self>,
        site: &SiteId,
        cached: &CachedSite,
        mut vectors: LockedVectors,
    ) -> Result<(), ApiError> {
        while let Some(model) = self.models.embedding_model(site).await {
            if vectors.model_id != model.id() {
                *vectors = VectorCache { model_id: model.id().into(), ..VectorCache::default() };
            }
            let index = self.current_index(site, cached).await?;
            if index.meanings_by(&model).is_some_and(|meanings| meanings.is_complete)
                || vectors.failed_at.is_some_and(|at| at.elapsed() < PAUSE_AFTER_FAILURE)
            {
                break;
            }

            self.embedded_versions.lock().remove(site);
            vectors = self.align_vectors(vectors, index.clone()).await?;
            let step = EmbeddingStep { matchers: self, site, model: &model, index: &index };
            let outcome = step.advance(&mut vectors).await;
            vectors.failed_at = outcome.is_err().then(Instant::now);
            outcome?;
        }
        Ok(())
    }
}

struct EmbeddingStep<'s> {
    matchers: &'s SiteArticleMatchers,
    site: &'s SiteId,
    model: &'s EmbeddingModel,
    index: &'s Arc<SiteIndex>,
}

impl EmbeddingStep<'_> {
    async fn advance(&self, vectors: &mut VectorCache) -> Result<(), ApiError> {
        if !vectors.has_read_store {
            self.read_stored_vectors(vectors).await?;
        }

        let mut missing = vectors.list_missing(self.index);
        if missing.is_empty() || (missing.len() > TEXTS_IN_A_CALL && !vectors.known.is_empty()) {
            self.publish_meanings(vectors).await?;
        }
        if missing.is_empty() {
            return self.finish_index(vectors).await;
        }

        missing.truncate(TEXTS_IN_A_STEP);
        let (questions, sections) =
            missing.split_at(missing.partition_point(|one| one.1.section().is_none()));
        for batch in questions.chunks(TEXTS_IN_A_CALL) {
            self.embed_batch(EmbeddingWork::Examples, batch, vectors).await?;
        }
        for batch in sections.chunks(TEXTS_IN_A_CALL) {
            self.embed_batch(EmbeddingWork::Sections, batch, vectors).await?;
        }
        Ok(())
    }

    async fn read_stored_vectors(&self, vectors: &mut VectorCache) -> Result<(), ApiError> {
        for batch in vectors.list_missing(self.index).chunks(TEXTS_IN_A_STEP) {
            let keys = batch.iter().map(|(key, _)| *key).collect();
            for stored in self.matchers.desk.find_vectors(self.site, keys).await? {
                vectors.known.insert(stored.key, stored.numbers.into());
            }
        }
        vectors.has_read_store = true;
        Ok(())
    }

    async fn embed_batch(
        &self,
        work: EmbeddingWork,
        batch: &[(VectorKey, &Passage)],
        vectors: &mut VectorCache,
    ) -> Result<(), ApiError> {
        let texts =
            Vec::from_iter(batch.iter().map(|one| cut_matched_text(&one.1.text).to_owned()));
        let embedded = self.matchers.models.embed(self.site, self.model, work, &texts).await?;

        let mut stored = Vec::new();
        for (&(key, passage), numbers) in batch.iter().zip(embedded) {
            vectors.known.insert(key, numbers.as_slice().into());
            let article = passage.article.filter(|_| passage.kind != PassageKind::SortedQuestion);
            stored.extend(article.map(|article| StoredVector { key, article, numbers }));
        }
        self.matchers.desk.change_vectors(self.site, VectorChange::Add(stored)).await
    }

    async fn publish_meanings(&self, vectors: &VectorCache) -> Result<(), ApiError> {
        let index = self.index.clone();
        let model_id = vectors.model_id.clone();
        let is_complete = vectors.list_missing(&index).is_empty();
        let mut public =
            Vec::from_iter(vectors.keys.iter().map(|key| vectors.known.get(key).cloned()));
        let staff = public.split_off(index.public.passages().len());

        let publish = move || {
            let public = Meanings::fit(&index.public, public);
            let staff = Meanings::fit(&index.staff, staff);
            let meanings = SiteMeanings { model_id, is_complete, public, staff };
            *index.meanings.lock() = Some(Arc::new(meanings));
        };
        self.matchers.fit_in_turn(publish).await
    }

    async fn finish_index(&self, vectors: &VectorCache) -> Result<(), ApiError> {
        let site = self.site;
        let version = (self.index.revision, Some(vectors.model_id.clone()));
        self.matchers.embedded_versions.lock().insert(site.clone(), version);
        let passages = vectors.known.len();
        tracing::info!(event = "assistant.indexed", %site, passages, "the articles are embedded");

        // Another process may have stored the vectors of a newer revision.
        if self.matchers.desk.find_passages_revision(site).await? != self.index.revision {
            return Ok(());
        }
        self.matchers.desk.change_vectors(site, VectorChange::KeepOnly(vectors.keys.clone())).await
    }
}
