//! Shows agents and queues, and explains why a conversation got its queue and its agent.

use super::table::GatewayHandlers;
use crate::api::calls::Call;
use frontdesk_conversation::automation::queue_routes::{VisitContext, choose_route};
use frontdesk_conversation_proto::{agent_view_to_agent_state, participant_to_proto};
use frontdesk_core::principal::ReadableQueues;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::convert::{queue_view_to_proto, routing_explanation_to_proto};
use frontdesk_proto::convert::{timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::collections::HashMap;
use std::sync::Arc;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.signed_in.add(list_agents);
    handlers.signed_in.add(set_on_call);
    handlers.signed_in.add(list_queues);
    handlers.signed_in.add(get_waiting_count);
    handlers.signed_in.add(explain_assignment);
    handlers.signed_in.add(explain_queue_choice);
}

async fn list_agents(
    call: Call,
    _: v1::ListAgentsRequest,
) -> Result<v1::ListAgentsResponse, ApiError> {
    let agents = call.deps.presence.list_agents(Some(call.site())).await?;
    let agents: HashMap<_, _> = agents.iter().map(|agent| (agent.id, agent)).collect();
    let accounts = call.deps.desk.list_site_accounts(call.site()).await?;

    // Presence knows only those who have connected, and their profile of that time.
    let offline =
        || v1::AgentState { status: v1::AgentStatus::Offline.into(), ..Default::default() };
    let describe = |AgentAccount { id, email, profile, disabled, .. }| v1::AgentState {
        agent: Some(participant_to_proto(&profile.to_participant(id))),
        capacity: profile.capacity,
        languages: profile.languages.iter().map(ToString::to_string).collect(),
        email,
        disabled,
        ..agents.get(&id).map_or_else(offline, |agent| agent_view_to_agent_state(agent))
    };
    Ok(v1::ListAgentsResponse { agents: accounts.into_iter().map(describe).collect() })
}

async fn set_on_call(
    call: Call,
    request: v1::SetOnCallRequest,
) -> Result<v1::AgentState, ApiError> {
    let change = call.deps.presence.set_on_call(call.site(), call.author.id, request.on_call);
    Ok(agent_view_to_agent_state(&change.await?))
}

async fn list_queues(
    call: Call,
    _: v1::ListQueuesRequest,
) -> Result<v1::ListQueuesResponse, ApiError> {
    let queues = call.deps.queueing.list_site_queues(call.site()).await?;
    Ok(v1::ListQueuesResponse { queues: queues.iter().map(queue_view_to_proto).collect() })
}

async fn get_waiting_count(
    call: Call,
    _: v1::GetWaitingCountRequest,
) -> Result<v1::WaitingCount, ApiError> {
    let account = load_own_account(&call).await?;
    let mut queues = call.deps.queueing.list_site_queues(call.site()).await?;
    let own_queues = ReadableQueues::for_alerts(account.role, &account.profile.queues);
    queues.retain(|view| own_queues.include(&view.queue.queue));
    let longest_wait_since = queues.iter().filter_map(|view| view.longest_wait_since).min();
    Ok(v1::WaitingCount {
        waiting: queues.iter().map(|view| view.waiting).sum(),
        longest_wait_since: longest_wait_since.map(timestamp_to_proto),
    })
}

async fn explain_assignment(
    call: Call,
    request: v1::ExplainAssignmentRequest,
) -> Result<v1::ExplainAssignmentResponse, ApiError> {
    let explained =
        call.deps.routing.explain_routing(call.site(), request.conversation_id.parse()?);
    let explained = explained.await?;
    let explained = explained.ok_or_else(|| {
        ApiError::NotFound("no routing decision is recorded for this conversation".into())
    })?;
    let agents = call.deps.presence.list_agents(Some(call.site())).await?;
    Ok(routing_explanation_to_proto(&explained, &agents))
}

async fn explain_queue_choice(
    call: Call,
    request: v1::ExplainQueueChoiceRequest,
) -> Result<v1::ExplainQueueChoiceResponse, ApiError> {
    let site = call.deps.load_site(call.site()).await?;
    let attributes = request.attributes.into_iter().map(|(k, v)| (k.into(), v.into())).collect();
    let visit = VisitContext {
        page: &request.page,
        language: &request.language,
        attributes: &attributes,
        text: &request.first_message,
        channel: &request.channel,
        now: request.at.as_ref().and_then(timestamp_from_proto).unwrap_or_else(|| call.now()),
        calendars: &site.calendars,
    };

    let routed = choose_route(&site.routes, &visit);
    let missed = routed.rejected_routes.iter().map(|(route, condition)| v1::RejectedRoute {
        route: route.name.clone(),
        failed_condition: condition.to_string(),
    });
    Ok(v1::ExplainQueueChoiceResponse {
        queue: routed.route.map_or(&site.default_queue, |route| &route.queue).to_string(),
        route: routed.route.map_or_else(String::new, |route| route.name.clone()),
        rejected_routes: missed.collect(),
        extra_priority_minutes: routed.route.map_or(0, |route| route.priority_minutes),
    })
}

pub(super) async fn load_own_account(call: &Call) -> Result<Arc<AgentAccount>, ApiError> {
    let account = call.deps.find_account(call.site(), call.author.id).await?;
    account.ok_or_else(|| ApiError::NotFound("account".into()))
}
