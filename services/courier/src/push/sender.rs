//! Hands a push to the push services of its devices. Any agent can name an endpoint, so requests
//! pass the webhooks' address filter. A late push is useless, so none is kept for later.

use super::protocol::{choose_contact, encrypt_push, vapid_authorization};
use super::{PushSubject, PushSubscriber};
use crate::follow::EventBatch;
use crate::signed_requests::DeliveryError;
use crate::store::store_error_to_api_error;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::health::HealthSubject;
use frontdesk_desk_core::push::{PushKey, PushRecipients, PushSubscription};
use frontdesk_desk_core::push_plan::{PUSH_LIFETIME, PlannedPush};
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_desk_core::webhooks::parse_webhook_url;
use frontdesk_desk_rpc::outgoing_email::EMAIL_CALL_DEADLINE;
use frontdesk_desk_rpc::staff_pushes::{StaffAlert, StaffPushes};
use frontdesk_macros::async_impl;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::outbound::OutboundError::{Status, Unreachable};
use frontdesk_telemetry::metric_catalog;
use std::time::Duration;

/// For the name and for the text. JSON needs up to 6 bytes for each, and a push holds 3,993.
const MAX_TEXT_CHARS: usize = 250;
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// One working service must not hide a broken one. Agents choose endpoints, so the names are fixed.
fn push_service_name(device: &PushSubscription) -> &'static str {
    let host = device.endpoint.split('/').nth(2).unwrap_or_default();
    let known = ["apple.com", "googleapis.com", "mozilla.com", "windows.com"];
    known.into_iter().find(|domain| host.ends_with(domain)).unwrap_or_default()
}

struct OutgoingPush<'a> {
    site: &'a SiteConfig,
    key: &'a PushKey,
    /// An id, such as that of a conversation. A device that was off gets only its newest push.
    topic: String,
    expires_at: Timestamp,
    payload: String,
}

impl PushSubscriber {
    /// Returns whether the recipients have a device.
    pub(super) async fn send_push(
        &self,
        batch: &EventBatch,
        push: &PlannedPush,
    ) -> Result<bool, ApiError> {
        if self.is_queue_resting(push) {
            return Ok(true);
        }

        let desk = &self.context.desk;
        let site = &batch.site.id;
        let devices = desk.list_push_subscriptions(site, push.recipients.clone(), batch.now);
        let devices = devices.await?;
        if devices.is_empty() {
            return Ok(false);
        }

        let payload = self.build_payload(batch, push).await?;
        if self.take_turn(batch, push) {
            let key = &self.key;
            let topic = batch.summary.id.to_string();
            let expires_at = push.expires_at;
            let push = OutgoingPush { site: &batch.site, key, topic, expires_at, payload };
            let deliveries = devices.iter().map(|to| self.subject.deliver_push(&push, to));
            futures::future::join_all(deliveries).await;
        }
        Ok(true)
    }

    /// The workspace's service worker reads it, and adds a title in the device's language.
    async fn build_payload(
        &self,
        batch: &EventBatch,
        push: &PlannedPush,
    ) -> Result<String, ApiError> {
        let site = &batch.site.id;
        let is_limited = self.context.may_have_limited_reader(&batch.site, &batch.summary).await?;
        let mut named = [ConversationSummary::clone(&batch.summary)];
        let naming = self.context.store.apply_customer_names(site, &mut named, is_limited);
        naming.await.map_err(store_error_to_api_error)?;
        let customer = &*named[0].visitor.name;
        let shorten = |text: &str| text.chars().take(MAX_TEXT_CHARS).collect::<String>();
        let payload = serde_json::json!({
            "occasion": push.occasion,
            "conversationId": batch.summary.id.to_string(),
            "visitorId": batch.summary.visitor.id.to_string(),
            "name": shorten(push.author.as_deref().unwrap_or(customer)),
            "text": shorten(&push.text),
        });
        Ok(payload.to_string())
    }
}

#[async_impl]
impl StaffPushes for PushSubject {
    async fn push_staff_alert(
        &self,
        site: &SiteId,
        agent: AgentId,
        alert: StaffAlert,
    ) -> Result<(), ApiError> {
        if !self.context.budgets.spend_push(site, agent, &alert.topic) {
            return Ok(());
        }

        let desk = &self.context.desk;
        let now = self.context.clock.now();
        let config = desk.find_site_config(site).await?;
        let Some(site @ SiteConfig { push_key: Some(key), .. }) = config.as_deref() else {
            return Ok(());
        };
        let devices = desk.list_push_subscriptions(&site.id, PushRecipients::Agent(agent), now);
        let devices = devices.await?;

        let StaffAlert { topic, occasion, href, name } = alert;
        let payload = serde_json::json!({ "occasion": occasion, "href": href, "name": name });
        let payload = payload.to_string();
        let expires_at = now + PUSH_LIFETIME;
        let push = OutgoingPush { site, key, topic, expires_at, payload };
        futures::future::join_all(devices.iter().map(|to| self.deliver_push(&push, to))).await;
        Ok(())
    }

