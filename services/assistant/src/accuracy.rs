//! Tests the matcher with a site's sorted questions. The result counts only until the examples or the
//! model for embeddings change.

use crate::site_matchers::{MatcherTest, SiteArticleMatchers, task_failure};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sorted_questions::Accuracy;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks;
use std::sync::Arc;
use tokio::time::{Duration, Instant};

const RETRY_AFTER_MODEL_FAILURE: Duration = Duration::from_secs(5 * 60);

pub(crate) async fn measure_accuracy(
    matchers: Arc<SiteArticleMatchers>,
    site: SiteId,
    wanted_percent: u8,
) -> Result<Accuracy, ApiError> {
    let desk = &matchers.desk;
    let cached = matchers.cached_site(&site).test;
    let version = matchers.find_index_version(&site).await?;

    let mut test = cached.lock_owned().await;
    if test.version.as_ref() == Some(&version) && test.retry_at.is_none_or(|at| Instant::now() < at)
    {
        return Ok(Accuracy::of_questions(&test.questions, wanted_percent));
    }

    let (texts, articles): (_, Vec<_>) = desk.list_test_questions(&site).await?.into_iter().unzip();
    // A customer does not wait for the test, so it goes on when its caller gives up.
    let testing = tasks::spawn("assistant.accuracy", async move {
        let matches = matchers.match_held_out_questions(&site, texts).await?;
        let has_failed =
            version.1.is_some() && matches.iter().flatten().any(|m| !m.uses_embeddings);
        let retry_at = has_failed.then(|| Instant::now() + RETRY_AFTER_MODEL_FAILURE);
        let questions = articles.into_iter().zip(matches).collect();
        *test = MatcherTest { version: Some(version), questions, retry_at };
        Ok(Accuracy::of_questions(&test.questions, wanted_percent))
    });
    testing.await.map_err(task_failure)?
}
