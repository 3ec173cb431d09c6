//! Tests when requests of `POST /v1/frames` end, and what they leave behind.

use crate::admission::peer_address::PeerAddress;
use crate::live::connection_table::POLLER_LINGER;
use crate::testing::{GatewayFixture, test_principal};
use axum::body::Body;
use axum::http::Request;
use axum::response::Response;
use frontdesk_conversation::Command;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_fakes::test_agent_id;
use frontdesk_proto::v1::{self, server_frame::Frame};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tonic::codegen::Service as _;
use uuid::Uuid;

const POLL: &str = "?wait=25";
const POLL_TIME: Duration = Duration::from_secs(25);
const SECOND: Duration = Duration::from_secs(1);

async fn post_frames(
    fixture: &GatewayFixture,
    query: &str,
    accept: &str,
    frames: Value,
) -> Response {
    let request = Request::post(format!("/v1/frames{query}"))
        .header("accept", accept)
        .extension(PeerAddress::default())
        .body(Body::from(json!({ "frames": frames }).to_string()));
    fixture.http_router().call(request.unwrap()).await.unwrap()
}

async fn read_frames(response: Response) -> Vec<Frame> {
    let body = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
    let lines = std::str::from_utf8(&body).unwrap().lines().filter(|line| !line.is_empty());
    let parse = |line: &str| -> v1::ServerBatch {
        serde_json::from_str(line.trim_start_matches("data: ")).unwrap()
    };
    lines.flat_map(|line| parse(line).frames).filter_map(|frame| frame.frame).collect()
}

/// The frames of a whole request, and its duration.
async fn exchange(fixture: &GatewayFixture, query: &str, frames: Value) -> (Vec<Frame>, Duration) {
    let started_at = Instant::now();
    (read_frames(post_frames(fixture, query, "*/*", frames).await).await, started_at.elapsed())
}

fn hello(token: &str, cursors: &[(ConversationId, u32)]) -> Value {
    let cursors = cursors.iter().map(|(id, seq)| json!({ "conversationId": id, "seq": seq }));
    json!({ "id": 1, "hello": { "token": token, "resumeCursors": cursors.collect::<Vec<_>>() } })
}

/// The visitor's token, and a waiting conversation with two events.
fn start_chat(fixture: &GatewayFixture) -> (String, ConversationId) {
    let visitor = test_principal(UserRole::Visitor, Uuid::now_v7());
    let id = fixture.sessions.start_conversation(&visitor);
    (fixture.token_for(UserRole::Visitor, visitor.id), id)
}

fn send(id: ConversationId, client_msg_id: &str, text: &str) -> Value {
    json!({ "id": 2, "send": { "conversationId": id, "clientMsgId": client_msg_id, "text": text } })
}

#[tokio::test(start_paused = true)]
async fn poll_ends_with_the_first_news_or_after_its_wait() {
    let fixture = GatewayFixture::start_with_settings(|s| s.ping_interval_seconds = 1).await;
    let (token, id) = start_chat(&fixture);
    let (frames, duration) = exchange(&fixture, POLL, json!([hello(&token, &[(id, 2)])])).await;
    assert!(matches!(frames[..], [Frame::Welcome(_)]), "{frames:?}");
    assert_eq!(duration, POLL_TIME);

    let polling = exchange(&fixture, POLL, json!([hello(&token, &[(id, 2)])]));
    let sending = async {
        sleep(3 * SECOND).await;
        exchange(&fixture, "", json!([hello(&token, &[]), send(id, "m", "hi")])).await.0
    };
    let ((frames, duration), replies) = tokio::join!(polling, sending);
    assert!(matches!(replies[..], [Frame::Welcome(_), Frame::Sent(_)]), "{replies:?}");
    assert!(matches!(frames[..], [Frame::Welcome(_), Frame::Event(_)]), "{frames:?}");
    assert!(duration < 4 * SECOND);
}

#[tokio::test(start_paused = true)]
async fn plain_request_brings_missed_events_of_any_size() {
    let fixture = GatewayFixture::start().await;
    let (token, id) = start_chat(&fixture);
    for n in 0..10 {
        let message = send(id, &n.to_string(), &"x".repeat(30_000));
        exchange(&fixture, "", json!([hello(&token, &[]), message])).await;
    }
    let (frames, _) = exchange(&fixture, "", json!([hello(&token, &[(id, 0)])])).await;
    assert_eq!(frames.iter().filter(|frame| matches!(frame, Frame::Event(_))).count(), 12);
}

#[tokio::test(start_paused = true)]
async fn stream_has_pings_and_asks_for_a_reconnect_after_five_minutes() {
    let fixture = GatewayFixture::start().await;
    let started_at = Instant::now();
    let frames = json!([hello(&fixture.new_visitor_token(), &[])]);
    let frames = read_frames(post_frames(&fixture, "", "text/event-stream", frames).await).await;
    assert_eq!(started_at.elapsed().as_secs(), 305);
    let count = |is_wanted: fn(&Frame) -> bool| frames.iter().filter(|f| is_wanted(f)).count();
    assert_eq!(count(|frame| matches!(frame, Frame::Ping(_))), 12);
    assert_eq!(count(|frame| matches!(frame, Frame::Reconnect(_))), 1);
    assert_eq!(frames.len(), 14, "{frames:?}");
}

