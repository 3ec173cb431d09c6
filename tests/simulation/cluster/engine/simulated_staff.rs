//! Staff who pick, assign, unassign, snooze, resolve and reopen at random. Each gateway makes their
//! calls, as it does for the API, so the calls race with each other and with the offers.

use super::simulated_journal::SimulatedJournal;
use super::simulation_plan::FAULTS_END_MS;
use crate::simulated_time_and_randomness::{elapsed_ms, simulated_unix_ms};
use frontdesk_conversation::{Command, CommandEnvelope, SnoozeRequest, WakesOn};
use frontdesk_conversation_rpc::api::routing::Routing;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_fakes::test_principal;
use rand::RngExt as _;
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

pub(crate) async fn change_conversations(
    journal: SimulatedJournal,
    sessions: Arc<dyn Sessions>,
    routing: Arc<dyn Routing>,
) {
    let random = |end: usize| rand::rng().random_range(0..end);
    let supervisor = test_principal(UserRole::Supervisor, Uuid::from_u128(0xb000));
    while elapsed_ms() < FAULTS_END_MS {
        tokio::time::sleep(Duration::from_millis(150)).await;
        let ids: Vec<_> = journal.lock_data().content.records.keys().copied().collect();
        let Some(&conversation) = ids.get(random(ids.len().max(1))) else { continue };
        let until = Some(Timestamp::from_millis(simulated_unix_ms() + 1_000));
        // Many calls are refused, because the conversation is in another phase or the agent is full.
        let command = match random(10) {
            0 | 1 => Command::Unassign { agent: None },
            2 => Command::Snooze(SnoozeRequest { wakes_on: WakesOn::Time, until, seen_seq: None }),
            3 => Command::RESOLVE,
            4 | 5 => Command::Reopen,
            action => {
                let id = Uuid::from_u128(0xa000 + random(2) as u128);
                let agent = test_principal(UserRole::Agent, id);
                let is_pick = action < 8;
                let by = if is_pick { &agent } else { &supervisor };
                let to = agent.to_participant();
                let _ = routing.assign_conversation(by, conversation, &to, is_pick).await;
                continue;
            }
        };
        let origin = Origin::Client(supervisor.clone());
        let _ = sessions.submit_command(CommandEnvelope { conversation, origin, command }).await;
    }
}
