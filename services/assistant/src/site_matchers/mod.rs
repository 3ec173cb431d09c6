//! Keeps a fitted matcher for each site that asks. Every call checks the revision of the examples,
//! so a withdrawn article is never matched. Fitting runs on one blocking thread at a time.

mod embeddings;
#[cfg(test)]
mod tests;

use crate::matcher::Matcher;
use crate::models::Models;
use embeddings::{EmbeddedQuestions, EmbeddingCache};
use frontdesk_core::article_matcher::{ArticleMatch, MAX_MATCHED_QUESTIONS, cut_matched_text};
use frontdesk_core::ids::SiteId;
use frontdesk_core::sorted_questions::TestedQuestion;
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_core::text::fold_words;
use frontdesk_rpc::{ApiError, Desk};
use frontdesk_runtime::tasks::spawn_blocking;
use frontdesk_runtime::{Job, with_clone};
use hashlink::LruCache;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::task::JoinError;
use tokio::time::Instant;

const MAX_CACHED_SITES: usize = 32;
const MAX_CACHED_BYTES: usize = 400 << 20;
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
/// Held-out questions are matched in this many groups. Each learns from the others.
const FOLDS: u64 = 5;

type RevisionAndMatcher = (u64, Arc<Matcher>);

#[derive(Clone, Default)]
pub(crate) struct CachedSite {
    matcher: Arc<Mutex<Option<RevisionAndMatcher>>>,
    embeddings: Arc<Mutex<EmbeddingCache>>,
    pub(crate) test: Arc<Mutex<MatcherTest>>,
}

impl CachedSite {
    /// A part that is locked just now counts at the next check.
    fn estimate_bytes(&self) -> usize {
        let fitted = self.matcher.try_lock().ok().and_then(|fitted| fitted.as_ref().cloned());
        let embeddings = self.embeddings.try_lock().map_or(0, |cache| cache.estimate_bytes());
        embeddings + fitted.map_or(0, |(_, matcher)| matcher.estimated_bytes)
    }
}

pub(crate) struct SiteArticleMatchers {
    pub(crate) desk: Arc<dyn Desk>,
    models: Models,
    sites: parking_lot::Mutex<LruCache<SiteId, CachedSite>>,
    fitting_turn: Arc<Mutex<()>>,
}

/// Everything that is needed to match the questions of one call.
struct QuestionBatch {
    matcher: Arc<Matcher>,
    questions: Vec<String>,
    embedded: Option<EmbeddedQuestions>,
}

impl SiteArticleMatchers {
    pub(crate) fn new(desk: Arc<dyn Desk>, models: Models) -> Self {
        let sites = LruCache::new(MAX_CACHED_SITES).into();
        Self { desk, models, sites, fitting_turn: Arc::default() }
    }

    pub(crate) async fn match_questions(
        self: &Arc<Self>,
        site: &SiteId,
        questions: Vec<String>,
    ) -> Result<Vec<Vec<ArticleMatch>>, ApiError> {
        let batch = self.prepare_batch(site, questions).await?;
        spawn_blocking(move || batch.match_all()).await.map_err(task_failure)
    }

    pub(crate) async fn match_held_out_questions(
        self: &Arc<Self>,
        site: &SiteId,
        questions: Vec<String>,
    ) -> Result<Vec<Vec<ArticleMatch>>, ApiError> {
        let batch = Arc::new(self.prepare_batch(site, questions).await?);
        let mut matches = vec![Vec::new(); batch.questions.len()];
        for fold in 0..FOLDS {
            let batch = batch.clone();
            for (place, found) in self.fit_in_turn(move || batch.match_fold(fold)).await? {
                matches[place] = found;
            }
        }
        Ok(matches)
    }

    pub(crate) fn cached_site(&self, site: &SiteId) -> CachedSite {
        let mut sites = self.sites.lock();
        let cached = sites.remove(site).unwrap_or_default();
        sites.insert(site.clone(), cached.clone());
        cached
    }

    /// Makes erased questions leave the memory, also while a site gets no new ones.
    pub(crate) fn refresh_job(self: &Arc<Self>) -> Job {
        let refresh = with_clone(self, |matchers| async move { matchers.refresh_sites().await });
        Job::every("assistant.refresh_matchers", REFRESH_INTERVAL, refresh)
            .starting_after(REFRESH_INTERVAL)
    }

    async fn refresh_sites(&self) {
        let sites: Vec<(SiteId, CachedSite)> =
            self.sites.lock().iter().map(|(id, cached)| (id.clone(), cached.clone())).collect();
        for (site, cached) in sites {
            // The next round tries again.
            let Ok(matcher) = self.current_matcher(&site, &cached).await else { continue };
            let Ok(mut embeddings) = cached.embeddings.try_lock() else { continue };
            embeddings.keep_only_examples_of(&matcher);
        }
        self.shrink_cache(MAX_CACHED_BYTES);
    }

