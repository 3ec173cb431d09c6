//! Tests the load driver with the bare relay: it must report no errors for a correct relay and
//! every error of a broken one.

use bytes::Bytes;
use frontdesk_loadtest::message_payload::ChatSide;
use frontdesk_rivals::adapters::relay::RelayClient;
use frontdesk_rivals::client_protocol::{ClientEvent, ClientProtocol, PlannedClient};
use frontdesk_rivals::load_driver::{self, ComparisonLoad, DeliveryErrors};
use frontdesk_rivals::message_label::MessageLabel;
use frontdesk_rivals::{ComparisonResult, relay_server};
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
fn start_relay() -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port is free");
    listener.set_nonblocking(true).expect("a listener need not block");
    let port = listener.local_addr().expect("a bound listener has an address").port();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        LocalSet::new().block_on(&runtime, async {
            relay_server::serve_relay(TcpListener::from_std(listener)?).await
        })
    });
    format!("ws://127.0.0.1:{port}/")
}

#[tokio::test]
async fn correct_relay_has_no_delivery_errors() {
    let url = start_relay();
    let new_client = async |client| Ok((url.clone(), RelayClient(client)));
    // A pause of a busy machine must not cover the whole measured time.
    let load = ComparisonLoad { measured_time: Duration::from_secs(2), ..TEST_LOAD };
    let result = load_driver::drive_load(&load, &[std::process::id()], new_client)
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

struct FaultyClient {
    client: RelayClient,
    relay_fault: Option<RelayFault>,
    received: u32,
    acknowledged: u32,
}

impl FaultyClient {
    /// Applies the fault to a received message.
    fn apply_fault(&mut self, event: ClientEvent) -> Vec<ClientEvent> {
        use ClientEvent::{Acknowledged, Received};
        let count = match event {
            Received { .. } => &mut self.received,
            Acknowledged(_) => &mut self.acknowledged,
            _ => return vec![event],
        };
        *count += 1;

        match (self.relay_fault.filter(|_| *count == 3), &event) {
            (Some(RelayFault::LoseMessage), Received { .. })
            | (Some(RelayFault::LoseAcknowledgement), Acknowledged(_)) => vec![],
            (Some(RelayFault::RepeatMessage), Received { .. }) => vec![event.clone(), event],
            (Some(RelayFault::DamageMessage), Received { pair, .. }) => {
                vec![Received { pair: *pair, text: "damaged".into() }]
            }
            _ => vec![event],
        }
    }
}

impl ClientProtocol for FaultyClient {
    fn first_packets(&self) -> Vec<Vec<u8>> {
        self.client.first_packets()
    }

    fn encode_message(&self, id: u32, label: MessageLabel, text: String) -> Vec<u8> {
        self.client.encode_message(id, label, text)
    }

    fn decode_frame(&mut self, frame: Bytes, events: &mut Vec<ClientEvent>) -> ComparisonResult {
        let mut decoded = Vec::new();
        self.client.decode_frame(frame, &mut decoded)?;
        events.extend(decoded.into_iter().flat_map(|event| self.apply_fault(event)));
        Ok(())
    }
}

async fn find_errors(fault: RelayFault) -> DeliveryErrors {
    let url = start_relay();
    let new_client = async |client: PlannedClient| {
        let relay_fault = (client.side == ChatSide::Visitor).then_some(fault);
        let client = RelayClient(client);
        Ok((url.clone(), FaultyClient { client, relay_fault, received: 0, acknowledged: 0 }))
    };
    load_driver::drive_load(&TEST_LOAD, &[], new_client)
        .await
        .expect("the load can be driven")
        .delivery_errors
}

#[tokio::test]
async fn each_relay_fault_is_counted_once_per_visitor() {
    let each = u64::from(TEST_LOAD.pairs);
    let none = DeliveryErrors::default();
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
