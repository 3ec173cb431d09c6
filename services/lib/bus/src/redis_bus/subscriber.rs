//! One subscription: its task, and the state it shares with the gateway. Messages are always
//! received at once, even when the gateway does not read them, because Redis disconnects slow
//! subscribers.

use super::bus_message::BusMessage;
use super::bus_metrics::BusMetrics;
use super::connection::{RedisConnection, RedisConnectionError, RedisConnector};
use super::message_mac::ChannelMacKey;
use super::probes::ProbeTracker;
use super::publisher::{PublishQueue, channel_name};
use super::settings::RedisConnectionPlan;
use crate::GatewayRouteStatus;
use crate::subscription_queue::SubscriptionQueue;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use frontdesk_runtime::RetryPauses;
use frontdesk_telemetry::{LogLimit, is_in_start_period};
use parking_lot::Mutex;
use redis::{PushInfo, PushKind, Value};
use std::sync::Arc;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, MissedTickBehavior};

/// State shared by the task, its connection and the gateway.
#[derive(Debug)]
pub(super) struct SubscriptionState {
    pub(super) queue: SubscriptionQueue,
    pub(super) live: watch::Sender<bool>,
    probes: Mutex<ProbeTracker>,
    probe_returned: Notify,
    /// Without a key, every message is dropped.
    mac_key: Option<ChannelMacKey>,
    forgery_log_limit: LogLimit,
    metrics: Arc<BusMetrics>,
}

impl SubscriptionState {
    pub(super) fn new(
        plan: &RedisConnectionPlan,
        mac_key: Option<ChannelMacKey>,
        metrics: Arc<BusMetrics>,
    ) -> Self {
        Self {
            queue: SubscriptionQueue::default(),
            live: watch::Sender::new(false),
            probes: Mutex::new(ProbeTracker::new(plan.probe_deadline)),
            probe_returned: Notify::new(),
            mac_key,
            forgery_log_limit: LogLimit::new(),
            metrics,
        }
    }

    /// The state of the subscription, for operators.
    pub(super) fn route_status(&self, gateway: &NodeId) -> GatewayRouteStatus {
        let age = self.probes.lock().last_returned_probe_age(Instant::now());
        let age = age.map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
        let status = GatewayRouteStatus::new_incoming_status(
            gateway,
            *self.live.borrow(),
            self.queue.backlog_size(),
        );
        GatewayRouteStatus { probe_age_ms: age, ..status }
    }

    /// Updates the live state and notifies the gateway when it has changed.
    pub(super) fn set_live(&self, live: bool) {
        let has_changed = self.live.send_if_modified(|was| std::mem::replace(was, live) != live);
        if has_changed {
            self.metrics.connected.set(f64::from(u8::from(live)));
        }
    }

    /// No loss is reported, or a forger could make all readers read the journal again and again.
    fn report_forged_message(&self) {
        self.metrics.forged_messages.increment(1);
        if let Some(skipped_lines) = self.forgery_log_limit.admit_line() {
            tracing::error!(
                event = "bus.message_forged",
                skipped_lines,
                "dropped a message from Redis with a wrong MAC: check who can publish to Redis"
            );
        }
    }

    fn handle_message(&self, payload: Bytes) {
        let message = self.mac_key.as_ref().and_then(|key| key.verify_and_remove_mac(payload));
        let Some(message) = message else { return self.report_forged_message() };
        match BusMessage::decode(message) {
            Ok(BusMessage::Batches(batches)) => {
                for batch in batches {
                    // A full queue reports `Lagged` itself.
                    self.queue.push_batch(batch);
                }
            }
            Ok(BusMessage::Probe(number)) => {
                let round_trip_time =
                    self.probes.lock().record_returned_probe(number, Instant::now());
                if let Some(round_trip_time) = round_trip_time {
                    self.metrics.probe_seconds.record(round_trip_time);
                    self.probe_returned.notify_one();
                }
            }
            Err(error) => {
                self.metrics.undecodable_messages.increment(1);
                tracing::error!(
                    event = "bus.message_unreadable",
                    %error,
                    "cannot decode message from Redis, checking all conversations for missed events"
                );
                self.queue.report_loss();
            }
        }
    }
}

/// Receives the messages of a connection. It runs within the connection's own task and must never
/// wait.
#[derive(Clone)]
struct RedisPushHandler {
    state: Arc<SubscriptionState>,
    channel: Arc<str>,
    subscription_lost: Arc<Notify>,
    /// The client library reconnects and resubscribes by itself.
    reconnects_by_itself: bool,
}

impl RedisPushHandler {
    fn handle_push(&self, push: PushInfo) {
        let is_own_channel =
            |name: &Value| matches!(name, Value::BulkString(n) if *n == *self.channel.as_bytes());
        match (push.kind, <[Value; 2]>::try_from(push.data)) {
            (PushKind::SMessage, Ok([name, Value::BulkString(payload)]))
                if is_own_channel(&name) =>
            {
                self.state.handle_message(Bytes::from(payload));
            }
            // Subscribed, for the first time or again. Earlier messages may be lost.
            (PushKind::SSubscribe, Ok([name, _])) if is_own_channel(&name) => {
                self.state.queue.report_loss()
            }
            // The cluster has moved the channel to another node.
            (PushKind::SUnsubscribe, _) => self.subscription_lost.notify_one(),
            (PushKind::Disconnection, _) if !self.reconnects_by_itself => {
                self.subscription_lost.notify_one()
            }
            _ => {}
        }
    }
}

