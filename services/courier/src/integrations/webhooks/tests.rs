//! Tests the sender against sockets that misbehave, and against addresses that it must refuse.

use crate::shared::signed_requests::{DeliveryError, WebhookRequest, WebhookSender};
use crate::shared::store::CourierTestStore;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::integrations::webhooks::{EncryptedWebhookKey, WebhookConfig};
use frontdesk_runtime::clock::SystemClock;
use frontdesk_runtime::outbound::{
    OutboundClient, OutboundError, OutboundPurpose, PrivateEndpoint,
};
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

const LOOPBACK: &[&str] = &["127.0.0.0/8"];

async fn send_test(url: &str, allowed: &[&str], proxy: Option<&str>) -> Result<(), DeliveryError> {
    let open_range = |range: &&str| PrivateEndpoint {
        host: range.parse().unwrap(),
        port: 0,
        purposes: vec![OutboundPurpose::Webhooks],
        site: None,
    };
    let endpoints = allowed.iter().map(open_range).collect();
    let store = CourierTestStore::on_sqlite(&[]).await;
    let client = OutboundClient::new(endpoints, proxy).unwrap();
    let sender = WebhookSender::new(client, (**store).clone(), Arc::new(SystemClock));
    let mut webhook: WebhookConfig =
        serde_json::from_value(serde_json::json!({ "name": "crm", "url": url })).unwrap();
    let key = EncryptedWebhookKey(store.encrypt_secret("webhook crm", b"key"));
    webhook.secrets.rotate(key, Timestamp::ZERO, Timestamp::ZERO);
    let site = "demo".parse().unwrap();
    sender.send(&site, &webhook, WebhookRequest::test(&site, Timestamp::ZERO)).await
}

async fn listen() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    (listener, port)
}

/// Returns the first line of the request, and the open connection.
async fn answer_once(listener: &TcpListener, answer: &str) -> (String, BufReader<TcpStream>) {
    let mut stream = BufReader::new(listener.accept().await.unwrap().0);
    let mut request_line = String::new();
    stream.read_line(&mut request_line).await.unwrap();
    stream.write_all(answer.as_bytes()).await.unwrap();
    (request_line, stream)
}

#[tokio::test]
async fn private_addresses_are_rejected_in_every_spelling() {
    let (_listener, port) = listen().await;
    for host in ["127.0.0.1", "localhost", "0x7f.1", "2130706433", "[::ffff:7f00:1]", "0.0.0.0"] {
        let result = send_test(&format!("http://{host}:{port}"), &["10.0.0.0/8"], None).await;
        assert_eq!(result, Err(OutboundError::RejectedAddress.into()), "{host}");
    }
}

#[tokio::test]
async fn redirect_is_a_failure() {
    let (listener, port) = listen().await;
    let url = format!("http://localhost:{port}");
    let redirect = "HTTP/1.1 307 Moved\r\nlocation: /other\r\ncontent-length: 0\r\n\r\n";
    let (result, _) =
        tokio::join!(send_test(&url, LOOPBACK, None), answer_once(&listener, redirect));
    assert_eq!(result, Err(OutboundError::Status(307).into()));
}

#[tokio::test(start_paused = true)]
async fn silent_receiver_times_out() {
    let (_listener, port) = listen().await;
    let started_at = tokio::time::Instant::now();
    let result = send_test(&format!("http://127.0.0.1:{port}"), LOOPBACK, None).await;
    assert_eq!((result, started_at.elapsed().as_secs()), (Err(OutboundError::TimedOut.into()), 10));
}

#[tokio::test]
async fn long_answer_is_not_read_to_its_end() {
    let (listener, port) = listen().await;
    let flood = async {
        let (_, mut stream) = answer_once(&listener, "HTTP/1.1 200 OK\r\n\r\n").await;
        tokio::io::copy(&mut tokio::io::repeat(0).take(1 << 27), &mut stream).await
    };
    let url = format!("http://127.0.0.1:{port}");
    let (result, copied) = tokio::join!(send_test(&url, LOOPBACK, None), flood);
    assert_eq!(result, Ok(()));
    assert!(copied.is_err());
}

#[tokio::test]
async fn error_of_a_connection_does_not_repeat_the_url() {
    let (listener, port) = listen().await;
    let url = format!("http://127.0.0.1:{port}/confidential");
    let close = async { drop(answer_once(&listener, "").await) };
    let (result, ()) = tokio::join!(send_test(&url, LOOPBACK, None), close);
    let error = result.unwrap_err().to_string();
    assert!(error.starts_with("cannot reach") && !error.contains("confidential"), "{error}");
}

#[tokio::test]
async fn configured_proxy_gets_the_request() {
    let (listener, port) = listen().await;
    let proxy = format!("http://localhost:{port}");
    let (result, (request_line, _)) = tokio::join!(
        send_test("http://crm.invalid/hook", &[], Some(&proxy)),
        answer_once(&listener, "HTTP/1.1 204 No Content\r\n\r\n")
    );
    assert_eq!((result, request_line.trim()), (Ok(()), "POST http://crm.invalid/hook HTTP/1.1"));
    let private = send_test("http://10.0.0.1", &[], Some(&proxy)).await;
    assert_eq!(private, Err(OutboundError::RejectedAddress.into()));
    assert!(OutboundClient::new(Vec::new(), Some("socks5://a")).is_err());
}
