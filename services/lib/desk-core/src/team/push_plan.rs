//! Decides which events of a conversation cause a push. A device must show every push, or iOS ends
//! its subscription. So nothing is sent that is already settled, and no push takes another back.

use crate::sites::configuration::SiteConfig;
use crate::team::push::PushRecipients;
use crate::team::work_alerts::{AlertKind, current_alert, next_alert_at};
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation::opening_hours::OpeningState;
use frontdesk_conversation::{
    ConversationPhase, ConversationSummary, DeliveryOutcome, Event, EventBody,
};
use frontdesk_core::ids::{AgentId, Seq};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentView;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A connected agent has this long to react in the workspace. A connection alone proves nothing,
/// because that of a locked phone may stay open for longer than an offer lasts.
const TIME_TO_REACT: Millis = Millis::from_secs(5);
/// A device that was off gets nothing older.
pub const PUSH_LIFETIME: Millis = Millis::from_mins(10);
/// No event reports that the last agent of a queue has left.
const WAITING_CHECK_INTERVAL: Millis = Millis::from_secs(30);

/// The names are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PushOccasion {
    Offer,
    Message,
    Mention,
    /// A customer waits, and nobody is online.
    Waiting,
    #[serde(untagged)]
    Alert(AlertKind),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedPush {
    pub occasion: PushOccasion,
    pub recipients: PushRecipients,
    /// The colleague who has caused it. `None`: the push names the customer.
    pub author: Option<Arc<str>>,
    pub text: Arc<str>,
    pub expires_at: Timestamp,
}

/// The pushes of this occasion have left for the events of a conversation up to this one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SentPush {
    pub occasion: PushOccasion,
    pub seq: Seq,
    /// After a failover, a later event may take the `seq` of a lost one.
    pub event_at: Timestamp,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct PushPlan {
    pub pushes: Vec<PlannedPush>,
    /// This event and all later ones must be planned again.
    pub first_postponed: Option<Seq>,
    pub plan_again_at: Option<Timestamp>,
}

pub struct PushPlanner<'a> {
    pub site: &'a SiteConfig,
    pub summary: &'a ConversationSummary,
    pub agents: &'a [Arc<AgentView>],
    pub sent: &'a [SentPush],
    pub now: Timestamp,
}

