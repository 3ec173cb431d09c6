//! Decoders of the load-test program: scenarios, accounts, results, and data from its workers and
//! the tested server.

use crate::fuzz_target::{FuzzTarget, new_fuzz_target};
use crate::round_trip::{fuzz_json, fuzz_protobuf, fuzz_text, parse_bytes};
use frontdesk_client::GatewayAddress;
use frontdesk_loadtest::message_audit::ParticipantRecord;
use frontdesk_loadtest::message_payload::{MessagePayload, MessageSender};
use frontdesk_loadtest::resource_usage::MetricsPage;
use frontdesk_loadtest::results::{
    LatencyDistribution, ResultMetric, Threshold, ViolationDetails, latency,
};
use frontdesk_loadtest::scenario::Scenario;
use frontdesk_loadtest::test_accounts::TestAccounts;
use frontdesk_loadtest::worker_protocol::{CoordinatorMessage, WorkerMessage};
use frontdesk_proto::v1::ServerBatch;
use prost::Message as _;
use std::time::Duration;

const PARTICIPANT_RECORD: &str = r#"{"conversation_number":1,"conversation_id":"c",
    "participant_role":"visitor","covers_whole_conversation":true,"sent_messages":{},
    "received_messages":{"3":{"late_numbers":[2],"unlisted_late_count":0,
    "numbers":{"ranges":{"1":3,"5":5},"count":4,"numbers_in_forgotten_gaps":1}}}}"#;

pub(crate) fn loadtest_fuzz_targets() -> Vec<FuzzTarget> {
    let accounts = r#"{"site":"demo","siteKey":"k","agents":[{"role":"agent","email":"a@b.c"}]}"#;
    let violation = r#"{"violation":"lost","conversation_or_agent_id":"c","sender":"agent",
        "message_number":1,"seq":2,"detail":"not received"}"#;
    vec![
        new_fuzz_target(
            "scenario",
            [include_str!("../../../loadtest/scenarios/failover.toml")],
            fuzz_scenario,
        ),
        new_fuzz_target(
            "message-payload",
            [sample_payload().encode_text(64)],
            fuzz_message_payload,
        ),
        new_fuzz_target("accounts", [accounts], fuzz_accounts),
        new_fuzz_target(
            "from-worker",
            [format!(r#"{{"ParticipantRecord":{PARTICIPANT_RECORD}}}"#)],
            |bytes| serde_json::from_slice::<WorkerMessage>(bytes).is_ok(),
        ),
        new_fuzz_target("to-worker", [r#""EndRun""#], |bytes| {
            serde_json::from_slice::<CoordinatorMessage>(bytes).is_ok()
        }),
        new_fuzz_target("participant-record", [PARTICIPANT_RECORD], fuzz_json::<ParticipantRecord>),
        new_fuzz_target(
            "latency-histogram",
            [latency::encode_histogram(&LatencyDistribution::new_histogram())],
            fuzz_latency_histogram,
        ),
        new_fuzz_target("audit-violation", [violation], fuzz_json::<ViolationDetails>),
        new_fuzz_target(
            "threshold",
            ["rejected.count == 0", "reconnects.peak < 200/s"],
            fuzz_text::<Threshold>,
        ),
        new_fuzz_target(
            "metric",
            ["rejected.count", "send_delay.p99.9"],
            fuzz_text::<ResultMetric>,
        ),
        new_fuzz_target("metrics-page", ["http://127.0.0.1:1/metrics"], fuzz_text::<MetricsPage>),
        new_fuzz_target("address", ["http://127.0.0.1:1", "https://a.example"], |bytes| {
            parse_bytes::<GatewayAddress>(bytes).is_some()
        }),
        new_fuzz_target(
            "server-protobuf",
            [ServerBatch::default().encode_to_vec()],
            fuzz_protobuf::<ServerBatch>,
        ),
        new_fuzz_target("server-json", [r#"{"frames":[{"ping":{}}]}"#], fuzz_server_json_batch),
    ]
}

fn fuzz_scenario(bytes: &[u8]) -> bool {
    std::str::from_utf8(bytes).is_ok_and(|text| Scenario::parse_scenario("fuzz", text).is_ok())
}

fn sample_payload() -> MessagePayload {
    let planned_at = Duration::from_micros(1_234_567);
    MessagePayload {
        run_id: 7,
        conversation_number: 300,
        sender: MessageSender::nth_assigned_agent(2),
        message_number: 5,
        planned_at,
    }
}

/// Encoding and decoding a payload again must give the same payload.
fn fuzz_message_payload(bytes: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(bytes) else { return false };
    let Some(payload) = MessagePayload::decode_text(text) else { return false };
    assert_eq!(MessagePayload::decode_text(&payload.encode_text(text.len())), Some(payload));
    true
}

fn fuzz_accounts(bytes: &[u8]) -> bool {
    std::str::from_utf8(bytes).is_ok_and(|text| TestAccounts::parse_accounts(text).is_ok())
}

/// A decoded histogram must support percentiles and merging.
fn fuzz_latency_histogram(bytes: &[u8]) -> bool {
    let Ok(histogram) = latency::decode_histogram(bytes) else { return false };
    let distribution = LatencyDistribution::from_histogram(&histogram);
    assert!(distribution.min_us <= distribution.max_us || distribution.count == 0);
    let mut merged = LatencyDistribution::new_histogram();
    merged.add(histogram).expect("cannot merge the histograms");
    true
}

fn fuzz_server_json_batch(bytes: &[u8]) -> bool {
    fuzz_json::<ServerBatch>(bytes)
}
