//! Delivers the events of a conversation to one webhook. An event is never sent before the receiver
//! has accepted the previous one.

use super::mailchimp::MailchimpAudience;
use super::receiver::WebhookReceiver;
use super::unread_replies::{UnreadStep, find_unread_step};
use crate::CourierContext;
use crate::follow::{
    BatchOutcome, CallGroup, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile,
    SubscriberStart, WorkPlace,
};
use crate::shared::signed_requests::{DeliveryError, WebhookRequest};
use frontdesk_conversation::automation::rules::QuestionKind;
use frontdesk_conversation::{Event, EventBody};
use frontdesk_conversation_proto::{event_to_proto, summary_to_conversation_state};
use frontdesk_core::ids::{ConversationId, Seq, SiteId, WebhookId};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::customers::records::{CustomerFacts, CustomerRecord};
use frontdesk_desk_core::integrations::webhooks::{
    MAX_WEBHOOK_CONCURRENCY, WebhookFormat, next_webhook_attempt,
};
use frontdesk_desk_rpc::convert::customer::customer_record_to_proto;
use frontdesk_macros::async_impl;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::Instant;

/// After this time a call stores its cursor and gives way to other conversations. The next call
/// also sees an erasure or a new secret.
const TURN_DURATION: Duration = Duration::from_secs(1);

/// Each request shows the customer's current record, so a copy cannot serve. A busy site instead
/// reads the records for all its waiting conversations together, at this interval.
const CUSTOMER_READ_INTERVAL: Duration = Duration::from_millis(100);

/// The events of one call share one read of their customer.
type CustomerOfCall = OnceCell<Option<CustomerRecord>>;

/// `owner` is the site or the platform that has the webhook in its settings.
pub(super) fn subscriber_name(owner: &SiteId, webhook: &WebhookId) -> String {
    let prefix = if owner.is_platform() { "platform_webhook" } else { "webhook" };
    format!("{prefix}:{webhook}")
}

/// A rating through the link of a claimed address is hidden from the chat's visitor, not from the site.
fn as_ordinary_rating(batch: &EventBatch, event: &Event) -> Option<Event> {
    let EventBody::RatedPrivately { .. } = &event.body else { return None };
    let (QuestionKind::Stars, score, _) = event.body.survey_result()? else { return None };
    let body = EventBody::Rated { score, comment: "".into() };
    Some(Event { by: batch.summary.visitor.clone(), body, ..event.clone() })
}

#[derive(derive_more::Deref)]
pub(super) struct WebhookSubscriber {
    #[deref(forward)]
    receiver: Arc<WebhookReceiver>,
    context: CourierContext,
    starts_at: Timestamp,
    customer_reads: CallGroup<CustomerFacts, Arc<BTreeMap<ConversationId, Option<CustomerRecord>>>>,
}

impl WebhookSubscriber {
    /// `None` until the webhook has a secret.
    pub(super) fn new(receiver: Arc<WebhookReceiver>, context: CourierContext) -> Option<Self> {
        let starts_at = receiver.webhook.secrets.oldest_created_at()?;
        let customer_reads = CallGroup::with_interval(CUSTOMER_READ_INTERVAL);
        Some(Self { receiver, context, starts_at, customer_reads })
    }

    async fn deliver_in_one_batch(&self, batch: &EventBatch) -> BatchOutcome {
        let requests = batch.events.iter().filter_map(|event| self.build_request(batch, event));
        let requests = Vec::from_iter(requests);
        if requests.is_empty() {
            return BatchOutcome::done(batch);
        }

        if let Err(error) = self.describe_and_send(batch, requests, &CustomerOfCall::new()).await {
            return self.handle_failure(batch, batch.cursor, error).await;
        }
        self.record_success();
        BatchOutcome::done(batch)
    }

    /// `None` if the webhook does not get this event.
    async fn deliver_event(
        &self,
        batch: &EventBatch,
        event: &Event,
        customer: &CustomerOfCall,
    ) -> Option<Result<(), DeliveryError>> {
        let context = &self.context;
        let WebhookReceiver { sender, webhook, .. } = &*self.receiver;
        if webhook.format != WebhookFormat::Mailchimp {
            let request = self.build_request(batch, event)?;
            return Some(self.describe_and_send(batch, vec![request], customer).await);
        }
        if batch.summary.erased || !webhook.may_change_subscription(event) {
            return None;
        }
        let audience = MailchimpAudience { context, sender, site: &batch.site.id, webhook };
        Some(audience.update_subscription(&batch.summary, event).await)
    }

    fn build_request(&self, batch: &EventBatch, event: &Event) -> Option<WebhookRequest> {
        // The journal keeps the content for a moment after the erasure has begun.
        if batch.summary.erased && !matches!(event.body, EventBody::Erased { .. }) {
            return None;
        }

        let rating = as_ordinary_rating(batch, event);
        let event = rating.as_ref().unwrap_or(event);
        let named_by_rule = match &event.body {
            // A rule can name only the webhooks of its own site.
            EventBody::RuleFired(fired) if !self.owner.is_platform() => fired.webhook.as_deref(),
            _ => None,
        };
        let request = WebhookRequest::of_event(&batch.site.id, event_to_proto(event));
        let event_type = &request.payload.r#type;
        let is_selected =
            self.webhook.selects_event(event_type, event.body.audience(), named_by_rule);
        is_selected.then_some(request)
    }

