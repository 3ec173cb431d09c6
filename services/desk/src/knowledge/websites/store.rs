//! The tables of websites. Each write of a crawl fails with `Missing` once its lease has ended.

use crate::knowledge::articles::{article_version_statements, raise_revisions};
use crate::shared::store::DeskStore;
use crate::shared::task_queue::{QueuedTaskKind, TaskLease};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ArticleId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::knowledge::articles::Article;
use frontdesk_desk_core::knowledge::websites::CrawlReport;
use frontdesk_desk_store::desk::{Row, Statement, StoreResult, as_json, as_list};
use frontdesk_desk_store::sql;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The name of a task is the address of its website.
pub(super) const CRAWLS: QueuedTaskKind = QueuedTaskKind {
    name: "desk.website_crawls",
    // A crawl that loses its lease begins again, so a short outage must not end it.
    lease: Millis::from_mins(3),
    poll_interval: Duration::from_secs(60),
    runs_per_desk: 4,
    runs_per_site: 2,
    outlasts_site: false,
    health: Some(HealthKind::Website),
};

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum PageUse {
    Source,
    Copy,
}

#[derive(Serialize, Deserialize)]
pub(super) struct WebsiteSettings {
    pub(super) excluded_paths: Vec<String>,
    pub(super) page_use: PageUse,
}

pub(super) struct StoredWebsite {
    pub(super) url: String,
    pub(super) settings: WebsiteSettings,
    pub(super) progress: Option<u32>,
    pub(super) crawled_at: Option<Timestamp>,
    pub(super) report: CrawlReport,
    pub(super) source_count: u32,
}

/// A website while it is crawled. A removal or a newer crawl ends the lease.
pub(super) struct CrawlClaim {
    pub(super) site: SiteId,
    pub(super) url: String,
    pub(super) settings: WebsiteSettings,
    pub(super) lease: TaskLease,
}

impl CrawlClaim {
    pub(super) fn progress_update(&self, pages: u32) -> Vec<Statement> {
        let update = sql!(
            "UPDATE websites SET progress = $3 WHERE site = $1 AND url = $2",
            self.site,
            self.url,
            pages
        );
        vec![self.lease.guard(), update]
    }

    /// It has no guard, because it is the last write of its task.
    pub(super) fn report_update(&self, report: &CrawlReport, now: Timestamp) -> Statement {
        sql!(
            "UPDATE websites SET progress = NULL, report = $3, crawled_at = $4
            WHERE site = $1 AND url = $2",
            self.site,
            self.url,
            as_json(report),
            now
        )
    }
}

impl DeskStore {
    pub(super) async fn list_websites(&self, site: &SiteId) -> StoreResult<Vec<StoredWebsite>> {
        let select = sql!(
            "SELECT url, settings, progress, crawled_at, report,
                (SELECT count(*) FROM website_sources WHERE site = $1 AND website = websites.url)
            FROM websites WHERE site = $1 ORDER BY url",
            site
        );
        let websites = self.fetch_all(select, |row| {
            Ok(StoredWebsite {
                url: row.read()?,
                settings: row.read_json()?,
                progress: row.read()?,
                crawled_at: row.read()?,
                report: row.read_json()?,
                source_count: row.read()?,
            })
        });
        websites.await
    }

    /// Somebody waits for this crawl, so it comes before the daily ones.
    pub(super) async fn request_crawl(
        &self,
        site: &SiteId,
        url: &str,
        settings: &WebsiteSettings,
    ) -> StoreResult<()> {
        let task = CRAWLS.schedule(site, url, Some(Timestamp::ZERO));
        let upsert = sql!(
            "INSERT INTO websites (site, url, settings, progress, report) VALUES ($1, $2, $3, 0, $4)
            ON CONFLICT (site, url) DO UPDATE SET settings = $3, progress = 0",
            site,
            url,
            as_json(settings),
            as_json(&CrawlReport::default())
        );
        self.transaction(vec![task, upsert]).await.map(drop)
    }

    pub(super) async fn delete_website(&self, site: &SiteId, url: &str) -> StoreResult<()> {
        let task = CRAWLS.schedule(site, url, None);
        let website = sql!("DELETE FROM websites WHERE site = $1 AND url = $2", site, url);
        let sources = sql!(
            "DELETE FROM articles WHERE site = $1
            AND id IN (SELECT article FROM website_sources WHERE site = $1 AND website = $2)",
            site,
            url
        );
        // Another website may have some of these pages too, and takes them over with its next crawl.
        // The crawls that somebody waits for are due at 0, so they still come first.
        let others = CRAWLS.bring_forward(site, Timestamp::from_millis(1));
        let statements = vec![task, others, website, raise_revisions(site, 1), sources];
        self.transaction(statements).await.map(drop)
    }

