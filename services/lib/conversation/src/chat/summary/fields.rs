//! The fields of a conversation's summary, and the plain questions about them.

use crate::automation::actions::PendingAction;
use crate::chat::command::Command;
use crate::chat::event::Event;
use crate::chat::parts::alarms::AlarmTracker;
use crate::chat::parts::customer_view::CustomerView;
use crate::chat::parts::edits::{LatestEdit, find_latest_edit};
use crate::chat::parts::import_mark::ImportMark;
use crate::chat::parts::involved_staff::AttentionRequest;
use crate::chat::parts::latest_messages::MessagePreview;
use crate::chat::parts::links::{LinkHistory, check_room, find_parent, list_links};
use crate::chat::parts::phase::{ContactStatus, ConversationPhase, QueueArrival};
use crate::chat::parts::readers::ReaderHistory;
use crate::chat::parts::request::Request;
use crate::chat::state::Conversation;
use crate::chat::values::{
    Consent, LinkKind, LinkedConversation, NewLink, ReplyRoute, SignedCustomer,
};
use crate::tickets::{ConversationReference, FieldValues};
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, Seq, SiteId};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::skills::Skills;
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
    /// The visitor's email address, as it was given. It can be parsed as an `EmailAddress`.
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
    /// An event has caused an email, or may cause one. Otherwise the courier need not read the events.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_email_events: bool,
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
    /// When the assignee got it, unless it has changed its queue since. Only in the inbox or snoozed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assigned_at: Option<Timestamp>,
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
    /// `None` if version 0.1 has stored the summary. That of a live conversation may be older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_view: Option<Box<CustomerView>>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TicketState {
    /// At most `MAX_PREVIEW_BYTES`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<Arc<str>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_subject_edited: bool,
    /// From the last `CustomerRenamed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub corrected_name: Option<Arc<str>>,
    /// The last event by which the staff has marked the conversation as unread.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unread_mark: Option<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import: Option<Box<ImportMark>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link_history: Option<Box<LinkHistory>>,
    /// `None` until a target is met or missed, and `false` for ever once one is missed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_met_targets: Option<bool>,
    /// No value is empty.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
    /// When the first scheduled reply that is not held leaves.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_reply_at: Option<Timestamp>,
    /// When the oldest of these replies was written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply_written_at: Option<Timestamp>,
    /// Only in a linked conversation: the author of that reply, or else of the newest message or
    /// note, if that is one of the staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_writer: Option<AgentId>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_held_reply: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub followers: Vec<AgentId>,
    /// In Markdown. Replies in a live chat do not count, because they store no summary.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_reply: Option<Box<MessagePreview>>,
    pub reply_route: ReplyRoute,
    /// The channel on which replies leave. `None` in the chat.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply_channel: Option<Arc<str>>,
    /// An address from the customer's own text, while replies go to none or to another typed one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mentioned_address: Option<Arc<str>>,
    /// The last reply, if it is unread and has no other way. `None` in a live chat and when resolved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unseen_reply: Option<Seq>,
    /// When that reply gives the turn back to the team.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unseen_reply_returns_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub removed_messages: Vec<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<Box<PendingAction>>,
    /// The message whose question the visitor can answer now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_question_seq: Option<Seq>,
    /// The last activity, if only labels have changed since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub active_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<LatestEdit>,
}

impl TicketState {
    /// The team may still be working on such a conversation in the other system.
    pub fn is_untouched_import(&self) -> bool {
        self.import.as_ref().is_some_and(|mark| mark.first_touch.is_none())
    }

    pub fn edited_subject(&self) -> Option<&str> {
        self.subject.as_deref().filter(|_| self.is_subject_edited)
    }
}

impl Conversation {
    /// As in the summary, for a caller that cannot afford to build one.
    pub fn customer_waiting_since(&self) -> Option<Timestamp> {
        find_start_of_wait(self.phase(), self.lifecycle.waiting_since(), self.request())
    }

    /// As in the summary, for a caller that cannot afford to build one.
    pub fn unread_until_seq(&self) -> Seq {
        let last_message = self.thread.latest_messages().of_customer.as_ref();
        find_last_event_to_read(self.thread.unread_mark(), last_message, self.request())
    }
}

fn find_last_event_to_read(
    unread_mark: Option<Seq>,
    last_customer_message: Option<&MessagePreview>,
    request: &Request,
) -> Seq {
    let unanswered = last_customer_message.filter(|_| request.unanswered_since().is_some());
    unread_mark.max(unanswered.map(|message| message.seq)).unwrap_or(Seq::ZERO)
}

fn find_start_of_wait(
    phase: &ConversationPhase,
    queued_since: Timestamp,
    request: &Request,
) -> Option<Timestamp> {
    match phase {
        ConversationPhase::Waiting | ConversationPhase::Offered(_) => Some(queued_since),
        ConversationPhase::Snoozed(_) | ConversationPhase::Resolved { .. } => None,
        ConversationPhase::Assigned { .. } | ConversationPhase::Inbox => request.unanswered_since(),
    }
}

impl ConversationSummary {
    /// Since when the customer waits for an agent or for an answer.
    pub fn customer_waiting_since(&self) -> Option<Timestamp> {
        self.customer_waiting_since_in(&self.request)
    }

