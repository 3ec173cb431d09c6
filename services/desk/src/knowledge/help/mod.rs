//! Searches and lists the articles of a site. This takes at most one thread for each site, and
//! never one that carries chats.

use crate::knowledge::articles::ArticleCache;
use crate::knowledge::questions::HelpSignal;
use crate::shared::api::{CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::site_records::SiteRecords;
use derive_more::Deref;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::knowledge::article_matcher::ArticleMatch;
use frontdesk_desk_core::knowledge::articles::{Article, SectionKey};
use frontdesk_desk_core::knowledge::help::{
    ArticleLibrary, ArticleLink, HelpContent, HelpQuery, article_url,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::assistant::Assistant;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1::{self, HelpOutcome};
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::tasks::spawn_blocking;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

pub(crate) const FEATURE: Feature<HelpLibraries> =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

/// After this time a search finds only words.
const ASSISTANT_DEADLINE: Duration = Duration::from_secs(1);

/// Each library comes with the revision of its articles.
type LibraryCache =
    parking_lot::Mutex<HashMap<SiteId, Arc<tokio::sync::Mutex<(u64, ArticleLibrary)>>>>;

fn add_handlers(handlers: &mut FeatureHandlers<HelpLibraries>) {
    handlers.add(search_articles);
}

/// The search indexes of each site's articles.
#[derive(Deref)]
pub(crate) struct HelpLibraries {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    articles: Arc<ArticleCache>,
    libraries: LibraryCache,
}

impl HelpLibraries {
    pub(crate) fn new(desk: Arc<SiteRecords>, articles: Arc<ArticleCache>) -> Self {
        Self { desk, articles, libraries: LibraryCache::default() }
    }

    pub(crate) async fn answer_visitor(
        &self,
        assistant: &dyn Assistant,
        site: &SiteId,
        query: HelpQuery,
        language_tag: String,
    ) -> Result<HelpContent, DeskError> {
        let HelpQuery::Search(text) = &query else {
            return self
                .read_library(site, move |all| all.answer_visitor(&query, &language_tag))
                .await;
        };

        let matches = search_sections(assistant, site, text).await;
        let search = self.read_library(site, move |all| {
            let mut content = all.answer_visitor(&query, &language_tag);
            all.put_matches_first(&mut content, &matches, &language_tag);
            content
        });
        search.await
    }

    async fn read_library<T: Send + 'static>(
        &self,
        site: &SiteId,
        read: impl FnOnce(&ArticleLibrary) -> T + Send + 'static,
    ) -> Result<T, DeskError> {
        let latest = self.articles.load_site_articles(site).await?;
        let entry = self.libraries.lock().entry(site.clone()).or_default().clone();
        let mut cached = entry.lock_owned().await;
        let answer = spawn_blocking(move || {
            let (revision, library) = &mut *cached;
            if *revision != latest.revision {
                library.replace_articles(&latest.articles);
                *revision = latest.revision;
            }
            read(library)
        });
        Ok(answer.await?)
    }

    pub(crate) async fn store_help_outcome(
        &self,
        site: &SiteId,
        outcome: HelpOutcome,
        subject: String,
        now: Timestamp,
    ) -> Result<(), DeskError> {
        let find_id = |slug: String| async move {
            let id = self.read_library(site, move |all| Some(all.find_public_article(&slug)?.id));
            id.await?.ok_or(DeskError::NotFound("article"))
        };
        let signal = match outcome {
            HelpOutcome::Helped => HelpSignal::Helped(find_id(subject).await?),
            HelpOutcome::DidNotHelp => HelpSignal::DidNotHelp(find_id(subject).await?),
            HelpOutcome::WroteAnyway => HelpSignal::WroteAnyway(find_id(subject).await?),
            HelpOutcome::FoundNothing => HelpSignal::FoundNothing(subject),
            HelpOutcome::Unspecified => {
                return Err(ApiError::invalid_field("outcome", "is missing").into());
            }
        };
        Ok(self.store.count_help_signal(site, signal, now).await?)
    }
}

async fn search_sections(
    assistant: &dyn Assistant,
    site: &SiteId,
    query: &str,
) -> Vec<ArticleMatch> {
    if query.trim().is_empty() {
        return Vec::new();
    }
    let search = assistant.search_sections(site, query.into());
    with_deadline(ASSISTANT_DEADLINE, "assistant", search).await.unwrap_or_default()
}

async fn search_articles(
    call: CallTo<HelpLibraries>,
    request: v1::SearchArticlesRequest,
) -> Result<v1::SearchArticlesResponse, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let v1::SearchArticlesRequest { query, language, page_size } = request;
    let limit = if page_size == 0 { 10 } else { page_size.min(50) as usize };

    let matches = search_sections(&*call.assistant, call.site(), &query).await;
    let hits = call.feature.read_library(call.site(), move |library| {
        let found = library.find_staff_sections(&query, &matches, &language).into_iter();
        found
            .filter_map(|(one, key)| describe_hit(&site, one, key, &language))
            .take(limit)
            .collect()
    });
    Ok(v1::SearchArticlesResponse { hits: hits.await? })
}

fn describe_hit(
    site: &SiteConfig,
    article: &Article,
    key: SectionKey,
    tag: &str,
) -> Option<v1::ArticleHit> {
    let (text, section) = article.published_section(key, tag)?;
    let link = ArticleLink::of_section(article, text, &section);
    let fragment = link.fragment();
    let ArticleLink { slug, source_url, language, title, excerpt, .. } = link;
    Some(v1::ArticleHit {
        article_id: article.id.to_string(),
        url: if article.staff_only {
            String::new()
        } else {
            source_url.unwrap_or_else(|| article_url(site, "", &language, &slug)) + &fragment
        },
        slug,
        title,
        language: language.to_string(),
        excerpt,
        staff_only: article.staff_only,
        answer: section.markdown,
    })
}
