//! Tests of the limits for clients and of their error messages.

use super::tests::{expect_error, send_message_request};
use crate::testing::{GatewayFixture, TestClient, hello_request};
use frontdesk_core::limits::start_throttle::{ArrivalStep, TimedRequest};
use frontdesk_proto::v1::{self, ErrorCode, client_frame::Request, server_frame::Frame};
use std::time::Duration;

#[tokio::test]
async fn connections_per_person_and_hello_time_are_limited() {
    let fixture = GatewayFixture::start_with_limit("person_connections", 1).await;
    let token = fixture.new_visitor_token();
    let _first = fixture.connect_with_json(token.clone()).await;
    assert_eq!(fixture.close_code_after_hello(token).await, Some(4100));
    let mut silent = TestClient::connect(&fixture, true).await;
    assert_eq!(silent.wait_for_close_code().await, Some(4003));
}

#[tokio::test]
async fn connections_per_site_are_limited() {
    let fixture = GatewayFixture::start_with_limit("site_connections", 2).await;
    let _first = fixture.connect_with_json(fixture.new_visitor_token()).await;
    let second = fixture.connect_with_json(fixture.new_visitor_token()).await;
    assert_eq!(fixture.close_code_after_hello(fixture.new_visitor_token()).await, Some(4100));
    drop(second);
    // The place is free as soon as the server has noticed the disconnect.
    loop {
        let mut fourth = TestClient::connect(&fixture, true).await;
        fourth.send_request(1, hello_request(fixture.new_visitor_token())).await;
        let answer = fourth.next_frame().await.and_then(|frame| frame.frame);
        if matches!(answer, Some(Frame::Welcome(_))) {
            break;
        }
    }
}

/// Sends a Hello as a new visitor, with a proxy header that names `address`.
async fn connect_from_address(
    fixture: &GatewayFixture,
    address: &str,
) -> (TestClient, Option<u16>) {
    let headers = [("x-forwarded-for", address)];
    let mut client = TestClient::connect_with_headers(fixture, true, &headers).await;
    // A refused connection may be closed before the client has read anything.
    client.send_request(1, hello_request(fixture.new_visitor_token())).await;
    let welcome =
        matches!(client.next_frame().await.and_then(|f| f.frame), Some(Frame::Welcome(_)));
    let closed = if welcome { None } else { client.wait_for_close_code().await };
    (client, closed)
}

#[tokio::test]
async fn connections_per_address_are_limited() {
    let fixture = GatewayFixture::start_with_limit("network_connections", 1).await;
    let (_first, closed) = connect_from_address(&fixture, "198.51.100.1").await;
    assert_eq!(closed, None);
    // No proxy is trusted, so both connections count for this machine.
    assert_eq!(connect_from_address(&fixture, "198.51.100.2").await.1, Some(4100));
}

#[tokio::test]
async fn trusted_proxy_header_sets_client_address() {
    let fixture = start_behind_proxy(&[("network_connections", 1)]).await;
    let (_first, closed) = connect_from_address(&fixture, "198.51.100.1").await;
    assert_eq!(closed, None);
    let (_other, closed) = connect_from_address(&fixture, "198.51.100.2, 127.0.0.2").await;
    assert_eq!(closed, None);
    let spoofed_header = "203.0.113.9, 198.51.100.1:4711";
    assert_eq!(connect_from_address(&fixture, spoofed_header).await.1, Some(4100));
}

async fn start_behind_proxy(limits: &[(&str, u64)]) -> GatewayFixture {
    GatewayFixture::start_with_settings(|settings| {
        settings.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
        for (name, amount) in limits {
            settings.limits.set_limit(name, *amount).unwrap();
        }
    })
    .await
}

#[tokio::test]
async fn addresses_of_one_ipv6_network_share_its_connections() {
    let fixture = start_behind_proxy(&[("network_connections", 1)]).await;
    let (_first, closed) = connect_from_address(&fixture, "2001:db8::1").await;
    assert_eq!(closed, None);
    assert_eq!(connect_from_address(&fixture, "2001:db8::2").await.1, Some(4100));
    assert_eq!(connect_from_address(&fixture, "2001:db8:0:1::1").await.1, None);
}

