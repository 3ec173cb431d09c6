//! The planned stop of a gateway. It asks clients to reconnect elsewhere, a few at a time, before
//! it closes anything. Remaining clients are disconnected at the deadline, with a code that lets
//! them resume.

use crate::live::frames::codec;
use crate::live::frames::outbox::{FrameDurability, Outbox};
use crate::live::state::LiveState;
use crate::settings::GatewaySettings;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::convert::duration_to_proto;
use frontdesk_proto::v1::{self, server_frame::Frame};
use rand::RngExt as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

const MOVE_REASON: &str = "the gateway is stopping";
/// The number of steps per second in which clients are asked to reconnect.
const STEPS_PER_SECOND: u32 = 20;
/// How often the number of remaining connections is checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// How fast clients are asked to reconnect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct DrainRate {
    clients_per_step: usize,
    step_pause: Duration,
}

impl DrainRate {
    /// Spreads `per_second` clients evenly over the steps.
    fn new(per_second: u32) -> Self {
        let per_second = per_second.max(1);
        let steps = STEPS_PER_SECOND.min(per_second);
        let clients_per_step = per_second.div_ceil(steps);
        let step_pause =
            Duration::from_secs(1).mul_f64(f64::from(clients_per_step) / f64::from(per_second));
        Self {
            clients_per_step: usize::try_from(clients_per_step).unwrap_or(usize::MAX),
            step_pause,
        }
    }
}

/// Rejects new clients, asks all others to reconnect elsewhere, and waits until they have left.
/// Disconnects the remaining ones at the deadline.
pub(crate) async fn drain_clients(shared: &LiveState) {
    let settings = &shared.settings;
    shared.begin_draining();
    // Load balancers need time to notice before new connections are rejected.
    sleep(Duration::from_secs(settings.drain_notice_seconds)).await;
    let deadline = Instant::now() + Duration::from_secs(settings.drain_deadline_seconds);
    let clients = shared.connection_table.outboxes();
    tracing::info!(clients = clients.len(), "asking clients to reconnect to another gateway");

    tokio::select! {
        () = ask_clients_to_move(&clients, settings) => {}
        () = sleep_until(deadline) => {}
    }
    while !shared.connection_table.outboxes().is_empty() && Instant::now() < deadline {
        sleep(CHECK_INTERVAL).await;
    }

    let remaining_connections = shared.connection_table.outboxes().len();
    if remaining_connections > 0 {
        tracing::warn!(
            event = "gateway.drain_timed_out",
            remaining_connections,
            "clients did not leave in time, closing their connections"
        );
        shared.close_all_connections(CloseCode::Draining);
    }
}

async fn ask_clients_to_move(clients: &[Arc<Outbox>], settings: &GatewaySettings) {
    let drain_rate = DrainRate::new(settings.drain_clients_per_second);
    for (n, step) in clients.chunks(drain_rate.clients_per_step).enumerate() {
        if n > 0 {
            sleep(drain_rate.step_pause).await;
        }
        for client in step {
            let delay_ms = rand::rng().random_range(0..=settings.drain_jitter_ms);
            let delay = Some(duration_to_proto(Duration::from_millis(delay_ms)));
            let request = v1::Reconnect { reason: MOVE_REASON.to_owned(), delay };
            let frame = codec::build_push_frame(Frame::Reconnect(request));
            client.push_frame(
                &codec::encode_frame(client.format(), &frame),
                FrameDurability::Durable,
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::live::frames::codec::WireFormat;
    use crate::live::metrics::TransportKind;
    use crate::testing::GatewayFixture;
    use frontdesk_core::ids::ConnectionId;
    use uuid::Uuid;

    #[test]
    fn drain_rate_matches_the_setting() {
        for per_second in [1, 7, 20, 500, 10_000] {
            let drain_rate = DrainRate::new(per_second);
            let rate = drain_rate.clients_per_step as f64 / drain_rate.step_pause.as_secs_f64();
            assert!((rate - f64::from(per_second)).abs() < 0.01, "{per_second}: {drain_rate:?}");
            assert!(
                drain_rate.step_pause <= Duration::from_secs(1),
                "{per_second}: {drain_rate:?}"
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn clients_are_asked_to_move_at_the_set_rate() {
        let clients: Vec<_> =
            (0..100).map(|_| Arc::new(Outbox::new(WireFormat::Protobuf))).collect();
        let settings =
            GatewaySettings { drain_clients_per_second: 40, ..GatewaySettings::default() };
        let count_asked = || clients.iter().filter(|client| client.depth() > 0).count();
        let asking = ask_clients_to_move(&clients, &settings);
        let mut asking = std::pin::pin!(asking);
        let started_at = Instant::now();
        assert!(tokio::time::timeout(Duration::from_millis(990), &mut asking).await.is_err());
        assert_eq!(count_asked(), 40);
        asking.await;
        assert_eq!(count_asked(), 100);
        assert_eq!(started_at.elapsed().as_millis() / 100, 24);
    }

    #[tokio::test(start_paused = true)]
    async fn clients_that_stay_are_disconnected_at_the_deadline() {
        let fixture = GatewayFixture::start().await;
        let shared = &fixture.gateway.shared.live;
        let id = Uuid::now_v7();
        let client = Arc::new(Outbox::new(WireFormat::Protobuf));
        shared.register_connection(ConnectionId::from_uuid(id), TransportKind::Grpc, &client);
        drain_clients(shared).await;
        assert_eq!(client.close_code(), Some(CloseCode::Draining));
    }
}
