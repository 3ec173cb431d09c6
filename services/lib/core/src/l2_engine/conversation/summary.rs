//! The summary of a conversation for lists, queues and offers.

use super::automation::alarm_tracker::AlarmTracker;
use super::customer::SignedCustomer;
use super::event::{Consent, Event};
use super::guests::AttentionRequest;
use super::inbox::MessagePreview;
use super::readers::ReaderHistory;
use super::request::Request;
use super::state::{Conversation, ConversationPhase};
use super::ticket::TicketState;
use super::unserved::{ContactStatus, QueueArrival};
use crate::addresses::CustomerAddress;
use crate::ids::{AgentId, ConversationId, QueueId, Seq, SiteId};
use crate::principal::Participant;
use crate::skills::Skills;
use crate::tickets::ConversationReference;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The data of a conversation that other roles need.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationSummary {
    pub id: ConversationId,
    pub reference: ConversationReference,
    pub site: SiteId,
    pub visitor: Participant,
    pub phase: ConversationPhase,
    /// The stored summary of a live conversation may have an older turn.
    pub request: Request,
    pub queue: QueueId,
    /// Kept through transfers and the loss of an agent.
    pub waiting_since: Timestamp,
    /// When and why it came to its queue.
    pub arrival: QueueArrival,
    /// Whether its visitor can be reached after leaving.
    pub contact_status: ContactStatus,
    /// The visitor's email address, as it was given. It can be parsed as a `EmailAddress`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email_address: Option<Arc<str>>,
    /// Each address of the visitor once. The account in a messenger comes first, then `email_address`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<CustomerAddress>,
    /// It began with an email from or to `email_address`, so no widget shows it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_read_only_by_email: bool,
    /// The addresses in Cc of the next reply.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub email_copies: Vec<Arc<str>>,
    #[serde(default, skip_serializing_if = "ReaderHistory::is_empty")]
    pub reader_history: ReaderHistory,
    /// Saves a reader who looks for activities from reading all events in vain. Visited pages and
    /// the assistant's steps do not count, because every chat of a site may have them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_activities: bool,
    /// The state on which alarms depend.
    pub alarm_tracker: AlarmTracker,
    /// Its `fields` are left out together with `attributes`.
    pub ticket: TicketState,
    /// Minutes that are added to the queue's priority.
    pub extra_priority_minutes: i32,
    /// Agents who declined or missed an offer. They are asked again only after the others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excluded_agents: Vec<AgentId>,
    /// The target agent of a transfer, and the time until which no other agent may take it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reserved_for: Option<(Participant, Timestamp)>,
    /// For the next agent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transfer_note: Option<Arc<str>>,
    /// Skills that a transfer requires, besides those that the queue requires.
    #[serde(default, skip_serializing_if = "Skills::is_empty")]
    pub transfer_skills: Skills,
    /// Staff members who take part besides the assigned agent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub guests: Vec<Participant>,
    /// Agents with an unanswered invitation or mention.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attention_requests: Vec<AttentionRequest>,
    /// All mentioned agents who may still read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mentioned_agents: Vec<AgentId>,
    /// The responsible agent, in any phase.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assignee: Option<Participant>,
    /// The assignee, or else the previous one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_agent: Option<Participant>,
    /// The last assignment or action of the staff, unless the conversation has come back since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub worked_on_at: Option<Timestamp>,
    /// 1–5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rating: Option<u8>,
    /// The stored summary of a live conversation may have an older one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_customer_message: Option<MessagePreview>,
    /// The end of the messenger's reply window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply_window_closes_at: Option<Timestamp>,
    /// Set while the rules on resolve wait for a possible Undo.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resolve_rules_due_at: Option<Timestamp>,
    /// Sorted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<Arc<str>>,
    /// Pre-chat attributes. Most lists and all notifications leave them out.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<Arc<str>, Arc<str>>,
    /// The signed-in customer. Left out together with `attributes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<Arc<SignedCustomer>>,
    /// BCP 47 tag or empty.
    pub language: Arc<str>,
    /// How the visitor came, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub channel: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consent: Option<Consent>,
    /// The visitor's first words.
    pub preview: Arc<str>,
    pub started_at: Timestamp,
    pub last_event_at: Timestamp,
    /// `seq` of the last event.
    pub head_seq: Seq,
    /// `seq` of the last event that the visitor may see.
    pub public_head_seq: Seq,
    /// The `seq` up to which the visitor has read.
    pub visitor_read_seq: Seq,
    /// The `seq` up to which the staff has read.
    pub agent_read_seq: Seq,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub erased: bool,
}

