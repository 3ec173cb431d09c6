//! Forwards deliveries from the bus and from presence to the connections. Each source has one task,
//! which never waits for a connection.

use crate::live::agents::agent_profiles::{MAX_CONCURRENT_UPDATES, register_agent_again};
use crate::live::client::detaching::detach_or_report_visitor_left;
use crate::live::delivery::{following, loss_recovery};
use crate::live::frames::codec;
use crate::live::registry::{AgentConnection, FanOutResult, LiveEvent};
use crate::live::state::LiveState;
use bytes::Bytes;
use frontdesk_bus::{Subscription, SubscriptionItem};
use frontdesk_conversation_proto::{ReadAccessChange, agent_view_to_agent_state};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{AgentId, ConversationId, Seq, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::AgentView;
use frontdesk_proto::convert::{timestamp_from_proto, trace_context_from_proto};
use frontdesk_proto::internal::{
    AgentNotice, CustomerInboxDelivery, Delivery, DeliveryBatch, EventDelivery, HintDelivery,
    JournalLoss, ListDelivery, ShardRestart, delivery::Kind,
};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::api::presence::PresenceChange;
use frontdesk_telemetry::slow_steps::MessageStep;
use frontdesk_telemetry::traces::{self, TraceScope, TracedRole};
use futures::future::join_all;
use prost::Message as _;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast;
use tokio::time::sleep;
use uuid::Uuid;

/// One in this many events is decoded to measure its delivery time.
const LATENCY_SAMPLE_INTERVAL: u32 = 32;
/// Pause before the gateway attaches again where an owner has failed.
const ATTACH_RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Receives deliveries until the gateway stops.
pub(crate) async fn dispatch_bus_deliveries(
    shared: Arc<LiveState>,
    mut subscription: Box<dyn Subscription>,
) {
    loop {
        let received = tokio::select! {
            () = shared.stopping.cancelled() => return,
            received = subscription.recv() => received,
        };
        match received {
            Some(SubscriptionItem::Batch(bytes)) => deliver_batch(&shared, bytes),
            Some(SubscriptionItem::Lagged) => loss_recovery::start_recovery(&shared, None),
            Some(SubscriptionItem::Gap(sender)) => {
                loss_recovery::start_recovery(&shared, Some(&sender))
            }
            None => {
                tracing::warn!(
                    event = "bus.subscription_replaced",
                    gateway = %shared.deps.node_id,
                    "bus ended the subscription, the gateway receives no more events"
                );
                return;
            }
        }
    }
}

fn deliver_batch(shared: &Arc<LiveState>, bytes: Bytes) {
    match DeliveryBatch::decode(bytes) {
        Ok(batch) => {
            if batch.published_at_ms != 0 {
                let transit = time_since(shared, batch.published_at_ms);
                MessageStep::BusTransit.report_if_slow(transit, ("gateway", &shared.deps.node_id));
            }
            for delivery in batch.deliveries {
                deliver_to_connections(shared, delivery);
            }
        }
        Err(error) => {
            shared.metrics.undecodable_deliveries.increment(1);
            tracing::error!(
                event = "bus.batch_unreadable",
                %error,
                "cannot decode batch from the bus, skipping it"
            );
        }
    }
}

fn time_since(shared: &LiveState, unix_millis: u64) -> Duration {
    shared.now().since(Timestamp::from_millis(unix_millis)).to_duration()
}

fn deliver_to_connections(shared: &Arc<LiveState>, delivery: Delivery) {
    let result = match delivery.kind {
        Some(Kind::Event(event)) => deliver_event(shared, &event),
        Some(Kind::Hint(hint)) => deliver_hint(shared, &hint),
        Some(Kind::AgentNotice(notice)) => deliver_agent_notice(shared, &notice),
        Some(Kind::ShardRestart(restart)) => handle_shard_restart(shared, restart),
        Some(Kind::JournalLoss(loss)) => handle_journal_loss(shared, &loss),
        Some(Kind::List(list)) => deliver_list_change(shared, list),
        Some(Kind::CustomerInbox(change)) => deliver_inbox_row(shared, &change),
        // A newer node sent a kind that this version does not know. It is ignored.
        None => Some(FanOutResult::default()),
    };
    match result {
        Some(FanOutResult { queued_count, dropped_count, is_undecodable: false, .. }) => {
            shared.metrics.delivered_frames.increment(queued_count);
            shared.metrics.dropped_hints.increment(dropped_count);
        }
        Some(FanOutResult { is_undecodable: true, .. }) | None => {
            shared.metrics.undecodable_deliveries.increment(1);
            tracing::error!(
                event = "bus.delivery_unreadable",
                "cannot decode delivery from the bus, skipping it"
            );
        }
    }
}

fn deliver_event(shared: &Arc<LiveState>, event: &EventDelivery) -> Option<FanOutResult> {
    let conversation = ConversationId::from_uuid(parse_uuid(&event.conversation_id)?);
    let delivered = shared.registry.deliver_event(&LiveEvent {
        conversation,
        seq: Seq::new(event.seq),
        previous_public_seq: Seq::new(event.previous_public_seq),
        is_staff_only: event.staff_only,
        encoded_event: &event.encoded_event,
        staff_state: &event.staff_state,
        visitor_state: &event.visitor_state,
        access_change: decode_read_access_change(event),
        trace: event.trace.as_ref().and_then(trace_context_from_proto),
    });

    // After a sign-in, the anonymous visitor follows no more, and the customer may never connect.
    if delivered.lost_last_follower || !event.customer_visitor_id.is_empty() {
        detach_or_report_visitor_left(shared, conversation);
    }
    if delivered.queued_count > 0 && is_latency_sampled(event) {
        record_delivery_time(shared, &event.encoded_event);
    }
    Some(delivered)
}

/// Selects one in `LATENCY_SAMPLE_INTERVAL` events, the same ones on every gateway. The choice
/// depends on the conversation, so that no position within conversations is preferred.
fn is_latency_sampled(event: &EventDelivery) -> bool {
    let salt = event.conversation_id.last().copied().unwrap_or_default();
    event.seq.wrapping_add(u32::from(salt)).is_multiple_of(LATENCY_SAMPLE_INTERVAL)
}

/// Measures the time from the owner's receipt of the command until now.
fn record_delivery_time(shared: &LiveState, event: &[u8]) {
    let decoded = v1::Event::decode(event).ok();
    let at = decoded.and_then(|event| timestamp_from_proto(event.at.as_ref()?));
    if let Some(at) = at {
        shared.metrics.delivery_time.record(shared.now().since(at).to_duration());
    }
}

fn decode_read_access_change(event: &EventDelivery) -> Option<ReadAccessChange> {
    let agent = |bytes: &Bytes| parse_uuid(bytes).map(AgentId::from_uuid);
    if let Some(agent) = agent(&event.dismissed_agent_id) {
        return Some(ReadAccessChange::GuestDismissed(agent));
    }
    if let Some(id) = parse_uuid(&event.customer_visitor_id) {
        return Some(ReadAccessChange::CustomerIdentified(VisitorId::from_uuid(id)));
    }
    let assigned = agent(&event.assigned_agent_id)?;
    let readers = event.remaining_reader_ids.iter().filter_map(agent).collect();
    Some(ReadAccessChange::Assigned { agent: assigned, remaining_readers: readers })
}

fn deliver_hint(shared: &LiveState, hint: &HintDelivery) -> Option<FanOutResult> {
    let conversation = ConversationId::from_uuid(parse_uuid(&hint.conversation_id)?);
    Some(shared.registry.deliver_hint(
        conversation,
        hint.staff_only,
        &hint.excluded_participant_id,
        &hint.encoded_frame,
    ))
}

fn handle_shard_restart(shared: &LiveState, restart: ShardRestart) -> Option<FanOutResult> {
    let shard = ShardId::new(u16::try_from(restart.shard).ok()?)?;
    shared.loss_recovery.request_head_check([shard]);
    shared.customer_inboxes.report_lost_rows();
    Some(FanOutResult::default())
}

fn handle_journal_loss(shared: &LiveState, loss: &JournalLoss) -> Option<FanOutResult> {
    let conversation = ConversationId::from_uuid(parse_uuid(&loss.conversation_id)?);
    shared.registry.handle_journal_loss(conversation, Seq::new(loss.head_seq));
    shared.customer_inboxes.report_lost_rows();
    Some(FanOutResult::default())
}

fn deliver_list_change(shared: &LiveState, delivery: ListDelivery) -> Option<FanOutResult> {
    let site: SiteId = delivery.site.parse().ok()?;
    shared.inbox_watches.add_delivery(&site, delivery);
    Some(FanOutResult::default())
}

fn deliver_inbox_row(shared: &LiveState, change: &CustomerInboxDelivery) -> Option<FanOutResult> {
    let CustomerInboxDelivery { site, visitor, conversation, row } = change;
    shared.customer_inboxes.deliver_row(
        &site.parse().ok()?,
        visitor.parse().ok()?,
        conversation.parse().ok()?,
        row,
    );
    Some(FanOutResult::default())
}

fn deliver_agent_notice(shared: &LiveState, notice: &AgentNotice) -> Option<FanOutResult> {
    let site: SiteId = notice.site.parse().ok()?;
    let agent = AgentId::from_uuid(parse_uuid(&notice.agent_id)?);
    let assigned = parse_uuid(&notice.assigned_conversation_id).map(ConversationId::from_uuid);
    let trace = notice.trace.as_ref().and_then(trace_context_from_proto);
    let scope = trace.map(|context| TraceScope { role: TracedRole::Gateway, context });
    let agents = &shared.registry.agent_connections;
    Some(traces::run_sync_in_trace_scope(scope, || {
        agents.notify_local_agent_connections(&site, agent, &notice.encoded_frame, assigned)
    }))
}

fn parse_uuid(bytes: &[u8]) -> Option<Uuid> {
    Uuid::from_slice(bytes).ok()
}

/// Attaches to the new owner when a shard moves, for all followed conversations of the shard.
/// Retries until the owner answers. Runs until the gateway stops.
pub(crate) async fn reattach_moved_shards(shared: Arc<LiveState>) {
    let mut changes = shared.deps.sessions.subscribe_shard_owner_changes();
    let mut rejoined = shared.deps.rejoin_count.clone();
    let mut unattached = BTreeSet::<ConversationId>::new();
    loop {
        let shards: BTreeSet<ShardId> = tokio::select! {
            () = shared.stopping.cancelled() => return,
            () = sleep(ATTACH_RETRY_PAUSE), if !unattached.is_empty() => BTreeSet::new(),
            Ok(()) = rejoined.changed() => {
                // The couriers send nothing to a gateway that they take for dead.
                shared.inbox_watches.report_lost_deliveries();
                let state = shared.clone();
                // The task ends when every agent here was handled. Each call has a time limit.
                shared.tasks.spawn("gateway.register_agents", async move {
                    register_agents_again(&state).await;
                });
                ShardId::all().collect()
            }
            change = changes.recv() => match change {
                Ok(first) => {
                    let mut shards = BTreeSet::from([first]);
                    while let Ok(more) = changes.try_recv() {
                        shards.insert(more);
                    }
                    shards
                }
                Err(broadcast::error::RecvError::Lagged(_)) => ShardId::all().collect(),
                // Shards never move when all roles run in one process.
                Err(broadcast::error::RecvError::Closed) => return shared.stopping.cancelled().await,
            },
        };

        if !shards.is_empty() {
            shared.customer_inboxes.report_lost_rows();
        }
        let followed = shared.registry.followed_conversations(|id| {
            unattached.contains(&id) || shards.contains(&ShardId::of_conversation(id))
        });
        unattached = following::reattach_conversations(&shared, followed).await;

        // Retries are not logged again.
        if !unattached.is_empty() && !shards.is_empty() {
            tracing::warn!(
                event = "gateway.reattach_failed",
                conversations = unattached.len(),
                "failed to attach to the new owners of conversations, retrying"
            );
        }
    }
}

/// Registers all agents with presence again, after the group declared this gateway dead.
async fn register_agents_again(shared: &LiveState) {
    tracing::warn!(
        event = "gateway.declared_dead",
        "presence group declared this gateway dead, reporting its agents again"
    );

    let connections = shared.registry.agent_connections.list_agent_connections();
    for batch in connections.chunks(MAX_CONCURRENT_UPDATES) {
        if shared.stopping.is_cancelled() {
            return;
        }
        join_all(batch.iter().map(|connection| register_connection_again(shared, connection)))
            .await;
    }
}

async fn register_connection_again(shared: &LiveState, connection: &AgentConnection) {
    let AgentConnection { reader, profile, .. } = connection;
    let Some(agent) = reader.principal.agent_id() else { return };
    if let Err(error) = register_agent_again(shared, reader, agent, profile).await {
        tracing::warn!(
            event = "gateway.agent_reconnect_failed",
            %agent,
            %error,
            "failed to report agent to presence again, retrying"
        );
    }
}

/// Sends agents here their own status and load until the gateway stops.
pub(crate) async fn forward_presence_changes(shared: Arc<LiveState>) {
    let mut changes = shared.deps.presence.subscribe_presence_changes();
    // After a restart, connected agents may have missed a change.
    reload_and_send_agent_states(&shared).await;

    loop {
        let change = tokio::select! {
            () = shared.stopping.cancelled() => return,
            change = changes.recv() => change,
        };
        match change {
            Ok(PresenceChange { agent }) => send_own_state_to_agent(&shared, &agent),
            Err(broadcast::error::RecvError::Lagged(_)) => {
                reload_and_send_agent_states(&shared).await
            }
            Err(broadcast::error::RecvError::Closed) => return,
        }
    }
}

fn send_own_state_to_agent(shared: &LiveState, agent: &AgentView) {
    let agents = &shared.registry.agent_connections;
    if agents.is_agent_connected(&agent.site, agent.id) {
        let frame = codec::build_push_frame(Frame::AgentState(agent_view_to_agent_state(agent)));
        agents.notify_local_agent_connections(&agent.site, agent.id, &frame.encode_to_vec(), None);
    }
}

async fn reload_and_send_agent_states(shared: &LiveState) {
    for (site, agent) in shared.registry.agent_connections.connected_agents() {
        match shared.deps.presence.find_agent(&site, agent).await {
            Ok(Some(view)) => send_own_state_to_agent(shared, &view),
            Ok(None) => {}
            Err(error) => tracing::warn!(
                event = "gateway.agent_state_failed",
                %agent,
                %error,
                "failed to load agent's state, agent may see an outdated status"
            ),
        }
    }
}
