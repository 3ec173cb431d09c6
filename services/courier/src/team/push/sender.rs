//! Hands a push to the push services of its devices. Any agent can name an endpoint, so requests
//! pass the webhooks' address filter. A late push is useless, so none is kept for later.

use super::protocol::{choose_contact, encrypt_push, vapid_authorization};
use crate::CourierContext;
use crate::channels::email::outgoing::OutgoingEmailService;
use crate::shared::budgets::CourierBudgets;
use crate::shared::signed_requests::{DeliveryError, WebhookSender, send_for_status};
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::visitor_ids::derive_visitor_id;
use std::sync::Arc;

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::integrations::webhooks::parse_webhook_url;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_core::team::push::{PushKey, PushRecipients, PushSubscription};
use frontdesk_desk_core::team::push_plan::PUSH_LIFETIME;
use frontdesk_desk_rpc::outgoing_email::EMAIL_CALL_DEADLINE;
use frontdesk_desk_rpc::staff_pushes::{StaffAlert, StaffPushes};
use frontdesk_macros::async_impl;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::outbound::OutboundError::{Status, Unreachable};
use frontdesk_runtime::outbound::OutboundPurpose;
use frontdesk_telemetry::metric_catalog;
use reqwest::Method;
use std::time::Duration;

const RETRY_PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(crate) struct PushJob {
    pub(crate) context: CourierContext,
    pub(crate) sender: Arc<WebhookSender>,
    pub(crate) outgoing_email: Arc<OutgoingEmailService>,
}

/// One working service must not hide a broken one. Agents choose endpoints, so the names are fixed.
fn push_service_name(device: &PushSubscription) -> &'static str {
    let host = device.endpoint.split('/').nth(2).unwrap_or_default();
    let known = ["apple.com", "googleapis.com", "mozilla.com", "windows.com"];
    known.into_iter().find(|domain| host.ends_with(domain)).unwrap_or_default()
}

pub(super) struct OutgoingPush<'a> {
    pub(super) site: &'a SiteConfig,
    pub(super) key: &'a PushKey,
    /// An id, such as that of a conversation. A device that was off gets only its newest push.
    pub(super) topic: String,
    pub(super) expires_at: Timestamp,
    pub(super) payload: String,
}

#[async_impl]
impl StaffPushes for PushJob {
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

impl PushJob {
    /// An error is already logged and reported.
    pub(super) async fn deliver_push(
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

        // Only these two say that the subscription has ended. With 401 and 403, the service rejects
        // our own proof, such as after a jump of the clock, and the device works again afterwards.
        if let Err(DeliveryError::Outbound(Status(404 | 410))) = result {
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
        let client = self.sender.client.for_site(&push.site.id, OutboundPurpose::Pushes);
        let request = (client.start_request(Method::POST, url)?)
            .header("authorization", proof)
            .header("content-encoding", "aes128gcm")
            .header("content-type", "application/octet-stream")
            .header("ttl", push.expires_at.since(now).to_duration().as_secs())
            .header("topic", push.topic.replace('-', ""))
            .header("urgency", "high")
            .body(encrypt_push(device, &push.payload).map_err(invalid_key)?);
        send_for_status(&client, request).await
    }
}

impl CourierBudgets {
    /// Each cause has its own budget, so that a flood keeps no other push from the agent.
    pub(super) fn spend_push(&self, site: &SiteId, agent: AgentId, cause: &str) -> bool {
        let as_person = derive_visitor_id(&format!("{agent}/{cause}")).as_uuid();
        let requester = Requester::of_email(site.clone()).with_person(as_person);
        self.spend_budget(Resource::Pushes, &requester, 1).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flood_of_pushes_spares_other_causes_and_agents() {
        let budgets = CourierBudgets::new(&Default::default());
        let site = "demo".parse().unwrap();
        let [ana, ben] = [1, 2].map(|id| AgentId::from_uuid(uuid::Uuid::from_u128(id)));
        for (agent, cause) in [(ana, "chat"), (ana, "room"), (ben, "chat")] {
            assert_eq!((0..40).filter(|_| budgets.spend_push(&site, agent, cause)).count(), 20);
        }
    }
}
