//! Collects the texts from which the assistant learns. Drafts and articles for staff must stay out.

use crate::articles::ArticleCache;
use crate::error::DeskError;
use frontdesk_core::article_matcher::{ArticleMatcherExamples, collect_examples};
use frontdesk_core::ids::SiteId;
use frontdesk_runtime::tasks::spawn_blocking;

pub(crate) async fn collect_matcher_examples(
    articles: &ArticleCache,
    site: &SiteId,
    known_revision: Option<u64>,
) -> Result<ArticleMatcherExamples, DeskError> {
    // Read first, so that a change in between causes another load.
    let revision = articles.store.find_examples_revision(site).await?;
    if known_revision == Some(revision) {
        return Ok(ArticleMatcherExamples { revision, examples: Vec::new() });
    }
    let loaded = articles.load_site_articles(site).await?;
    let sorted = articles.store.list_sorted_examples(site).await?;
    let examples = spawn_blocking(move || collect_examples(&loaded.articles, sorted));
    let examples = examples.await.map_err(|error| DeskError::Internal(error.to_string()))?;
    Ok(ArticleMatcherExamples { revision, examples })
}
