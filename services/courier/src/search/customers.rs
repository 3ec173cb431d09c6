//! Customers. A customer is a visitor id, and nothing is stored about it besides its conversations.
//! An equal address links two visitors, but never proves that they are one person.

use super::hits::{FoundPage, HitReader, READS_AT_ONCE, address_to_proto};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::search::{IndexQuery, SearchFilter, visitor_addresses};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SearchPageRequest};
use futures::future::try_join_all;
use std::cmp::Reverse;

/// A profile comes from this many of the visitor's newest conversations.
const PROFILE_CONVERSATIONS: u32 = 16;
const MAX_PROFILE_ADDRESSES: usize = 8;
/// A page of customers stays short if this many pages of conversations do not fill it.
const MAX_PAGES_PER_LIST: usize = 4;

/// Lists each visitor at the place of their newest matching conversation.
pub(super) async fn list_customers(
    hit_reader: &HitReader<'_>,
    name: String,
    page: SearchPageRequest,
) -> Result<v1::ListCustomersResponse, ApiError> {
    let filter = SearchFilter { name, ..SearchFilter::default() };
    let query = IndexQuery::from_filter(&hit_reader.reader.site, &filter).of_known_visitors();
    let mut customers = Vec::new();
    let mut found = FoundPage { summaries: Vec::new(), next_page: page.after };
    for _ in 0..MAX_PAGES_PER_LIST {
        let limit = page.limit - customers.len() as u32;
        let rest = SearchPageRequest { limit, after: found.next_page };
        found = hit_reader.find_page(query.clone(), rest).await?;
        for summaries in found.summaries.chunks(READS_AT_ONCE) {
            let profiles = summaries.iter().map(|s| profile_if_newest(hit_reader, &query, s));
            customers.extend(try_join_all(profiles).await?.into_iter().flatten());
        }
        if found.next_page.is_none() || customers.len() == page.limit as usize {
            break;
        }
    }
    Ok(v1::ListCustomersResponse {
        customers,
        next_page_token: found.page_token(),
        incomplete: false,
    })
}

async fn profile_if_newest(
    hit_reader: &HitReader<'_>,
    query: &IndexQuery,
    summary: &ConversationSummary,
) -> Result<Option<v1::CustomerProfile>, ApiError> {
    let of_visitor = query.clone().of_person(VisitorId::from_uuid(summary.visitor.id), &[]);
    let newest = hit_reader.find_matches(of_visitor, 1).await?;
    let is_newest = newest.iter().all(|found| found.conversation == summary.id);
    Ok(build_profile(std::slice::from_ref(summary)).filter(|_| is_newest))
}

pub(super) async fn read_customer(
    hit_reader: &HitReader<'_>,
    visitor: VisitorId,
    conversation: Option<ConversationId>,
    page: SearchPageRequest,
) -> Result<v1::GetCustomerResponse, ApiError> {
    let query = IndexQuery::from_filter(&hit_reader.reader.site, &SearchFilter::default());
    let newest = SearchPageRequest { limit: PROFILE_CONVERSATIONS, after: None };
    let mut own =
        hit_reader.find_page(query.clone().of_person(visitor, &[]), newest).await?.summaries;
    if let Some(conversation) = conversation {
        own.extend(hit_reader.read_summary(conversation).await?);
    }
    own.retain(|summary| summary.visitor.id == visitor.as_uuid());
    own.sort_by_key(|summary| Reverse(summary.started_at));
    let Some(customer) = build_profile(&own) else { return Ok(v1::GetCustomerResponse::default()) };
    let addresses: Vec<&str> = customer.addresses.iter().map(|a| a.address.as_str()).collect();
    let found = hit_reader.find_page(query.of_person(visitor, &addresses), page).await?;
    let mut hits = hit_reader.build_hits(&found.summaries, "").await?;
    for (hit, summary) in hits.iter_mut().zip(&found.summaries) {
        hit.unverified = summary.visitor.id != visitor.as_uuid();
    }
    let next_page_token = found.page_token();
    Ok(v1::GetCustomerResponse {
        customer: Some(customer),
        hits,
        next_page_token,
        incomplete: false,
    })
}

/// `summaries` belong to one visitor, and the newest comes first.
fn build_profile(summaries: &[ConversationSummary]) -> Option<v1::CustomerProfile> {
    let newest = summaries.first()?;
    let mut stated: Vec<_> = summaries.iter().flat_map(visitor_addresses).collect();
    stated.sort_by_key(|address| !address.is_verified);
    let mut addresses: Vec<v1::CustomerAddress> = Vec::new();
    for address in stated {
        if !addresses.iter().any(|known| known.address.eq_ignore_ascii_case(address.address)) {
            addresses.push(address_to_proto(address));
        }
    }
    addresses.truncate(MAX_PROFILE_ADDRESSES);
    let name = summaries.iter().map(|summary| &summary.visitor.name).find(|name| !name.is_empty());
    let customer = summaries.iter().find_map(|summary| summary.customer.as_ref());
    Some(v1::CustomerProfile {
        visitor_id: newest.visitor.id.to_string(),
        name: name.map(ToString::to_string).unwrap_or_default(),
        customer_id: customer.map(|customer| customer.id.to_string()).unwrap_or_default(),
        addresses,
        last_started_at: Some(timestamp_to_proto(newest.started_at)),
    })
}
