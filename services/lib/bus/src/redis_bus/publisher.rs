//! The task that publishes. It owns the connection and sends the messages of the gateway queues. It
//! never waits for one gateway while another could be served.

use super::bus_metrics::BusMetrics;
use super::connection::{RedisConnection, RedisConnectionError, RedisConnector};
use super::gateway_queues::{GatewayQueues, OutgoingMessage, RETRY_INTERVAL, SendOutcome};
use super::message_mac::{ChannelMacKey, FindDeliveryKeyFn};
use super::settings::RedisConnectionPlan;
use crate::{GatewayRouteStatus, PublishOutcome};
use bytes::Bytes;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::ids::NodeId;
use frontdesk_telemetry::is_in_start_period;
use futures::stream::{FuturesUnordered, StreamExt as _};
use parking_lot::Mutex;
use redis::Cmd;
use std::sync::Arc;
use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior};

/// The publishers' access to the gateway queues. It blocks only for the short time of a queue
/// operation.
#[derive(Debug, Default)]
pub(super) struct PublishQueue {
    gateway_queues: Mutex<GatewayQueues>,
    message_ready: Notify,
}

impl PublishQueue {
    pub(super) fn queue_batch(&self, gateway: &NodeId, batch: Bytes) -> PublishOutcome {
        let (published, wake) =
            self.gateway_queues.lock().queue_batch(gateway, batch, Instant::now());
        if wake {
            self.message_ready.notify_one();
        }
        published
    }

    pub(super) fn queue_probe(&self, gateway: &NodeId, number: u64) {
        self.gateway_queues.lock().queue_probe(gateway, number, Instant::now());
        self.message_ready.notify_one();
    }

    pub(super) fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        self.gateway_queues.lock().list_route_statuses()
    }

    pub(super) fn is_connected(&self) -> bool {
        self.gateway_queues.lock().is_connected()
    }
}

/// Owns the publishing connection.
pub(super) struct RedisPublisher {
    plan: Arc<RedisConnectionPlan>,
    publish_queue: Arc<PublishQueue>,
    find_key: FindDeliveryKeyFn,
    metrics: Arc<BusMetrics>,
    /// When Redis last accepted a message.
    last_accepted_at: Instant,
}

impl RedisPublisher {
    pub(super) fn new(
        plan: Arc<RedisConnectionPlan>,
        publish_queue: Arc<PublishQueue>,
        find_key: FindDeliveryKeyFn,
        metrics: Arc<BusMetrics>,
    ) -> Self {
        Self { plan, publish_queue, find_key, metrics, last_accepted_at: Instant::now() }
    }

    /// Runs until the task is aborted.
    pub(super) async fn run_publisher(mut self) {
        let mut connector = RedisConnector::new(self.plan.clone());
        let mut outage_logged = false;
        let mut pauses = self.plan.reconnect_pauses();
        loop {
            let error = match connector.open_master_connection().await {
                Ok(connection) => {
                    outage_logged = false;
                    tracing::info!("connected to Redis for publishing");
                    self.publish_queue.gateway_queues.lock().mark_connected();
                    let connected = Instant::now();
                    self.last_accepted_at = connected;
                    let error = self.send_messages(&mut connector, connection).await;
                    if self.last_accepted_at > connected {
                        pauses = self.plan.reconnect_pauses();
                    }
                    self.publish_queue.gateway_queues.lock().mark_disconnected();
                    self.count_dropped_batches();
                    error
                }
                Err(error) => error,
            };

            // One warning per outage, not one per attempt.
            if !std::mem::replace(&mut outage_logged, !is_in_start_period()) {
                frontdesk_telemetry::warn_after_start!(
                    event = "bus.publisher_disconnected",
                    %error,
                    "cannot publish to Redis, sending directly to the gateways and reconnecting"
                );
            }
            tokio::time::sleep(pauses.next().unwrap_or_default()).await;
            self.metrics.publisher_reconnects.increment(1);
        }
    }

