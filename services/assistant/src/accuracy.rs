//! Tests the matcher with a site's sorted questions. The result counts only until the examples or the
//! model for embeddings change.

use crate::site_matchers::{MatcherTest, SiteArticleMatchers, task_failure};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::article_matcher::ArticleMatch;
use frontdesk_desk_core::knowledge::sorted_questions::Accuracy;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks;
use std::sync::Arc;
use tokio::time::{Duration, Instant, timeout};

const RETRY_AFTER_MODEL_FAILURE: Duration = Duration::from_secs(5 * 60);
/// A customer waits no longer for a new test.
const THRESHOLD_DEADLINE: Duration = Duration::from_secs(2);

/// While a test runs or fails, the previous one counts. After a restart none is known, so the
/// assistant only offers articles until one has ended.
pub(crate) async fn find_threshold(
    matchers: &Arc<SiteArticleMatchers>,
    site: &SiteId,
    wanted_percent: u8,
) -> Option<ArticleMatch> {
    let measuring = measure_accuracy(matchers.clone(), site.clone(), wanted_percent);
    if let Ok(Ok(accuracy)) = timeout(THRESHOLD_DEADLINE, measuring).await {
        return accuracy.threshold;
    }

    let cached = matchers.cached_site(site);
    let previous = cached.tested_questions.lock().clone()?;
    Accuracy::of_questions(&previous, wanted_percent).threshold
}

pub(crate) async fn measure_accuracy(
    matchers: Arc<SiteArticleMatchers>,
    site: SiteId,
    wanted_percent: u8,
) -> Result<Accuracy, ApiError> {
    let desk = &matchers.desk;
    let cached = matchers.cached_site(&site);
    let version = matchers.find_index_version(&site).await?;

    let mut test = cached.test.clone().lock_owned().await;
    let is_current = test.version.as_ref() == Some(&version)
        && test.retry_at.is_none_or(|at| Instant::now() < at);
    let previous = cached.tested_questions.lock().clone();
    if let Some(questions) = previous.filter(|_| is_current) {
        return Ok(Accuracy::of_questions(&questions, wanted_percent));
    }

    let (texts, answers): (_, Vec<_>) = desk.list_test_questions(&site).await?.into_iter().unzip();
    // A customer does not wait for the test, so it goes on when its caller gives up.
    let testing = tasks::spawn("assistant.accuracy", async move {
        let matches = matchers.match_held_out_questions(&site, texts).await?;
        let has_failed =
            version.1.is_some() && matches.iter().flatten().any(|m| !m.uses_embeddings);
        let retry_at = has_failed.then(|| Instant::now() + RETRY_AFTER_MODEL_FAILURE);
        let questions = Arc::new(Vec::from_iter(answers.into_iter().zip(matches)));

        *cached.tested_questions.lock() = Some(questions.clone());
        *test = MatcherTest { version: Some(version), retry_at };
        Ok(Accuracy::of_questions(&questions, wanted_percent))
    });
    testing.await.map_err(task_failure)?
}
