//! Tests of the limits for sockets, HTTP requests and their bodies, over real sockets.

use crate::testing::{GatewayFixture, with_token};
use frontdesk_proto::client_errors::grpc_retry_delay;
use frontdesk_proto::v1::auth_service_client::AuthServiceClient;
use frontdesk_proto::v1::configuration_service_client::ConfigurationServiceClient;
use frontdesk_proto::v1::{ApplyConfigurationRequest, SignInRequest};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tonic::Code;

const LIVENESS_REQUEST: &str = "GET /livez HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

/// Connects from the address 127.0.0.`host` and sends the bytes.
async fn send_from(fixture: &GatewayFixture, host: u8, bytes: impl AsRef<[u8]>) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, host], 0).into()).unwrap();
    let mut stream = socket.connect(fixture.gateway.local_addr()).await.unwrap();
    // A refused socket may be closed already.
    let _ = stream.write_all(bytes.as_ref()).await;
    stream
}

/// Everything that the gateway sends until it closes the socket.
async fn read_until_closed(mut stream: TcpStream) -> String {
    let mut answer = Vec::new();
    let reading = tokio::time::timeout(Duration::from_secs(30), stream.read_to_end(&mut answer));
    let _ = reading.await.expect("the gateway keeps the socket open");
    String::from_utf8_lossy(&answer).into_owned()
}

async fn check_liveness_from(fixture: &GatewayFixture, host: u8) -> String {
    read_until_closed(send_from(fixture, host, LIVENESS_REQUEST).await).await
}

fn encode_http2_frame(kind: u8, flags: u8, stream: u32, payload: &[u8]) -> Vec<u8> {
    let length = (payload.len() as u32).to_be_bytes();
    [&length[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat()
}

/// The preface of HTTP/2 with this window, and `GET /missing` on so many streams.
fn encode_http2_requests(window: u32, count: u32) -> Vec<u8> {
    let mut bytes = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec();
    bytes.extend(encode_http2_frame(4, 0, 0, &[&[0, 4], &window.to_be_bytes()[..]].concat()));
    for number in 0..count {
        let headers = b"\x82\x86\x04\x08/missing\x01\x01a";
        bytes.extend(encode_http2_frame(1, 0x5, 2 * number + 1, headers));
    }
    bytes
}

#[tokio::test]
async fn sockets_are_limited_by_network_except_for_trusted_proxies() {
    let fixture = GatewayFixture::start_with_settings(|settings| {
        settings.limits.set_limit("network_sockets", 1).unwrap();
        settings.trusted_proxies = vec!["127.0.0.3".parse().unwrap()];
    })
    .await;
    let _held = [send_from(&fixture, 1, "").await, send_from(&fixture, 3, "").await];
    assert_eq!(check_liveness_from(&fixture, 1).await, "");
    assert!(check_liveness_from(&fixture, 2).await.starts_with("HTTP/1.1 200"));
    assert!(check_liveness_from(&fixture, 3).await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn rejected_requests_say_when_to_try_again() {
    let fixture = GatewayFixture::start_with_limit("network_http_requests_per_second", 0).await;
    let answer = check_liveness_from(&fixture, 1).await;
    assert!(answer.starts_with("HTTP/1.1 429") && answer.contains("retry-after: 5"), "{answer}");
    let mut client = AuthServiceClient::new(fixture.connect_grpc().await);
    let status = client.sign_in(SignInRequest::default()).await.unwrap_err();
    assert_eq!(status.code(), Code::ResourceExhausted);
    assert_eq!(grpc_retry_delay(&status), Some(Duration::from_secs(5)));
}

#[tokio::test]
async fn socket_with_a_flood_of_rejected_streams_is_closed() {
    let fixture = GatewayFixture::start_with_limit("network_http_requests_per_second", 0).await;
    read_until_closed(send_from(&fixture, 1, encode_http2_requests(65_535, 100)).await).await;
}

#[tokio::test]
async fn answers_that_the_client_does_not_accept_count_as_open_requests() {
    let fixture = GatewayFixture::start_with_limit("network_open_http_requests", 2).await;
    let mut stalled = send_from(&fixture, 1, encode_http2_requests(1, 2)).await;
    // Each answer sends the one byte that the window allows.
    let mut data_frames = 0;
    while data_frames < 2 {
        let mut header = [0; 9];
        stalled.read_exact(&mut header).await.unwrap();
        let length = usize::from(u16::from_be_bytes([header[1], header[2]]));
        stalled.read_exact(&mut vec![0; length]).await.unwrap();
        data_frames += u32::from(header[3] == 0);
    }
    assert!(check_liveness_from(&fixture, 1).await.starts_with("HTTP/1.1 429"));
    assert!(check_liveness_from(&fixture, 2).await.starts_with("HTTP/1.1 200"));
    drop(stalled);
    while !check_liveness_from(&fixture, 1).await.starts_with("HTTP/1.1 200") {}
}

#[tokio::test]
async fn large_request_bodies_draw_on_a_budget() {
    let fixture = GatewayFixture::start_with_limit("network_incoming_bytes", 128 * 1024).await;
    let mut client = ConfigurationServiceClient::new(fixture.connect_grpc().await);
    for (kib, is_over_budget) in [(100, false), (1_000, true)] {
        let document = "x".repeat(kib * 1024);
        let request = ApplyConfigurationRequest { document, ..Default::default() };
        let request = with_token(&fixture.supervisor_token(), request);
        let code = client.apply_configuration(request).await.err().map(|status| status.code());
        assert_eq!(code == Some(Code::ResourceExhausted), is_over_budget, "{code:?}");
    }
}

#[tokio::test]
async fn unfinished_batches_draw_on_a_budget() {
    let fixture = GatewayFixture::start_with_limit("network_incoming_bytes", 0).await;
    let upgrade = "GET /v1/ws HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\
                   Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\
                   Sec-WebSocket-Protocol: frontdesk.v1.json\r\n\r\n";
    let half_a_frame = [&[0x81, 0xFE, 0xFF, 0xFF], &[0; 30_000][..]].concat();
    let bytes = [upgrade.as_bytes(), &half_a_frame].concat();
    let answer = read_until_closed(send_from(&fixture, 1, bytes).await).await;
    assert!(answer.contains("limit network_incoming_bytes reached, try again in 5 s"), "{answer}");
}
