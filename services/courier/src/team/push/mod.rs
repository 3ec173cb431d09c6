//! Web Push: follows the conversations of a site from the first subscription of its staff on. Other
//! sites pay nothing.
//!
//! `frontdesk_desk_core::push_plan` decides who gets a push. An agent who is looking at the
//! workspace needs none, so this subscriber holds its cursor back for 5 s while a connected agent
//! may still react. A subscription is a row that refers to its sign-in, and ends with it.
//!
//! Events come again after a crash or a scan, and a device would ring for each repeat. So the
//! subscriber records the last event for which the pushes of each occasion have left, and the
//! planner leaves those out. Only a failure between a push and its record still repeats one.
//!
//! A locked phone soon loses its connection. An agent can therefore be on call, which is a flag in
//! `presence`: it lengthens the grace period after a disconnect, and allows offers during it.

mod protocol;
mod sender;
pub(crate) mod store;
#[cfg(test)]
mod tests;

use crate::CourierContext;
use crate::follow::{
    BatchOutcome, CourierJob, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile,
    SubscriberStart, WorkPlace,
};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_core::ids::{QueueId, Seq, SiteId};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::push::{PushKey, PushRecipients};
use frontdesk_desk_core::team::push_plan::{PlannedPush, PushOccasion, PushPlanner, SentPush};
use frontdesk_macros::async_impl;
use frontdesk_presence_core::AgentView;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use sender::OutgoingPush;
pub(crate) use sender::PushJob;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const MAX_CONCURRENT_CONVERSATIONS: usize = 32;
/// A busy site asks `presence` once in this time, and not for each message.
const AGENT_LIST_LIFETIME: Duration = Duration::from_secs(1);
/// Anybody can start conversations, so a whole queue's devices ring only once in this time for each
/// occasion.
const QUEUE_PUSH_INTERVAL: Duration = Duration::from_secs(60);
/// For the name and for the text. JSON needs up to 6 bytes for each, and a push holds 3,993.
const MAX_TEXT_CHARS: usize = 250;

type AgentList = Arc<[Arc<AgentView>]>;
/// The endpoints that the pushes of one plan have reached so far, for each occasion.
type RungDevices = HashSet<(PushOccasion, String)>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PushResult {
    Sent,
    /// The recipients have had too many pushes lately.
    HeldBack,
    NoDevice,
}

impl CourierJob for PushJob {
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let Some(key) = site.push_key.clone() else { return Vec::new() };
        vec![Arc::new(PushSubscriber {
            context: self.context.clone(),
            job: self.clone(),
            key,
            cached_agents: Mutex::default(),
            last_queue_pushes: Mutex::default(),
        })]
    }
}

struct PushSubscriber {
    context: CourierContext,
    job: PushJob,
    key: PushKey,
    cached_agents: Mutex<Option<(Instant, AgentList)>>,
    last_queue_pushes: Mutex<HashMap<(QueueId, PushOccasion), Instant>>,
}

#[async_impl]
impl Subscriber for PushSubscriber {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: "push".into(),
            kind: "push",
            pace: Pace::Prompt,
            runs_in: WorkPlace::SiteOwner,
            start: SubscriberStart::At(self.key.created_at),
            max_concurrency: MAX_CONCURRENT_CONVERSATIONS,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let result = self.send_due_pushes(batch).await;
        result.unwrap_or_else(|error| BatchOutcome::done_or_retried(batch, Err(error)))
    }
}

impl PushSubscriber {
    async fn send_due_pushes(&self, batch: &EventBatch) -> Result<BatchOutcome, ApiError> {
        let site = &batch.site;
        let id = batch.summary.id;
        let agents = self.list_agents(&site.id).await?;
        let planner = PushPlanner {
            site,
            summary: &batch.summary,
            agents: &agents,
            sent: &[],
            now: batch.now,
        };
        let mut plan = planner.plan_pushes(&batch.events);

        if !plan.pushes.is_empty() {
            // The batch may lack the staff's read position.
            let summary = self
                .context
                .sessions
                .read_conversation_summary(id, SystemRight::Delivery.into())
                .await?;
            let planner = PushPlanner { summary: &summary, ..planner };
            plan = planner.plan_pushes(&batch.events);

            // Most messages have been read by now, and then need no statement.
            if !plan.pushes.is_empty() {
                let sent = self.context.store.list_sent_pushes(&site.id, id).await?;
                plan = PushPlanner { sent: &sent, ..planner }.plan_pushes(&batch.events);
            }

            // One record covers all pushes of an occasion, so it must wait for the last of them.
            for occasion in self.send_pushes(batch, &plan.pushes, &agents).await? {
                self.record_push(batch, planner.build_record(occasion, &batch.events, &plan)).await;
            }
        }

        Ok(BatchOutcome::new(
            plan.first_postponed.map_or(batch.last_seq(), |seq| Seq::new(seq.get() - 1)),
            plan.plan_again_at.map_or(NextCall::OnNewEvents, NextCall::At),
        ))
    }