impl PushPlanner<'_> {
    /// `events` is empty if only `plan_again_at` has come.
    pub fn plan_pushes(&self, events: &[Event]) -> PushPlan {
        let mut plan = PushPlan::default();
        if self.summary.erased {
            return plan;
        }
        if events.is_empty() {
            plan.pushes.extend(self.waiting_push());
            // The timer of a live chat only looks for agents, again and again.
            plan.pushes.extend(self.alert_pushes(|_| !self.summary.phase.is_live()));
            let ConversationSummary { head_seq, last_event_at, .. } = self.summary;
            plan.pushes.retain(|push| !self.was_sent(push, *head_seq, *last_event_at));
        }

        for event in events {
            let mut pushes = self.pushes_for_event(event);
            pushes.extend(self.alert_pushes(|kind| may_raise_alert(event, kind)));
            pushes.retain(|push| push.expires_at > self.now && !plan.pushes.contains(push));
            pushes.retain(|push| !self.was_sent(push, event.seq, event.at));
            let due_at = event.at + TIME_TO_REACT;
            if due_at > self.now && pushes.iter().any(|push| self.may_settle_itself(push, event)) {
                (plan.first_postponed, plan.plan_again_at) = (Some(event.seq), Some(due_at));
                return plan;
            }
            plan.pushes.extend(pushes);
        }

        if self.waits_for_agent() && self.waiting_push().is_none() {
            plan.plan_again_at = Some(self.now + WAITING_CHECK_INTERVAL);
        } else {
            let next_alert = next_alert_at(self.summary, self.now);
            plan.plan_again_at = next_alert.into_iter().chain(self.alert_postponed_until()).min();
        }
        plan
    }

    /// The record to store when a push of the plan for these events has left. A timer's push counts
    /// as caused by the last event.
    pub fn build_record(
        &self,
        occasion: PushOccasion,
        events: &[Event],
        plan: &PushPlan,
    ) -> SentPush {
        let is_planned = |event: &&Event| plan.first_postponed.is_none_or(|seq| event.seq < seq);
        let last = events.iter().rfind(is_planned).map(|event| (event.seq, event.at));
        let (seq, event_at) = last.unwrap_or((self.summary.head_seq, self.summary.last_event_at));
        SentPush { occasion, seq, event_at }
    }

    fn was_sent(&self, push: &PlannedPush, seq: Seq, event_at: Timestamp) -> bool {
        let mut of_occasion = self.sent.iter().filter(|sent| sent.occasion == push.occasion);
        of_occasion.any(|sent| seq <= sent.seq && event_at <= sent.event_at)
    }

    /// The assignee gets a push of her own, because a queue's devices ring only once a minute.
    fn alert_pushes(&self, is_new: impl Fn(AlertKind) -> bool) -> Vec<PlannedPush> {
        let kind = current_alert(self.summary, self.now).filter(|kind| is_new(*kind));
        let Some(kind) = kind.filter(|_| self.alert_postponed_until().is_none()) else {
            return Vec::new();
        };

        let person = self.summary.assignee.as_ref().filter(|one| one.kind != ParticipantKind::Bot);
        let assignee = person.and_then(Participant::agent_id).map(PushRecipients::Agent);
        let is_private = matches!(self.summary.phase, ConversationPhase::Assigned { .. });
        let calls_queue = assignee.is_none() || (kind.is_for_whole_queue() && !is_private);
        let queue = self.site.queue_or_default(&self.summary.queue).filter(|_| calls_queue);
        let queue = queue.map(|queue| PushRecipients::Queue(queue.id.clone()));

        let push_to = |recipients| PlannedPush {
            occasion: PushOccasion::Alert(kind),
            recipients,
            author: None,
            text: Arc::default(),
            expires_at: self.now + PUSH_LIFETIME,
        };
        assignee.into_iter().chain(queue).map(push_to).collect()
    }

    /// An email at night wakes nobody. Its push follows when the queue opens.
    fn alert_postponed_until(&self) -> Option<Timestamp> {
        current_alert(self.summary, self.now).filter(|kind| *kind == AlertKind::Unassigned)?;
        let queue = self.site.queue_or_default(&self.summary.queue)?;
        match self.site.opening_hours_of_queue(queue)?.opening_state(self.now) {
            OpeningState::Closed { until } => until,
            OpeningState::Open { .. } => None,
        }
    }

    fn pushes_for_event(&self, event: &Event) -> Vec<PlannedPush> {
        match &event.body {
            EventBody::Offered { .. } => Vec::from_iter(self.offer_push()),
            EventBody::Message { .. } if event.by.kind == ParticipantKind::Visitor => {
                Vec::from_iter(self.message_push(event))
            }
            // A new email gets its assignee after its message.
            EventBody::Assigned { agent }
            | EventBody::AssigneeChanged { assignee: Some(agent), .. }
                if agent.id != event.by.id =>
            {
                Vec::from_iter(self.message_push(event))
            }
            EventBody::Note { text, mentions, .. } => mention_pushes(event, mentions, text),
            EventBody::Queued { .. } | EventBody::OfferEnded { .. } => {
                Vec::from_iter(self.waiting_push())
            }
            _ => Vec::new(),
        }
    }

    fn offer_push(&self) -> Option<PlannedPush> {
        let ConversationPhase::Offered(offer) = &self.summary.phase else { return None };
        let last_message = self.summary.last_customer_message.as_ref();
        Some(PlannedPush {
            occasion: PushOccasion::Offer,
            recipients: PushRecipients::Agent(offer.agent.agent_id()?),
            author: None,
            text: last_message.map(|message| message.text.clone()).unwrap_or_default(),
            expires_at: offer.expires_at,
        })
    }

    fn message_push(&self, event: &Event) -> Option<PlannedPush> {
        let summary = self.summary;
        let is_with_agent =
            matches!(summary.phase, ConversationPhase::Assigned { .. } | ConversationPhase::Inbox);
        if !is_with_agent || !summary.is_unread() || self.now.since(event.at) >= PUSH_LIFETIME {
            return None;
        }
        Some(PlannedPush {
            occasion: PushOccasion::Message,
            recipients: PushRecipients::Agent(summary.working_agent()?),
            author: None,
            text: summary.last_customer_message.as_ref()?.text.clone(),
            expires_at: self.now + PUSH_LIFETIME,
        })
    }

    /// Has none of the customer's words, because its recipients may not read them before an offer.
    fn waiting_push(&self) -> Option<PlannedPush> {
        let queue = self.site.queue_or_default(&self.summary.queue)?;
        let can_answer = |agent: &Arc<AgentView>| {
            agent.is_online() && !agent.profile.bot && agent.serves_queue(&queue.id)
        };
        let needs_somebody = self.waits_for_agent()
            && self.site.opening_hours_of_queue(queue).is_none_or(|hours| hours.is_open(self.now))
            && !self.agents.iter().any(can_answer);
        needs_somebody.then(|| PlannedPush {
            occasion: PushOccasion::Waiting,
            recipients: PushRecipients::Queue(queue.id.clone()),
            author: None,
            text: Arc::default(),
            expires_at: self.now + PUSH_LIFETIME,
        })
    }

    fn waits_for_agent(&self) -> bool {
        self.summary.phase == ConversationPhase::Waiting && !self.summary.is_in_quick_replies()
    }

    fn may_settle_itself(&self, push: &PlannedPush, cause: &Event) -> bool {
        match push.recipients {
            PushRecipients::Agent(id) => {
                // An agent may unlock the phone and accept before `agents` shows the connection.
                let has_accepted = matches!(cause.body, EventBody::Assigned { .. });
                push.occasion != PushOccasion::Mention
                    && (has_accepted || self.is_agent_connected(id))
            }
            // A bot or another queue may take the conversation.
            PushRecipients::Queue(_) => true,
        }
    }

    fn is_agent_connected(&self, id: AgentId) -> bool {
        self.agents.iter().any(|agent| agent.id == id && !agent.gateways.is_empty())
    }
}

