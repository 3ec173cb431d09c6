//! Decoders for data from browsers, apps and attackers.

use crate::fuzz_target::{FuzzTarget, new_fuzz_target};
use crate::round_trip::{fuzz_text, parse_bytes};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{AgentId, ClientMsgId, ConversationId, QueueId, SiteId};
use frontdesk_core::language::Language;
use frontdesk_desk_core::access::identity::page_origins::{OriginRule, PageOrigin};
use frontdesk_gateway::fuzzing as gateway;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, SignInRequest};
use prost::Message as _;
use serde_json::json;

pub(crate) const SAMPLE_ID: &str = "0192f0c0-0000-7000-8000-000000000001";

/// The request with this field number in `ClientFrame`, if there is one. A frame ignores unknown
/// fields, so all kinds can be given the same ones.
fn sample_frame(number: u32) -> Option<ClientFrame> {
    let mut encoded = Vec::new();
    prost::encoding::bytes::encode(number, &Vec::<u8>::new(), &mut encoded);
    let mut frame = json!(ClientFrame::decode(&*encoded).ok()?);
    let (name, fields) = frame.as_object_mut()?.iter_mut().next()?;
    *fields = json!({
        "conversationId": SAMPLE_ID, "agentId": SAMPLE_ID, "offerId": SAMPLE_ID, "clientMsgId": "m1",
        "cursor": { "conversationId": SAMPLE_ID }, "text": "hello", "email": "ada@shop.example",
        "name": "refund", "queue": "sales", "tags": ["billing"], "values": { "order": "1" },
        "seq": 1, "score": 1, "status": 1, "view": 1, "wakesOn": 1,
    });

    if name.starts_with("transfer") {
        // Its target is either a queue or an agent.
        fields.as_object_mut()?.remove("agentId");
    }
    frame["id"] = json!(number);
    Some(serde_json::from_value(frame).expect("a field of the sample has another type"))
}

pub(crate) fn client_fuzz_targets() -> Vec<FuzzTarget> {
    [batch_targets(), header_targets(), body_and_token_targets(), identifier_targets()]
        .into_iter()
        .flatten()
        .collect()
}

fn batch_targets() -> Vec<FuzzTarget> {
    let frames: Vec<ClientFrame> = (1..1_000).filter_map(sample_frame).collect();
    let batches = frames.chunks(4).map(|frames| ClientBatch { frames: frames.to_vec() });
    let batches: Vec<ClientBatch> = batches.collect();
    let as_json = |batch| serde_json::to_vec(batch).expect("cannot encode the sample as JSON");
    vec![
        new_fuzz_target(
            "client-protobuf",
            batches.iter().map(|b| b.encode_to_vec()),
            gateway::fuzz_protobuf_batch,
        ),
        new_fuzz_target("client-json", batches.iter().map(as_json), gateway::fuzz_json_batch),
        new_fuzz_target("websocket", sample_websocket_inputs(), gateway::fuzz_websocket),
    ]
}

/// The first byte controls how the input is split. Then follow frames: a whole one, fragments with
/// a ping between them, and a close frame.
fn sample_websocket_inputs() -> [Vec<u8>; 2] {
    let masked_frame = |first: u8, payload: &[u8]| {
        let mask = [1, 2, 3, 4];
        let masked = payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask);
        let head = [first, 0x80 | payload.len() as u8];
        head.into_iter().chain(mask).chain(masked).collect::<Vec<u8>>()
    };
    let unfragmented = [vec![0], masked_frame(0x82, b"hello"), masked_frame(0x88, b"")].concat();
    let fragments = [
        masked_frame(0x01, b"hel"),
        masked_frame(0x89, b"p"),
        masked_frame(0x80, b"lo"),
        masked_frame(0x8A, b""),
    ];
    [unfragmented, [vec![3], fragments.concat()].concat()]
}

fn header_targets() -> Vec<FuzzTarget> {
    let handshake = "keep-alive, Upgrade\nwebsocket\n13\ndGhlIHNhbXBsZSBub25jZQ==\n\
        frontdesk.v1.proto, frontdesk.v1.json";
    let trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    vec![
        new_fuzz_target("websocket-handshake", [handshake], gateway::fuzz_websocket_handshake),
        new_fuzz_target(
            "origin",
            [
                "https://shop.example\nhttps://shop.example",
                "https://*.a.example\nhttps://b.a.example",
            ],
            fuzz_origin_rule,
        ),
        new_fuzz_target(
            "forwarded-for",
            ["1.1.1.1, 198.51.100.9:80", "[2001:db9::5]:443\n10.0.0.2"],
            gateway::fuzz_forwarded_for,
        ),
        new_fuzz_target("authorization", ["Bearer a.b.c"], gateway::fuzz_authorization),
        new_fuzz_target(
            "cookies",
            ["a=b; frontdesk-sign-in-ticket=xyz; c=d"],
            gateway::fuzz_cookies,
        ),
        new_fuzz_target(
            "frames-query",
            ["wait=25", "wait=1&known_offers=0192f0c0-0000-7000-8000-000000000001%2C"],
            gateway::fuzz_frames_query,
        ),
        new_fuzz_target(
            "file-name",
            ["a.png", "..%2Fgr%C3%BC%C3%9Fe.txt"],
            gateway::fuzz_file_name,
        ),
        new_fuzz_target("traceparent", [trace], fuzz_traceparent),
    ]
}

