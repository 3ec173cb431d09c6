//! Fetches embeddings, and keeps those of the examples. A slow or failing model never stops a match:
//! the letters then decide alone.

use super::SiteArticleMatchers;
use crate::matcher::{EmbeddingClassifier, Matcher};
use frontdesk_core::ids::SiteId;
use frontdesk_core::models::{ModelCaller, ModelEndpoint};
use frontdesk_runtime::tasks;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

const WAIT_FOR_A_CALL: Duration = Duration::from_secs(3);
const WAIT_FOR_EACH_QUESTION: Duration = Duration::from_millis(60);
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(30);
/// A site with more examples or bytes uses letters alone. The limits meet at about 1,600 dimensions.
const MAX_EMBEDDED_EXAMPLES: usize = 10_000;
const MAX_EMBEDDING_BYTES: usize = 256 << 20;
/// A failure loses only this many fetched embeddings.
const TEXTS_IN_A_STEP: usize = 64;

type EmbeddingsByText = HashMap<String, Arc<[f32]>>;

#[derive(Default)]
pub(super) struct EmbeddingCache {
    endpoint: Option<ModelEndpoint>,
    examples: Arc<EmbeddingsByText>,
    fitted: Option<(Arc<Matcher>, Arc<EmbeddingClassifier>)>,
    failed_at: Option<Instant>,
}

impl EmbeddingCache {
    pub(super) fn keep_only_examples_of(&mut self, matcher: &Arc<Matcher>) {
        self.fitted.take_if(|(owner, _)| !Arc::ptr_eq(owner, matcher));
        if self.fitted.is_none() && !self.examples.is_empty() {
            let texts: BTreeSet<_> = matcher.examples().map(|(_, text)| text).collect();
            Arc::make_mut(&mut self.examples).retain(|text, _| texts.contains(text));
        }
    }

    pub(super) fn estimate_bytes(&self) -> usize {
        estimate_embedding_bytes(&self.examples)
    }
}

/// Includes the classifier's copy of each number.
fn estimate_embedding_bytes(embeddings: &EmbeddingsByText) -> usize {
    16 * embeddings.len() * embeddings.values().next().map_or(0, |vector| vector.len())
}

pub(super) struct EmbeddedQuestions {
    pub(super) classifier: Arc<EmbeddingClassifier>,
    examples: Arc<EmbeddingsByText>,
    questions: EmbeddingsByText,
}

impl EmbeddedQuestions {
    pub(super) fn vector_of(&self, text: &str) -> &[f32] {
        self.examples.get(text).or(self.questions.get(text)).map_or(&[], |vector| vector)
    }
}

impl SiteArticleMatchers {
    /// `None` if the site has no such model, or the model does not answer in time.
    pub(super) async fn embed_questions(
        self: &Arc<Self>,
        site: &SiteId,
        cache: Arc<Mutex<EmbeddingCache>>,
        matcher: &Arc<Matcher>,
        questions: &[String],
    ) -> Option<EmbeddedQuestions> {
        let endpoint = self.desk.find_site_config(site).await.ok()??.models.embeddings.clone()?;
        if !(1..=MAX_EMBEDDED_EXAMPLES).contains(&matcher.examples().count()) {
            return None;
        }

        let embedding = async {
            let mut cache = cache.lock_owned().await;
            if cache.endpoint.as_ref() != Some(&endpoint) {
                *cache = EmbeddingCache { endpoint: Some(endpoint), ..Default::default() };
            }

            let this = self.clone();
            let own_site = site.clone();
            let matcher = matcher.clone();
            // The first time may take minutes, so this task outlives the call.
            let updating = tasks::spawn("assistant.embed_examples", async move {
                let classifier = this.update_classifier(&own_site, &mut cache, matcher).await?;
                Some((classifier, cache.examples.clone()))
            });
            let (classifier, examples) = updating.await.ok()??;
            let unknown = questions.iter().filter(|q| !examples.contains_key(*q)).collect();
            let mut questions = HashMap::new();
            self.fetch_embeddings(site, unknown, &mut questions).await?;
            Some(EmbeddedQuestions { classifier, examples, questions })
        };
        let wait = WAIT_FOR_A_CALL + WAIT_FOR_EACH_QUESTION * questions.len() as u32;
        timeout(wait, embedding).await.ok()?
    }

    async fn update_classifier(
        &self,
        site: &SiteId,
        cache: &mut EmbeddingCache,
        matcher: Arc<Matcher>,
    ) -> Option<Arc<EmbeddingClassifier>> {
        cache.keep_only_examples_of(&matcher);
        if let Some((_, classifier)) = &cache.fitted {
            return Some(classifier.clone());
        }

        let texts: BTreeSet<_> = matcher.examples().map(|(_, text)| text).collect();
        let known = Arc::make_mut(&mut cache.examples);
        if cache.failed_at.is_some_and(|at| at.elapsed() < PAUSE_AFTER_FAILURE) {
            return None;
        }
        if self.fetch_embeddings(site, texts, known).await.is_none() {
            cache.failed_at = Some(Instant::now());
            return None;
        }

        let owner = matcher.clone();
        let known = cache.examples.clone();
        let fitting = self.fit_in_turn(move || matcher.fit_embeddings(|text| &known[text]));
        Some(cache.fitted.insert((owner, Arc::new(fitting.await.ok()?))).1.clone())
    }

    /// Adds the texts that `known` lacks. Endpoints refuse an empty text. `Models` logs failures.
    async fn fetch_embeddings(
        &self,
        site: &SiteId,
        mut texts: BTreeSet<&String>,
        known: &mut EmbeddingsByText,
    ) -> Option<()> {
        texts.retain(|text| !text.is_empty() && !known.contains_key(*text));
        let missing: Vec<String> = texts.into_iter().cloned().collect();
        for texts in missing.chunks(TEXTS_IN_A_STEP) {
            if estimate_embedding_bytes(known) > MAX_EMBEDDING_BYTES {
                return None;
            }
            let vectors = self.models.embed(site, ModelCaller::Assistant, texts).await.ok()?;
            known.extend(texts.iter().cloned().zip(vectors.into_iter().map(Arc::from)));
        }
        Some(())
    }
}