/// Notes, tags and the like must not repeat the push of an alert that lasts.
fn may_raise_alert(event: &Event, kind: AlertKind) -> bool {
    match &event.body {
        EventBody::Message { intent, .. } => kind == AlertKind::Unassigned && !intent.is_aside(),
        EventBody::AssistantHandedOver
        | EventBody::TargetMissed { .. }
        | EventBody::ContactProvided(_)
        | EventBody::MovedToInbox { .. }
        | EventBody::AssigneeChanged { assignee: None, .. } => true,
        EventBody::QueueChanged { .. } => {
            kind == AlertKind::Unassigned || kind.is_for_whole_queue()
        }
        EventBody::DeliveryReported(result) => result.outcome != DeliveryOutcome::Sent,
        _ => false,
    }
}

fn mention_pushes(event: &Event, mentions: &[Participant], text: &str) -> Vec<PlannedPush> {
    let others = mentions.iter().filter(|mentioned| mentioned.id != event.by.id);
    let push_to = |agent| PlannedPush {
        occasion: PushOccasion::Mention,
        recipients: PushRecipients::Agent(agent),
        author: Some(event.by.name.clone()),
        text: markdown_to_text(text).into(),
        expires_at: event.at + PUSH_LIFETIME,
    };
    others.filter_map(Participant::agent_id).map(push_to).collect()
}
