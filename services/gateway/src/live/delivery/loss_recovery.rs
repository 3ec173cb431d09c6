//! Finds the events and notices that the bus has lost. Overload is a common cause of a loss, so
//! the recovery makes only a few calls at a time, and never holds back live events.

use crate::live::agents::open_requests;
use crate::live::frames::codec;
use crate::live::state::LiveState;
use frontdesk_core::conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_proto::convert::build_offer_push;
use frontdesk_proto::v1::{self, server_frame::Frame};
use futures::stream::{StreamExt as _, iter};
use prost::Message as _;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const MAX_PARALLEL_HEAD_CHECKS: usize = 64;
const HEAD_CHECK_RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Compares the readers' cursors with the owners' heads, so that only readers who have missed an
/// event read the journal. A live event after a missed one reveals the gap by itself.
pub(crate) async fn check_heads_after_losses(shared: Arc<LiveState>) {
    let registry = &shared.registry;
    let stopping = &shared.stopping;
    let mut due = registry.followed_conversations(|_| true);
    while let Some(failed) = stopping.run_until_cancelled(check_heads(&shared, due)).await {
        let has_new_loss = tokio::select! {
            () = stopping.cancelled() => return,
            () = shared.loss_recovery.head_check_due.notified() => true,
            () = sleep(HEAD_CHECK_RETRY_PAUSE), if !failed.is_empty() => false,
        };
        due = registry.followed_conversations(|id| has_new_loss || failed.contains(&id));
    }
}

/// Returns the conversations whose owners did not answer.
async fn check_heads(shared: &LiveState, due: Vec<ConversationId>) -> BTreeSet<ConversationId> {
    let checks = iter(due).map(|id| async move {
        let registry = &shared.registry;
        match shared.deps.sessions.read_conversation_summary(id, None).await {
            Ok(summary) => {
                registry.detect_missed_events(id, summary.head_seq, summary.public_head_seq);
            }
            Err(error) if error.is_retryable() => return Some(id),
            // Each reader gets the error from its own read.
            Err(_) => registry.mark_conversation_behind(id),
        }
        None
    });
    checks.buffer_unordered(MAX_PARALLEL_HEAD_CHECKS).filter_map(std::future::ready).collect().await
}

/// Sends all agents their offers, assignments, invitations and mentions again.
pub(crate) async fn resend_to_agents_after_losses(shared: Arc<LiveState>) {
    let rounds = async {
        while !shared.stopping.is_cancelled() {
            for (site, agent) in shared.registry.agent_connections.connected_agents() {
                resend_offers_and_assignments(&shared, &site, agent).await;
                resend_invitations_and_mentions(&shared, &site, agent).await;
            }
            shared.loss_recovery.resend_due.notified().await;
        }
    };
    shared.stopping.run_until_cancelled(rounds).await;
}

async fn resend_offers_and_assignments(shared: &LiveState, site: &SiteId, agent: AgentId) {
    match open_requests::list_open_conversations(shared, site, agent).await {
        Ok(conversations) => {
            conversations.iter().for_each(|s| resend_offer_or_assignment(shared, site, agent, s))
        }
        Err(error) => tracing::warn!(
            event = "gateway.agent_conversations_failed",
            %agent,
            %error,
            "failed to resend agent's offers and assignments, agent may miss one until reconnecting"
        ),
    }
}

async fn resend_invitations_and_mentions(shared: &LiveState, site: &SiteId, agent: AgentId) {
    for frame in open_requests::load_invitation_and_mention_frames(shared, site, agent).await {
        let frame = codec::build_push_frame(frame).encode_to_vec();
        shared.registry.agent_connections.notify_local_agent_connections(site, agent, &frame, None);
    }
}

fn resend_offer_or_assignment(
    shared: &LiveState,
    site: &SiteId,
    agent: AgentId,
    summary: &ConversationSummary,
) {
    let agents = &shared.registry.agent_connections;
    match &summary.phase {
        ConversationPhase::Offered(offer) if offer.agent.id == agent.as_uuid() => {
            let frame = codec::build_push_frame(Frame::Offer(build_offer_push(summary, offer)));
            agents.notify_local_agent_connections(site, agent, &frame.encode_to_vec(), None);
        }
        ConversationPhase::Inbox => {
            let push = v1::AssignmentPush { conversation_id: summary.id.to_string() };
            let frame = codec::build_push_frame(Frame::Assignment(push));
            agents.notify_local_agent_connections(site, agent, &frame.encode_to_vec(), None);
        }
        ConversationPhase::Assigned { agent: assigned, .. } if assigned.id == agent.as_uuid() => {
            agents.notify_local_agent_connections(site, agent, &[], Some(summary.id));
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    use crate::live::registry::{HistoryReadStep, ReaderConnection};
    use crate::testing::{Fault, GatewayFixture, new_reader};
    use frontdesk_core::conversation::Command;
    use frontdesk_core::principal::{Origin, UserRole};
    use uuid::Uuid;

    /// The owner does not know the gateway, so all further events are lost.
    fn follow_unattached(
        fixture: &GatewayFixture,
        reader: &Arc<ReaderConnection>,
    ) -> ConversationId {
        let registry = &fixture.gateway.shared.live.registry;
        let id = fixture.sessions.start_conversation(&reader.principal);
        let head = fixture.sessions.summary(id).public_head_seq;
        registry.add_follower(id, reader, head).unwrap();
        registry.start_delivery_after_attach(id, reader, head, head);
        assert_eq!(registry.next_history_step(id, reader), Some(HistoryReadStep::UpToDate));
        id
    }

    #[tokio::test(start_paused = true)]
    async fn only_readers_who_missed_an_event_read_the_journal() {
        let fixture = GatewayFixture::start().await;
        let shared = &fixture.gateway.shared.live;
        sleep(HEAD_CHECK_RETRY_PAUSE).await;
        let visitor = new_reader(UserRole::Visitor, Uuid::now_v7());
        let [quiet, changed] = [(); 2].map(|()| follow_unattached(&fixture, &visitor));
        let origin = Origin::Client(visitor.principal.clone());
        fixture.sessions.apply_command(changed, &origin, &Command::RESOLVE).unwrap();

        fixture.calls.inject("read_conversation_summary", Fault::Unavailable);
        shared.loss_recovery.request_rounds();
        sleep(HEAD_CHECK_RETRY_PAUSE * 2).await;
        fixture.calls.heal();
        sleep(HEAD_CHECK_RETRY_PAUSE * 2).await;

        let next_step = |id| shared.registry.next_history_step(id, &visitor);
        assert_eq!(next_step(quiet), Some(HistoryReadStep::UpToDate));
        assert!(matches!(next_step(changed), Some(HistoryReadStep::ReadPage { .. })));
    }

    #[tokio::test(start_paused = true)]
    async fn repeated_losses_add_no_calls_to_a_slow_owner() {
        let fixture = GatewayFixture::start().await;
        for _ in 0..MAX_PARALLEL_HEAD_CHECKS * 2 {
            follow_unattached(&fixture, &new_reader(UserRole::Visitor, Uuid::now_v7()));
        }
        fixture.calls.inject("read_conversation_summary", Fault::Hang);

        // All three rounds are requested before the first calls reach their deadline.
        for _ in 0..3 {
            fixture.gateway.shared.live.loss_recovery.request_rounds();
            sleep(Duration::from_secs(1)).await;
        }

        assert_eq!(fixture.calls.count("read_conversation_summary"), MAX_PARALLEL_HEAD_CHECKS);
    }
}
