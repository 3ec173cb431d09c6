//! The server behind all webhooks. It records the events that it accepts, and rejects those of one
//! conversation at one webhook.

use crate::simulated_time_and_randomness::simulated_unix_ms;
use frontdesk_core::ids::ConversationId;
use frontdesk_runtime::simulation::Surroundings;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde_json::Value;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{DuplexStream, duplex};

pub(crate) const FAILING_WEBHOOK: &str = "crm";
/// Each site has both.
pub(crate) const WEBHOOK_NAMES: [&str; 2] = [FAILING_WEBHOOK, "archive"];
/// The failure begins in the middle of the conversation, so that its cursor has a place to keep.
const FIRST_REJECTED_SEQ: u64 = 3;

#[derive(Debug, Clone, Hash)]
pub(crate) struct AcceptedEvent {
    pub(crate) at_unix_ms: u64,
    pub(crate) webhook: String,
    /// The whole event as JSON.
    pub(crate) content: String,
}

pub(crate) struct SimulatedReceiver {
    pub(crate) failing_chat: ConversationId,
    /// Imitates a courier in which all conversations wait for the failing one.
    pub(crate) fails_for_all_chats: bool,
    pub(crate) has_recovered: AtomicBool,
    pub(crate) rejections: AtomicUsize,
    pub(crate) accepted: Mutex<Vec<AcceptedEvent>>,
}

impl SimulatedReceiver {
    fn rejects_request(&self, webhook: &str, payload: &Value) -> bool {
        let is_failing_chat = payload["conversationId"] == self.failing_chat.to_string().as_str();
        webhook == FAILING_WEBHOOK
            && !self.has_recovered.load(Ordering::Relaxed)
            && (is_failing_chat || self.fails_for_all_chats)
            && payload["data"]["seq"].as_u64().is_some_and(|seq| seq >= FIRST_REJECTED_SEQ)
    }
}

impl Surroundings for SimulatedReceiver {
    fn draw_work_delay(&self) -> Duration {
        Duration::from_millis(match rand::random_range(0..100) {
            0 => rand::random_range(10..100),
            1..25 => rand::random_range(1..4),
            _ => 0,
        })
    }

    fn answer_request(
        &self,
        request: reqwest::Request,
    ) -> BoxFuture<'static, io::Result<reqwest::Response>> {
        let webhook = request.url().path().trim_start_matches('/').to_owned();
        let body = request.body().and_then(reqwest::Body::as_bytes).unwrap_or_default();
        let payload: Value = serde_json::from_slice(body).expect("the request is not JSON");

        if !self.rejects_request(&webhook, &payload) {
            let content = payload["data"].to_string();
            let event = AcceptedEvent { at_unix_ms: simulated_unix_ms(), webhook, content };
            self.accepted.lock().push(event);
            return answer_with_status(200);
        }

        self.rejections.fetch_add(1, Ordering::Relaxed);
        // A call that hangs until its deadline must not hold up the others either.
        if rand::random_range(0..4) == 0 {
            return std::future::pending().boxed();
        }
        answer_with_status(500)
    }

    /// The couriers have no mail server, so nothing connects.
    fn connect_smtp(&self) -> DuplexStream {
        duplex(1).0
    }

    fn connect_imap(&self) -> DuplexStream {
        duplex(1).0
    }
}

fn answer_with_status(status: u16) -> BoxFuture<'static, io::Result<reqwest::Response>> {
    let response = http::Response::builder().status(status).body(String::new());
    let response = response.map(reqwest::Response::from).map_err(io::Error::other);

    let latency = Duration::from_millis(rand::random_range(5..100));
    tokio::time::sleep(latency).map(|()| response).boxed()
}
