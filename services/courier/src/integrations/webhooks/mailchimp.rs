//! Adds customers who have agreed to a Mailchimp audience, and unsubscribes those who say no. It
//! must never subscribe an existing member, so a person who has left stays out.

use crate::CourierContext;
use crate::shared::conversations::{hashed_message_id, record_activity};
use crate::shared::event_pages::read_events_before;
use crate::shared::signed_requests::{
    DeliveryError, WebhookSender, send_for_status, with_json_body,
};
use frontdesk_conversation::{Activity, ConversationSummary, Event, EventBody};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_desk_core::integrations::webhooks::mailing_list::is_agreement_verified;
use frontdesk_desk_core::integrations::webhooks::{WebhookConfig, parse_webhook_url};
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_runtime::outbound::OutboundError;
use md5::{Digest as _, Md5};
use reqwest::{Method, RequestBuilder};
use serde_json::json;

const MAX_ANSWER_BYTES: usize = 128 * 1024;
/// An agreement counts within the last 2,000 events.
const MAX_SEARCHED_PAGES: usize = 10;
/// Mailchimp writes to each address, so one agreement must not serve for a list of strangers.
const MAX_GIVEN_CONTACTS: usize = 5;

pub(super) struct MailchimpAudience<'a> {
    pub(super) context: &'a CourierContext,
    pub(super) sender: &'a WebhookSender,
    pub(super) site: &'a SiteId,
    pub(super) webhook: &'a WebhookConfig,
}

impl MailchimpAudience<'_> {
    pub(super) async fn check_access(&self) -> Result<(), DeliveryError> {
        let list = self
            .sender
            .read_json_answer(self.site, self.start_request(Method::GET, "")?, MAX_ANSWER_BYTES)
            .await?;
        if list["id"].is_string() { Ok(()) } else { Err(OutboundError::UnusableAnswer.into()) }
    }

    /// Follows the customer's last answer. An activity tells the staff the outcome.
    pub(super) async fn update_subscription(
        &self,
        summary: &ConversationSummary,
        cause: &Event,
    ) -> Result<(), DeliveryError> {
        let Some((agrees, answer)) = self.find_last_answer(summary.id).await? else {
            return Ok(());
        };
        let is_verified = is_agreement_verified(summary, &answer);
        let address = summary.email_address.as_deref().map(str::trim);
        let state = match address {
            Some(address) if agrees => match self.put_member(address, is_verified, cause).await {
                // The person has left or was erased, or the address looks false. No retry changes that.
                Err(DeliveryError::Outbound(OutboundError::Status(400))) => "rejected",
                outcome => outcome?,
            },
            None if agrees => "no_address",
            // A stranger must not unsubscribe an address by typing it.
            Some(address) if is_verified && answer.seq == cause.seq => {
                match self.unsubscribe_member(address).await {
                    // The address is no member, or one that gets no emails anyway.
                    Err(DeliveryError::Outbound(OutboundError::Status(400 | 404))) => return Ok(()),
                    outcome => outcome.map(|()| "unsubscribed")?,
                }
            }
            _ => return Ok(()),
        };

        let name = self.webhook.id.as_str();
        let id = hashed_message_id("list", &[name.as_bytes(), state.as_bytes()]);
        let text = format!("Mailing list {name}: {}", state.replace('_', " "));
        let data = [("webhook", name), ("state", state)];
        let activity = Activity::for_staff(id, "mailing_list", &data, &text);
        let recorded = record_activity(self.context, summary.id, activity).await;
        recorded.map_err(|_| DeliveryError::ConversationUnavailable)
    }

    /// The last answer counts, also for a retry or a replay of an earlier one.
    async fn find_last_answer(
        &self,
        id: ConversationId,
    ) -> Result<Option<(bool, Event)>, DeliveryError> {
        let mut end = Seq::ZERO;
        let mut answer = None;
        let mut contacts = 0;
        for _ in 0..MAX_SEARCHED_PAGES {
            let page = read_events_before(self.context, id, end).await;
            let (events, has_more) = page.map_err(|_| DeliveryError::ConversationUnavailable)?;
            for event in events.into_iter().rev() {
                end = event.seq;
                contacts += usize::from(matches!(event.body, EventBody::ContactProvided(_)));
                answer = answer.or(self.webhook.read_agreement(&event).zip(Some(event)));
            }
            if !has_more {
                break;
            }
        }
        Ok(answer.filter(|(agrees, _)| !agrees || contacts <= MAX_GIVEN_CONTACTS))
    }

    async fn unsubscribe_member(&self, address: &str) -> Result<(), DeliveryError> {
        let path = format!("{}?skip_merge_validation=true", member_path(address));
        let request = self.start_request(Method::PATCH, &path)?;
        let request = with_json_body(request, &json!({ "status": "unsubscribed" }));
        send_for_status(&self.sender.client_of_site(self.site), request).await
    }

    /// Returns the state for the activity. With `pending`, Mailchimp asks the address's owner.
    async fn put_member(
        &self,
        address: &str,
        is_verified: bool,
        cause: &Event,
    ) -> Result<&'static str, DeliveryError> {
        let path = member_path(address);
        let status = if is_verified { "subscribed" } else { "pending" };
        let member = json!({ "email_address": address, "status_if_new": status });
        // An audience may require fields that Frontdesk does not know.
        let request =
            self.start_request(Method::PUT, &format!("{path}?skip_merge_validation=true"))?;
        let member = self
            .sender
            .read_json_answer(self.site, with_json_body(request, &member), MAX_ANSWER_BYTES)
            .await?;
        let state = match member["status"].as_str().ok_or(OutboundError::UnusableAnswer)? {
            "subscribed" => "subscribed",
            "pending" => "pending",
            _ => return Ok("rejected"),
        };
        // A tag can start emails, so a stranger must not put one on a subscriber.
        if let EventBody::RuleFired(fired) = &cause.body
            && (is_verified || state == "pending")
        {
            let tags = json!({ "tags": [{ "name": fired.rule, "status": "active" }] });
            let request = self.start_request(Method::POST, &format!("{path}/tags"))?;
            let client = self.sender.client_of_site(self.site);
            send_for_status(&client, with_json_body(request, &tags)).await?;
        }
        Ok(state)
    }

    fn start_request(&self, method: Method, path: &str) -> Result<RequestBuilder, DeliveryError> {
        let url = parse_webhook_url(&format!("{}{path}", self.webhook.url.trim_end_matches('/')))?;
        let api_key = self.sender.read_issued_secret(self.webhook)?;
        let request = self.sender.client_of_site(self.site).start_request(method, url)?;
        Ok(request.basic_auth("user", Some(api_key)))
    }
}

fn member_path(address: &str) -> String {
    format!("/members/{}", encode_hex(&Md5::digest(address.to_lowercase())[..]))
}