    /// Returns the occasions of the pushes that have left.
    async fn send_pushes(
        &self,
        batch: &EventBatch,
        pushes: &[PlannedPush],
        agents: &[Arc<AgentView>],
    ) -> Result<Vec<PushOccasion>, ApiError> {
        let mut occasions = Vec::new();
        let mut rung = RungDevices::new();
        for push in pushes {
            let mut result = self.send_push(batch, push, &mut rung).await?;
            // An assignee without a device may be away for days.
            let is_alert = matches!(push.occasion, PushOccasion::Alert(_));
            if let PushRecipients::Agent(assignee) = push.recipients
                && is_alert
                && result == PushResult::NoDevice
                && agents.iter().all(|agent| agent.id != assignee || agent.gateways.is_empty())
            {
                let recipients = PushRecipients::Queue(batch.summary.queue.clone());
                let to_queue = PlannedPush { recipients, ..push.clone() };
                result = self.send_push(batch, &to_queue, &mut rung).await?;
            }

            if result == PushResult::Sent && !occasions.contains(&push.occasion) {
                occasions.push(push.occasion);
            }
        }
        Ok(occasions)
    }

    /// A failure must not cause a retry, because that would certainly repeat the push.
    async fn record_push(&self, batch: &EventBatch, sent: SentPush) {
        let store = &self.context.store;
        let recording = store.record_sent_push(&batch.site.id, batch.summary.id, sent, batch.now);
        if let Err(error) = recording.await {
            tracing::debug!(%error, "failed to record a push, a crash may repeat it");
        }
    }

    async fn list_agents(&self, site: &SiteId) -> Result<AgentList, ApiError> {
        let cached = self.cached_agents.lock().clone();
        if let Some((_, agents)) = cached.filter(|(at, _)| at.elapsed() < AGENT_LIST_LIFETIME) {
            return Ok(agents);
        }
        let agents = AgentList::from(self.context.presence.list_recent_agents(site).await?);
        *self.cached_agents.lock() = Some((Instant::now(), agents.clone()));
        Ok(agents)
    }

    /// Saves the look-ups for the pushes of a flood.
    fn is_queue_resting(&self, push: &PlannedPush) -> bool {
        let PushRecipients::Queue(queue) = &push.recipients else { return false };
        let last_push = self.last_queue_pushes.lock().get(&(queue.clone(), push.occasion)).copied();
        last_push.is_some_and(|at| at.elapsed() < QUEUE_PUSH_INTERVAL)
    }

    /// Returns whether the recipients may get a push now.
    fn take_turn(&self, batch: &EventBatch, push: &PlannedPush) -> bool {
        let queue = match &push.recipients {
            PushRecipients::Queue(queue) => queue,
            // A missed offer sets the agent to Away.
            PushRecipients::Agent(_) if push.occasion == PushOccasion::Offer => return true,
            PushRecipients::Agent(agent) => {
                let conversation = batch.summary.id.to_string();
                let cause = match push.occasion {
                    PushOccasion::Alert(_) => "alerts",
                    _ => push.author.as_deref().unwrap_or(&conversation),
                };
                return self.context.budgets.spend_push(&batch.site.id, *agent, cause);
            }
        };

        let mut last_pushes = self.last_queue_pushes.lock();
        let key = (queue.clone(), push.occasion);
        let is_due = last_pushes.get(&key).is_none_or(|at| at.elapsed() >= QUEUE_PUSH_INTERVAL);
        if is_due {
            last_pushes.insert(key, Instant::now());
        }
        is_due
    }

    async fn send_push(
        &self,
        batch: &EventBatch,
        push: &PlannedPush,
        rung: &mut RungDevices,
    ) -> Result<PushResult, ApiError> {
        if self.is_queue_resting(push) {
            return Ok(PushResult::HeldBack);
        }

        let desk = &self.context.desk;
        let site = &batch.site.id;
        let devices = desk.list_push_subscriptions(site, push.recipients.clone(), batch.now);
        let mut devices = devices.await?;
        // The assignee usually serves the queue too, and has just got the same alert.
        if matches!(push.recipients, PushRecipients::Queue(_)) {
            devices.retain(|device| !rung.contains(&(push.occasion, device.endpoint.clone())));
        }
        if devices.is_empty() {
            return Ok(PushResult::NoDevice);
        }

        let payload = self.build_payload(batch, push).await?;
        if !self.take_turn(batch, push) {
            return Ok(PushResult::HeldBack);
        }

        rung.extend(devices.iter().map(|device| (push.occasion, device.endpoint.clone())));
        let key = &self.key;
        let topic = batch.summary.id.to_string();
        let expires_at = push.expires_at;
        let push = OutgoingPush { site: &batch.site, key, topic, expires_at, payload };
        let deliveries = devices.iter().map(|to| self.job.deliver_push(&push, to));
        futures::future::join_all(deliveries).await;
        Ok(PushResult::Sent)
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
        naming.await?;
        let customer = &*named[0].visitor.name;
        let shorten = |text: &str| Shortened::to_chars(text, MAX_TEXT_CHARS).preview().to_owned();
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
