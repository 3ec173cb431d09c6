//! Decoders for data that the processes of a cluster send each other, directly or through Redis.

use crate::client_decoders::SAMPLE_ID;
use crate::fuzz_target::{FuzzTarget, new_fuzz_target};
use crate::round_trip::fuzz_protobuf;
use crate::storage_decoders;
use frontdesk_bus::fuzzing as bus;
use frontdesk_conversation::CommandEnvelope;
use frontdesk_conversation_proto::{decode_command_envelope, encode_command_envelope};
use frontdesk_core::principal::Origin;
use frontdesk_desk_rpc::fuzzing as rpc;
use frontdesk_gateway::fuzzing as gateway;
use frontdesk_presence::fuzzing as presence;
use frontdesk_presence_core::PresenceCommand;
use frontdesk_proto::convert::{error_from_failure, error_to_failure, trace_context_from_proto};
use frontdesk_proto::internal::owner_request::Request;
use frontdesk_proto::internal::{
    CallVoterRequest, DeliverRequest, DeliveryBatch, Failure, OpenLinkRequest, OwnerHint,
    OwnerReplyBatch, OwnerRequest,
};
use frontdesk_proto::v1::{Ping, ServerFrame, server_frame::Frame};
use prost::Message as _;

pub(crate) fn cluster_fuzz_targets() -> Vec<FuzzTarget> {
    let push = ServerFrame { id: 0, frame: Some(Frame::Ping(Ping {})) };
    vec![
        new_fuzz_target("voter-request", presence::sample_requests(), presence::fuzz_voter_request),
        new_fuzz_target("raft-log", [sample_command_log()], presence::fuzz_command_log),
        new_fuzz_target("raft-call", [""], fuzz_protobuf::<CallVoterRequest>),
        new_fuzz_target("desk-calls", sample_desk_calls(), rpc::fuzz_desk_call),
        new_fuzz_target("role-answers", sample_role_answers(), rpc::fuzz_role_answer),
        new_fuzz_target("commands", [sample_resolve_command()], fuzz_command_envelope),
        new_fuzz_target("link-requests", [sample_link_requests()], fuzz_link_requests),
        new_fuzz_target("link-replies", [""], fuzz_protobuf::<OwnerReplyBatch>),
        new_fuzz_target("failure", [""], fuzz_remote_error),
        new_fuzz_target("deliver-request", [""], fuzz_protobuf::<DeliverRequest>),
        new_fuzz_target(
            "delivery-batch",
            [sample_delivery_batch()],
            fuzz_protobuf::<DeliveryBatch>,
        ),
        new_fuzz_target("bus-message", bus::sample_messages(), bus::fuzz_bus_message),
        new_fuzz_target("bus-event", storage_decoders::sample_events(), gateway::fuzz_bus_event),
        new_fuzz_target("bus-push", [push.encode_to_vec()], gateway::fuzz_bus_push),
    ]
}

