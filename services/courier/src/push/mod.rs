//! Web Push: follows the conversations of a site from the first subscription of its staff on. Other
//! sites pay nothing.
//!
//! `frontdesk_core::push_plan` decides who gets a push. An agent who is looking at the workspace
//! needs none, so this subscriber holds its cursor back for 5 s while a connected agent may still
//! react. A subscription is a row that refers to its sign-in, and ends with it.
//!
//! A locked phone soon loses its connection. An agent can therefore be on call, which is a flag in
//! `presence`: it lengthens the grace period after a disconnect, and allows offers during it.

mod protocol;
mod sender;

use crate::CourierContext;
use crate::budgets::CourierBudgets;
use crate::email::outgoing::OutgoingEmailService;
use crate::follow::{
    BatchOutcome, EventBatch, NextCall, Pace, Subject, Subscriber, SubscriberProfile,
    SubscriberStart,
};
use crate::signed_requests::WebhookSender;
use frontdesk_core::ids::{AgentId, QueueId, Seq, SiteId};
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::presence::AgentView;
use frontdesk_core::visitor_ids::derive_visitor_id;
use frontdesk_desk_core::push::{PushKey, PushRecipients};
use frontdesk_desk_core::push_plan::{PlannedPush, PushOccasion, PushPlanner};
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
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

type AgentList = Arc<[Arc<AgentView>]>;

#[derive(Clone)]
pub(crate) struct PushSubject {
    pub(crate) context: CourierContext,
    pub(crate) sender: Arc<WebhookSender>,
    pub(crate) outgoing_email: Arc<OutgoingEmailService>,
}

impl CourierBudgets {
    /// Each cause has its own budget, so that a flood keeps no other push from the agent.
    fn spend_push(&self, site: &SiteId, agent: AgentId, cause: &str) -> bool {
        let as_person = derive_visitor_id(&format!("{agent}/{cause}")).as_uuid();
        let requester = Requester::of_email(site.clone()).with_person(as_person);
        self.spend_budget(Resource::Pushes, &requester, 1).is_ok()
    }
}

impl Subject for PushSubject {
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let Some(key) = site.push_key.clone() else { return Vec::new() };
        vec![Arc::new(PushSubscriber {
            context: self.context.clone(),
            subject: self.clone(),
            key,
            cached_agents: Mutex::default(),
            last_queue_pushes: Mutex::default(),
        })]
    }
}

struct PushSubscriber {
    context: CourierContext,
    subject: PushSubject,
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
