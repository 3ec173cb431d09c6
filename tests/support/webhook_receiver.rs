//! A real HTTP receiver of webhooks. It records every request, and the test decides the answers.

use crate::deadline::wait_until;
use crate::gateway::TestGateway;
use axum::Router;
use axum::extract::State;
use bytes::Bytes;
use frontdesk_client::verify_webhook;
use frontdesk_proto::v1::{Event, WebhookPayload};
use http::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

#[derive(Debug, Clone)]
pub struct ReceivedWebhook {
    pub headers: HeaderMap,
    pub body: Bytes,
    pub payload: WebhookPayload,
    /// The answer to it.
    pub status: StatusCode,
}

impl ReceivedWebhook {
    pub fn id(&self) -> &str {
        self.headers["webhook-id"].to_str().expect("the id is not text")
    }

    pub fn is_signed_with(&self, secret: &str) -> bool {
        verify_webhook(secret, &self.headers, &self.body).is_ok()
    }
}

type ChooseStatus = Box<dyn Fn(&WebhookPayload) -> StatusCode + Send>;

struct ReceiverState {
    requests: Mutex<Vec<ReceivedWebhook>>,
    choose_status: Mutex<ChooseStatus>,
    answer_delay: Duration,
}

/// Stopped when dropped.
pub struct WebhookReceiver {
    url: String,
    state: Arc<ReceiverState>,
    server: JoinHandle<std::io::Result<()>>,
}

impl WebhookReceiver {
    /// Accepts every request, after the delay.
    pub async fn start(answer_delay: Duration) -> Self {
        let choose_status: ChooseStatus = Box::new(|_| StatusCode::NO_CONTENT);
        let requests = Mutex::default();
        let choose_status = Mutex::new(choose_status);
        let state = Arc::new(ReceiverState { requests, choose_status, answer_delay });
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("cannot listen");
        let url = format!("http://{}", listener.local_addr().expect("the socket has no address"));
        let router = Router::new().fallback(receive_request).with_state(state.clone());
        Self { url, state, server: tokio::spawn(axum::serve(listener, router).into_future()) }
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    pub fn answer_with(&self, choose: impl Fn(&WebhookPayload) -> StatusCode + Send + 'static) {
        *self.state.choose_status.lock() = Box::new(choose);
    }

    pub fn request_count(&self) -> usize {
        self.state.requests.lock().len()
    }

    /// In the order of their arrival, also those that were refused.
    pub fn requests(&self) -> Vec<ReceivedWebhook> {
        self.state.requests.lock().clone()
    }

    /// The events of a conversation that were answered with 2xx, with repeats.
    pub fn accepted_events(&self, conversation: &str) -> Vec<Event> {
        let requests = self.state.requests.lock();
        let accepted = requests.iter().filter(|request| {
            request.status.is_success() && request.payload.conversation_id == conversation
        });
        accepted.filter_map(|request| request.payload.data.clone()).collect()
    }

    /// Waits until it has accepted the event `seq`, and returns `accepted_events`.
    pub async fn wait_for_event(&self, conversation: &str, seq: u32) -> Vec<Event> {
        wait_until(format!("the receiver accepts event {seq} of {conversation}"), || async move {
            let events = self.accepted_events(conversation);
            events.iter().any(|event| event.seq == seq).then_some(events)
        })
        .await
    }
}

impl Drop for WebhookReceiver {
    fn drop(&mut self) {
        self.server.abort();
    }
}

async fn receive_request(
    State(state): State<Arc<ReceiverState>>,
    headers: HeaderMap,
    body: Bytes,
) -> StatusCode {
    let payload = serde_json::from_slice(&body).expect("the body is not a WebhookPayload");
    let status = state.choose_status.lock()(&payload);
    state.requests.lock().push(ReceivedWebhook { headers, body, payload, status });
    tokio::time::sleep(state.answer_delay).await;
    status
}

/// Adds or changes a webhook, and returns a new secret. `fields` are YAML, such as `url: …`.
pub fn add_webhook(gateway: &TestGateway, name: &str, fields: &str) -> String {
    gateway.apply_document(&format!("webhooks: [{{ name: {name}, {fields} }}]"));
    gateway.run_ctl(&["webhooks", "create-secret", name]).trim().to_owned()
}
