//! A push service that accepts every push, and counts them.

use axum::Router;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::net::TcpListener;

/// From the example in RFC 8291.
const DEVICE_KEY: &str =
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";

/// It ends with its runtime.
#[derive(Debug)]
pub struct PushCounter {
    endpoint: String,
    count: Arc<AtomicU64>,
}

impl PushCounter {
    pub async fn start() -> std::io::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let endpoint = format!("http://{}/", listener.local_addr()?);
        let count = Arc::<AtomicU64>::default();

        let counter = count.clone();
        let router = Router::new().fallback(move || async move {
            counter.fetch_add(1, Ordering::Relaxed);
        });
        tokio::spawn(axum::serve(listener, router).into_future());
        Ok(Self { endpoint, count })
    }

    /// The request for `SetOwnPushSubscription`.
    pub fn subscription_request(&self) -> Value {
        json!({ "endpoint": self.endpoint, "publicKey": DEVICE_KEY, "authSecret": "A".repeat(22) })
    }

    pub fn push_count(&self) -> u64 {
        self.count.load(Ordering::Relaxed)
    }
}
