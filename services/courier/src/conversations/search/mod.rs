//! Keeps the search index and answers searches. The index only names conversations. Everything that
//! an answer shows is read from `sessions` with the rights of the caller, so an outdated entry can
//! never show erased or forbidden content.

mod hits;
mod indexer;
mod unsaved_entries;

use crate::CourierContext;
use crate::follow::{CourierJob, Subscriber};
use crate::reports::statistics::ReportJob;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::principal::Principal;
use frontdesk_desk_core::conversations::search::{IndexMatch, IndexQuery, SearchFilter};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::search::{Search, SearchPageRequest};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, is_format_active};
use hits::HitReader;
use indexer::SearchIndexer;
use std::sync::Arc;
use unsaved_entries::UnsavedEntries;

/// Two conversations of a site almost never have the same reference.
const MAX_REFERENCE_MATCHES: u32 = 4;
/// The caller reads each candidate separately. For more of them, a scan of the site is as quick.
const MAX_ADDRESS_CANDIDATES: u32 = 5_000;

pub(crate) struct SearchService {
    context: CourierContext,
    indexer: SearchIndexer,
    unsaved_entries: Arc<UnsavedEntries>,
    reports: Arc<ReportJob>,
}

impl SearchService {
    pub(crate) fn new(context: &CourierContext, reports: Arc<ReportJob>) -> Self {
        let unsaved_entries = Arc::new(UnsavedEntries::new());
        let indexer = SearchIndexer::new(context, unsaved_entries.clone());
        Self { context: context.clone(), indexer, unsaved_entries, reports }
    }

    /// Asks all couriers. `None` if one of them does not answer.
    async fn gather_unsaved_matches(
        &self,
        queries: &[IndexQuery],
        limit: u32,
    ) -> Option<Vec<IndexMatch>> {
        // Until then nothing stays unsaved, and a courier of version 0.1 would reject the call.
        if !is_format_active(DataFormat::SECOND) {
            return Some(Vec::new());
        }

        let found = match &self.context.all_couriers {
            Some(couriers) => couriers.search.find_unsaved_matches(queries.to_vec(), limit).await,
            None => self.find_unsaved_matches(queries.to_vec(), limit).await,
        };
        found.inspect_err(|error| tracing::debug!(%error, "failed to search running chats")).ok()
    }
}

impl CourierJob for SearchService {
    fn subscribers_of_site(&self, _: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        vec![Arc::new(SearchIndexer::new(&self.context, self.unsaved_entries.clone()))]
    }
}

#[async_impl]
impl Search for SearchService {
    async fn search_conversations(
        &self,
        reader: &Principal,
        filter: SearchFilter,
        page: SearchPageRequest,
    ) -> Result<v1::SearchConversationsResponse, ApiError> {
        let mut incomplete = self.indexer.is_index_incomplete(&reader.site).await?;
        let hit_reader = HitReader::new(&self.context, reader);
        let mut queries = Vec::new();
        for spelling in filter.list_spellings() {
            let mut query = IndexQuery::from_filter(&reader.site, &spelling);
            if let Some((visitors, addresses)) = &filter.customer {
                query = query.of_person(visitors, addresses);
            }
            queries.push(query);
        }

        queries.extend(hit_reader.build_query_by_record_name(&filter).await?);
        let restrict = |query: IndexQuery| query.after_page(page.after).readable_by(reader);
        let queries = Vec::from_iter(queries.into_iter().map(restrict));

        // Memory comes first, so that an entry that is saved in between is found in the index.
        let unsaved = self.gather_unsaved_matches(&queries, page.limit + 1).await;
        incomplete |= unsaved.is_none();
        let unsaved = unsaved.unwrap_or_default();
        let mut found = hit_reader.find_page(&queries, unsaved, page.limit).await?;
        hit_reader.apply_visible_names(&mut found.summaries).await?;
        let mut hits = hit_reader.build_hits(&found.summaries, &filter.text).await?;
        if let Some((visitors, _)) = &filter.customer {
            for (hit, summary) in hits.iter_mut().zip(&found.summaries) {
                hit.unverified = visitors.iter().all(|id| id.as_uuid() != summary.visitor.id);
            }
        }

        Ok(v1::SearchConversationsResponse {
            hits,
            next_page_token: found.page_token(),
            incomplete,
        })
    }

    async fn find_unsaved_matches(
        &self,
        queries: Vec<IndexQuery>,
        limit: u32,
    ) -> Result<Vec<IndexMatch>, ApiError> {
        Ok(self.unsaved_entries.find_matches(&queries, limit))
    }

    async fn save_report_figures(&self, site: &SiteId) -> Result<Vec<u32>, ApiError> {
        Ok(vec![self.reports.save_unsaved_figures(site).await?])
    }

    async fn list_candidates_with_address(
        &self,
        site: &SiteId,
        owners: Vec<VisitorId>,
    ) -> Result<Option<Vec<ConversationId>>, ApiError> {
        // This comes first, so that a conversation that is indexed in between is found by the index.
        let Some(mut found) = self.indexer.list_unindexed(site, MAX_ADDRESS_CANDIDATES).await?
        else {
            return Ok(None);
        };

        let query = IndexQuery::of_address_owners(site, &owners);
        let index = self.context.store.search_index();
        let matches = index.find_index_matches(&query, MAX_ADDRESS_CANDIDATES).await?;
        if matches.len() >= MAX_ADDRESS_CANDIDATES as usize {
            return Ok(None);
        }
        found.extend(matches.iter().map(|one| one.conversation));
        Ok(Some(Vec::from_iter(found)))
    }

    async fn rebuild_indexes(&self, site: &SiteId) -> Result<(), ApiError> {
        crate::conversations::inbox::begin_rebuild(&self.context, site).await?;
        crate::reports::statistics::begin_rebuild(&self.context, site).await?;
        self.indexer.begin_rebuild(site).await
    }
}

/// The indexed conversations with this reference or this imported `<Message-ID>`, newest first.
pub(crate) async fn find_conversations_by_reference(
    context: &CourierContext,
    site: &SiteId,
    reference: String,
) -> Result<Vec<ConversationId>, ApiError> {
    let filter = SearchFilter { reference, ..SearchFilter::default() };
    let query = IndexQuery::from_filter(site, &filter);
    let matches =
        context.store.search_index().find_index_matches(&query, MAX_REFERENCE_MATCHES).await?;
    Ok(matches.iter().map(|found| found.conversation).collect())
}