    /// The same for a request that has got the plain events after this summary.
    pub fn customer_waiting_since_in(&self, request: &Request) -> Option<Timestamp> {
        find_start_of_wait(&self.phase, self.waiting_since, request)
    }

    /// Adds an event of a live chat that has stored no summary.
    pub fn apply_plain_event(&mut self, event: &Event) {
        self.request.apply_event(event);
        self.last_event_at = self.last_event_at.max(event.at);
        self.ticket.active_at = None;
        self.customer_view.iter_mut().for_each(|view| view.apply_event(event));
        if let Some(preview) = MessagePreview::of_customer_message(event) {
            self.last_customer_message = Some(preview);
        }
    }

    /// False if no event so far can cause an email.
    pub fn may_concern_email(&self) -> bool {
        let may_call_for_assignee = self.assignee.is_some()
            && (self.phase.is_open_and_not_live() || self.request.clocks().is_overdue());
        self.email_address.is_some()
            || self.has_email_events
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
        self.unread_until_seq() > self.agent_read_seq
    }

    /// The conversation is unread until the staff has read this event.
    pub fn unread_until_seq(&self) -> Seq {
        let last_message = self.last_customer_message.as_ref();
        find_last_event_to_read(self.ticket.unread_mark, last_message, &self.request)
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

    /// Whether automation keeps a live chat from its queue.
    pub fn is_in_quick_replies(&self) -> bool {
        self.phase == ConversationPhase::Waiting && self.request.is_with_automation()
    }

    pub fn is_message_removed(&self, seq: Seq) -> bool {
        self.ticket.removed_messages.contains(&seq)
    }

    /// The `MessageEdited` that has the present content of this message.
    pub fn latest_edit_of(&self, message: Seq) -> Option<Seq> {
        find_latest_edit(&self.ticket.edits, message)
    }

    /// Whether this event may have words that its author has replaced or removed since.
    pub fn may_be_outdated(&self, seq: Seq) -> bool {
        let is_replaced = |edit: &LatestEdit| (edit.message_seq..edit.edit_seq).contains(&seq);
        let is_edit_of_removed =
            |edit: &LatestEdit| edit.edit_seq == seq && self.is_message_removed(edit.message_seq);
        self.ticket.edits.iter().any(|edit| is_replaced(edit) || is_edit_of_removed(edit))
    }

    /// The start of the team's reply, unless the customer has written since.
    pub fn newest_reply(&self) -> Option<&str> {
        let asked = self.last_customer_message.as_ref().map(|message| message.seq);
        let reply = self.ticket.last_reply.as_ref()?;
        (Some(reply.seq) > asked).then_some(&*reply.text)
    }

    /// The time of the last event, apart from the import itself and from changed labels.
    pub fn last_activity_at(&self) -> Timestamp {
        let import = self.ticket.import.as_ref();
        let history_end = import.and_then(|mark| mark.end_of_history(self.head_seq));
        self.ticket.active_at.or(history_end).unwrap_or(self.last_event_at)
    }

    pub fn links(&self) -> &[LinkedConversation] {
        list_links(self.ticket.link_history.as_deref())
    }

    /// Whether a forward has started it. It has no rules, no SLA targets and no place in reports.
    pub fn is_side_conversation(&self) -> bool {
        self.parent_id().is_some()
    }

    /// Only a side conversation has a parent. After a change of the customer, it is the successor.
    pub fn parent_id(&self) -> Option<ConversationId> {
        find_parent(self.links())
    }

    pub fn is_grouped_with(&self, other: ConversationId) -> bool {
        self.links().iter().any(|link| link.id == other && link.kind.is_grouping())
    }

    /// The last merge, also if it was undone since.
    pub fn grouped_at(&self) -> Option<Timestamp> {
        self.ticket.link_history.as_ref()?.grouped_at
    }

    /// Whether the staff has merged it with another one. An email can form a group without them.
    pub(crate) fn is_merged_by_staff(&self) -> bool {
        self.links().iter().any(|link| link.kind == LinkKind::MergedWith)
    }

    /// Fails if the conversation has no room for the link.
    pub fn next_link_version(
        &self,
        kind: LinkKind,
        other: ConversationId,
    ) -> Result<u32, CommandError> {
        let earlier = self.links().iter().filter(|link| link.id == other);
        let version = earlier.map(|link| link.version).max().unwrap_or(0) + 1;
        check_room(self.links(), LinkedConversation { id: other, kind, version }).map(|()| version)
    }

    /// The link by which another conversation refers to this one.
    pub fn as_link(&self, kind: LinkKind, version: u32) -> NewLink {
        NewLink {
            conversation_id: self.id,
            reference: self.reference,
            kind,
            version,
            copied_seqs: Vec::new(),
            waits_since: None,
            merged_after_seq: None,
            other_merged_after_seq: None,
        }
    }

    /// The command that links another conversation to this one.
    pub fn command_for_link(&self, kind: LinkKind, version: u32) -> Command {
        Command::Link { link: Box::new(self.as_link(kind, version)), seen_seq: None }
    }
}