/// Parses one of a site's `origins`, and checks that it allows a page of that origin.
fn fuzz_origin_rule(bytes: &[u8]) -> bool {
    let lines = std::str::from_utf8(bytes).ok().and_then(|text| text.split_once('\n'));
    let Some((Ok(rule), page)) = lines.map(|(rule, page)| (rule.parse::<OriginRule>(), page))
    else {
        return false;
    };

    let page = PageOrigin::from_header(page);
    let is_allowed = rule.allows_page(&page);
    let rule = String::from(rule);
    let page = page.to_string();
    assert_eq!(rule.parse::<OriginRule>().map(String::from).as_ref(), Ok(&rule));

    let is_expected = match rule.split_once("*.") {
        None => rule == "*" || rule == page,
        Some((scheme, domain)) => page.starts_with(scheme) && page.ends_with(&format!(".{domain}")),
    };
    assert!(is_expected || !is_allowed, "{rule:?} allows {page:?}");
    is_allowed
}

fn fuzz_traceparent(bytes: &[u8]) -> bool {
    let header_text = std::str::from_utf8(bytes).ok();
    let Some(context) = header_text.and_then(TraceContext::parse_traceparent) else { return false };
    assert_eq!(TraceContext::parse_traceparent(&context.to_string()), Some(context));
    true
}

fn body_and_token_targets() -> Vec<FuzzTarget> {
    let sign_in = SignInRequest {
        site: "demo".into(),
        email: "ada@shop.example".into(),
        password: "secret".into(),
        ..Default::default()
    };
    let sign_in = serde_json::to_vec(&sign_in).expect("cannot encode the sample as JSON");
    let claims = format!(
        r#"{{"aud":"frontdesk","exp":1800000050,"iat":1800000000,"sub":"{SAMPLE_ID}","site":"demo",
        "role":"visitor","name":"Vi","attributes":{{"plan":"gold"}}}}"#
    );

    let files: [&[u8]; 6] = [
        b"hello\n",
        b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR",
        b"RIFF\x24\0\0\0WEBPVP8 ",
        b"%PDF-1.7\n",
        b"GIF89a\x01\0\x01\0",
        b"PK\x03\x04\x14\0\0\0\0\0",
    ];

    vec![
        new_fuzz_target("sign-in-body", [sign_in], gateway::fuzz_sign_in_body),
        new_fuzz_target(
            "visitor-token-body",
            [r#"{"siteKey":"k","previousToken":""}"#],
            gateway::fuzz_visitor_token_body,
        ),
        new_fuzz_target("file-type", files, gateway::fuzz_file_type),
        new_fuzz_target("token", [gateway::sample_token()], gateway::fuzz_token),
        new_fuzz_target(
            "identity-token",
            [gateway::sample_identity_claims()],
            gateway::fuzz_identity_token,
        ),
        new_fuzz_target("token-claims", [claims], gateway::fuzz_token_claims),
        new_fuzz_target(
            "audit-page-token",
            [format!("1800000000000.{SAMPLE_ID}")],
            gateway::fuzz_audit_page_token,
        ),
    ]
}

fn identifier_targets() -> Vec<FuzzTarget> {
    vec![
        new_fuzz_target("conversation-id", [SAMPLE_ID], fuzz_text::<ConversationId>),
        new_fuzz_target("agent-id", [SAMPLE_ID], fuzz_text::<AgentId>),
        new_fuzz_target("site-id", ["demo", "acme-eu-1"], fuzz_text::<SiteId>),
        new_fuzz_target("queue-id", ["general"], fuzz_text::<QueueId>),
        new_fuzz_target("message-id", ["m1", SAMPLE_ID], fuzz_client_message_id),
        new_fuzz_target("language", ["de-AT", "gsw", "zh-Hant-TW"], fuzz_language_tag),
    ]
}

fn fuzz_client_message_id(bytes: &[u8]) -> bool {
    let id = parse_bytes::<ClientMsgId>(bytes);
    assert!(id.as_ref().is_none_or(|id| id.as_str().as_bytes() == bytes));
    id.is_some()
}

fn fuzz_language_tag(bytes: &[u8]) -> bool {
    let tag = std::str::from_utf8(bytes).ok();
    let Some(language) = tag.and_then(Language::from_tag) else { return false };
    assert_eq!(Language::from_tag(language.as_str()), Some(language));
    true
}
