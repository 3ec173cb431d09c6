//! Receives a site's webhook on this machine, and measures how far it is behind the messages.

use super::error::WorkerError;
use super::worker_context::{RunStage, WorkerContext};
use crate::message_payload::MessagePayload;
use crate::results::{CountedEvent, MeasuredLatency};
use crate::site_setup::SiteAdministrator;
use crate::test_accounts::TargetSystem;
use axum::Router;
use axum::body::Bytes;
use serde_json::Value;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpSocket;
use tokio::sync::watch;

/// The server opens many connections at once.
const LISTEN_BACKLOG: u32 = 4_096;

pub(super) struct WebhookReceiver {
    system: TargetSystem,
    url: String,
}

impl WebhookReceiver {
    /// Listens, and adds the webhook to the site.
    pub(super) async fn start_receiving(
        context: Arc<WorkerContext>,
        system: TargetSystem,
        answer_time: Duration,
    ) -> Result<Self, WorkerError> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        let listener = socket.listen(LISTEN_BACKLOG)?;
        let url = format!("http://{}", listener.local_addr()?);

        // The worker's reports end only when its context is dropped.
        let context = Arc::downgrade(&context);
        let router: Router = Router::new().fallback(move |body: Bytes| {
            if let Some(context) = context.upgrade() {
                record_webhook(&context, &body);
            }
            tokio::time::sleep(answer_time)
        });
        // It ends with the process, so that the last deliveries succeed too.
        tokio::spawn(axum::serve(listener, router).into_future());

        SiteAdministrator::sign_in(&system).await?.start_webhook(&url).await?;
        Ok(Self { system, url })
    }

    pub(super) async fn silence_at_end(
        self,
        mut stage: watch::Receiver<RunStage>,
    ) -> Result<(), WorkerError> {
        let _ = stage.wait_for(|stage| *stage >= RunStage::Draining).await;
        Ok(SiteAdministrator::sign_in(&self.system).await?.silence_webhook(&self.url).await?)
    }
}

fn record_webhook(context: &WorkerContext, body: &[u8]) {
    let event: Value = serde_json::from_slice(body).unwrap_or_default();
    let payload = event["data"]["message"]["text"].as_str().and_then(MessagePayload::decode_text);
    let Some(payload) = payload.filter(|payload| payload.run_id == context.run_id) else { return };

    let shard = payload.conversation_number;
    context.count_event(shard, CountedEvent::WebhookReceived);
    if !payload.starts_conversation() {
        // It counts in the second of its arrival. Otherwise a backlog that outlasts the run would
        // leave no values.
        let now = context.time_since_start();
        let lag = now.saturating_sub(payload.planned_at);
        context.measurements.record_latency(shard, MeasuredLatency::PlannedToWebhook, now, lag);
    }
}
