//! Web Push: follows the conversations of a site from the first subscription of its staff on. Other
//! sites pay nothing.
//!
//! `frontdesk_desk_core::push_plan` decides who gets a push. An agent who is looking at the
//! workspace needs none, so this subscriber holds its cursor back for 5 s while a connected agent
//! may still react. A subscription is a row that refers to its sign-in, and ends with it.
//!
//! A locked phone soon loses its connection. An agent can therefore be on call, which is a flag in
//! `presence`: it lengthens the grace period after a disconnect, and allows offers during it.

mod protocol;
mod sender;

use crate::CourierContext;
use crate::follow::{
    BatchOutcome, CourierJob, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile,
    SubscriberStart, WorkPlace,
};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{QueueId, Seq, SiteId};
use frontdesk_core::presence::AgentView;
use frontdesk_desk_core::push::{PushKey, PushRecipients};
use frontdesk_desk_core::push_plan::{PlannedPush, PushOccasion, PushPlanner};
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use sender::OutgoingPush;
pub(crate) use sender::PushJob;
use std::collections::HashMap;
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
        let agents = self.list_agents(&batch.site.id).await?;
        let planner =
            PushPlanner { site, summary: &batch.summary, agents: &agents, now: batch.now };
        let mut plan = planner.plan_pushes(&batch.events);
        if !plan.pushes.is_empty() {
            // The batch may lack the staff's read position.
            let call = self.context.sessions.read_conversation_summary(batch.summary.id, None);
            let summary = call.await?;
            plan = PushPlanner { summary: &summary, ..planner }.plan_pushes(&batch.events);
        }

        for push in &plan.pushes {
            let has_device = self.send_push(batch, push).await?;
            // An assignee without a device may be away for days.
            let is_alert = matches!(push.occasion, PushOccasion::Alert(_));
            if let PushRecipients::Agent(assignee) = push.recipients
                && is_alert
                && !has_device
                && agents.iter().all(|agent| agent.id != assignee || agent.gateways.is_empty())
            {
                let recipients = PushRecipients::Queue(batch.summary.queue.clone());
                self.send_push(batch, &PlannedPush { recipients, ..push.clone() }).await?;
            }
        }
        Ok(BatchOutcome {
            cursor: plan.first_postponed.map_or(batch.last_seq(), |seq| Seq::new(seq.get() - 1)),
            next: plan.plan_again_at.map_or(NextCall::OnNewEvents, NextCall::At),
        })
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

    /// Returns whether the recipients have a device.
    async fn send_push(&self, batch: &EventBatch, push: &PlannedPush) -> Result<bool, ApiError> {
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
            let deliveries = devices.iter().map(|to| self.job.deliver_push(&push, to));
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
        naming.await?;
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
