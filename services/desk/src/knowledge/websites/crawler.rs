//! One crawl of a website. Articles change only after it has read the whole website.

use super::fetching::fetch_resource;
use super::page_import::import_pages;
use super::store::{CrawlClaim, PageUse};
use crate::knowledge::articles::ArticleCache;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::shared::task_queue::{TaskLease, TaskOutcome};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::knowledge::websites::{
    Crawl, CrawlHarvest, CrawlLine, CrawlReport, parse_website_url,
};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_runtime::changes::Spread;
use frontdesk_runtime::tasks::spawn_blocking;
use futures::future::join_all;
use std::collections::HashSet;
use std::sync::Arc;

const CRAWL_INTERVAL: Millis = Millis::from_mins(24 * 60);
/// Until the website counts as broken.
const RETRY_INTERVAL: Millis = Millis::from_mins(60);

pub(super) async fn run_crawl(
    deps: FeatureDeps,
    articles: Arc<ArticleCache>,
    lease: TaskLease,
) -> Result<TaskOutcome, DeskError> {
    let claim = deps.desk.store.begin_crawl(lease).await?;
    let harvest = read_website(&deps, &articles, &claim).await?;
    // Each page announces a change, and a process that hangs must delay only the first of them.
    let import = Box::pin(import_pages(&deps, &articles, &claim, harvest));
    let (report, _) = Spread::track(import).await;
    conclude_crawl(&deps, &claim, &report?).await
}

async fn read_website(
    deps: &FeatureDeps,
    articles: &ArticleCache,
    claim: &CrawlClaim,
) -> Result<CrawlHarvest, DeskError> {
    let entered = parse_website_url(&claim.url)?;
    let known_urls = list_source_urls(articles, claim).await?;
    let excluded_paths = claim.settings.excluded_paths.clone();
    let mut crawl = Crawl::new(entered, excluded_paths, known_urls, deps.clock.now());

    let mut visits = crawl.take_visits(deps.clock.now());
    while !visits.is_empty() {
        tokio::time::sleep(crawl.pause_before_visits().to_duration()).await;
        let fetches = visits
            .clone()
            .into_iter()
            .map(|visit| fetch_resource(deps, &claim.site, visit.url.into(), visit.kind));
        let answers = join_all(fetches).await;

        // A website decides how long this step takes, so it stays off the threads that carry chats.
        let now = deps.clock.now();
        let step = spawn_blocking(move || {
            for (visit, answer) in visits.into_iter().zip(answers) {
                crawl.record_answer(visit, answer);
            }
            (crawl.take_visits(now), crawl)
        });
        (visits, crawl) = step.await?;

        let pages = u32::try_from(crawl.page_count()).unwrap_or(u32::MAX);
        deps.desk.store.transaction(claim.progress_update(pages)).await?;
    }
    Ok(spawn_blocking(move || crawl.into_harvest()).await?)
}

async fn list_source_urls(
    articles: &ArticleCache,
    claim: &CrawlClaim,
) -> Result<Vec<String>, DeskError> {
    let ids: HashSet<_> = articles.store.list_source_ids(claim).await?.into_iter().collect();
    let site = articles.load_site_articles(&claim.site).await?;
    let sources = site.articles.iter().filter(|article| ids.contains(&article.id));
    Ok(sources.filter_map(|article| article.source_url.clone()).collect())
}

/// A website that is down is no failure of the task, because its report must be stored too.
async fn conclude_crawl(
    deps: &FeatureDeps,
    claim: &CrawlClaim,
    report: &CrawlReport,
) -> Result<TaskOutcome, DeskError> {
    let store = &deps.desk.store;
    let now = deps.clock.now();
    let health = HealthSubject::of_site(&claim.site, HealthKind::Website, &claim.url);
    // A removed website must get no entry in Health.
    store.execute(claim.lease.guard()).await?;

    let pause = if let Some(CrawlLine { outcome, url, detail }) = &report.failure {
        let reason = format!("{}: {url} {detail}", outcome.to_string().replace('_', " "));
        tracing::info!(event = "desk.crawl_failed", site = %claim.site, reason, "failed to crawl a website, keeping its sources");
        let is_broken = store.report_failure(&health, &reason, now).await;
        Some(if is_broken { CRAWL_INTERVAL } else { RETRY_INTERVAL })
    } else {
        store.report_working(&health, now).await;
        (claim.settings.page_use == PageUse::Source).then_some(CRAWL_INTERVAL)
    };
    Ok(TaskOutcome {
        last_writes: vec![claim.report_update(report, now)],
        next_run_at: pause.map(|pause| now + pause),
    })
}