    async fn describe_and_send(
        &self,
        batch: &EventBatch,
        mut requests: Vec<WebhookRequest>,
        customer: &CustomerOfCall,
    ) -> Result<(), DeliveryError> {
        let mut conversation = summary_to_conversation_state(&batch.summary, Audience::Internal);
        // A plain message stores no summary.
        conversation.head_seq = conversation.head_seq.max(batch.last_seq().get());
        let customer = customer.get_or_try_init(|| self.find_customer(batch)).await?;
        let customer = customer.clone().map(|mut customer| {
            customer.note.clear();
            customer_record_to_proto(&customer)
        });

        for request in &mut requests {
            request.payload.customer.clone_from(&customer);
            request.payload.conversation = Some(conversation.clone());
        }
        self.send_events(batch.summary.id, requests, batch.attempts > 0).await
    }

    async fn find_customer(
        &self,
        batch: &EventBatch,
    ) -> Result<Option<CustomerRecord>, DeliveryError> {
        let summary = &batch.summary;
        if summary.erased {
            return Ok(None);
        }

        let database = &self.sender.database;
        let read_all = |facts: Vec<CustomerFacts>| async move {
            let found = database.find_linked_customers(&summary.site, &facts).await?;
            Ok(Arc::new(found))
        };
        let facts = CustomerFacts::of_conversation(summary, &[]);
        let linked = self.customer_reads.join(summary.id, facts, read_all).await;
        if let Some(customer) = linked.ok().and_then(|linked| linked.get(&summary.id).cloned()) {
            return Ok(customer);
        }

        database.link_customer(summary, &[]).await.map_err(|_| DeliveryError::CustomerUnavailable)
    }

    async fn report_unread_replies(&self, batch: &EventBatch, delay: Millis) -> BatchOutcome {
        let (cursor, newest, count) = match find_unread_step(&self.context, batch, delay).await {
            Ok(UnreadStep::Report { cursor, newest, count }) => (cursor, newest, count),
            Ok(UnreadStep::Wait { cursor, until }) => {
                return BatchOutcome::new(cursor, NextCall::At(until));
            }
            Ok(UnreadStep::Nothing) => return BatchOutcome::done(batch),
            Err(error) => return BatchOutcome::done_or_retried(batch, Err(error)),
        };

        let request =
            WebhookRequest::of_unread_reply(&batch.site.id, event_to_proto(newest), count);
        if let Err(error) =
            self.describe_and_send(batch, vec![request], &CustomerOfCall::new()).await
        {
            return self.handle_failure(batch, cursor, error).await;
        }
        self.record_success();
        BatchOutcome::done(batch)
    }

    /// `cursor` is the event before the one that has failed.
    async fn handle_failure(
        &self,
        batch: &EventBatch,
        cursor: Seq,
        error: DeliveryError,
    ) -> BatchOutcome {
        let now = self.sender.now();
        let (earlier_failures, failing_since) = match batch.failing_since {
            Some(since) if cursor == batch.cursor => (batch.attempts, since),
            _ => (0, now),
        };

        // Until this call returns, no other conversation of the site can take its place.
        self.pause_after_failure().await;
        let error = error.into_problem();
        let next = match next_webhook_attempt(earlier_failures, failing_since, now, rand::random())
        {
            Some(at) => NextCall::Retry { at, error },
            None => NextCall::Stuck { error },
        };
        BatchOutcome::new(cursor, next)
    }
}

#[async_impl]
impl Subscriber for WebhookSubscriber {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: subscriber_name(&self.owner, &self.webhook.id),
            kind: "webhook",
            pace: Pace::Prompt,
            runs_in: WorkPlace::ConversationOwner,
            start: SubscriberStart::At(self.starts_at),
            max_concurrency: MAX_WEBHOOK_CONCURRENCY,
        }
    }

    /// The platform must learn what happens in a site that it has suspended, such as an erasure.
    fn waits_during_suspension(&self) -> bool {
        !self.owner.is_platform()
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        if let Some(delay) = self.webhook.only_unread_after {
            return self.report_unread_replies(batch, delay).await;
        }

        if self.webhook.in_batches {
            return self.deliver_in_one_batch(batch).await;
        }

        let turn_ends_at = Instant::now() + TURN_DURATION;
        let customer = CustomerOfCall::new();
        let mut cursor = batch.cursor;
        for event in &batch.events {
            if cursor != batch.cursor && Instant::now() >= turn_ends_at {
                return BatchOutcome::new(cursor, NextCall::At(self.sender.now()));
            }
            if let Some(result) = self.deliver_event(batch, event, &customer).await {
                if let Err(error) = result {
                    return self.handle_failure(batch, cursor, error).await;
                }
                self.record_success();
            }
            cursor = event.seq;
        }
        BatchOutcome::done(batch)
    }
}
