//! Keeps the websites of a site, and their pages as articles.
//!
//! A crawled page is an article with a `source_url`, so search and the assistant need no second
//! concept. Each crawl runs as a task of `task_queue`, which is due again a day later. The pure
//! `Crawl` in `desk-core` decides which addresses come next. The desk never calls the outside, so
//! any courier fetches and parses one address for each RPC. It takes a page's `main` element as the
//! content, and lets Readability guess where there is none.
//!
//! The desk stores the changed pages only after the whole crawl has succeeded, because a website
//! that is down must not empty the knowledge base. After a crash the lease expires, and another
//! desk begins the crawl again.

mod crawler;
mod fetching;
mod page_import;
mod store;

use crate::knowledge::articles::ArticleCache;
use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::task_queue::create_task_worker;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::problem;
use frontdesk_desk_core::knowledge::websites::{CrawlLine, parse_website_url};
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use serde_json::json;
use store::{PageUse, StoredWebsite, WebsiteSettings};

pub(crate) const FEATURE: Feature<ArticleCache> = Feature {
    tables: FeatureTables { schema: Some(schema!("websites")), personal_data: &[] },
    handlers: &[add_handlers],
    jobs: &[|deps, articles| create_task_worker(store::CRAWLS, deps, articles, crawler::run_crawl)],
};

const MAX_WEBSITES: usize = 10;
const MAX_EXCLUDED_PATHS: usize = 50;
const MAX_ADDRESS_BYTES: usize = 500;

fn add_handlers(handlers: &mut FeatureHandlers<ArticleCache>) {
    handlers.add(list_websites);
    handlers.add(crawl_website);
    handlers.add(remove_website);
}

async fn list_websites(
    call: ApiCall,
    _: v1::ListWebsitesRequest,
) -> Result<v1::ListWebsitesResponse, DeskError> {
    let websites = call.desk.store.list_websites(call.site()).await?;
    Ok(v1::ListWebsitesResponse { websites: websites.into_iter().map(website_to_proto).collect() })
}

async fn crawl_website(
    call: ApiCall,
    request: v1::CrawlWebsiteRequest,
) -> Result<v1::CrawlWebsiteResponse, DeskError> {
    let url = read_url(&request.url)?;
    let settings = WebsiteSettings {
        excluded_paths: read_excluded_paths(&request.excluded_paths)?,
        page_use: if request.copy { PageUse::Copy } else { PageUse::Source },
    };

    let websites = call.desk.store.list_websites(call.site()).await?;
    if websites.iter().filter(|website| website.url != url).count() >= MAX_WEBSITES {
        return Err(DeskError::InvalidValue(problem::too_many_websites(MAX_WEBSITES)));
    }

    call.audit(&url, json!({ "copy": request.copy })).await?;
    call.desk.store.request_crawl(call.site(), &url, &settings).await?;
    call.wake_task_workers();
    Ok(v1::CrawlWebsiteResponse {})
}

async fn remove_website(
    call: ApiCall,
    request: v1::RemoveWebsiteRequest,
) -> Result<v1::RemoveWebsiteResponse, DeskError> {
    let url = read_url(&request.url)?;
    call.audit(&url, json!({})).await?;

    call.desk.store.delete_website(call.site(), &url).await?;
    let health = HealthSubject::of_site(call.site(), HealthKind::Website, &url);
    call.desk.store.remove_health_entry(&health).await?;
    Ok(v1::RemoveWebsiteResponse {})
}

fn read_url(typed: &str) -> Result<String, ApiError> {
    let problem = match parse_website_url(typed) {
        Ok(url) if url.as_str().len() <= MAX_ADDRESS_BYTES => return Ok(url.into()),
        Ok(_) => problem::long_url(MAX_ADDRESS_BYTES),
        Err(problem) => problem,
    };
    Err(ApiError::field_problem("url", &problem))
}

fn read_excluded_paths(typed: &[String]) -> Result<Vec<String>, ApiError> {
    let mut paths = Vec::from_iter(typed.iter().map(|path| path.trim().to_owned()));
    paths.retain(|path| !path.is_empty());

    let problem = if paths.len() > MAX_EXCLUDED_PATHS {
        problem::too_many_lines(MAX_EXCLUDED_PATHS)
    } else if paths.iter().any(|path| path.len() > MAX_ADDRESS_BYTES) {
        problem::long_text(MAX_ADDRESS_BYTES)
    } else {
        return Ok(paths);
    };
    Err(ApiError::field_problem("excluded_paths", &problem))
}

fn website_to_proto(website: StoredWebsite) -> v1::Website {
    let report = website.report;
    let groups = report.counts.iter().map(|(&outcome, &count)| {
        let lines = report.lines.iter().filter(|line| line.outcome == outcome);
        let addresses = lines.map(line_to_proto).collect();
        v1::CrawledAddressGroup { outcome: outcome.to_string(), count, addresses }
    });

    v1::Website {
        url: website.url,
        excluded_paths: website.settings.excluded_paths,
        copy: website.settings.page_use == PageUse::Copy,
        crawling: website.progress.is_some(),
        progress: website.progress.unwrap_or_default(),
        source_count: website.source_count,
        crawled_at: website.crawled_at.map(timestamp_to_proto),
        failure: report.failure.as_ref().map(line_to_proto),
        report: groups.collect(),
    }
}

fn line_to_proto(line: &CrawlLine) -> v1::CrawledAddress {
    let CrawlLine { outcome, url, detail } = line.clone();
    v1::CrawledAddress { outcome: outcome.to_string(), url, detail }
}
