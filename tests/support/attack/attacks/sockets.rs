//! Attacks without a token. They aim at the sockets and handshakes that all clients share.

use crate::attack::clients::Rejection;
use crate::attack::suite::{Attacker, Pace};
use tokio::io::AsyncWriteExt as _;

/// Sends the headers of a request and half of its body, then nothing.
pub(super) async fn send_half_bodies(attacker: &Attacker) -> Result<(), Rejection> {
    let send_half_body = async |number: usize| {
        let path = ["/v1/auth:issueVisitorToken", "/v1/auth:signIn"][number % 2];
        let request = format!(
            "POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n\
             content-length: 32000\r\n\r\n{}",
            " ".repeat(16_000)
        );
        let mut socket = attacker.client.open_socket().await?;
        socket.write_all(request.as_bytes()).await?;
        attacker.hold_open(socket);
        Ok(())
    };
    attacker.repeat(Pace { at_once: 100, per_second: 100 }, send_half_body).await
}

/// Sends nearly the longest headers that are allowed, and never their end.
pub(super) async fn send_endless_headers(attacker: &Attacker) -> Result<(), Rejection> {
    let headers = format!("GET / HTTP/1.1\r\nx-padding: {}", "a".repeat(60_000));
    let send_headers = async |_| {
        let mut socket = attacker.client.open_socket().await?;
        socket.write_all(headers.as_bytes()).await?;
        attacker.hold_open(socket);
        Ok(())
    };
    attacker.repeat(Pace { at_once: 100, per_second: 300 }, send_headers).await
}

/// Opens gRPC streams of the live protocol, and resets each as soon as the server has taken it.
pub(super) async fn open_and_reset_streams(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let open_and_reset = async |_| {
        let request = client.build_grpc_request("ChatService/Chat", "");
        let (response, mut stream) = client.begin_request(request).await?;
        let response = response.await?;
        stream.send_reset(h2::Reason::CANCEL);
        match response.status() {
            status if status.is_success() => Ok(()),
            status => Err(Rejection::Http(status, String::new())),
        }
    };
    attacker.repeat(Pace { at_once: 100, per_second: 2_700 }, open_and_reset).await
}
