//! Tests the load driver with the bare relay: it must report no errors for a correct relay and
//! every error of a broken one.

use frontdesk_loadtest::message_payload::ChatSide;
use frontdesk_rivals::adapters::{
    AdapterEvent, RelayAdapter, SystemAdapter, SystemConnection, SystemConnectionError,
};
use frontdesk_rivals::load_driver::{self, ComparisonLoad, DeliveryErrors};
use frontdesk_rivals::relay_server;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::task::LocalSet;

const TEST_LOAD: ComparisonLoad = ComparisonLoad {
    pairs: 12,
    agents: 3,
    unacknowledged_window: 4,
    message_bytes: 128,
    warm_up: Duration::from_millis(50),
    measured_time: Duration::from_millis(200),
    arrival_timeout: Duration::from_secs(3),
};

/// A relay on its own thread. It ends with the test.
fn start_relay() -> RelayAdapter {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port is free");
    listener.set_nonblocking(true).expect("a listener need not block");
    let port = listener.local_addr().expect("a bound listener has an address").port();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        LocalSet::new().block_on(&runtime, async {
            relay_server::serve_relay(TcpListener::from_std(listener)?).await
        })
    });
    RelayAdapter { port, message_bytes: TEST_LOAD.message_bytes }
}

#[tokio::test]
async fn correct_relay_has_no_delivery_errors() {
    let result = load_driver::drive_load(&start_relay(), &TEST_LOAD, &[std::process::id()])
        .await
        .expect("the load can be driven");
    assert!(result.delivered_messages > 0, "{result:?}");
    assert_eq!(result.delivery_errors, DeliveryErrors::default());
    assert_eq!(result.server_cpu_seconds.len(), 1);
}

/// The fault that happens to the third message, which is inside the first window.
#[derive(Debug, Clone, Copy, PartialEq)]
enum RelayFault {
    LoseMessage,
    RepeatMessage,
    DamageMessage,
    LoseAcknowledgement,
}

/// A relay whose visitors receive changed messages.
struct FaultyRelayAdapter(RelayAdapter, RelayFault);

struct FaultyRelayConnection<L> {
    connection: L,
    relay_fault: Option<RelayFault>,
    received: u32,
    acknowledged: u32,
}

impl<L> FaultyRelayConnection<L> {
    /// Applies the fault to a received message.
    fn apply_fault(&mut self, event: AdapterEvent) -> Vec<AdapterEvent> {
        use AdapterEvent::{MessageAcknowledged, MessageReceived, PairReady};
        let count = match event {
            MessageReceived { .. } => &mut self.received,
            MessageAcknowledged { .. } => &mut self.acknowledged,
            PairReady { .. } => return vec![event],
        };
        *count += 1;
        match (self.relay_fault.filter(|_| *count == 3), event) {
            (Some(RelayFault::LoseMessage), MessageReceived { .. })
            | (Some(RelayFault::LoseAcknowledgement), MessageAcknowledged { .. }) => vec![],
            (Some(RelayFault::RepeatMessage), MessageReceived { .. }) => vec![event, event],
            (Some(RelayFault::DamageMessage), MessageReceived { pair, .. }) => {
                vec![MessageReceived { pair, label: None }]
            }
            _ => vec![event],
        }
    }
}

impl<L: SystemConnection> SystemConnection for FaultyRelayConnection<L> {
    fn queue_message(&mut self, pair: u32, number: u32, text: String) {
        self.connection.queue_message(pair, number, text);
    }

    async fn flush_messages(&mut self) -> Result<(), SystemConnectionError> {
        self.connection.flush_messages().await
    }

    async fn receive_events(
        &mut self,
        changed_events: &mut Vec<AdapterEvent>,
    ) -> Result<(), SystemConnectionError> {
        let mut events = Vec::new();
        self.connection.receive_events(&mut events).await?;
        for event in events {
            changed_events.extend(self.apply_fault(event));
        }
        Ok(())
    }
}

impl SystemAdapter for FaultyRelayAdapter {
    type Connection = FaultyRelayConnection<<RelayAdapter as SystemAdapter>::Connection>;

    async fn connect(
        &self,
        side: ChatSide,
        agent: usize,
        pairs: &[u32],
    ) -> Result<Self::Connection, SystemConnectionError> {
        let connection = self.0.connect(side, agent, pairs).await?;
        let relay_fault = (side == ChatSide::Visitor).then_some(self.1);
        Ok(FaultyRelayConnection { connection, relay_fault, received: 0, acknowledged: 0 })
    }
}

async fn find_errors(relay_fault: RelayFault) -> DeliveryErrors {
    let adapter = FaultyRelayAdapter(start_relay(), relay_fault);
    load_driver::drive_load(&adapter, &TEST_LOAD, &[])
        .await
        .expect("the load can be driven")
        .delivery_errors
}

#[tokio::test]
async fn each_relay_fault_is_counted_once_per_visitor() {
    let (each, none) = (u64::from(TEST_LOAD.pairs), DeliveryErrors::default());
    let (lost, repeated, damaged, unacknowledged) = tokio::join!(
        find_errors(RelayFault::LoseMessage),
        find_errors(RelayFault::RepeatMessage),
        find_errors(RelayFault::DamageMessage),
        find_errors(RelayFault::LoseAcknowledgement),
    );
    assert_eq!(lost, DeliveryErrors { lost: each, out_of_order: each, ..none });
    assert_eq!(repeated, DeliveryErrors { out_of_order: each, ..none });
    assert_eq!(damaged, DeliveryErrors { lost: each, damaged: each, out_of_order: each, ..none });
    assert_eq!(unacknowledged, DeliveryErrors { unacknowledged: each, ..none });
}