/// The reason why an established subscription ended.
enum SubscriptionEnd {
    /// The connection was closed, or the channel has moved.
    Disconnected,
    /// No probe came back in time.
    ProbeTimedOut,
    /// Probes still return through a replica, so they do not show this.
    ServerBecameReplica,
}

/// The task that keeps one subscription alive.
pub(super) struct RedisSubscriber {
    plan: Arc<RedisConnectionPlan>,
    publish_queue: Arc<PublishQueue>,
    state: Arc<SubscriptionState>,
    gateway: NodeId,
    channel: Arc<str>,
    reconnect_pauses: RetryPauses,
}

impl RedisSubscriber {
    pub(super) fn new(
        plan: Arc<RedisConnectionPlan>,
        publish_queue: Arc<PublishQueue>,
        state: Arc<SubscriptionState>,
        gateway: NodeId,
    ) -> Self {
        let channel = channel_name(&plan, &gateway).into();
        let pauses = plan.reconnect_pauses();
        Self { plan, publish_queue, state, gateway, channel, reconnect_pauses: pauses }
    }

    /// Runs until the task is aborted.
    pub(super) async fn run_subscriber(mut self) {
        let mut connector = RedisConnector::new(self.plan.clone());
        let mut outage_logged = false;
        loop {
            let subscription_lost = Arc::new(Notify::new());
            match self.subscribe_to_gateway_channel(&mut connector, subscription_lost.clone()).await
            {
                Ok(connection) => {
                    let demotion = wait_until_replica(self.plan.clone(), connection);
                    let end = tokio::select! {
                        end = self.probe_until_failure(&subscription_lost) => end,
                        () = demotion => SubscriptionEnd::ServerBecameReplica,
                    };
                    self.state.set_live(false);
                    self.state.probes.lock().forget_probes();
                    match end {
                        SubscriptionEnd::Disconnected => tracing::warn!(
                            event = "bus.subscriber_disconnected",
                            "lost connection to Redis, subscribing again"
                        ),
                        SubscriptionEnd::ServerBecameReplica => tracing::warn!(
                            event = "bus.subscriber_disconnected",
                            "the Redis server has become a replica, subscribing again"
                        ),
                        SubscriptionEnd::ProbeTimedOut => frontdesk_telemetry::warn_after_start!(
                            event = "bus.probe_timed_out",
                            "received no test message back from Redis, subscribing again"
                        ),
                    }
                    outage_logged = false;
                }
                // One warning per outage, not one per attempt.
                Err(error) if !std::mem::replace(&mut outage_logged, !is_in_start_period()) => {
                    frontdesk_telemetry::warn_after_start!(
                        event = "bus.subscribe_failed",
                        %error,
                        "cannot subscribe to Redis, retrying"
                    );
                }
                Err(_) => {}
            }
            tokio::time::sleep(self.reconnect_pauses.next().unwrap_or_default()).await;
            self.state.metrics.subscriber_reconnects.increment(1);
        }
    }

    async fn subscribe_to_gateway_channel(
        &self,
        connector: &mut RedisConnector,
        subscription_lost: Arc<Notify>,
    ) -> Result<RedisConnection, RedisConnectionError> {
        let reconnects_by_itself = connector.reconnects_by_itself();
        let push_handler = RedisPushHandler {
            state: self.state.clone(),
            channel: self.channel.clone(),
            subscription_lost,
            reconnects_by_itself,
        };
        let push_sender = move |push| {
            push_handler.handle_push(push);
            Ok::<(), redis::aio::SendError>(())
        };
        let mut connection = connector.open_push_connection(push_sender).await?;
        connection.subscribe_to_channel(&self.channel, self.plan.publish_timeout).await?;
        Ok(connection)
    }

    /// Sends probes and updates the live state until the subscription fails.
    async fn probe_until_failure(&mut self, subscription_lost: &Notify) -> SubscriptionEnd {
        let mut probe_timer = tokio::time::interval(self.plan.probe_interval);
        probe_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut live_until = Instant::now() + self.plan.probe_deadline;
        loop {
            tokio::select! {
                () = subscription_lost.notified() => return SubscriptionEnd::Disconnected,
                now = probe_timer.tick() => {
                    let number = self.state.probes.lock().register_probe(now);
                    if let Some(age) = self.state.probes.lock().last_returned_probe_age(now) {
                        self.state.metrics.probe_age.set(age.as_secs_f64());
                    }
                    self.publish_queue.queue_probe(&self.gateway, number);
                }
                () = self.state.probe_returned.notified() => {
                    self.reconnect_pauses = self.plan.reconnect_pauses();
                    let until = self.state.probes.lock().live_until();
                    live_until = until.unwrap_or(live_until);
                    self.state.set_live(until.is_some());
                }
                () = tokio::time::sleep_until(live_until) => {
                    self.state.set_live(false);
                    // Without a publishing connection no probe can be sent, which proves nothing
                    // about the subscription.
                    if self.publish_queue.is_connected() {
                        return SubscriptionEnd::ProbeTimedOut;
                    }
                    live_until = Instant::now() + self.plan.probe_deadline;
                }
            }
        }
    }
}

/// Ignores other failures, because the probes judge those.
async fn wait_until_replica(plan: Arc<RedisConnectionPlan>, mut connection: RedisConnection) {
    loop {
        tokio::time::sleep(plan.probe_interval).await;
        let role = connection.require_master(plan.publish_timeout).await;
        if matches!(role, Err(RedisConnectionError::Replica)) {
            return;
        }
    }
}