#[tokio::test]
async fn flood_of_new_connections_leaves_the_shared_rate_to_other_networks() {
    let fixture = start_behind_proxy(&[
        ("network_new_connections_per_second", 1),
        ("process_new_connections_per_second", 2),
    ])
    .await;
    let mut rejected = 0;
    while rejected < 20 {
        let (_, closed) = connect_from_address(&fixture, "198.51.100.1").await;
        rejected += u32::from(closed == Some(4101));
    }
    assert_eq!(connect_from_address(&fixture, "198.51.100.2").await.1, None);
}

#[tokio::test]
async fn stored_bytes_are_limited_by_network_and_reading_goes_on() {
    let fixture = GatewayFixture::start_with_limit("network_message_bytes_per_hour", 30_000).await;
    let text = "x".repeat(20_000);
    for is_first_visitor in [true, false] {
        let token = fixture.new_visitor_token();
        let mut client = fixture.connect(token).await;
        let id = client.start_conversation().await;
        let answer = client.send_and_wait(send_message_request(&id, "m", &text)).await;
        if is_first_visitor {
            assert!(matches!(answer, Frame::Sent(_)), "{answer:?}");
            continue;
        }
        assert_eq!(expect_error(answer).0, ErrorCode::RateLimited);
        let read = v1::GetHistory { conversation_id: id, ..Default::default() };
        let answer = client.send_and_wait(Request::GetHistory(read)).await;
        assert!(!matches!(answer, Frame::Error(_)), "{answer:?}");
    }
}

#[tokio::test]
async fn requests_in_the_batch_of_the_hello_draw_on_the_budgets() {
    let fixture = GatewayFixture::start_with_limit("person_message_bytes_per_hour", 0).await;
    let mut client = TestClient::connect(&fixture, true).await;
    let frames =
        [(1, hello_request(fixture.new_visitor_token())), (2, Request::Start(Default::default()))]
            .map(|(id, request)| v1::ClientFrame { id, request: Some(request) });
    client.send_batch(&v1::ClientBatch { frames: frames.into() }).await;
    assert_eq!(expect_error(client.wait_for_answer(2).await).0, ErrorCode::RateLimited);
}

#[tokio::test]
async fn silent_client_is_disconnected_after_two_ping_intervals() {
    let fixture = GatewayFixture::start_with_settings(|s| s.ping_interval_seconds = 3).await;
    let mut client = fixture.connect_with_json(fixture.new_visitor_token()).await;
    let ping = client.next_frame().await.and_then(|f| f.frame);
    assert!(matches!(ping, Some(Frame::Ping(_))), "{ping:?}");
    assert_eq!(client.wait_for_close_code().await, Some(4002));
}

#[tokio::test]
async fn connection_ends_when_token_expires() {
    let fixture = GatewayFixture::start().await;
    let lifetime = frontdesk_core::time::Millis::from_secs(5);
    let role = frontdesk_core::principal::UserRole::Visitor;
    let token = fixture.token_with_lifetime(role, uuid::Uuid::now_v7(), lifetime);
    let mut client = fixture.connect(token).await;
    assert_eq!(client.wait_for_close_code().await, Some(4201));
}

/// Reports messages that take twice the allowed time, until `is_reached` returns true.
async fn report_late_messages(fixture: &GatewayFixture, is_reached: impl Fn() -> bool) {
    let overload = &fixture.gateway.shared.overload;
    let reporting = async {
        while !is_reached() {
            overload.record_delay(TimedRequest::Message, Duration::from_millis(200));
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), reporting).await.unwrap();
}