    async fn send_test_push(
        &self,
        site: &SiteId,
        device: PushSubscription,
    ) -> Result<Option<String>, ApiError> {
        let config = self.context.desk.find_site_config(site).await?;
        let Some(site @ SiteConfig { push_key: Some(key), .. }) = config.as_deref() else {
            return Ok(Some("the site has no push key".into()));
        };

        let payload = serde_json::json!({ "occasion": "test", "href": "#/inbox" }).to_string();
        let expires_at = self.context.clock.now() + PUSH_LIFETIME;
        let push = OutgoingPush { site, key, topic: "test".into(), expires_at, payload };
        Ok(self.deliver_push(&push, &device).await.err().map(|error| error.to_string()))
    }
}

impl PushSubject {
    /// An error is already logged and reported.
    async fn deliver_push(
        &self,
        push: &OutgoingPush<'_>,
        device: &PushSubscription,
    ) -> Result<(), DeliveryError> {
        let mut result = self.post_push(push, device).await;
        if let Err(DeliveryError::Outbound(Status(500..) | Unreachable(_))) = result {
            tokio::time::sleep(RETRY_PAUSE).await;
            result = self.post_push(push, device).await;
        }

        let site = &push.site.id;
        let now = self.context.clock.now();
        let health = HealthSubject::of_site(site, HealthKind::Push, push_service_name(device));
        let outcome = match &result {
            Ok(()) => {
                self.context.store.report_working(&health, now).await;
                "sent"
            }
            Err(DeliveryError::Outbound(Status(404 | 410))) => "gone",
            Err(error) => {
                tracing::warn!(
                    event = "push.not_sent",
                    %site,
                    %error,
                    "failed to send a push, one device misses it"
                );
                self.context.store.report_failure(&health, &error.to_string(), now).await;
                "failed"
            }
        };
        metric_catalog::COURIER_PUSHES.with_labels([outcome]).increment(1);

        // With 401 and 403, the service rejects the site's key for this subscription.
        if let Err(DeliveryError::Outbound(Status(401 | 403 | 404 | 410))) = result {
            // If this fails, the next push tries again, or the grace period ends On call.
            let _ = with_deadline(EMAIL_CALL_DEADLINE, "desk", self.drop_device(push.site, device))
                .await;
        }
        result
    }

    /// The agent may be on call with this very device. A working one turns On call on again.
    async fn drop_device(
        &self,
        site: &SiteConfig,
        device: &PushSubscription,
    ) -> Result<(), ApiError> {
        let desk = &self.context.desk;
        let presence = &self.context.presence;
        let Some(agent) = desk.end_push_subscription(&site.id, &device.endpoint).await? else {
            return Ok(());
        };
        if presence.find_agent(&site.id, agent).await?.is_none_or(|view| !view.on_call) {
            return Ok(());
        }

        presence.set_on_call(&site.id, agent, false).await?;
        if let Some(account) = desk.find_agent_account(&site.id, agent).await? {
            self.outgoing_email.email_off_call_notice(site, &account.email).await;
        }
        Ok(())
    }

    async fn post_push(
        &self,
        push: &OutgoingPush<'_>,
        device: &PushSubscription,
    ) -> Result<(), DeliveryError> {
        let url = parse_webhook_url(&device.endpoint)?;
        let now = self.context.clock.now();
        let context = PushKey::encryption_context(&push.site.id);
        let key_pair = self.context.store.decrypt_secret(&context, &push.key.encrypted_pair)?;
        let sender_address = push.site.email.sender_address.as_ref().map(EmailAddress::as_str);
        let contact = choose_contact(sender_address, &self.context.settings.public_url);
        let invalid_key = |_| DeliveryError::Encoding("a key is invalid".into());
        let proof = vapid_authorization(&key_pair, &url, &contact, now).map_err(invalid_key)?;
        let request = (self.sender.start_request(url)?)
            .header("authorization", proof)
            .header("content-encoding", "aes128gcm")
            .header("content-type", "application/octet-stream")
            .header("ttl", push.expires_at.since(now).to_duration().as_secs())
            .header("topic", push.topic.replace('-', ""))
            .header("urgency", "high")
            .body(encrypt_push(device, &push.payload).map_err(invalid_key)?);
        self.sender.send_request(request).await
    }
}