    /// Sends messages until the connection fails.
    async fn send_messages(
        &mut self,
        connector: &mut RedisConnector,
        connection: RedisConnection,
    ) -> RedisConnectionError {
        let mut connection_failure =
            std::pin::pin!(connector.wait_until_connection_fails(connection.clone()));
        let mut retry_timer = tokio::time::interval(RETRY_INTERVAL);
        retry_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);

        let plan = self.plan.clone();
        let mut sending = FuturesUnordered::new();
        loop {
            let outgoing_messages =
                self.publish_queue.gateway_queues.lock().take_sendable_messages(Instant::now());
            for outgoing in outgoing_messages {
                let key = (self.find_key)(&outgoing.gateway);
                sending.push(publish_message(&plan, connection.clone(), key, outgoing));
            }

            tokio::select! {
                error = &mut connection_failure => return error,
                Some((outgoing, answer)) = sending.next() => {
                    if let Err(error) = self.handle_publish_answer(&connection, &outgoing, answer) {
                        return error;
                    }
                }
                // One commit wakes many shards. They run first, so their batches share a message.
                () = self.publish_queue.message_ready.notified() => tokio::task::yield_now().await,
                now = retry_timer.tick() => {
                    self.publish_queue.gateway_queues.lock().forget_unused_gateways(now);
                    self.count_dropped_batches();
                }
            }
        }
    }

    /// Returns `Err` when the connection must be replaced.
    fn handle_publish_answer(
        &mut self,
        connection: &RedisConnection,
        outgoing: &OutgoingMessage,
        answer: Result<u64, RedisConnectionError>,
    ) -> Result<(), RedisConnectionError> {
        let now = Instant::now();
        let outcome = match answer {
            Ok(receivers) => {
                self.last_accepted_at = now;
                if receivers > 0 { SendOutcome::Received } else { SendOutcome::NoSubscriber }
            }
            Err(error) if self.has_connection_failed(connection, &error) => return Err(error),
            Err(error) => {
                tracing::debug!(
                    gateway = %outgoing.gateway,
                    %error,
                    "cannot publish to a gateway, it will check for missed events"
                );
                SendOutcome::Failed
            }
        };
        self.publish_queue.gateway_queues.lock().record_outcome(outgoing, outcome, now);
        Ok(())
    }

    /// Whether the whole connection has failed, not just this publish.
    fn has_connection_failed(
        &self,
        connection: &RedisConnection,
        error: &RedisConnectionError,
    ) -> bool {
        match (connection, error) {
            // Redis answered with an error, so the connection works.
            (RedisConnection::SingleServer(_), RedisConnectionError::Redis(error))
                if error.code().is_some() =>
            {
                false
            }
            (RedisConnection::SingleServer(_), _) => true,
            // Perhaps only one node has failed. If the cluster accepts nothing for longer, the
            // connection is replaced.
            (RedisConnection::Cluster(_), _) => {
                self.last_accepted_at.elapsed() >= self.plan.probe_deadline
            }
        }
    }

    fn count_dropped_batches(&self) {
        let dropped_batches = self.publish_queue.gateway_queues.lock().take_dropped_count();
        self.metrics.dropped_batches.increment(dropped_batches);
    }
}

/// Returns the number of connections to which Redis sent the message. A gateway without a key is
/// no member of the cluster, and counts as not subscribed.
async fn publish_message(
    plan: &RedisConnectionPlan,
    mut connection: RedisConnection,
    key: Option<DeliveryKey>,
    outgoing: OutgoingMessage,
) -> (OutgoingMessage, Result<u64, RedisConnectionError>) {
    let Some(key) = key else { return (outgoing, Ok(0)) };
    let channel = channel_name(plan, &outgoing.gateway);
    let payload = ChannelMacKey::derive(&key, &channel).append_mac(outgoing.message.encode());
    let mut publish = Cmd::with_capacity(3, payload.len() + channel.len() + 64);
    publish.arg("SPUBLISH").arg(channel).arg(payload);
    let answer = connection.send_command(&publish, plan.publish_timeout).await;
    (outgoing, answer)
}

pub(super) fn channel_name(plan: &RedisConnectionPlan, gateway: &NodeId) -> String {
    format!("{}:{gateway}", plan.settings.channel_prefix)
}
