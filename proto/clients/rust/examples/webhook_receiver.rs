//! Receives a webhook, and prints the text of each message.

use axum::http::{HeaderMap, StatusCode};
use frontdesk_client::{v1::event::Body, verify_webhook};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let secret = std::env::var("WEBHOOK_SECRET")?;
    let receive = move |headers: HeaderMap, body: axum::body::Bytes| async move {
        let Ok(payload) = verify_webhook(&secret, &headers, &body) else {
            return StatusCode::UNAUTHORIZED;
        };
        if let Some(Body::Message(message)) = payload.data.and_then(|event| event.body) {
            println!("{}: {}", payload.conversation_id, message.text);
        }
        StatusCode::NO_CONTENT
    };
    let port = std::env::var("PORT").map_or(Ok(3000), |port| port.parse::<u16>())?;
    let listener = tokio::net::TcpListener::bind(("127.0.0.1", port)).await?;
    println!("Listening on http://{}", listener.local_addr()?);
    Ok(axum::serve(listener, axum::Router::new().route("/", axum::routing::post(receive))).await?)
}
