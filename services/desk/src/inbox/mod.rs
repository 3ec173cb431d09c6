//! Lists of conversations. The courier's rows only name the conversations. Everything that a page
//! shows comes from `sessions`, so an outdated row never shows erased or forbidden content.

mod alerts;
mod push;
mod request;
mod store;
#[cfg(test)]
mod tests;
mod views;

pub(crate) use push::{build_inbox_push, raise_feature_revision};

use crate::api::{Call, Handlers};
use crate::customers::visitors_of_customer;
use crate::error::DeskError;
use crate::feature::Feature;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::inbox::{InboxReader, customer_waiting_since};
use frontdesk_core::principal::Audience;
use frontdesk_core::site::queue_limit::ReadableQueues;
use frontdesk_proto::convert::{summary_to_conversation_state, timestamp_to_proto};
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{self, event::Body};
use frontdesk_rpc::{ApiError, ConversationFilter, resolve_page_limit};
use frontdesk_store::desk::{FeatureTables, PersonalData};
use frontdesk_store::{schema, searched_texts};
use serde_json::json;
use store::InboxList;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("inbox")), personal_data: PERSONAL_DATA },
    handlers: &[add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[searched_texts!(
    "view",
    "SELECT v.name || coalesce(' (' || a.email || ')', ''), v.name || query, NULL::uuid, '[]'
    FROM saved_views v LEFT JOIN accounts a ON a.id = v.account WHERE v.site = $1"
)];

const DEFAULT_PAGE_SIZE: u32 = 50;
const MAX_PAGE_SIZE: u32 = 100;
/// As JSON. The page ends early, so that it stays below the 4 MiB that gRPC clients accept.
const MAX_BYTES_WITH_MESSAGES: usize = 1024 * 1024;

fn add_handlers(handlers: &mut Handlers) {
    handlers.add(list_conversations);
    handlers.add(alerts::list_alerts);
    views::add_handlers(handlers);
}

async fn list_conversations(
    call: Call,
    request: v1::ListConversationsRequest,
) -> Result<v1::ListConversationsResponse, DeskError> {
    let size = resolve_page_limit(request.page_size, DEFAULT_PAGE_SIZE, MAX_PAGE_SIZE)?;
    let list = open_list(&call, &request).await?;
    let after = request::parse_page_token(&request)?;
    let since =
        request.changed_since.map(|at| at.seconds * 1_000_000 + i64::from(at.nanos / 1_000));
    let mut page = match since {
        Some(since) => list.find_changes(after.map_or(since, |after| after.0), size).await?,
        None => list.find_page(after, size).await?,
    };

    let reader = list.filter.reader.as_ref();
    let mut summaries =
        load_summaries(&call, page.rows.iter().map(|(_, id)| *id).collect()).await?;
    summaries.retain(|summary| {
        (!summary.erased || since.is_some()) && reader.is_none_or(|r| r.may_list(summary))
    });
    call.desk.store.apply_customer_names(call.site(), &mut summaries).await?;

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

    let next_page_token = page.next_page.map(|last| request::format_page_token(&request, last));
    Ok(v1::ListConversationsResponse {
        conversations,
        next_page_token: next_page_token.unwrap_or_default(),
        total_size: page.total,
        total_size_capped: page.is_total_capped,
        next_changed_since: page.changed_until.map(micros_to_proto),
    })
}

/// The list that a request describes, as its caller may see it.
async fn open_list<'a>(
    call: &'a Call,
    request: &v1::ListConversationsRequest,
) -> Result<InboxList<'a>, DeskError> {
    let site = call.site();
    let agent = AgentId::from_uuid(call.caller.id);
    let config = call.desk.find_site_config(site).await?.ok_or(DeskError::NotFound("site"))?;
    let mut filter = request::parse_filter(request, &config, agent)?;
    if !request.customer_id.is_empty() {
        filter.visitors = Some(visitors_of_customer(call, &request.customer_id).await?);
    }
    if !call.caller.role.may_supervise() {
        let account = call.desk.find_agent_account(site, agent).await?;
        let account = account.ok_or(DeskError::NotFound("account"))?;
        let queues = ReadableQueues::of_account(&config, &account);
        filter.reader = Some(InboxReader { agent, queues });
    }

    let store = &call.desk.store;
    let order = request.order();
    Ok(InboxList { store, site, filter, order, now: call.author.at })
}

/// In the order of `ids`, and without attributes.
pub(crate) async fn load_summaries(
    call: &Call,
    ids: Vec<ConversationId>,
) -> Result<Vec<ConversationSummary>, ApiError> {
    let mut summaries = Vec::new();
    let mut missing = ids.clone();
    // A list of `sessions` ends at a number of bytes.
    while !missing.is_empty() {
        let site = call.site().clone();
        let filter = ConversationFilter::WithIds(missing.clone());
        let found = call.sessions.list_conversation_summaries(site, filter, MAX_PAGE_SIZE);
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

pub(crate) fn summary_to_list_entry(summary: &ConversationSummary) -> v1::ConversationState {
    v1::ConversationState {
        preview: summary.preview.to_string(),
        waiting_since: customer_waiting_since(summary).map(timestamp_to_proto),
        ..summary_to_conversation_state(summary, Audience::Internal)
    }
}

async fn load_entry_with_messages(
    call: &Call,
    summary: &ConversationSummary,
) -> Result<v1::ConversationState, ApiError> {
    let page = call.sessions.follow_event_page(summary.id, Seq::ZERO).await?;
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

fn micros_to_proto(micros: i64) -> ProtoTimestamp {
    let nanos = micros.rem_euclid(1_000_000) as i32 * 1_000;
    ProtoTimestamp { seconds: micros.div_euclid(1_000_000), nanos }
}