#[tokio::test(start_paused = true)]
async fn visitor_stays_between_polls_and_leaves_after_the_last() {
    let fixture = GatewayFixture::start().await;
    let (token, id) = start_chat(&fixture);
    for _ in 0..3 {
        drop(post_frames(&fixture, POLL, "*/*", json!([hello(&token, &[(id, 2)])])).await);
        sleep(POLLER_LINGER - SECOND).await;
        assert!(fixture.gateway.shared.live.connection_table.outboxes().is_empty());
        assert_eq!(fixture.sessions.attached_gateway_count(id), 1);
    }
    sleep(2 * SECOND).await;
    assert_eq!(fixture.sessions.attached_gateway_count(id), 0);
}

#[tokio::test(start_paused = true)]
async fn only_the_first_poll_of_an_agent_reaches_presence() {
    let fixture = GatewayFixture::start().await;
    let frames = json!([hello(&fixture.agent_token(), &[])]);
    let changes = || fixture.calls.count("propose_action");
    exchange(&fixture, "", frames.clone()).await;
    sleep(SECOND).await;
    assert_eq!(changes(), 0);
    for query in [POLL, "", POLL, POLL] {
        exchange(&fixture, query, frames.clone()).await;
        sleep(POLLER_LINGER / 4).await;
        assert_eq!((changes(), fixture.presence.connection_count()), (1, 1));
    }
    sleep(POLLER_LINGER).await;
    assert_eq!((changes(), fixture.presence.connection_count()), (2, 0));
}

#[tokio::test(start_paused = true)]
async fn agent_misses_no_offer_between_polls_and_known_ones_end_no_poll() {
    let fixture = GatewayFixture::start().await;
    let (_, id) = start_chat(&fixture);
    let offer = fixture.sessions.offer_to_agent(id, test_agent_id());
    let frames = json!([hello(&fixture.agent_token(), &[])]);
    let (pushed, _) = exchange(&fixture, POLL, frames.clone()).await;
    assert!(matches!(pushed[..], [Frame::Welcome(_), Frame::Offer(_)]), "{pushed:?}");
    let query = format!("{POLL}&known_offers={offer}");
    assert_eq!(exchange(&fixture, &query, frames.clone()).await.1, POLL_TIME);

    let accept = Command::Accept { offer, agent: test_agent_id() };
    fixture.sessions.apply_command(id, &Origin::System, &accept).unwrap();
    let (pushed, _) = exchange(&fixture, &query, frames).await;
    assert!(pushed.iter().any(|frame| matches!(frame, Frame::OfferRemoved(_))), "{pushed:?}");
    assert!(pushed.iter().any(|frame| matches!(frame, Frame::Event(_))), "{pushed:?}");
}

#[tokio::test(start_paused = true)]
async fn polls_of_a_supervisor_are_audited_once() {
    let fixture = GatewayFixture::start().await;
    let (_, id) = start_chat(&fixture);
    for _ in 0..3 {
        exchange(&fixture, POLL, json!([hello(&fixture.supervisor_token(), &[(id, 0)])])).await;
    }
    assert_eq!(fixture.desk.audit_entries().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn short_requests_count_for_their_person_and_not_as_connections() {
    let fixture = GatewayFixture::start_with_limit("network_new_connections_per_second", 0).await;
    let frames = json!([hello(&fixture.new_visitor_token(), &[])]);
    let mut welcomes = 0;
    for _ in 0..100 {
        match &exchange(&fixture, "", frames.clone()).await.0[0] {
            Frame::Welcome(_) => welcomes += 1,
            Frame::Error(error) => assert_eq!(error.code(), v1::ErrorCode::RateLimited),
            other => panic!("{other:?}"),
        }
    }
    assert_eq!(welcomes, 60, "30 a second, for two seconds at once");
    let other = json!([hello(&fixture.new_visitor_token(), &[])]);
    assert!(matches!(exchange(&fixture, POLL, other.clone()).await.0[..], [Frame::Welcome(_)]));
    let rejected = read_frames(post_frames(&fixture, "", "text/event-stream", other).await).await;
    assert!(matches!(&rejected[..], [Frame::ConnectionClosing(closing)] if closing.code == 4101));
}

#[tokio::test(start_paused = true)]
async fn draining_ends_polls_and_rejects_requests() {
    let fixture = GatewayFixture::start().await;
    let frames = json!([hello(&fixture.new_visitor_token(), &[])]);
    let poll = post_frames(&fixture, POLL, "*/*", frames.clone()).await;
    let (pushed, ()) = tokio::join!(
        read_frames(poll),
        crate::live::open_connections::drain::drain_clients(&fixture.gateway.shared.live)
    );
    assert!(matches!(pushed[..], [Frame::Welcome(_), Frame::Reconnect(_)]), "{pushed:?}");
    let rejection = post_frames(&fixture, "", "*/*", frames).await;
    assert_eq!(rejection.headers()["connection"], "close");
    let rejected = read_frames(rejection).await;
    assert!(matches!(&rejected[..], [Frame::ConnectionClosing(closing)] if closing.code == 4000));
}
