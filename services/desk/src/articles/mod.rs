//! Keeps the articles of a site with their versions, and a copy of the latest ones in memory.

pub(crate) mod api;
mod store;
#[cfg(test)]
mod tests;

pub(crate) use store::raise_revision;

use crate::error::DeskError;
use crate::service::DeskService;
use frontdesk_core::articles::Article;
use frontdesk_core::ids::SiteId;
use std::collections::HashMap;
use std::sync::Arc;

/// All articles of a site, sorted by slug. They include drafts and articles for staff.
#[derive(Default)]
pub(crate) struct SiteArticles {
    pub(crate) revision: u64,
    pub(crate) articles: Vec<Arc<Article>>,
}

/// The inner lock lets one call load a site's changes while the others wait.
pub(crate) type ArticleCache =
    parking_lot::Mutex<HashMap<SiteId, Arc<tokio::sync::Mutex<Arc<SiteArticles>>>>>;

impl DeskService {
    /// Is current also in a cluster, and reads only the articles that have changed.
    pub(crate) async fn load_site_articles(
        &self,
        site: &SiteId,
    ) -> Result<Arc<SiteArticles>, DeskError> {
        let revision = self.store.find_articles_revision(site).await?;
        if revision == 0 {
            return Ok(Arc::default());
        }
        let entry = self.articles.lock().entry(site.clone()).or_default().clone();
        let mut cached = entry.lock().await;
        if cached.revision != revision {
            let articles = self.store.list_articles(site, &cached).await?;
            *cached = Arc::new(SiteArticles { revision, articles });
        }
        Ok(cached.clone())
    }
}
