//! Measures the SLO "a waiting chat is offered", from the gateway of the chat's visitor.
//!
//! The time until an offer cannot be the measure. If `routing` is dead, no offer ever comes, so
//! there would be nothing to count. And a long wait is usually no failure, but a team that is busy
//! or has gone home. The gateway therefore asks whether a chat could have been offered.
//!
//! It watches the chats whose visitors have connected here and that have had no offer yet. Every
//! ten seconds it reads such a chat and the agents of its site, and runs the same pure matching as
//! `routing`. If that finds nobody, nothing is counted. If it finds an agent, the offer may just be
//! on its way, or the agent may be about to get an earlier chat. But if two checks in a row find
//! the same agent, and presence has recorded no change of that agent in between, then the agent was
//! free all the time, and the event is bad. Each further check is bad too, so that one stuck
//! visitor keeps an alert firing on a quiet day. A chat that has had its offer is one good event.
//!
//! The watch only counts, and must never change a chat. Its work is bounded, so with long queues it
//! judges a sample. It keeps nothing across a restart, because visitors then connect again.

use crate::deps::GatewayDeps;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::agent_matching::{AgentCandidate, MatchRequest, run_matching_round};
use frontdesk_conversation::queue::{PriorityAndWeight, WaitingConversation};
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use frontdesk_telemetry::operations::{Slo, SloOutcome, count_slo_event};
use futures::future::join_all;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::time::Duration;

/// Longer than it takes another process to take over the site from a `routing` that has crashed.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_secs(10);
const MAX_WATCHED_CHATS: usize = 256;
/// Each check costs one call to `sessions`. The site and its agents are in this process's memory.
const MAX_CHECKS_PER_ROUND: usize = 32;

#[derive(Default)]
pub(super) struct OfferWatch {
    /// The chat that has not been checked for the longest time comes first.
    chats: Mutex<VecDeque<WatchedChat>>,
}

struct WatchedChat {
    id: ConversationId,
    /// The cause of the visitor's requests, because the checks themselves are periodic work.
    cause: WorkCause,
    last_finding: OfferFinding,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OfferFinding {
    Offered,
    /// The chat has left its queue without an offer, for example because its visitor has left.
    NoLongerWaiting,
    /// No suitable agent is free, or the assistant still has the chat.
    NotDue,
    /// The revision rises with each change of the agent, such as a reservation for another chat.
    AgentFree {
        agent: AgentId,
        revision: u64,
    },
    /// A role does not answer, and `routing` needs the same roles for an offer.
    Unreadable,
}

impl OfferWatch {
    pub(super) fn watch_if_waiting(&self, summary: &ConversationSummary) {
        if summary.phase != ConversationPhase::Waiting || has_had_offer(summary) {
            return;
        }

        let mut chats = self.chats.lock();
        if chats.len() < MAX_WATCHED_CHATS && chats.iter().all(|chat| chat.id != summary.id) {
            let cause = WorkCause::current();
            let last_finding = OfferFinding::NotDue;
            chats.push_back(WatchedChat { id: summary.id, cause, last_finding });
        }
    }

    pub(super) async fn check_chats(&self, deps: &GatewayDeps) {
        for (cause, outcome) in self.judge_next_chats(deps).await {
            count_slo_event(Slo::Offers, cause, outcome);
        }
    }

