//! Runs the crawls that are due. Articles change only after a crawl has read the whole website.

use super::page_import::import_pages;
use super::store::{CrawlClaim, PageUse};
use crate::articles::ArticleCache;
use crate::error::DeskError;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::health::HealthSubject;
use frontdesk_desk_core::websites::{
    Crawl, CrawlHarvest, CrawlLine, CrawlReport, WebFailure, WebResource, WebResourceKind,
    parse_website_url,
};
use frontdesk_desk_rpc::websites::Websites;
use frontdesk_runtime::Job;
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::tasks::spawn_blocking;
use futures::StreamExt as _;
use futures::future::join_all;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;

const POLL_INTERVAL: Duration = Duration::from_secs(60);
const PARALLEL_CRAWLS: usize = 4;
const CRAWL_INTERVAL: Millis = Millis::from_mins(24 * 60);
/// Until the website counts as broken.
const RETRY_INTERVAL: Millis = Millis::from_mins(60);

#[derive(Clone)]
pub(crate) struct WebsiteCrawler {
    pub(crate) articles: Arc<ArticleCache>,
    pub(crate) courier: Arc<dyn Websites>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) wake_up: Arc<Notify>,
}

impl WebsiteCrawler {
    pub(crate) fn into_job(self) -> Job {
        Job::every("desk.website_crawls", POLL_INTERVAL, move || self.clone().run_due_crawls())
    }

    pub(super) async fn fetch_resource(
        &self,
        url: String,
        kind: WebResourceKind,
    ) -> Result<WebResource, WebFailure> {
        let answer = self.courier.fetch_web_resource(url, kind);
        answer.await.map_err(|error| WebFailure::Unreachable(error.to_string()))?
    }

    async fn run_due_crawls(self) {
        let claims = futures::stream::repeat(()).then(|()| self.wait_for_claim());
        claims.for_each_concurrent(PARALLEL_CRAWLS, |claim| self.run_crawl(claim)).await;
    }

    async fn wait_for_claim(&self) -> CrawlClaim {
        loop {
            match self.articles.store.claim_due_crawl(self.clock.now()).await {
                Ok(Some(claim)) => return claim,
                Ok(None) => {}
                Err(error) => tracing::debug!(%error, "failed to look for due crawls, retrying"),
            }
            let _ = tokio::time::timeout(POLL_INTERVAL, self.wake_up.notified()).await;
        }
    }

    async fn run_crawl(&self, claim: CrawlClaim) {
        let crawl = async {
            let harvest = self.read_website(&claim).await?;
            let report = import_pages(self, &claim, harvest).await?;
            self.store_report(&claim, &report).await
        };

        match crawl.await {
            // The website is removed, or a newer crawl has begun.
            Ok(()) | Err(DeskError::NotFound(_)) => {}
            // The claim expires, and the crawl begins again.
            Err(error) => {
                self.report_crawl_failure(&claim, &error.to_string()).await;
            }
        }
        self.wake_up.notify_one();
    }

    async fn read_website(&self, claim: &CrawlClaim) -> Result<CrawlHarvest, DeskError> {
        let entered = parse_website_url(&claim.url).map_err(DeskError::InvalidValue)?;
        let known_urls = self.list_source_urls(claim).await?;
        let excluded_paths = claim.settings.excluded_paths.clone();
        let mut crawl = Crawl::new(entered, excluded_paths, known_urls, self.clock.now());

        let mut visits = crawl.take_visits(self.clock.now());
        while !visits.is_empty() {
            tokio::time::sleep(crawl.pause_before_visits().to_duration()).await;
            let fetches = visits
                .clone()
                .into_iter()
                .map(|visit| self.fetch_resource(visit.url.into(), visit.kind));
            let answers = join_all(fetches).await;

            let now = self.clock.now();
            let step = compute_aside(move || {
                for (visit, answer) in visits.into_iter().zip(answers) {
                    crawl.record_answer(visit, answer);
                }
                (crawl.take_visits(now), crawl)
            });
            (visits, crawl) = step.await?;

            let progress = u32::try_from(crawl.page_count()).ok();
            self.articles.store.execute(claim.renewal(progress, now)).await?;
        }
        compute_aside(move || crawl.into_harvest()).await
    }

    async fn list_source_urls(&self, claim: &CrawlClaim) -> Result<Vec<String>, DeskError> {
        let ids: HashSet<_> =
            self.articles.store.list_source_ids(claim).await?.into_iter().collect();
        let site = self.articles.load_site_articles(&claim.site).await?;
        let sources = site.articles.iter().filter(|article| ids.contains(&article.id));
        Ok(sources.filter_map(|article| article.source_url.clone()).collect())
    }

    async fn store_report(
        &self,
        claim: &CrawlClaim,
        report: &CrawlReport,
    ) -> Result<(), DeskError> {
        let store = &self.articles.store;
        let now = self.clock.now();
        // A removed website must get no entry in Health.
        store.execute(claim.renewal(None, now)).await?;

        let pause = if let Some(CrawlLine { outcome, url, detail }) = &report.failure {
            let words = format!("{}: {url} {detail}", outcome.to_string().replace('_', " "));
            let is_broken = self.report_crawl_failure(claim, &words).await;
            Some(if is_broken { CRAWL_INTERVAL } else { RETRY_INTERVAL })
        } else {
            store.report_working(&website_health(claim), now).await;
            (claim.settings.page_use == PageUse::Source).then_some(CRAWL_INTERVAL)
        };
        Ok(store.finish_crawl(claim, report, now, pause.map(|pause| now + pause)).await?)
    }

    /// Returns whether the website counts as broken now.
    async fn report_crawl_failure(&self, claim: &CrawlClaim, reason: &str) -> bool {
        tracing::info!(event = "desk.crawl_failed", site = %claim.site, reason, "failed to crawl a website, keeping its sources");
        self.articles.store.report_failure(&website_health(claim), reason, self.clock.now()).await
    }
}

fn website_health(claim: &CrawlClaim) -> HealthSubject {
    HealthSubject::of_site(&claim.site, HealthKind::Website, &claim.url)
}

/// A website decides how long this work takes, so it stays off the threads that carry chats.
pub(super) async fn compute_aside<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, DeskError> {
    spawn_blocking(work).await.map_err(|error| DeskError::Internal(error.to_string()))
}
