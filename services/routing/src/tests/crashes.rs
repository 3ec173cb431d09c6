//! Tests crashes of routing between any two steps, before and after a step takes effect. The next
//! instance must complete or revert the unfinished work.

use super::fixture::*;
use CrashTestEvent::*;
use frontdesk_conversation::{Command, ConversationPhase, SnoozeRequest, TransferTarget, WakesOn};
use frontdesk_conversation_rpc::api::routing::Routing;
use frontdesk_core::principal::UserRole;
use frontdesk_presence_core::{AgentStatus, ReservationState};
use proptest::prelude::*;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::timeout;

const AGENTS: [u128; 2] = [ANN, BOB];
const CAPACITY: u32 = 2;

/// An external event.
#[derive(Debug, Clone)]
enum CrashTestEvent {
    Open(u128),
    Accept(u128),
    Decline(u128),
    VisitorResolves(u128),
    AgentResolves(u128),
    AgentTransfers(u128),
    AgentSnoozes(u128),
    Reopen(u128),
    /// The agent takes a conversation over as a supervisor.
    TakeOver(u128, usize),
    Pick(u128, usize),
    VisitorWrites(u128),
    ReturnToQueue(u128),
    AgentDisconnects(usize),
    AgentReconnects(usize),
    AdvanceSeconds(u64),
    /// Routing may take this many more half-steps before it crashes.
    CrashAfterSteps(usize),
    RestartRouting,
}

fn any_event() -> impl Strategy<Value = CrashTestEvent> {
    let any_conversation = || 1..5u128;
    prop_oneof![
        4 => any_conversation().prop_map(Open),
        5 => any_conversation().prop_map(Accept),
        1 => any_conversation().prop_map(Decline),
        1 => any_conversation().prop_map(VisitorResolves),
        1 => any_conversation().prop_map(AgentResolves),
        1 => any_conversation().prop_map(AgentTransfers),
        2 => any_conversation().prop_map(AgentSnoozes),
        2 => any_conversation().prop_map(Reopen),
        2 => (any_conversation(), 0..2usize).prop_map(|(id, by)| TakeOver(id, by)),
        2 => (any_conversation(), 0..2usize).prop_map(|(id, by)| Pick(id, by)),
        3 => any_conversation().prop_map(VisitorWrites),
        1 => any_conversation().prop_map(ReturnToQueue),
        1 => (0..2usize).prop_map(AgentDisconnects),
        1 => (0..2usize).prop_map(AgentReconnects),
        2 => prop_oneof![Just(1), Just(7), Just(25), Just(40)].prop_map(AdvanceSeconds),
        2 => (0..12usize).prop_map(CrashAfterSteps),
        2 => Just(RestartRouting),
    ]
}

/// `None` if the conversation has not been opened.
fn find_phase(fixture: &RoutingFixture, id: u128) -> Option<ConversationPhase> {
    let mut summaries = fixture.roles.sessions.summaries().into_iter();
    summaries.find(|summary| summary.id == conversation_id(id)).map(|summary| summary.phase)
}

/// An agent answers an offer, and waits at most one second for the reply.
async fn answer_offer(fixture: &RoutingFixture, id: u128, accepts: bool) {
    let Some(ConversationPhase::Offered(offer)) = find_phase(fixture, id) else { return };
    let caller = principal(UserRole::Agent, offer.agent.id.as_u128());
    let routing = fixture.routing();
    let call = async {
        if accepts {
            routing.accept_offer(&caller, conversation_id(id), offer.id).await
        } else {
            routing.decline_offer(&caller, conversation_id(id), offer.id, "").await
        }
    };
    let _ = timeout(Duration::from_secs(1), call).await;
}

async fn assign(fixture: &RoutingFixture, id: u128, role: UserRole, by: usize) {
    let caller = principal(role, AGENTS[by]);
    let call = fixture.assign_to_caller(id, &caller);
    let _ = timeout(Duration::from_secs(1), call).await;
}

fn return_to_queue(fixture: &RoutingFixture, id: u128) {
    if find_phase(fixture, id).is_some_and(|p| !matches!(p, ConversationPhase::Resolved { .. })) {
        let command = Command::Unassign { agent: None };
        fixture.send_client_command(UserRole::Supervisor, SUE, id, command);
    }
}

