//! Reads the conditions and the page token of a request for a list, and builds parts of its answer.
//! The desk answers such requests, and gateways push the same lists.

use super::desk_api::parse_optional;
use frontdesk_conversation::Outcome;
use frontdesk_core::ids::{AgentId, ConversationId, PriorityId};
use frontdesk_core::principal::Principal;
use frontdesk_core::stable_hash::hash_bytes;
use frontdesk_desk_core::conversations::inbox::{
    InboxFilter, InboxReader, ListFact, ListPosition, ListSorting, ListTerm, ListedPhase,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::work_alerts::AlertKind;
use frontdesk_proto::convert::{WireEnum as _, timestamp_from_proto};
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{
    self, ConversationPhase, ListConversationsRequest, ListOrder, ListedState, SlaState,
};
use frontdesk_rpc::ApiError;

/// The entry of `feature_revisions` that changes with saved views and with unread reviews. Only
/// gateways see it.
pub const VIEWS_FEATURE: &str = "views";

const MAX_FILTER_TAGS: usize = 8;
const PHASES: [(ListedPhase, ConversationPhase, ListedState); 6] = [
    (ListedPhase::Waiting, ConversationPhase::Waiting, ListedState::Open),
    (ListedPhase::Offered, ConversationPhase::Offered, ListedState::Open),
    (ListedPhase::Assigned, ConversationPhase::Assigned, ListedState::Open),
    (ListedPhase::Inbox, ConversationPhase::Inbox, ListedState::Open),
    (ListedPhase::Snoozed, ConversationPhase::Snoozed, ListedState::Snoozed),
    (ListedPhase::Resolved, ConversationPhase::Resolved, ListedState::Resolved),
];

/// Every list begins here, so every list has its caller's limits. Leaves the filter's visitors empty.
pub fn parse_list_filter(
    request: &ListConversationsRequest,
    site: &SiteConfig,
    caller: &Principal,
) -> Result<InboxFilter, ApiError> {
    if request.tags.len() > MAX_FILTER_TAGS {
        return Err(ApiError::invalid_field("tags", format!("has at most {MAX_FILTER_TAGS}")));
    }
    if request.ratings.iter().any(|rating| *rating > 5) {
        return Err(ApiError::invalid_field("ratings", "must be from 0 to 5"));
    }

    let parse_agent = |field: &str, text: &str| match text {
        "me" => Ok(Some(AgentId::from_uuid(caller.id))),
        id => parse_optional(field, id),
    };
    let find_minutes = |name: PriorityId| match site.tickets.find_priority(&name) {
        Some(priority) => Ok(priority.minutes),
        None => Err(ApiError::invalid_field("priority", "is not a priority of this site")),
    };
    let minutes = parse_optional("priority", &request.priority)?.map(find_minutes).transpose()?;
    let reader = InboxReader::of_caller(caller);
    let terms = [
        match request.assignee.as_str() {
            "none" => Some(ListTerm::unassigned()),
            agent => parse_agent("assignee", agent)?.map(|id| ListFact::Assignee.with_value(id)),
        },
        parse_agent("mentioned", &request.mentioned)?.map(|id| ListFact::Mentioned.with_value(id)),
        parse_agent("follower", &request.follower)?.map(ListTerm::of_follower),
        minutes.filter(|n| *n != 0).map(|minutes| ListFact::Priority.with_value(minutes)),
        (!request.queue.is_empty()).then(|| ListFact::Queue.with_value(&request.queue)),
        (!request.channel.is_empty()).then(|| ListFact::Channel.with_value(&request.channel)),
        Outcome::from_proto(request.outcome()).map(ListTerm::of_outcome),
        request.needs_attention.then(ListTerm::needs_attention),
        matches!(request.sla(), SlaState::Met | SlaState::Missed)
            .then(|| ListFact::HasMetTargets.with_value(request.sla() == SlaState::Met)),
        reader.as_ref().and_then(InboxReader::required_term),
    ];

    let tags = request.tags.iter().map(|tag| ListTerm::of_tag(tag));
    let started_from = request.started_from.as_ref().and_then(timestamp_from_proto);
    Ok(InboxFilter {
        reader,
        excluded_phases: find_excluded_phases(request)?,
        terms: tags.chain(terms.into_iter().flatten()).collect(),
        ratings: request.ratings.clone(),
        has_no_priority: minutes == Some(0),
        has_due_time: request.sla() == SlaState::Running,
        folds_groups: asks_only_for_shared_facts(request),
        company: parse_optional("company_id", &request.company_id)?,
        visitors: None,
        started_from: started_from.unwrap_or_default(),
        started_before: request.started_before.as_ref().and_then(timestamp_from_proto),
    })
}

/// With any other condition, the row that stands for a group might not match. A list without a
/// state is complete, because clients copy conversations with it.
fn asks_only_for_shared_facts(request: &ListConversationsRequest) -> bool {
    let shared = ListConversationsRequest {
        state: request.state,
        assignee: request.assignee.clone(),
        queue: request.queue.clone(),
        order: request.order,
        page_size: request.page_size,
        page_token: request.page_token.clone(),
        ..Default::default()
    };
    request.state() != ListedState::Unspecified && *request == shared
}

fn find_excluded_phases(request: &ListConversationsRequest) -> Result<Vec<ListedPhase>, ApiError> {
    let names_phase = |phase: ConversationPhase| request.phases.contains(&i32::from(phase));
    let has_order = request.order() != ListOrder::Unspecified;
    let names_resolved = request.state() == ListedState::Resolved
        || Outcome::from_proto(request.outcome()).is_some()
        || names_phase(ConversationPhase::Resolved);
    if has_order && (names_resolved || request.changed_since.is_some()) {
        let reason = "cannot be chosen for resolved conversations, or with changed_since";
        return Err(ApiError::invalid_field("order", reason));
    }
    let excluded = PHASES.into_iter().filter(|(_, phase, state)| {
        let is_named = (request.phases.is_empty() || names_phase(*phase))
            && [ListedState::Unspecified, *state].contains(&request.state());
        !is_named || (has_order && *state == ListedState::Resolved)
    });
    Ok(excluded.map(|(phase, ..)| phase).collect())
}

/// The token ends with a hash of the request's conditions and order.
pub fn format_list_token(request: &ListConversationsRequest, last: ListPosition) -> String {
    let (page_size, page_token, include_messages) = Default::default();
    let list =
        ListConversationsRequest { page_size, page_token, include_messages, ..request.clone() };
    let hash = hash_bytes(serde_json::json!(list).to_string().as_bytes());
    format!("{}_{}_{hash:x}", last.0, last.1)
}

pub fn parse_list_token(
    request: &ListConversationsRequest,
) -> Result<Option<ListPosition>, ApiError> {
    let mut parts = request.page_token.split('_');
    let value = parts.next().and_then(|value| value.parse().ok());
    let reason = match value.zip(parts.next().and_then(|id| id.parse().ok())) {
        Some(last) if format_list_token(request, last) == request.page_token => {
            return Ok(Some(last));
        }
        None if request.page_token.is_empty() => return Ok(None),
        None => "is not a next_page_token of this call",
        Some(_) => "belongs to another list: keep the conditions and the order of the first page",
    };
    Err(ApiError::invalid_field("page_token", reason))
}

/// A saved or watched list cannot have every condition.
pub fn check_lasting_query(query: &ListConversationsRequest) -> Result<(), ApiError> {
    if query.customer_id.is_empty() && query.changed_since.is_none() && query.page_token.is_empty()
    {
        return Ok(());
    }
    Err(ApiError::invalid_field("query", "must not have page_token, customer_id or changed_since"))
}

pub fn sorting_from_proto(order: ListOrder) -> ListSorting {
    match order {
        ListOrder::Unspecified => ListSorting::Start,
        ListOrder::Activity => ListSorting::Activity,
        ListOrder::Waiting => ListSorting::Waiting,
        ListOrder::Due => ListSorting::Due,
        ListOrder::Waking => ListSorting::Waking,
    }
}

pub fn alert_to_proto(id: ConversationId, kind: AlertKind, raised_micros: i64) -> v1::Alert {
    let kind = match kind {
        AlertKind::Unassigned => v1::AlertKind::Unassigned,
        AlertKind::Woken => v1::AlertKind::Woken,
        AlertKind::Undelivered => v1::AlertKind::Undelivered,
        AlertKind::MissedTarget => v1::AlertKind::MissedTarget,
        AlertKind::WindowClosing => v1::AlertKind::WindowClosing,
    };
    let raised_at = Some(micros_to_proto(raised_micros));
    v1::Alert { conversation_id: id.to_string(), kind: kind.into(), raised_at }
}

pub fn micros_to_proto(micros: i64) -> ProtoTimestamp {
    let nanos = micros.rem_euclid(1_000_000) as i32 * 1_000;
    ProtoTimestamp { seconds: micros.div_euclid(1_000_000), nanos }
}

pub fn micros_from_proto(at: ProtoTimestamp) -> i64 {
    at.seconds * 1_000_000 + i64::from(at.nanos / 1_000)
}
