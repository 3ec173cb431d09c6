//! Keeps the search index and answers searches. The index only names conversations. Everything that
//! an answer shows is read from `sessions` with the rights of the caller, so an outdated entry can
//! never show erased or forbidden content.

mod customers;
mod hits;
mod indexer;

use crate::context::store_error_to_api_error;
use crate::follow::{Subject, Subscriber};
use crate::{CourierContext, CourierStartError};
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::principal::Principal;
use frontdesk_core::search::{IndexQuery, SearchFilter};
use frontdesk_core::site::SiteConfig;
use frontdesk_core::tickets::ConversationReference;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, Search, SearchPageRequest};
use hits::HitReader;
use indexer::SearchIndexer;
use std::sync::Arc;

/// Two conversations of a site almost never have the same reference.
const MAX_REFERENCE_MATCHES: u32 = 4;

pub(crate) struct SearchService {
    context: CourierContext,
    indexer: Arc<SearchIndexer>,
}

impl SearchService {
    pub(crate) fn new(context: &CourierContext) -> Result<Self, CourierStartError> {
        Ok(Self { context: context.clone(), indexer: Arc::new(SearchIndexer::new(context)) })
    }
}

impl Subject for SearchService {
    fn subscribers_of_site(&self, _: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        vec![self.indexer.clone()]
    }
}

#[async_trait]
impl Search for SearchService {
    async fn search_conversations(
        &self,
        reader: &Principal,
        filter: SearchFilter,
        page: SearchPageRequest,
    ) -> Result<v1::SearchConversationsResponse, ApiError> {
        let incomplete = self.indexer.is_index_incomplete(&reader.site).await?;
        let hit_reader = HitReader::for_reader(&self.context, reader).await?;
        let query = IndexQuery::from_filter(&reader.site, &filter);
        let found = hit_reader.find_page(query, page).await?;
        let hits = hit_reader.build_hits(&found.summaries, &filter.text).await?;
        Ok(v1::SearchConversationsResponse {
            hits,
            next_page_token: found.page_token(),
            incomplete,
        })
    }

    async fn list_customers(
        &self,
        reader: &Principal,
        name: String,
        page: SearchPageRequest,
    ) -> Result<v1::ListCustomersResponse, ApiError> {
        let incomplete = self.indexer.is_index_incomplete(&reader.site).await?;
        let hit_reader = HitReader::for_reader(&self.context, reader).await?;
        let list = customers::list_customers(&hit_reader, name, page).await?;
        Ok(v1::ListCustomersResponse { incomplete, ..list })
    }

    async fn read_customer(
        &self,
        reader: &Principal,
        visitor: VisitorId,
        conversation: Option<ConversationId>,
        page: SearchPageRequest,
    ) -> Result<v1::GetCustomerResponse, ApiError> {
        let incomplete = self.indexer.is_index_incomplete(&reader.site).await?;
        let hit_reader = HitReader::for_reader(&self.context, reader).await?;
        let customer = customers::read_customer(&hit_reader, visitor, conversation, page).await?;
        Ok(v1::GetCustomerResponse { incomplete, ..customer })
    }

    async fn rebuild_search_index(&self, site: &SiteId) -> Result<(), ApiError> {
        self.indexer.begin_rebuild(site).await
    }
}

/// The indexed conversations with this reference, newest first.
pub(crate) async fn find_conversations_by_reference(
    context: &CourierContext,
    site: &SiteId,
    reference: ConversationReference,
) -> Result<Vec<ConversationId>, ApiError> {
    let filter = SearchFilter { reference: reference.to_string(), ..SearchFilter::default() };
    let query = IndexQuery::from_filter(site, &filter);
    let matches =
        context.store.search_index().find_index_matches(&query, MAX_REFERENCE_MATCHES).await;
    Ok(matches.map_err(store_error_to_api_error)?.iter().map(|found| found.conversation).collect())
}