    async fn judge_next_chats(&self, deps: &GatewayDeps) -> Vec<(WorkCause, SloOutcome)> {
        let mut checks = Vec::new();
        for chat in self.chats.lock().iter().take(MAX_CHECKS_PER_ROUND) {
            checks.push(check_chat(deps, chat.id));
        }
        let findings = join_all(checks).await;

        // Only this job removes chats, and new ones join at the back, so the checked ones are still
        // at the front.
        let mut chats = self.chats.lock();
        let mut events = Vec::new();
        for finding in findings {
            let Some(chat) = chats.pop_front() else { break };
            match finding {
                OfferFinding::Offered => events.push((chat.cause, SloOutcome::Good)),
                OfferFinding::NoLongerWaiting => {}
                OfferFinding::NotDue
                | OfferFinding::AgentFree { .. }
                | OfferFinding::Unreadable => {
                    if finding != OfferFinding::NotDue && finding == chat.last_finding {
                        events.push((chat.cause, SloOutcome::Bad));
                    }
                    chats.push_back(WatchedChat { last_finding: finding, ..chat });
                }
            }
        }
        events
    }
}

/// For a chat that has just started. Its offer may be faster than its visitor's subscription, and
/// the chat is then never watched.
pub(super) fn count_immediate_offer(summary: &ConversationSummary) {
    if has_had_offer(summary) {
        count_slo_event(Slo::Offers, WorkCause::current(), SloOutcome::Good);
    }
}

/// An agent who has declined or missed the offer is excluded.
fn has_had_offer(summary: &ConversationSummary) -> bool {
    summary.phase.assigned_or_offered_agent().is_some() || !summary.excluded_agents.is_empty()
}

async fn check_chat(deps: &GatewayDeps, id: ConversationId) -> OfferFinding {
    examine_chat(deps, id).await.unwrap_or_else(|error| {
        tracing::debug!(conversation = %id, %error, "failed to check a waiting chat");
        if error.is_retryable() { OfferFinding::Unreadable } else { OfferFinding::NoLongerWaiting }
    })
}

async fn examine_chat(deps: &GatewayDeps, id: ConversationId) -> Result<OfferFinding, ApiError> {
    let summary = deps.sessions.read_conversation_summary(id, SystemRight::Routing.into()).await?;
    if has_had_offer(&summary) {
        return Ok(OfferFinding::Offered);
    }
    if summary.phase != ConversationPhase::Waiting {
        return Ok(OfferFinding::NoLongerWaiting);
    }
    if summary.is_in_quick_replies() {
        return Ok(OfferFinding::NotDue);
    }
    find_free_agent(deps, &summary).await
}

async fn find_free_agent(
    deps: &GatewayDeps,
    summary: &ConversationSummary,
) -> Result<OfferFinding, ApiError> {
    let site = deps.load_site(&summary.site).await?;
    let agents = deps.presence.list_recent_agents(&summary.site).await?;
    let Some(queue) = site.queue_or_default(&summary.queue) else {
        return Ok(OfferFinding::NotDue);
    };

    // `routing` may save an agent's free slots for a heavier chat that this round does not see, so
    // only an agent with room for the heaviest kind of chat counts as free.
    let weight = site.queues.iter().map(|other| other.weight).fold(queue.weight, u32::max);
    let priority_and_weight = PriorityAndWeight { weight, ..PriorityAndWeight::ORDINARY };
    let request = MatchRequest {
        queue: summary.queue.clone(),
        entry: WaitingConversation::from_summary(summary, priority_and_weight),
        ask_again_at: None,
        rules: queue.rules.clone(),
    };
    let candidates = Vec::from_iter(agents.iter().cloned().map(AgentCandidate::new));
    let outcome = run_matching_round(&[request], &candidates, deps.clock.now());

    let chosen = outcome.assignments.first().map(|assignment| assignment.agent);
    let Some(view) = agents.iter().find(|view| Some(view.id) == chosen) else {
        return Ok(OfferFinding::NotDue);
    };
    Ok(OfferFinding::AgentFree { agent: view.id, revision: view.revision })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Fault, GatewayFixture, queue_id, test_agent_id, test_principal};
    use frontdesk_core::principal::UserRole;
    use frontdesk_presence_core::{AgentProfile, AgentStatus};
    use uuid::Uuid;

    /// Nothing offers this chat of the queue `sales`, as if `routing` were dead.
    struct UnofferedChat {
        fixture: GatewayFixture,
        watch: OfferWatch,
        id: ConversationId,
    }

    impl UnofferedChat {
        async fn start() -> Self {
            let fixture = GatewayFixture::start().await;
            let visitor = test_principal(UserRole::Visitor, Uuid::now_v7());
            let id = fixture.sessions.start_conversation(&visitor);

            // A visitor may connect twice.
            let watch = OfferWatch::default();
            watch.watch_if_waiting(&fixture.sessions.summary(id));
            watch.watch_if_waiting(&fixture.sessions.summary(id));
            Self { fixture, watch, id }
        }

        fn connect_agent_of_queue(&self, queue: &str) {
            let queues = vec![queue_id(queue)];
            let profile = AgentProfile { capacity: 1, queues, ..Default::default() };
            self.fixture.presence.connect_agent(test_agent_id(), profile);
        }

        async fn run_checks(&self, count: usize) -> Vec<SloOutcome> {
            let mut events = Vec::new();
            for _ in 0..count {
                events.extend(self.watch.judge_next_chats(&self.fixture.gateway.shared.deps).await);
            }
            events.into_iter().map(|(_, outcome)| outcome).collect()
        }
    }

    #[tokio::test]
    async fn chat_is_bad_while_a_free_agent_gets_no_offer_and_then_good_once() {
        let chat = UnofferedChat::start().await;
        chat.connect_agent_of_queue("sales");
        assert_eq!(chat.run_checks(3).await, [SloOutcome::Bad; 2]);

        chat.fixture.sessions.offer_to_agent(chat.id, test_agent_id());
        assert_eq!(chat.run_checks(3).await, [SloOutcome::Good]);
    }

    #[tokio::test]
    async fn absent_unsuitable_or_busy_team_is_no_failure() {
        let chat = UnofferedChat::start().await;
        assert!(chat.run_checks(3).await.is_empty());

        chat.connect_agent_of_queue("billing");
        assert!(chat.run_checks(3).await.is_empty());

        let busy = UnofferedChat::start().await;
        busy.connect_agent_of_queue("sales");
        busy.fixture.presence.set_status(test_agent_id(), AgentStatus::Busy);
        assert!(busy.run_checks(3).await.is_empty());
    }

    #[tokio::test]
    async fn agent_who_is_free_only_at_each_check_is_no_failure() {
        let chat = UnofferedChat::start().await;
        chat.connect_agent_of_queue("sales");

        for _ in 0..3 {
            chat.fixture.presence.set_status(test_agent_id(), AgentStatus::Busy);
            chat.fixture.presence.set_status(test_agent_id(), AgentStatus::Online);

            assert!(chat.run_checks(1).await.is_empty());
        }
    }

    #[tokio::test]
    async fn chat_that_cannot_be_read_twice_is_bad() {
        let chat = UnofferedChat::start().await;
        chat.fixture.calls.inject("read_conversation_summary", Fault::Unavailable);

        assert_eq!(chat.run_checks(2).await, [SloOutcome::Bad]);
    }
}
