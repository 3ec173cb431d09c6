//! Hands a push to the push services of its devices. Any agent can name an endpoint, so requests
//! pass the webhooks' address filter. A late push is useless, so none is kept for later.

use super::protocol::{choose_contact, encrypt_push, vapid_authorization};
use super::{CALL_DEADLINE, PushSubscriber};
use crate::context::store_error_to_api_error;
use crate::follow::EventBatch;
use crate::webhooks::sender::{DeliveryError, send_request};
use frontdesk_core::ids::VisitorId;
use frontdesk_core::mail::MailAddress;
use frontdesk_core::push::{PlannedPush, PushKey, PushSubscription};
use frontdesk_core::webhooks::parse_webhook_url;
use frontdesk_rpc::outbound::OutboundError::{Status, Unreachable};
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_telemetry::metric_catalog;
use std::time::Duration;

/// For the name and for the text. JSON needs up to 6 bytes for each, and a push holds 3,993.
const MAX_TEXT_CHARS: usize = 250;
const RETRY_PAUSE: Duration = Duration::from_secs(1);

impl PushSubscriber {
    pub(super) async fn send_push(
        &self,
        batch: &EventBatch,
        push: &PlannedPush,
    ) -> Result<(), ApiError> {
        let (desk, site) = (&self.context.desk, &batch.site.id);
        let devices = desk.list_push_subscriptions(site, push.recipients.clone(), batch.now);
        let devices = with_deadline(CALL_DEADLINE, "desk", devices).await?;
        if devices.is_empty() {
            return Ok(());
        }
        let payload = self.build_payload(batch, push).await?;
        if self.take_turn(&push.recipients) {
            let deliveries = devices.iter().map(|to| self.deliver_push(batch, push, &payload, to));
            futures::future::join_all(deliveries).await;
        }
        Ok(())
    }

    /// The workspace's service worker reads it, and adds a title in the device's language.
    async fn build_payload(
        &self,
        batch: &EventBatch,
        push: &PlannedPush,
    ) -> Result<String, ApiError> {
        let (site, visitor) = (&batch.site.id, &batch.summary.visitor);
        let record = self.context.store.find_customer(site, VisitorId::from_uuid(visitor.id)).await;
        let record = record.map_err(store_error_to_api_error)?;
        let customer = record.as_ref().map_or(&*visitor.name, |record| record.display_name());
        let shorten = |text: &str| text.chars().take(MAX_TEXT_CHARS).collect::<String>();
        let occasion: &str = push.occasion.into();
        let payload = serde_json::json!({
            "occasion": occasion,
            "conversationId": batch.summary.id.to_string(),
            "visitorId": visitor.id.to_string(),
            "name": shorten(push.author.as_deref().unwrap_or(customer)),
            "text": shorten(&push.text),
        });
        Ok(payload.to_string())
    }

    async fn deliver_push(
        &self,
        batch: &EventBatch,
        push: &PlannedPush,
        payload: &str,
        device: &PushSubscription,
    ) {
        let mut result = self.post_push(batch, push, payload, device).await;
        if let Err(DeliveryError::Outbound(Status(500..) | Unreachable(_))) = result {
            tokio::time::sleep(RETRY_PAUSE).await;
            result = self.post_push(batch, push, payload, device).await;
        }
        let (desk, site) = (&self.context.desk, &batch.site.id);
        let outcome = match result {
            Ok(()) => "sent",
            Err(DeliveryError::Outbound(Status(404 | 410))) => {
                // If this fails, the next push gets the same answer.
                let removal = desk.remove_push_subscription(site, &device.endpoint);
                let _ = with_deadline(CALL_DEADLINE, "desk", removal).await;
                "gone"
            }
            Err(error) => {
                tracing::warn!(
                    event = "push.not_sent",
                    %site,
                    %error,
                    "failed to send a push, one device misses it"
                );
                "failed"
            }
        };
        metric_catalog::COURIER_PUSHES.with_labels([outcome]).increment(1);
    }

    async fn post_push(
        &self,
        batch: &EventBatch,
        push: &PlannedPush,
        payload: &str,
        device: &PushSubscription,
    ) -> Result<(), DeliveryError> {
        let (url, now) = (parse_webhook_url(&device.endpoint)?, self.context.clock.now());
        let context = PushKey::encryption_context(&batch.site.id);
        let key_pair = self.context.store.decrypt_secret(&context, &self.key.encrypted_pair)?;
        let sender_address = batch.site.mail.sender_address.as_ref().map(MailAddress::as_str);
        let contact = choose_contact(sender_address, &self.context.settings.public_url);
        let invalid_key = |_| DeliveryError::Encoding("a key is invalid".into());
        let proof = vapid_authorization(&key_pair, &url, &contact, now).map_err(invalid_key)?;
        let request = (self.sender.start_request(url)?)
            .header("authorization", proof)
            .header("content-encoding", "aes128gcm")
            .header("content-type", "application/octet-stream")
            .header("ttl", push.expires_at.since(now).to_duration().as_secs())
            // A device that was off gets only the newest push of each conversation.
            .header("topic", batch.summary.id.as_uuid().simple().to_string())
            .header("urgency", "high")
            .body(encrypt_push(device, payload).map_err(invalid_key)?);
        send_request(request).await
    }
}
