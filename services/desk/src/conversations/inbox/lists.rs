//! Answers a page of a list: finds its rows, and loads their summaries as the caller may see them.

use super::changes::CachedListIndexes;
use super::store::{InboxList, UnresolvedRows};
use crate::customers::records::{apply_visible_names, visitors_of_customer};
use crate::shared::api::{ApiCall, CallTo};
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::{AgentId, ConversationId, Seq, SiteId};
use frontdesk_desk_core::conversations::inbox::{DEFAULT_LIST_SIZE, ListAudience};
use frontdesk_desk_rpc::desk_api::{ListEntry, resolve_page_limit, summary_to_list_entry};
use frontdesk_desk_rpc::list_requests::{
    format_list_token, micros_from_proto, micros_to_proto, parse_list_filter, parse_list_token,
    sorting_from_proto,
};
use frontdesk_proto::v1;
use frontdesk_proto::v1::event::Body;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(super) const MAX_PAGE_SIZE: u32 = 100;
/// As JSON. The page ends early, so that it stays below the 4 MiB that gRPC clients accept.
const MAX_BYTES_WITH_MESSAGES: usize = 1024 * 1024;

pub(super) async fn list_conversations(
    call: CallTo<CachedListIndexes>,
    request: v1::ListConversationsRequest,
) -> Result<v1::ListConversationsResponse, DeskError> {
    let size = resolve_page_limit(request.page_size, DEFAULT_LIST_SIZE, MAX_PAGE_SIZE)?;
    let list = open_list(&call, &request).await?;
    let after = parse_list_token(&request)?;
    let since = request.changed_since.map(micros_from_proto);
    let mut page = match since {
        Some(since) => list.find_changes(after.map_or(since, |after| after.0), size).await?,
        None if after.is_none() && list.filter.visitors.is_none() => {
            list.find_page(None, size, find_indexed_rows(&call, &list, size).await?).await?
        }
        None => list.find_page(after, size, None).await?,
    };

    let reader = list.filter.reader.as_ref();
    let mut summaries =
        load_summaries(&call, call.site(), page.rows.iter().map(|(_, id)| *id).collect()).await?;
    summaries.retain(|summary| {
        (!summary.erased || since.is_some())
            && reader.is_none_or(|r| r.may_list(&ListAudience::of_summary(summary)))
    });
    apply_visible_names(&call, call.site(), &mut summaries).await?;

    let mut conversations = Vec::new();
    let mut bytes = 0;
    for summary in &summaries {
        let may_read = !summary.phase.is_live() || reader.is_none_or(|r| r.takes_part(summary));
        if !(request.include_messages && may_read) || summary.erased {
            conversations.push(summary_to_list_entry(summary));
            continue;
        }
        let entry = load_entry_with_messages(&call, summary).await?;
        bytes += serde_json::to_vec(&entry).map_or(0, |json| json.len());
        conversations.push(entry);
        if bytes > MAX_BYTES_WITH_MESSAGES {
            page.end_after(summary.id);
            break;
        }
    }

    if request.include_messages {
        let ids: Vec<_> = conversations.iter().map(|entry| &entry.conversation_id).collect();
        call.audit(call.site(), json!({ "conversations": ids })).await?;
    }

    let next_page_token = page.next_page.map(|last| format_list_token(&request, last));
    Ok(v1::ListConversationsResponse {
        conversations,
        next_page_token: next_page_token.unwrap_or_default(),
        total_size: page.total,
        total_size_capped: page.is_total_capped,
        next_changed_since: page.changed_until.map(micros_to_proto),
    })
}

/// The unresolved rows for a first page, if the site's index is ready.
async fn find_indexed_rows(
    call: &CallTo<CachedListIndexes>,
    list: &InboxList<'_>,
    size: u32,
) -> Result<Option<UnresolvedRows>, DeskError> {
    let index = call.feature.lock_current_index(list.store, list.site).await?;
    let Some(mut index) = index else { return Ok(None) };

    let caller = AgentId::from_uuid(call.caller.id);
    let mut open = index.open_list(caller, &list.filter, sorting_from_proto(list.order));
    let rows = index.first_rows(&open, size as usize + 1);
    let positions = rows.iter().map(|row| row.position()).collect();
    let changed_until = index.changed_until().unwrap_or(0);
    Ok(Some(UnresolvedRows { positions, changed_until, total: index.count_rows(&mut open) }))
}

/// The list that a request describes, as its caller may see it.
pub(super) async fn open_list<'a>(
    call: &'a ApiCall,
    request: &v1::ListConversationsRequest,
) -> Result<InboxList<'a>, DeskError> {
    let site = call.site();
    let config = call.desk.load_site_config(site).await?;
    let mut filter = parse_list_filter(request, &config, &call.caller)?;
    if !request.customer_id.is_empty() {
        filter.visitors = Some(visitors_of_customer(call, &request.customer_id).await?);
    }
    if let Some(company) = filter.company {
        let mut members = call.desk.store.list_company_visitors(site, company).await?;
        members.retain(|id| filter.visitors.as_ref().is_none_or(|chosen| chosen.contains(id)));
        filter.visitors = Some(members);
    }

    let store = &call.desk.store;
    let order = request.order();
    Ok(InboxList { store, site, filter, order, now: call.author.at })
}

/// In the order of `ids`, and without attributes.
pub(crate) async fn load_summaries(
    context: &FeatureDeps,
    site: &SiteId,
    ids: Vec<ConversationId>,
) -> Result<Vec<ConversationSummary>, ApiError> {
    let mut summaries = Vec::new();
    let mut missing = ids.clone();
    // A list of `sessions` ends at a number of bytes.
    while !missing.is_empty() {
        let site = site.clone();
        let filter = ConversationFilter::WithIds(missing.clone());
        let found = context.sessions.list_conversation_summaries(
            site,
            filter,
            MAX_PAGE_SIZE,
            SystemRight::CheckedCaller,
        );
        let found = found.await?;
        if found.is_empty() {
            break;
        }
        missing.retain(|id| found.iter().all(|summary| summary.id != *id));
        summaries.extend(found);
    }
    summaries.sort_by_cached_key(|summary| ids.iter().position(|id| *id == summary.id));
    Ok(summaries)
}

pub(crate) async fn load_list_entries(
    context: &FeatureDeps,
    site: &SiteId,
    ids: Vec<ConversationId>,
) -> Result<Vec<ListEntry>, DeskError> {
    let mut summaries = load_summaries(context, site, ids).await?;
    summaries.retain(|summary| !summary.erased);
    apply_visible_names(context, site, &mut summaries).await?;
    Ok(summaries.iter().map(ListEntry::of_summary).collect())
}

async fn load_entry_with_messages(
    call: &ApiCall,
    summary: &ConversationSummary,
) -> Result<v1::ConversationState, ApiError> {
    let page =
        call.sessions.follow_event_page(summary.id, Seq::ZERO, SystemRight::CheckedCaller).await?;
    let ConversationSummary { attributes, customer, ticket, .. } = page.summary;
    let whole = ConversationSummary { attributes, customer, ticket, ..summary.clone() };
    let events = page.events.into_iter().map(|followed| followed.event);
    let is_message = |event: &v1::Event| {
        matches!(event.body, Some(Body::Message(_) | Body::Note(_) | Body::Rated(_)))
    };
    Ok(v1::ConversationState {
        messages: events.filter(is_message).collect(),
        has_more_messages: page.has_more,
        ..summary_to_list_entry(&whole)
    })
}
