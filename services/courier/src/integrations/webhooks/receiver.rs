//! The state that all senders to one webhook share in a courier. A site's webhook has one subscriber,
//! but the platform's has one for each site, and they must fill the same batches and pause together.

use crate::follow::CallGroup;
use crate::shared::signed_requests::{
    DeliveryError, WebhookRequest, WebhookSender, send_for_status,
};
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_desk_core::integrations::webhooks::{FailurePacer, WebhookConfig, parse_webhook_url};
use frontdesk_proto::v1;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::timeout;
use uuid::Uuid;

const BATCH_INTERVAL: Duration = Duration::from_millis(100);
const EVENTS_PER_BATCH: usize = 100;

pub(super) struct WebhookReceiver {
    /// The site or the platform that has the webhook in its settings.
    pub(super) owner: SiteId,
    pub(super) webhook: WebhookConfig,
    pub(super) sender: Arc<WebhookSender>,
    pacer: Mutex<FailurePacer>,
    recovered: Notify,
    batches: CallGroup<Vec<WebhookRequest>, Result<(), DeliveryError>>,
}

impl WebhookReceiver {
    pub(super) fn new(owner: SiteId, webhook: WebhookConfig, sender: Arc<WebhookSender>) -> Self {
        Self {
            owner,
            webhook,
            sender,
            pacer: Mutex::default(),
            recovered: Notify::new(),
            batches: CallGroup::with_interval(BATCH_INTERVAL),
        }
    }

    /// Sends the events of one conversation in their order. A retry goes by itself, so that one event
    /// which the receiver always rejects fails the others only once.
    pub(super) async fn send_events(
        &self,
        conversation: ConversationId,
        requests: Vec<WebhookRequest>,
        is_retry: bool,
    ) -> Result<(), DeliveryError> {
        if is_retry || !self.webhook.in_batches {
            return self.send_by_themselves(requests).await;
        }

        let send_all = |all: Vec<Vec<WebhookRequest>>| async move {
            Ok(self.send_batches(all.into_iter().flatten().collect()).await)
        };
        let sent = self.batches.join(conversation, requests, send_all).await;
        sent.unwrap_or(Err(DeliveryError::BatchInterrupted))
    }

    pub(super) async fn send_by_themselves(
        &self,
        requests: Vec<WebhookRequest>,
    ) -> Result<(), DeliveryError> {
        if self.webhook.in_batches {
            return self.send_batches(requests).await;
        }

        for request in requests {
            self.sender.send(&self.owner, &self.webhook, request).await?;
        }
        Ok(())
    }

    async fn send_batches(&self, requests: Vec<WebhookRequest>) -> Result<(), DeliveryError> {
        let Self { owner, webhook, sender, .. } = self;
        let to_event =
            |WebhookRequest { id, payload }| v1::BatchedEvent { id, payload: Some(payload) };
        let mut events = requests.into_iter().map(to_event).peekable();

        while events.peek().is_some() {
            let events = events.by_ref().take(EVENTS_PER_BATCH).collect();
            let batch = v1::WebhookBatch { r#type: "batch".into(), events };
            let url = parse_webhook_url(&webhook.url)?;
            let id = format!("batch_{}", Uuid::now_v7());
            let request = sender.start_signed_request(owner, webhook, url, id, &batch)?;
            send_for_status(&sender.client_of_site(owner), request).await?;
        }
        Ok(())
    }

    pub(super) fn record_success(&self) {
        if self.pacer.lock().record_success() {
            self.recovered.notify_waiters();
        }
    }

    /// Ends early if another conversation gets through.
    pub(super) async fn pause_after_failure(&self) {
        let recovered = self.recovered.notified();
        let pause = self.pacer.lock().record_failure(self.sender.now());
        let _has_recovered = timeout(pause.to_duration(), recovered).await;
    }
}
