//! Stores the pages of a crawl as sources or as copies. It never changes an article that the team
//! can edit.

use super::fetching::fetch_resource;
use super::store::{CrawlClaim, PageUse};
use crate::knowledge::articles::ArticleCache;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::sites::images::store_uploaded_image;
use frontdesk_core::ids::ArticleId;
use frontdesk_core::language::Language;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::knowledge::articles::{
    Article, PICTURE_PATH, find_addresses, replace_address,
};
use frontdesk_desk_core::knowledge::websites::{
    CrawlHarvest, CrawlLine, CrawlReport, CrawledPage, PageOutcome, WebResource, WebResourceKind,
    choose_page_slugs, page_article_id,
};
use frontdesk_desk_core::sites::images::ImageId;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Each has at most 256 KiB.
const MAX_COPIED_PICTURES: usize = 2_000;

struct PageImport<'a> {
    deps: &'a FeatureDeps,
    articles: &'a ArticleCache,
    claim: &'a CrawlClaim,
    delay: Millis,
    slugs: Arc<BTreeMap<ArticleId, String>>,
    /// By address. `None` for a picture that cannot be copied.
    pictures: BTreeMap<String, Option<ImageId>>,
    report: CrawlReport,
}

pub(super) async fn import_pages(
    deps: &FeatureDeps,
    articles: &ArticleCache,
    claim: &CrawlClaim,
    harvest: CrawlHarvest,
) -> Result<CrawlReport, DeskError> {
    let CrawlHarvest { folder, pages, lost, delay, report } = harvest;
    let site = articles.find_site_config(&claim.site).await?.ok_or(DeskError::NotFound("site"))?;
    let english = || Language::from_tag("en").expect("this is a language");
    let language = site.languages.first().cloned().unwrap_or_else(english);
    let stored = articles.load_site_articles(&claim.site).await?;

    let slugs = Arc::new(choose_page_slugs(&pages, &stored.articles));
    let mut import =
        PageImport { deps, articles, claim, delay, slugs, pictures: BTreeMap::new(), report };
    for page in &pages {
        let line = match import.store_page(page, page.to_source(&folder, &language)).await {
            Err(DeskError::Api(ApiError::InvalidState(limit))) => {
                PageOutcome::OverLimit.at(&page.url).with_detail(&limit)
            }
            stored => stored?,
        };
        import.report.add_line(line);
    }

    if !lost.is_empty() {
        articles.store.delete_sources(claim, &lost).await?;
    }
    Ok(import.report)
}

impl PageImport<'_> {
    async fn store_page(
        &mut self,
        page: &CrawledPage,
        mut article: Article,
    ) -> Result<CrawlLine, DeskError> {
        let desk = self.articles;
        let site = &self.claim.site;
        let outcome = if page.is_shortened { PageOutcome::Shortened } else { PageOutcome::Read };
        let line = outcome.at(&page.url).with_detail(&page.title);

        let latest = desk.store.find_article(site, article.id).await?;
        match &latest {
            Some(copy) if copy.source_url.is_none() => return Ok(line),
            // Two websites may see one page in different folders.
            Some(source) => article.texts[0].category.clone_from(&source.texts[0].category),
            None => desk.check_room_for_another_article(site).await?,
        }

        if self.claim.settings.page_use == PageUse::Copy {
            self.turn_into_copy(page, &mut article).await?;
        }
        if let Err(problem) = article.trim_and_check() {
            return Ok(PageOutcome::Broken.at(&page.url).with_detail(&problem.to_string()));
        }
        if latest.as_ref().is_some_and(|latest| {
            latest.has_same_content(&article) && latest.source_url == article.source_url
        }) {
            return Ok(line);
        }

        desk.check_room_for_articles(site).await?;
        desk.check_room_for_languages(site, &article).await?;
        article.version = latest.map_or(1, |latest| latest.version + 1);
        article.updated_at = self.deps.clock.now();
        article.author_name = self.claim.url.clone();
        desk.store.put_crawled_article(self.claim, &article).await?;
        Ok(line)
    }

    async fn turn_into_copy(
        &mut self,
        page: &CrawledPage,
        article: &mut Article,
    ) -> Result<(), DeskError> {
        let mut pictures = BTreeMap::new();
        for url in &page.pictures {
            pictures.extend(self.copy_picture(url).await?.map(|id| (url.clone(), id)));
        }

        let slugs = self.slugs.clone();
        let markdown = page.markdown.clone();
        article.texts[0].body =
            spawn_blocking(move || link_to_copies(markdown, &slugs, &pictures)).await?;
        article.slug = self.slugs[&article.id].clone();
        article.source_url = None;
        Ok(())
    }

    async fn copy_picture(&mut self, url: &str) -> Result<Option<ImageId>, DeskError> {
        if let Some(known) = self.pictures.get(url) {
            return Ok(*known);
        }
        if self.pictures.len() >= MAX_COPIED_PICTURES {
            self.report.add_line(PageOutcome::OverLimit.at(url));
            return Ok(None);
        }

        let desk = self.articles;
        desk.store.execute(self.claim.lease.guard()).await?;
        tokio::time::sleep(self.delay.to_duration()).await;
        let fetch =
            fetch_resource(self.deps, &self.claim.site, url.into(), WebResourceKind::Picture);
        let copied = match fetch.await {
            Ok(WebResource::Picture(content)) => {
                match store_uploaded_image(desk, &self.claim.site, content).await {
                    Err(DeskError::InvalidValue(_)) => None,
                    stored => Some(stored?),
                }
            }
            _ => None,
        };

        if copied.is_none() {
            self.report.add_line(PageOutcome::PictureNotCopied.at(url));
        }
        self.pictures.insert(url.into(), copied);
        Ok(copied)
    }
}

fn link_to_copies(
    mut markdown: String,
    slugs: &BTreeMap<ArticleId, String>,
    pictures: &BTreeMap<String, ImageId>,
) -> String {
    for address in BTreeSet::from_iter(find_addresses(&markdown)) {
        let (url, anchor) = address.split_at(address.find('#').unwrap_or(address.len()));
        if let Some(picture) = pictures.get(&address) {
            markdown = replace_address(&markdown, &address, &format!("{PICTURE_PATH}{picture}"));
        } else if let Some(slug) = slugs.get(&page_article_id(url)) {
            markdown = replace_address(&markdown, &address, &format!("{slug}{anchor}"));
        }
    }
    markdown
}
