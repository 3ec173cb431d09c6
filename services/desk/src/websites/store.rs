//! The tables of websites. Each write of a crawl fails with `Missing` once its claim has ended.

use crate::articles::{article_version_statements, raise_revisions};
use crate::store::DeskStore;
use frontdesk_core::ids::{ArticleId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::articles::Article;
use frontdesk_desk_core::websites::CrawlReport;
use frontdesk_desk_store::desk::{Row, Statement, StoreResult, as_json, as_list};
use frontdesk_desk_store::sql;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Longer than the longest pause and the slowest request together.
const CLAIM_LIFETIME: Millis = Millis::from_mins(3);
const IS_CLAIMED: &str = "site = $1 AND url = $2 AND crawl = $3";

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

/// The right to crawl a website. A removal or a newer crawl ends it.
pub(super) struct CrawlClaim {
    pub(super) site: SiteId,
    pub(super) url: String,
    pub(super) settings: WebsiteSettings,
    id: Uuid,
}

impl CrawlClaim {
    pub(super) fn renewal(&self, progress: Option<u32>, now: Timestamp) -> Statement {
        let update = sql!(
            "UPDATE websites SET due_at = $4, progress = coalesce($5, progress) WHERE {IS_CLAIMED}",
            self.site,
            self.url,
            self.id,
            now + CLAIM_LIFETIME,
            progress
        );
        update.or_missing("crawl")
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
        let upsert = sql!(
            "INSERT INTO websites (site, url, settings, due_at, progress, report)
            VALUES ($1, $2, $3, 0, 0, $4) ON CONFLICT (site, url)
            DO UPDATE SET settings = $3, crawl = NULL, due_at = 0, progress = 0",
            site,
            url,
            as_json(settings),
            as_json(&CrawlReport::default())
        );
        self.execute(upsert).await
    }

    pub(super) async fn delete_website(&self, site: &SiteId, url: &str) -> StoreResult<()> {
        let website = sql!("DELETE FROM websites WHERE site = $1 AND url = $2", site, url);
        let sources = sql!(
            "DELETE FROM articles WHERE site = $1
            AND id IN (SELECT article FROM website_sources WHERE site = $1 AND website = $2)",
            site,
            url
        );
        // Another website may have some of these pages too, and takes them over with its next crawl.
        let others = sql!(
            "UPDATE websites SET due_at = 1 WHERE site = $1 AND crawl IS NULL AND due_at > 1",
            site
        );
        self.transaction(vec![website, others, raise_revisions(site, 1), sources]).await.map(drop)
    }

    /// A site runs two crawls at most, so that its slow websites cannot hold up other sites.
    pub(super) async fn claim_due_crawl(&self, now: Timestamp) -> StoreResult<Option<CrawlClaim>> {
        let select = sql!(
            "SELECT site, url FROM websites AS due WHERE due_at <= $1
            AND site NOT IN (SELECT id FROM deleted_sites)
            AND (SELECT count(crawl) FROM websites WHERE site = due.site AND due_at > $1) < 2
            ORDER BY due_at LIMIT 1",
            now
        );
        let due =
            self.fetch_optional(select, |row| Ok((row.read::<SiteId>()?, row.read::<String>()?)));
        let Some((site, url)) = due.await? else { return Ok(None) };

        let id = Uuid::from_bytes(rand::random());
        let claim = sql!(
            "UPDATE websites SET crawl = $3, due_at = $4, progress = 0
            WHERE site = $1 AND url = $2 AND due_at <= $5 RETURNING settings",
            site,
            url,
            id,
            now + CLAIM_LIFETIME,
            now
        );
        let settings = self.fetch_optional(claim, Row::read_json).await?;
        Ok(settings.map(|settings| CrawlClaim { site, url, settings, id }))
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
        let mut statements = vec![claim.renewal(None, article.updated_at)];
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
        now: Timestamp,
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM articles WHERE site = $1 AND id = ANY($2)
            AND id IN (SELECT article FROM website_sources WHERE site = $1)",
            claim.site,
            as_list(ids)
        );
        let statements = vec![claim.renewal(None, now), raise_revisions(&claim.site, 1), delete];
        self.transaction(statements).await.map(drop)
    }

    pub(super) async fn finish_crawl(
        &self,
        claim: &CrawlClaim,
        report: &CrawlReport,
        now: Timestamp,
        next_at: Option<Timestamp>,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE websites SET crawl = NULL, progress = NULL, report = $4, crawled_at = $5,
            due_at = $6 WHERE {IS_CLAIMED}",
            claim.site,
            claim.url,
            claim.id,
            as_json(report),
            now,
            next_at
        );
        self.execute(update.or_missing("crawl")).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::TestStore;
    use frontdesk_desk_core::websites::page_article_id;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_desk_store::desk::DeskStoreError::Missing;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; only_the_latest_crawl_writes);

    async fn only_the_latest_crawl_writes(desk: &mut TestStore) {
        add_sites(desk, &["one"]).await;
        let site = site_id("one");
        let settings = WebsiteSettings { excluded_paths: Vec::new(), page_use: PageUse::Source };
        let [kept, lost] =
            ["a", "b"].map(|slug| Article::new(page_article_id(slug), slug, Vec::new()));
        let later = Timestamp::ZERO + CLAIM_LIFETIME;
        desk.request_crawl(&site, "url", &settings).await.unwrap();

        let dead = desk.claim_due_crawl(Timestamp::ZERO).await.unwrap().unwrap();
        assert!(desk.claim_due_crawl(Timestamp::ZERO).await.unwrap().is_none());
        let claim = desk.claim_due_crawl(later).await.unwrap().unwrap();
        assert_eq!(desk.put_crawled_article(&dead, &kept).await, Err(Missing("crawl")));

        desk.put_crawled_article(&claim, &kept).await.unwrap();
        desk.put_crawled_article(&claim, &lost).await.unwrap();
        desk.delete_sources(&claim, &[lost.id], later).await.unwrap();
        desk.finish_crawl(&claim, &CrawlReport::default(), later, None).await.unwrap();
        assert_eq!(desk.list_source_ids(&claim).await, Ok(vec![kept.id]));
        assert_eq!(desk.list_websites(&site).await.unwrap()[0].source_count, 1);

        desk.request_crawl(&site, "other", &settings).await.unwrap();
        let other = desk.claim_due_crawl(later).await.unwrap().unwrap();
        let next_at = Some(later + CLAIM_LIFETIME);
        desk.finish_crawl(&other, &CrawlReport::default(), later, next_at).await.unwrap();

        desk.delete_website(&site, "url").await.unwrap();
        assert!(desk.claim_due_crawl(later).await.unwrap().is_some());
        assert_eq!(desk.find_article(&site, kept.id).await, Ok(None));
    }
}
