//! Follows conversations: keeps this gateway attached at their owners while any connection here
//! follows them.

use crate::deps::with_deadline;
use crate::identity::queue_limit::load_readable_summary;
use crate::live::client::ConnectedClient;
use crate::live::client::audit::record_access_once_unless_own;
use crate::live::client::detaching::{acquire_attach_lock, detach_or_report_visitor_left};
use crate::live::registry::ReaderConnection;
use crate::live::registry::reader_cursor::ReaderCursor;
use crate::live::state::LiveState;
use frontdesk_conversation_rpc::api::sessions::{GatewayAttachReply, GatewayAttachRequest};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::{LogLimit, metric_catalog};
use futures::stream::{StreamExt as _, iter};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Conversations that are attached again at the same time.
const MAX_PARALLEL_ATTACHES: usize = 256;
/// Subscriptions that one request checks for one that may end. Each costs a call.
const MAX_CHECKED_SUBSCRIPTIONS: usize = 32;
/// Limits all the calls that make room for a subscription, and again all those that begin it.
const FOLLOW_DEADLINE: Duration = Duration::from_secs(5);

/// Makes the reader follow a conversation after `cursor`. The owner checks whether it may. A reader
/// that follows already continues from `cursor`; if the owner rejects, nothing changes.
pub(crate) async fn follow_conversation(
    shared: &Arc<LiveState>,
    reader: &Arc<ReaderConnection>,
    id: ConversationId,
    cursor: impl Into<ReaderCursor>,
) -> Result<GatewayAttachReply, ApiError> {
    attach_and_follow(shared, reader, id, cursor.into(), None).await
}

/// Follows a conversation that the client has named, and which may be somebody else's.
pub(crate) async fn watch_conversation(
    client: &ConnectedClient,
    id: ConversationId,
    cursor: ReaderCursor,
) -> Result<GatewayAttachReply, ApiError> {
    let staff = Some(client).filter(|client| client.principal().agent_id().is_some());
    attach_and_follow(&client.shared, &client.reader, id, cursor, staff).await
}

async fn attach_and_follow(
    shared: &Arc<LiveState>,
    reader: &Arc<ReaderConnection>,
    id: ConversationId,
    reader_cursor: ReaderCursor,
    watching_staff: Option<&ConnectedClient>,
) -> Result<GatewayAttachReply, ApiError> {
    let cursor = reader_cursor.seq;
    let was_following = shared.registry.is_following(id, reader);
    if !was_following {
        with_deadline(FOLLOW_DEADLINE, "sessions", make_room_for_subscription(shared, reader))
            .await?;
    }

    // Join before attaching, so that events published during the owner's answer are noticed.
    let attach_lock = shared.registry.add_follower(id, reader, cursor)?;
    let request = GatewayAttachRequest {
        conversation: id,
        principal: reader.principal.clone(),
        gateway: shared.deps.node_id.clone(),
        cursor,
        wants_first_page: cursor == Seq::ZERO && !was_following,
    };
    let attaching = async {
        let permit = acquire_attach_lock(&attach_lock).await?;
        let attached = shared.deps.sessions.attach_gateway(request).await?;
        drop(permit);
        if let Some(client) = watching_staff {
            record_access_once_unless_own(client, AuditAction::WATCH, &attached.summary).await?;
        }
        if reader_cursor
            .names_lost_event(&shared.deps, &reader.principal, &attached.summary)
            .await?
        {
            return Err(end_subscription_ahead_of_journal(shared, reader, id));
        }
        Ok(attached)
    };

    match with_deadline(FOLLOW_DEADLINE, "sessions", attaching).await {
        Ok(mut attached) => {
            if let Some(page) = attached.first_page.take() {
                shared.registry.keep_first_page(id, reader, page);
            }
            let summary = &attached.summary;
            shared.registry.remember_heads(id, summary.head_seq, summary.public_head_seq);
            shared.registry.start_delivery_after_attach(id, reader, cursor, attached.visible_head);
            if reader.is_visitor() {
                shared.offer_watch.watch_if_waiting(summary);
            }
            Ok(attached)
        }
        Err(error) => {
            if !was_following {
                unfollow_conversation(shared, reader, id);
            }
            if !error.is_retryable() {
                reader.forget_unresumed_cursor(id);
            } else if !was_following && watching_staff.is_some() {
                reader.remember_unresumed_cursor(id, reader_cursor);
            }
            Err(error)
        }
    }
}

/// At the limit, ends the oldest subscription that is not to a live chat. An agent whose client
/// never unsubscribes would otherwise get no more chats.
async fn make_room_for_subscription(
    shared: &Arc<LiveState>,
    reader: &ReaderConnection,
) -> Result<(), ApiError> {
    for _ in 0..MAX_CHECKED_SUBSCRIPTIONS {
        let Some(oldest) = reader.rotate_subscriptions_if_full() else { break };
        match load_readable_summary(&shared.deps, &reader.principal, oldest).await {
            Ok(summary) if summary.phase.is_live() => {}
            Err(error) if error.is_retryable() => return Err(error),
            _ => unfollow_conversation(shared, reader, oldest),
        }
    }
    Ok(())
}

pub(crate) fn unfollow_conversation(
    shared: &Arc<LiveState>,
    reader: &ReaderConnection,
    id: ConversationId,
) {
    if shared.registry.remove_follower(id, reader) {
        detach_or_report_visitor_left(shared, id);
    }
}

