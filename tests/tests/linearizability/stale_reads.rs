//! Tests that the checker finds wrong answers in histories of a real presence group.

use crate::presence_clients::{
    self, CAPACITY_MODEL, SharedClientState, SlotOperation, SlotRecorder,
};
use crate::presence_group::{FOUNDER_HOSTS, TestPresenceGroup, TestVoterClient};
use crate::proxied_network::LinkState;
use frontdesk_tests::linearizability::{
    AgentCapacityModel, LinearizabilityFailure, Operation, OperationOutcome, SlotAnswer,
    SlotRequest, check_linearizability,
};
use tokio::sync::{Mutex, watch};

const AGENT_NUMBER: u32 = 1;
const READ_REQUEST: SlotRequest = SlotRequest::Read { agent: AGENT_NUMBER };

/// Disconnects a follower and reserves slots elsewhere. Then the outdated state of the follower is
/// recorded as an answer, which the checker must reject.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn checker_finds_stale_read_of_disconnected_voter() {
    let mut group = TestPresenceGroup::start_founders().await;
    let voter_clients =
        FOUNDER_HOSTS.map(|host| (host, TestVoterClient::connect_to_voter(host, &group.network)));
    let (_hosts_sender, used_hosts) = watch::channel(FOUNDER_HOSTS.to_vec());
    let state = SharedClientState::new(voter_clients.into(), used_hosts);
    presence_clients::bring_agents_online(&state.voter_clients[&FOUNDER_HOSTS[0]]).await;
    let recorder = Mutex::new(SlotRecorder::new(state.history_start, 1));

    let leader = group.wait_for_leader().await;
    let follower =
        FOUNDER_HOSTS.into_iter().find(|host| *host != leader).expect("all founders are leaders");
    // A voter that answers has applied all earlier changes, so it knows the agents.
    state.request_until_answered(follower, READ_REQUEST, &recorder).await;
    group.network.set_links_between(follower, &FOUNDER_HOSTS, LinkState::Cut);
    let reserve = SlotRequest::Reserve {
        agent: AGENT_NUMBER,
        conversation: 1,
        weight: CAPACITY_MODEL.capacity,
    };
    assert_eq!(state.request_until_answered(leader, reserve, &recorder).await, SlotAnswer::Granted);
    let mut stale_recorder = recorder.lock().await.clone();
    stale_recorder
        .record_operation(READ_REQUEST, async {
            Some(presence_clients::read_possibly_stale_slots(
                group.presence_service(follower),
                AGENT_NUMBER,
            ))
        })
        .await;
    let second_reserve = SlotRequest::Reserve { agent: AGENT_NUMBER, conversation: 2, weight: 1 };
    assert_eq!(
        state.request_until_answered(leader, second_reserve, &recorder).await,
        SlotAnswer::TooFewFreeSlots
    );
    group.network.open_all_links();
    state.request_until_answered(follower, READ_REQUEST, &recorder).await;
    for voter_client in state.voter_clients.into_values() {
        voter_client.stop_client_tasks().await;
    }
    group.stop_all_voters().await;

    let true_history = recorder.into_inner().into_operations();
    if let Err(failure) = check_linearizability(&CAPACITY_MODEL, &true_history) {
        panic!("{failure}");
    }
    let stale_history = stale_recorder.into_operations();
    assert_checker_blames(&CAPACITY_MODEL, &stale_history, stale_history.len() - 1);
    let smaller_model = AgentCapacityModel { capacity: CAPACITY_MODEL.capacity - 1 };
    let granted_index = true_history
        .iter()
        .position(|operation| operation.input == reserve && is_granted(operation));
    assert_checker_blames(
        &smaller_model,
        &true_history,
        granted_index.expect("the history has no granted reservation"),
    );
}

fn is_granted(operation: &SlotOperation) -> bool {
    matches!(&operation.outcome, OperationOutcome::Returned { output: SlotAnswer::Granted, .. })
}

/// Panics when the checker does not blame this operation.
#[track_caller]
fn assert_checker_blames(
    model: &AgentCapacityModel,
    history: &[Operation<SlotRequest, SlotAnswer>],
    operation_index: usize,
) {
    match check_linearizability(model, history) {
        Err(LinearizabilityFailure::Violated(violation)) => {
            println!("{violation}");
            assert_eq!(violation.blocked, [operation_index], "{violation}");
        }
        other => panic!("the checker did not find the wrong answer: {other:?}"),
    }
}