/// The agent who has the conversation sends a command.
fn send_as_assigned_agent(fixture: &RoutingFixture, id: u128, command: Command) {
    if let Some(ConversationPhase::Assigned { agent, .. }) = find_phase(fixture, id) {
        fixture.send_client_command(UserRole::Agent, agent.id.as_u128(), id, command);
    }
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn run_events(events: &[CrashTestEvent]) {
    let fixture = RoutingFixture::start();
    AGENTS.iter().for_each(|id| fixture.connect_agent(*id, CAPACITY));
    let mut opened = Vec::new();
    for event in events {
        match event {
            Open(id) if !opened.contains(id) => {
                opened.push(*id);
                fixture.open_conversation(*id);
            }
            Open(_) => {}
            Accept(id) => answer_offer(&fixture, *id, true).await,
            Decline(id) => answer_offer(&fixture, *id, false).await,
            VisitorResolves(id) | Reopen(id) if !opened.contains(id) => {}
            VisitorResolves(id) => {
                fixture.send_client_command(UserRole::Visitor, *id, *id, Command::RESOLVE)
            }
            AgentResolves(id) => send_as_assigned_agent(&fixture, *id, Command::RESOLVE),
            AgentTransfers(id) => {
                let target = TransferTarget::Queue(frontdesk_fakes::queue_id("sales"));
                let transfer = Command::Transfer { target, note: "".into(), warm: false };
                send_as_assigned_agent(&fixture, *id, transfer);
            }
            AgentSnoozes(id) => {
                let request =
                    SnoozeRequest { wakes_on: WakesOn::Reply, until: None, seen_seq: None };
                send_as_assigned_agent(&fixture, *id, Command::Snooze(request));
            }
            Reopen(id) => {
                fixture.send_client_command(UserRole::Supervisor, SUE, *id, Command::Reopen)
            }
            TakeOver(id, by) => assign(&fixture, *id, UserRole::Supervisor, *by).await,
            Pick(id, by) => assign(&fixture, *id, UserRole::Agent, *by).await,
            VisitorWrites(id) => {
                if find_phase(&fixture, *id).is_some_and(|phase| phase.is_open_and_not_live()) {
                    let message = frontdesk_fakes::new_message("Hello?");
                    fixture.send_client_command(UserRole::Visitor, *id, *id, message);
                }
            }
            ReturnToQueue(id) => return_to_queue(&fixture, *id),
            AgentDisconnects(agent) => fixture.disconnect_agent(AGENTS[*agent]),
            AgentReconnects(agent) => fixture.connect_agent(AGENTS[*agent], CAPACITY),
            AdvanceSeconds(secs) => fixture.advance_seconds(*secs).await,
            CrashAfterSteps(left) => fixture.roles.calls.crash_after_steps(*left),
            RestartRouting => {
                fixture.restart_routing();
            }
        }
        fixture.let_tasks_run().await;
        assert_capacity_is_respected(&fixture);
    }

    // All faults end: the agents are online, routing runs, and time passes.
    AGENTS.iter().for_each(|id| fixture.connect_agent(*id, CAPACITY));
    fixture.restart_routing();
    fixture.advance_seconds(120).await;
    assert_capacity_is_respected(&fixture);
    assert_reservations_match_conversations(&fixture);
    assert_no_conversation_is_stuck(&fixture);
}

/// Property P6, at any time: no agent exceeds its capacity, neither in conversations nor in
/// reservations. The conversation itself guarantees that it has only one agent.
fn assert_capacity_is_respected(fixture: &RoutingFixture) {
    let mut conversations_by_agent: HashMap<_, u32> = HashMap::new();
    for summary in fixture.roles.sessions.summaries() {
        if let ConversationPhase::Assigned { agent, .. } = &summary.phase {
            *conversations_by_agent.entry(agent.agent_id()).or_default() += 1;
        }
    }
    assert!(conversations_by_agent.values().all(|n| *n <= CAPACITY), "{conversations_by_agent:?}");
    assert!(fixture.roles.presence.agent_views().iter().all(|view| view.used_slots <= CAPACITY));
}

/// Capacity is reserved exactly for the conversations that name the agent.
fn assert_reservations_match_conversations(fixture: &RoutingFixture) {
    let summaries = fixture.roles.sessions.summaries();
    for view in fixture.roles.presence.agent_views() {
        for reservation in view.reservations.iter() {
            if matches!(reservation.state, ReservationState::WrapUp(_)) {
                continue;
            }
            let summary = summaries.iter().find(|s| s.id == reservation.conversation).unwrap();
            assert_eq!(summary.assigned_or_offered_agent(), Some(view.id), "{reservation:?}");
        }
        for summary in &summaries {
            if matches!(summary.phase, ConversationPhase::Assigned { .. })
                && summary.assigned_or_offered_agent() == Some(view.id)
            {
                let mut reservations = view.reservations.iter();
                assert!(
                    reservations.any(
                        |r| r.conversation == summary.id && r.state == ReservationState::Active
                    )
                );
            }
        }
    }
}

/// While an agent has free capacity, no conversation waits longer than an offer, its margin and the
/// pause take.
fn assert_no_conversation_is_stuck(fixture: &RoutingFixture) {
    let has_free_capacity = fixture
        .roles
        .presence
        .agent_views()
        .iter()
        .any(|v| v.status == AgentStatus::Online && v.free_slots() > 0);
    for summary in fixture.roles.sessions.summaries() {
        let is_rejected = !summary.excluded_agents.is_empty();
        assert!(
            !has_free_capacity || is_rejected || summary.phase != ConversationPhase::Waiting,
            "waits although an agent has a free slot: {summary:?}"
        );
    }
}

/// Runs through every operation, with a crash after each number of half-steps.
#[test]
fn crash_after_any_step_is_repaired() {
    for steps_before_crash in 0..24 {
        for remaining_events in [
            vec![Accept(1), AgentResolves(1)],
            vec![Accept(1), VisitorResolves(1)],
            vec![Accept(1), AgentSnoozes(1)],
            vec![Accept(1), AgentSnoozes(1), Reopen(1), TakeOver(1, 1), VisitorWrites(1)],
            vec![Pick(1, 1), Pick(1, 0)],
            vec![Decline(1), Accept(1)],
            vec![AdvanceSeconds(25), Accept(1)],
            vec![Accept(1), TakeOver(1, 0), TakeOver(1, 1)],
            vec![TakeOver(1, 1), ReturnToQueue(1)],
            vec![Accept(1), AgentDisconnects(0), AgentDisconnects(1), AdvanceSeconds(40)],
        ] {
            let mut events = vec![CrashAfterSteps(steps_before_crash), Open(1)];
            events.extend(remaining_events);
            events.extend([RestartRouting, AdvanceSeconds(12), Accept(1)]);
            run_events(&events);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]
    #[test]
    fn random_events_end_in_consistent_state(events in prop::collection::vec(any_event(), 1..40)) {
        run_events(&events);
    }
}
