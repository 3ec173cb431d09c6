//! `frontdesk ctl conversations` with a filter, and `frontdesk ctl rebuild`.

use super::statistics::{find_time_zone, parse_date_time_or_age};
use super::{ApiClient, CtlError, list_conversations, print_answer, print_json, table};
use crate::chat::terminal;
use crate::cli::{ConversationsArgs, OutputFormat, StateArgument};
use frontdesk_core::ids::AgentId;
use frontdesk_proto::v1::{
    ListAgentsRequest, RebuildIndexesRequest, SearchConversationsRequest, SearchHit, SearchedState,
};
use jiff::tz::TimeZone;

/// Length at which the table cuts off an excerpt.
const MAX_EXCERPT_CHARS: usize = 80;

pub(super) async fn list_or_search_conversations(
    api: &ApiClient,
    output: OutputFormat,
    args: ConversationsArgs,
) -> Result<(), CtlError> {
    let zone = find_time_zone(&args.time_zone)?;
    let parse_time = |time: String| parse_date_time_or_age(&time, &zone);
    let filter = SearchConversationsRequest {
        text: args.words.join(" "),
        name: args.name.unwrap_or_default(),
        address: args.address.unwrap_or_default(),
        tag: args.tag.unwrap_or_default(),
        agent_id: find_agent_id(api, args.agent.unwrap_or_default()).await?,
        queue: args.queue.unwrap_or_default(),
        reference: args.reference.unwrap_or_default(),
        started_from: args.from.map(parse_time).transpose()?,
        started_before: args.to.map(parse_time).transpose()?,
        page_token: args.page.unwrap_or_default(),
        ..SearchConversationsRequest::default()
    };
    if args.state.is_none() && filter == SearchConversationsRequest::default() {
        return list_conversations(api, output, args.limit, args.open).await;
    }

    let state = match args.state {
        None if args.open => SearchedState::Open,
        None | Some(StateArgument::Any) => SearchedState::Unspecified,
        Some(StateArgument::Waiting) => SearchedState::Waiting,
        Some(StateArgument::Assigned) => SearchedState::Assigned,
        Some(StateArgument::Snoozed) => SearchedState::Snoozed,
        Some(StateArgument::Resolved) => SearchedState::Resolved,
    };

    let request =
        SearchConversationsRequest { state: state.into(), page_size: args.limit, ..filter };
    let answer = api.call(request).await?;
    if output == OutputFormat::Json {
        return Ok(print_json(&answer)?);
    }

    let heading = ["CONVERSATION", "STARTED", "PHASE", "VISITOR", "AGENT", "EXCERPT"];
    table::print_table(&heading, answer.hits.iter().map(|hit| hit_row(hit, &zone)).collect());
    if answer.incomplete {
        eprintln!("The search index is incomplete, so conversations may be missing.");
    }
    if !answer.next_page_token.is_empty() {
        eprintln!("For the next page, add --page {}", answer.next_page_token);
    }
    Ok(())
}

async fn find_agent_id(api: &ApiClient, id_or_name: String) -> Result<String, CtlError> {
    if id_or_name.is_empty() || id_or_name.parse::<AgentId>().is_ok() {
        return Ok(id_or_name);
    }
    let answer = api.call(ListAgentsRequest {}).await?;
    let agents = answer.agents.into_iter().filter_map(|state| state.agent);
    let mut named = agents.filter(|agent| agent.name.to_lowercase() == id_or_name.to_lowercase());
    match (named.next(), named.next()) {
        (Some(agent), None) => Ok(agent.id),
        _ => Err(CtlError::Usage(format!(
            "{id_or_name:?} is not the name of exactly one agent: use an id from `ctl agents`"
        ))),
    }
}

fn hit_row(hit: &SearchHit, zone: &TimeZone) -> Vec<String> {
    let conversation = hit.conversation.clone().unwrap_or_default();
    let started_at =
        conversation.started_at.and_then(|at| jiff::Timestamp::from_second(at.seconds).ok());
    let format_time =
        |at: jiff::Timestamp| at.to_zoned_datetime(zone.clone()).strftime("%F %R").to_string();
    let excerpt = hit.excerpt.iter().flat_map(|part| part.text.chars()).take(MAX_EXCERPT_CHARS);
    let excerpt: String = excerpt.map(|c| if c.is_whitespace() { ' ' } else { c }).collect();
    vec![
        conversation.conversation_id.clone(),
        started_at.map(format_time).unwrap_or_default(),
        terminal::enum_value_label(conversation.phase().as_str_name()),
        conversation.visitor.as_ref().map(terminal::participant_name).unwrap_or_default(),
        hit.last_agent.as_ref().map_or_else(|| "-".into(), terminal::participant_name),
        terminal::replace_control_characters(&excerpt),
    ]
}

pub(super) async fn rebuild_indexes(api: &ApiClient, output: OutputFormat) -> Result<(), CtlError> {
    let answer = api.call(RebuildIndexesRequest {}).await?;
    print_answer(output, &answer, |_| {
        println!("The rebuild has begun. Searches are marked as incomplete until it ends.");
    })
}