/// Ends the subscription of a reader who has received events that the journal has lost. Returns the
/// error that tells the client to read the conversation again.
pub(crate) fn end_subscription_ahead_of_journal(
    shared: &Arc<LiveState>,
    reader: &ReaderConnection,
    id: ConversationId,
) -> ApiError {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    unfollow_conversation(shared, reader, id);
    metric_catalog::GATEWAY_READERS_RESTARTED.increment(1);
    if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
        tracing::warn!(
            event = "gateway.reader_ahead_of_journal",
            conversation = %id,
            skipped_lines,
            "a reader has events that the database has lost, asking it to read again"
        );
    }
    ApiError::InvalidArgument("the server has lost events; read the conversation again".into())
}

/// Attaches to the new owners of these conversations. The followers then receive events that they
/// may have missed. Returns the conversations whose owners have failed.
pub(crate) async fn reattach_conversations(
    shared: &Arc<LiveState>,
    followed: Vec<ConversationId>,
) -> BTreeSet<ConversationId> {
    let attempts = iter(followed).map(|id| async move {
        let error = reattach_conversation(shared, id).await.err()?;
        tracing::debug!(conversation = %id, %error, "failed to attach to conversation's new owner");
        Some(id)
    });
    attempts.buffer_unordered(MAX_PARALLEL_ATTACHES).filter_map(std::future::ready).collect().await
}

async fn reattach_conversation(
    shared: &Arc<LiveState>,
    id: ConversationId,
) -> Result<(), ApiError> {
    // The owner publishes hints only for the readers that it knows, so each one attaches.
    let mut is_attached = false;
    for reader in shared.registry.readers_of_conversation(id) {
        // An attach after the reader has left would make a visitor count as connected for good.
        if !shared.registry.is_following(id, &reader) {
            continue;
        }

        let request = GatewayAttachRequest {
            conversation: id,
            principal: reader.principal.clone(),
            gateway: shared.deps.node_id.clone(),
            // The readers' own cursors are compared with the heads in the answer.
            cursor: Seq::ZERO,
            wants_first_page: false,
        };

        match shared.deps.sessions.attach_gateway(request).await {
            Ok(_) if is_attached => {}
            Ok(GatewayAttachReply { summary, .. }) => {
                shared.registry.detect_missed_events(id, summary.head_seq, summary.public_head_seq);
                is_attached = true;
            }
            Err(error) if error.is_retryable() => return Err(error),
            // Another reader may still have access.
            Err(error) => tracing::debug!(
                conversation = %id,
                %error,
                "conversation's new owner rejected this reader, trying another connection"
            ),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::live::registry::MAX_FOLLOWED_CONVERSATIONS;
    use crate::testing::{Fault, GatewayFixture, new_reader};
    use frontdesk_conversation::Command;
    use frontdesk_core::principal::{Origin, UserRole};
    use std::time::Duration;
    use tokio::time::sleep;
    use uuid::Uuid;

    #[tokio::test]
    async fn oldest_resolved_conversation_makes_room_for_a_new_chat() {
        let fixture = GatewayFixture::start().await;
        let sessions = &fixture.sessions;
        let shared = &fixture.gateway.shared.live;
        let visitor = new_reader(UserRole::Visitor, Uuid::now_v7()).principal.clone();
        let reader = new_reader(UserRole::Supervisor, Uuid::now_v7());
        let [live, resolved, new] = [(); 3].map(|()| sessions.start_conversation(&visitor));
        sessions.apply_command(resolved, &Origin::Client(visitor), &Command::RESOLVE).unwrap();
        let others = std::iter::repeat_with(|| ConversationId::from_uuid(Uuid::now_v7()));
        for id in [live, resolved].into_iter().chain(others).take(MAX_FOLLOWED_CONVERSATIONS) {
            shared.registry.add_follower(id, &reader, Seq::ZERO).unwrap();
        }
        follow_conversation(shared, &reader, new, Seq::ZERO).await.unwrap();
        let followed = [live, resolved, new].map(|id| shared.registry.is_following(id, &reader));
        assert_eq!(followed, [true, false, true]);
    }

    #[tokio::test(start_paused = true)]
    async fn gateway_attaches_until_the_new_owner_answers() {
        let fixture = GatewayFixture::start().await;
        let sessions = &fixture.sessions;
        let visitor = new_reader(UserRole::Visitor, Uuid::now_v7());
        let id = sessions.start_conversation(&visitor.principal);
        follow_conversation(&fixture.gateway.shared.live, &visitor, id, Seq::ZERO).await.unwrap();
        // Before this, the gateway may not have subscribed to changes of owners.
        sleep(Duration::from_secs(1)).await;
        fixture.calls.inject("attach_gateway", Fault::Unavailable);
        sessions.change_owner(id);
        sleep(Duration::from_secs(5)).await;
        assert_eq!(sessions.attached_gateway_count(id), 0);
        fixture.calls.heal();
        sleep(Duration::from_secs(5)).await;
        assert_eq!(sessions.attached_gateway_count(id), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn new_owner_learns_of_every_reader() {
        let fixture = GatewayFixture::start().await;
        let shared = &fixture.gateway.shared.live;
        let visitor = new_reader(UserRole::Visitor, Uuid::now_v7());
        let supervisor = new_reader(UserRole::Supervisor, Uuid::now_v7());
        let id = fixture.sessions.start_conversation(&visitor.principal);
        for reader in [&visitor, &supervisor] {
            follow_conversation(shared, reader, id, Seq::ZERO).await.unwrap();
        }
        let earlier_attaches = fixture.calls.count("attach_gateway");

        reattach_conversations(shared, vec![id]).await;

        assert_eq!(fixture.calls.count("attach_gateway"), earlier_attaches + 2);
    }
}