#[tokio::test]
async fn late_messages_drop_typing_but_not_its_end_or_a_read_mark() {
    let fixture = GatewayFixture::start().await;
    let mut client = fixture.connect(fixture.new_visitor_token()).await;
    let id = client.start_conversation().await;
    let typing = |typing| {
        Request::Typing(v1::Typing { conversation_id: id.clone(), typing, ..Default::default() })
    };
    let mark = Request::MarkRead(v1::MarkRead { conversation_id: id.clone(), seq: 1 });

    for (request, commands) in [(typing(true), 0), (typing(false), 1), (mark, 1)] {
        report_late_messages(&fixture, || fixture.gateway.shared.overload.must_shed_hints()).await;
        let earlier_commands = fixture.calls.count("submit_command");

        assert!(matches!(client.send_and_wait(request).await, Frame::Done(_)));

        assert_eq!(fixture.calls.count("submit_command"), earlier_commands + commands);
    }
}

#[tokio::test]
async fn start_while_messages_stay_late_is_taken_and_slows_down_offers() {
    let fixture = GatewayFixture::start().await;
    let mut first_visitor = fixture.connect(fixture.new_visitor_token()).await;
    let mut later_visitor = fixture.connect(fixture.new_visitor_token()).await;
    first_visitor.start_conversation().await;
    assert_eq!(fixture.calls.count("slow_down_offers"), 0);

    // Each site has its own turn, so this one shows the step without taking the visitor's.
    let other_site = "other".parse().unwrap();
    let overload = &fixture.gateway.shared.overload;
    report_late_messages(&fixture, || overload.take_turn_to_slow_offers(&other_site)).await;
    let starting = later_visitor.start_conversation();
    let is_reported = || fixture.calls.count("slow_down_offers") == 1;

    tokio::join!(starting, report_late_messages(&fixture, is_reported));
}

async fn use_up_room_for_starts(fixture: &GatewayFixture) {
    let overload = &fixture.gateway.shared.overload;
    let site = "demo".parse().unwrap();
    while overload.check_capacity(&site, ArrivalStep::Start).is_ok() {
        overload.record_delay(TimedRequest::AcceptOffer, Duration::from_secs(3_600));
        (0..100).for_each(|_| overload.count_start(&site));
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    (0..100).for_each(|_| overload.count_start(&site));
}

#[tokio::test]
async fn retries_of_a_waiting_visitor_call_no_other_role() {
    let fixture = GatewayFixture::start().await;

    // A free start may come up between two retries.
    for _ in 0..10 {
        let mut client = fixture.connect(fixture.new_visitor_token()).await;
        let conversation_id = uuid::Uuid::now_v7().to_string();
        let start = v1::StartConversation { conversation_id, ..Default::default() };
        let earlier_lookups = fixture.calls.count("read_conversation_summary");
        let mut rejections = 0;
        for _ in 0..3 {
            use_up_room_for_starts(&fixture).await;
            let answer = client.send_and_wait(Request::Start(start.clone())).await;
            rejections += u32::from(matches!(answer, Frame::Error(e) if e.reason == "overloaded"));
        }

        if rejections == 3 {
            let lookups = fixture.calls.count("read_conversation_summary") - earlier_lookups;
            return assert_eq!(lookups, 1);
        }
    }
    panic!("nobody was turned away three times");
}

#[tokio::test]
async fn slow_routing_stops_new_chats_but_not_running_ones() {
    let fixture = GatewayFixture::start().await;
    let token = fixture.new_visitor_token();
    let id = fixture.connect(token.clone()).await.start_conversation().await;
    let overload = &fixture.gateway.shared.overload;
    let site = "demo".parse().unwrap();
    use_up_room_for_starts(&fixture).await;

    let mut client = fixture.connect(token).await;
    let sent = client.send_and_wait(send_message_request(&id, "m1", "x")).await;
    assert!(matches!(sent, Frame::Sent(_)));

    // A free start may have come up meanwhile.
    for _ in 0..4 {
        (0..100).for_each(|_| overload.count_start(&site));
        let again = v1::StartConversation { conversation_id: id.clone(), ..Default::default() };
        assert!(matches!(
            client.send_and_wait(Request::Start(again)).await,
            Frame::Conversation(_)
        ));
        if let Frame::Error(error) = client.send_and_wait(Request::Start(Default::default())).await
        {
            return assert!(
                error.reason == "overloaded" && error.retry_after.unwrap().seconds >= 4
            );
        }
    }
    panic!("nobody was turned away");
}