    /// The site that has asked last always stays.
    fn shrink_cache(&self, max_bytes: usize) {
        let mut sites = self.sites.lock();
        while sites.len() > 1
            && sites.iter().map(|(_, cached)| cached.estimate_bytes()).sum::<usize>() > max_bytes
        {
            sites.remove_lru();
        }
    }

    async fn prepare_batch(
        self: &Arc<Self>,
        site: &SiteId,
        questions: Vec<String>,
    ) -> Result<QuestionBatch, ApiError> {
        if questions.len() > MAX_MATCHED_QUESTIONS {
            return Err(ApiError::Internal("too many questions in one call".into()));
        }
        let questions: Vec<String> = questions.iter().map(|q| cut_matched_text(q).into()).collect();
        let cached = self.cached_site(site);
        let matcher = self.current_matcher(site, &cached).await?;
        let embedded = self.embed_questions(site, cached.embeddings, &matcher, &questions).await;
        self.shrink_cache(MAX_CACHED_BYTES);
        Ok(QuestionBatch { matcher, questions, embedded })
    }

    async fn current_matcher(
        &self,
        site: &SiteId,
        cached: &CachedSite,
    ) -> Result<Arc<Matcher>, ApiError> {
        // Under the lock, each question would wait for the calls of all earlier ones.
        let known = cached.matcher.lock().await.clone();
        if let Some((revision, matcher)) = known
            && self.desk.load_matcher_examples(site, Some(revision)).await?.revision == revision
        {
            return Ok(matcher);
        }

        let mut fitted = cached.matcher.clone().lock_owned().await;
        let known_revision = fitted.as_ref().map(|(revision, _)| *revision);
        let loaded = self.desk.load_matcher_examples(site, known_revision).await?;
        if let Some((_, matcher)) = fitted.as_ref().filter(|known| known.0 == loaded.revision) {
            return Ok(matcher.clone());
        }
        // The thread stores the result itself, because the caller may give up first.
        self.fit_in_turn(move || {
            fitted.insert((loaded.revision, Arc::new(Matcher::fit(loaded.examples)))).1.clone()
        })
        .await
    }

    async fn fit_in_turn<T: Send + 'static>(
        &self,
        fit: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let turn = self.fitting_turn.clone().lock_owned().await;
        let fitting = spawn_blocking(move || {
            let _turn = turn;
            fit()
        });
        fitting.await.map_err(task_failure)
    }
}

impl QuestionBatch {
    fn match_all(&self) -> Vec<Vec<ArticleMatch>> {
        let find = |question: &String| {
            let embedding = self.embedded.as_ref().map(|e| (&*e.classifier, e.vector_of(question)));
            self.matcher.find_articles(question, embedding)
        };
        self.questions.iter().map(find).collect()
    }

    /// The place and the matches of each question in this fold. Equal texts share a fold.
    fn match_fold(&self, fold: u64) -> Vec<(usize, Vec<ArticleMatch>)> {
        let key_of = |text: &str| {
            hash_bytes(fold_words(text).replace(|c: char| !c.is_alphanumeric(), "").as_bytes())
        };
        let questions = self.questions.iter().enumerate().filter(|q| key_of(q.1) % FOLDS == fold);
        let held_out: HashSet<_> = questions.clone().map(|(_, text)| key_of(text)).collect();
        if held_out.is_empty() {
            return Vec::new();
        }

        let others = self.matcher.examples().filter(|(_, text)| !held_out.contains(&key_of(text)));
        let matcher = Matcher::fit(others.map(|(article, text)| (article, text.clone())).collect());
        let embedded = self.embedded.as_ref();
        let classifier = embedded.map(|e| matcher.fit_embeddings(|text| e.vector_of(text)));
        let find = |(place, question): (usize, &String)| {
            let embedding = classifier.as_ref().zip(embedded.map(|e| e.vector_of(question)));
            (place, matcher.find_articles(question, embedding))
        };
        questions.map(find).collect()
    }
}

pub(crate) fn task_failure(error: JoinError) -> ApiError {
    ApiError::Internal(format!("the matcher failed: {error}"))
}

#[derive(Default)]
pub(crate) struct MatcherTest {
    pub(crate) revision: Option<u64>,
    /// The address and the name of the model for embeddings.
    pub(crate) model: Option<(String, String)>,
    pub(crate) questions: Vec<TestedQuestion>,
    pub(crate) retry_at: Option<Instant>,
}