/// A log entry of the presence group: a site opens and an agent comes online.
fn sample_command_log() -> String {
    let agent = format!(r#"{{"site":"demo","agent":"{SAMPLE_ID}"}}"#);
    let profile = r#"{"name":"Ada","capacity":3,"queues":["general"],"supervisor":false}"#;
    [
        r#"{"join_node":{"node":"gateway-1","role":"gateway","address":"","newest_format":1}}"#.to_owned(),
        r#"{"join_node":{"node":"sessions-1","role":"sessions","address":"10.0.0.1:1","newest_format":1}}"#.into(),
        r#"{"assign_shards":{"role":"sessions","shards":[1,2],"node":"sessions-1"}}"#.into(),
        format!(
            r#"{{"connect":{{"key":{agent},"profile":{profile},"gateway":"gateway-1",
            "connection":"{SAMPLE_ID}"}}}}"#
        )
        .replace('\n', ""),
        format!(r#"{{"set_status":{{"key":{agent},"status":"online","reason":""}}}}"#),
        format!(
            r#"{{"reserve":{{"key":{agent},"conversation":"{SAMPLE_ID}","weight":1,"expires_at":9000}}}}"#
        ),
        format!(r#"{{"confirm":{{"key":{agent},"conversation":"{SAMPLE_ID}"}}}}"#),
        format!(r#"{{"release":{{"key":{agent},"conversation":"{SAMPLE_ID}","wrap_up":5000}}}}"#),
        r#"{"remove_node":{"node":"gateway-1"}}"#.into(),
    ]
    .iter()
    .zip(1..)
    .map(|(action, n)| {
        let request = format!("0192f0c0-0000-7000-8000-00000000000{n}");
        let line =
            format!(r#"{{"request":"{request}","proposed_at":{},"action":{action}}}"#, n * 1000);
        let _: PresenceCommand =
            serde_json::from_str(&line).unwrap_or_else(|e| panic!("{line}: {e}"));
        line
    })
    .collect::<Vec<_>>()
    .join("\n")
}

fn sample_desk_calls() -> [&'static str; 3] {
    [
        r#"list_site_configs {}"#,
        r#"list_token_revocations {"site":"demo"}"#,
        r#"list_attachment_records {"site":"demo","filter":{"uploaded_before":1000}}"#,
    ]
}

fn sample_role_answers() -> Vec<&'static str> {
    let samples = [
        // Protobuf: format 1; then position 3, a wait of 60 s, and agents online.
        "n\x20\x01",
        "p\x08\x03\x12\x02\x08\x3c\x18\x01",
        r#"d{"invalid_fields":[{"line":1,"reason":"unknown"}]}"#,
    ];
    samples.into_iter().filter(|sample| rpc::fuzz_role_answer(sample.as_bytes())).collect()
}

fn sample_link_requests() -> Vec<u8> {
    let hint = OwnerHint { conversation_id: vec![1; 16].into(), ..OwnerHint::default() };
    let new_link_request = |call_number, request| OwnerRequest {
        call_number,
        request: Some(request),
        ..OwnerRequest::default()
    };
    let requests = vec![
        new_link_request(1, Request::Command(b"{}".to_vec().into())),
        new_link_request(2, Request::Hint(hint)),
    ];
    OpenLinkRequest { requests }.encode_to_vec()
}

fn sample_resolve_command() -> Vec<u8> {
    let conversation = SAMPLE_ID.parse().expect("the id is missing");
    let command = frontdesk_conversation::Command::RESOLVE;
    encode_command_envelope(&CommandEnvelope { conversation, origin: Origin::System, command })
        .to_vec()
}

/// Encoding and decoding a command for an owner again must give the same command.
fn fuzz_command_envelope(bytes: &[u8]) -> bool {
    let Ok(envelope) = decode_command_envelope(bytes.to_vec().into()) else { return false };
    assert_eq!(decode_command_envelope(encode_command_envelope(&envelope)).as_ref(), Ok(&envelope));
    true
}

fn fuzz_link_requests(bytes: &[u8]) -> bool {
    let Ok(link_requests) = OpenLinkRequest::decode(bytes) else { return false };
    for trace in link_requests.requests.iter().filter_map(|request| request.trace.as_ref()) {
        let _ = trace_context_from_proto(trace);
    }
    fuzz_protobuf::<OpenLinkRequest>(bytes)
}

/// Decodes an error from another process.
fn fuzz_remote_error(bytes: &[u8]) -> bool {
    let Ok(failure) = Failure::decode(bytes) else { return false };
    let error = error_from_failure(failure);
    let converted_again = error_from_failure(error_to_failure(&error));
    assert_eq!(format!("{converted_again:?}"), format!("{error:?}"));
    true
}

fn sample_delivery_batch() -> Vec<u8> {
    DeliveryBatch::default().encode_to_vec()
}
