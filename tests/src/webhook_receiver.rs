//! A real HTTP receiver of webhooks. It records every request, and the test decides the answers.

use crate::deadline::{wait_until, with_step_timeout};
use crate::server::TestServer;
use axum::Router;
use axum::extract::State;
use bytes::Bytes;
use frontdesk_client::{AdminClient, connect_admin_client, verify_webhook};
use frontdesk_proto::v1::{
    ApplyConfigurationRequest, CreateWebhookSecretRequest, Cursor, Event,
    FollowConversationRequest, GetConversationRequest, WebhookPayload,
};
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
        let (requests, choose_status) = (Mutex::default(), Mutex::new(choose_status));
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

/// Applies a document, which must have no problems.
pub async fn apply_document(admin: &mut AdminClient, document: &str) {
    let request = ApplyConfigurationRequest { document: document.into(), ..Default::default() };
    let answer = admin.apply_configuration(request).await.expect("cannot apply the document");
    assert_eq!(answer.into_inner().problems, []);
}

/// Adds or changes a webhook, and returns a new secret. `fields` are YAML, such as `url: …`.
pub async fn add_webhook(admin: &mut AdminClient, name: &str, fields: &str) -> String {
    apply_document(admin, &format!("webhooks: [{{ name: {name}, {fields} }}]")).await;
    let request = CreateWebhookSecretRequest { name: name.into(), expire_previous_in: None };
    admin.create_webhook_secret(request).await.expect("cannot create a secret").into_inner().secret
}

/// Signs in as the first supervisor.
pub async fn connect_supervisor(server: &TestServer) -> AdminClient {
    let token = server.sign_in(&server.supervisor_account()).await.token;
    connect_admin_client(&server.gateway_address(), &token).await.expect("cannot connect")
}

/// All events that a conversation has now, of all audiences.
pub async fn read_journal(admin: &mut AdminClient, conversation: &str) -> Vec<Event> {
    let conversation_id = conversation.to_owned();
    let request = GetConversationRequest { conversation_id: conversation_id.clone() };
    let answer = admin.get_conversation(request).await.expect("cannot read it").into_inner();
    let head = answer.conversation.expect("the answer has no conversation").head_seq;
    let mut events: Vec<Event> = answer.events.into_iter().filter_map(|push| push.event).collect();
    if events.len() < head as usize {
        let cursor = Some(Cursor { conversation_id, seq: events.len() as u32, event_at: None });
        let stream = admin.follow_conversation(FollowConversationRequest { cursor }).await;
        let mut stream = stream.expect("cannot follow the conversation").into_inner();
        while events.len() < head as usize {
            let push = with_step_timeout("the next event", stream.message()).await;
            events.extend(push.expect("the stream failed").expect("the stream ended").event);
        }
    }
    events
}