impl Conversation {
    pub fn summary(&self) -> ConversationSummary {
        ConversationSummary {
            id: self.id,
            reference: self.reference,
            site: self.site.clone(),
            visitor: self.visitor.clone(),
            phase: self.phase.clone(),
            request: Request::clone(&self.request),
            queue: self.queue.clone(),
            waiting_since: self.waiting_since,
            arrival: self.arrival,
            contact_status: self.contact_status,
            email_address: self.visitor_address().cloned(),
            addresses: self.list_addresses(),
            is_read_only_by_email: self.is_read_only_by_email(),
            email_copies: self.copies_of_next_reply(),
            reader_history: self.reader_history.clone(),
            has_activities: self.has_activities,
            alarm_tracker: AlarmTracker::clone(&self.alarm_tracker),
            ticket: TicketState::clone(&self.ticket),
            extra_priority_minutes: self.labels.extra_priority_minutes(),
            excluded_agents: self.assignment.excluded_agents().to_vec(),
            reserved_for: self.assignment.reserved_for().cloned(),
            transfer_note: self.assignment.transfer_note().cloned(),
            transfer_skills: self.assignment.transfer_skills().cloned().unwrap_or_default(),
            guests: self.involved_staff().guests().to_vec(),
            attention_requests: self.unanswered_attention_requests(),
            mentioned_agents: self.involved_staff().mentioned_agents(),
            assignee: self.assignee().cloned(),
            last_agent: self.assignment.last_agent().cloned(),
            worked_on_at: self.assignment.worked_on_at(),
            rating: self.labels.rating_score(),
            last_customer_message: self.latest_messages.of_customer.clone(),
            reply_window_closes_at: self.reply_window_closes_at(),
            resolve_rules_due_at: self.resolve_rules_due_at(),
            tags: self.labels.tags().to_vec(),
            attributes: self.attributes.clone(),
            customer: self.correspondents.customer().cloned(),
            language: self.language.clone(),
            channel: self.channel.clone(),
            consent: self.consent.as_deref().cloned(),
            preview: self.preview.clone(),
            started_at: self.started_at,
            last_event_at: self.last_event_at,
            head_seq: self.head_seq,
            public_head_seq: self.public_head_seq,
            visitor_read_seq: self.visitor_read_seq,
            agent_read_seq: self.agent_read_seq,
            erased: self.erased,
        }
    }
}

impl ConversationSummary {
    /// Adds an event of a live chat that has stored no summary.
    pub fn apply_plain_event(&mut self, event: &Event) {
        self.request.apply_event(event);
        self.last_event_at = self.last_event_at.max(event.at);
        if let Some(preview) = MessagePreview::of_customer_message(event) {
            self.last_customer_message = Some(preview);
        }
    }

    /// False if no event so far can cause an email. A request for a transcript is an activity.
    pub fn may_concern_email(&self) -> bool {
        let may_call_for_assignee = self.assignee.is_some()
            && (self.phase.is_open_and_not_live() || self.request.clocks().is_overdue());
        self.email_address.is_some()
            || self.has_activities
            || self.erased
            || may_call_for_assignee
            || !self.mentioned_agents.is_empty()
    }

    /// The current agents and the last assignee.
    pub fn involved_agents(&self) -> impl Iterator<Item = AgentId> {
        let former = self.last_agent.iter().filter(|last| last.agent_id() != self.assignee_id());
        former.filter_map(Participant::agent_id).chain(self.current_agents())
    }

    /// The assignee, the guests, and those who have an offer or are invited or mentioned.
    pub fn current_agents(&self) -> impl Iterator<Item = AgentId> {
        let asked = self.attention_requests.iter().map(|request| request.agent);
        let asked = asked.chain(self.mentioned_agents.iter().copied());
        let present = self.assignee.iter().chain(self.phase.assigned_or_offered_agent());
        present.chain(&self.guests).filter_map(Participant::agent_id).chain(asked)
    }

    pub fn assignee_id(&self) -> Option<AgentId> {
        self.assignee.as_ref().and_then(Participant::agent_id)
    }

    /// The agent whose list of current work contains the conversation.
    pub fn working_agent(&self) -> Option<AgentId> {
        match self.phase {
            ConversationPhase::Inbox => self.assignee_id(),
            _ => self.assigned_or_offered_agent(),
        }
    }

    /// Whether the staff has neither read nor answered the customer's last message, or has marked the
    /// conversation as unread.
    pub fn is_unread(&self) -> bool {
        if self.ticket.unread_mark > Some(self.agent_read_seq) {
            return true;
        }
        self.request.unanswered_since().is_some()
            && self
                .last_customer_message
                .as_ref()
                .is_some_and(|last| last.seq > self.agent_read_seq)
    }

    /// For receivers that do not need the attributes, which may be most of a summary's bytes.
    pub fn without_attributes(mut self) -> Self {
        self.ticket.fields.clear();
        Self { attributes: BTreeMap::new(), customer: None, ..self }
    }

    /// The agent who has the conversation or an open offer for it.
    pub fn assigned_or_offered_agent(&self) -> Option<AgentId> {
        self.phase.assigned_or_offered_agent().and_then(Participant::agent_id)
    }
}