    pub(super) async fn begin_crawl(&self, lease: TaskLease) -> StoreResult<CrawlClaim> {
        let site = lease.site.clone();
        let url = lease.name.clone();
        let select = sql!("SELECT settings FROM websites WHERE site = $1 AND url = $2", site, url);
        let settings = self.fetch_one(select.or_missing("website"), Row::read_json).await?;

        let claim = CrawlClaim { site, url, settings, lease };
        self.transaction(claim.progress_update(0)).await?;
        Ok(claim)
    }

    pub(super) async fn list_source_ids(&self, claim: &CrawlClaim) -> StoreResult<Vec<ArticleId>> {
        let select = sql!(
            "SELECT article FROM website_sources WHERE site = $1 AND website = $2",
            claim.site,
            claim.url
        );
        self.fetch_all(select, Row::read).await
    }

    /// Keeps no earlier version, because a page may change every day.
    pub(super) async fn put_crawled_article(
        &self,
        claim: &CrawlClaim,
        article: &Article,
    ) -> StoreResult<()> {
        let site = &claim.site;
        let mut statements = vec![claim.lease.guard()];
        statements.extend(article_version_statements(site, article));
        statements.push(sql!(
            "DELETE FROM article_versions WHERE site = $1 AND article = $2 AND version < $3",
            site,
            article.id,
            article.version
        ));

        statements.push(match claim.settings.page_use {
            PageUse::Source => sql!(
                "INSERT INTO website_sources (site, article, website) VALUES ($1, $2, $3)
                ON CONFLICT DO NOTHING",
                site,
                article.id,
                claim.url
            ),
            PageUse::Copy => sql!(
                "DELETE FROM website_sources WHERE site = $1 AND article = $2",
                site,
                article.id
            ),
        });
        self.transaction(statements).await.map(drop)
    }

    pub(super) async fn delete_sources(
        &self,
        claim: &CrawlClaim,
        ids: &[ArticleId],
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM articles WHERE site = $1 AND id = ANY($2)
            AND id IN (SELECT article FROM website_sources WHERE site = $1)",
            claim.site,
            as_list(ids)
        );
        let statements = vec![claim.lease.guard(), raise_revisions(&claim.site, 1), delete];
        self.transaction(statements).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::TestDeskStore;
    use frontdesk_desk_core::knowledge::websites::page_article_id;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_desk_store::desk::DeskStoreError::Missing;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; only_the_latest_crawl_writes);

    async fn only_the_latest_crawl_writes(desk: &mut TestDeskStore) {
        add_sites(desk, &["one"]).await;
        let site = site_id("one");
        let settings = WebsiteSettings { excluded_paths: Vec::new(), page_use: PageUse::Source };
        let [kept, lost] =
            ["a", "b"].map(|slug| Article::new(page_article_id(slug), slug, Vec::new()));
        let later = Timestamp::ZERO + CRAWLS.lease;
        let begin_at = async |now| {
            let lease = desk.claim_task_due_at(CRAWLS, now).await?;
            Some(desk.begin_crawl(lease).await.unwrap())
        };
        desk.request_crawl(&site, "url", &settings).await.unwrap();

        let dead = begin_at(Timestamp::ZERO).await.unwrap();
        assert!(begin_at(Timestamp::ZERO).await.is_none());
        let claim = begin_at(later).await.unwrap();
        assert_eq!(desk.put_crawled_article(&dead, &kept).await, Err(Missing("lease")));

        desk.put_crawled_article(&claim, &kept).await.unwrap();
        desk.put_crawled_article(&claim, &lost).await.unwrap();
        desk.delete_sources(&claim, &[lost.id]).await.unwrap();
        desk.execute(claim.report_update(&CrawlReport::default(), later)).await.unwrap();
        assert_eq!(desk.list_source_ids(&claim).await, Ok(vec![kept.id]));
        assert_eq!(desk.list_websites(&site).await.unwrap()[0].source_count, 1);

        desk.request_crawl(&site, "other", &settings).await.unwrap();
        desk.execute(CRAWLS.schedule(&site, "other", Some(later + CRAWLS.lease))).await.unwrap();
        assert!(begin_at(later).await.is_none());

        desk.delete_website(&site, "url").await.unwrap();
        assert_eq!(begin_at(later).await.unwrap().url, "other");
        assert_eq!(desk.find_article(&site, kept.id).await, Ok(None));
    }
}
