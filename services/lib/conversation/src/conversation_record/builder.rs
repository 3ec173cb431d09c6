//! Computes the record of a conversation from its events. It takes them in order and needs each
//! only once.

use super::record::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, EpisodeStart,
    MAX_FIRST_MESSAGE_BYTES, RecordedOffer, RecordedOfferOutcome, RoutingFacts,
};
use crate::{Event, EventBody, OfferOutcome, Outcome, QuestionPart, QueuedReason};
use frontdesk_core::ids::{ConversationId, QueueId};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use std::sync::Arc;

/// A record that is being computed.
#[derive(Debug, Clone)]
pub struct RecordBuilder {
    record: ConversationRecord,
    next_episode: Option<NextEpisode>,
    current_queue: Option<QueueId>,
}

/// The moment at which an episode will begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum NextEpisode {
    InFirstQueue,
    AfterQuickReplies,
}

impl RecordBuilder {
    /// The state before the first event.
    pub fn new(conversation: ConversationId) -> Self {
        let record = ConversationRecord {
            conversation,
            language: Arc::from(""),
            episodes: Vec::new(),
            channel: Arc::from(""),
            routing_facts: RoutingFacts::default(),
        };
        Self { record, next_episode: Some(NextEpisode::InFirstQueue), current_queue: None }
    }

    /// The record of all events so far.
    pub fn into_record(self) -> ConversationRecord {
        self.record
    }

    pub fn episodes(&self) -> &[Episode] {
        &self.record.episodes
    }

    pub fn current_queue(&self) -> Option<&QueueId> {
        self.current_queue.as_ref()
    }

    pub fn apply_event(&mut self, event: &Event) {
        let at = event.at;
        let is_by_visitor = event.by.kind == ParticipantKind::Visitor;
        match &event.body {
            EventBody::Started { language, page, attributes, channel, .. } => {
                self.record.language = language.clone();
                self.record.channel = channel.clone();
                self.record.routing_facts.page = page.clone();
                self.record.routing_facts.attributes = attributes.clone();
            }
            EventBody::CustomerIdentified { customer } => {
                self.record.routing_facts.attributes.extend(customer.attributes_for_rules());
            }
            EventBody::Reopened { continues } => match self.record.episodes.last_mut() {
                Some(episode) if *continues && !is_by_visitor => episode.ended = None,
                _ => self.next_episode = Some(NextEpisode::InFirstQueue),
            },
            EventBody::Snoozed { .. } | EventBody::Released { .. } => self.end_last_assignment(at),
            EventBody::Queued { queue, reason } => self.apply_queued_event(queue, *reason, at),
            EventBody::MovedToInbox { queue, reason } => self.apply_inbox_move(queue, *reason, at),
            EventBody::QueueChanged { queue } => self.current_queue = Some(queue.clone()),
            EventBody::Message { intent, .. } if intent.is_aside() || event.by.is_assistant() => {}
            EventBody::Message { text, question, .. } => match question.as_deref() {
                Some(QuestionPart::Ask(ask)) if ask.before_queue => self.enter_quick_replies(at),
                Some(part) if part.is_clicked_answer() => {}
                _ if is_by_visitor => self.keep_first_message(text),
                _ => {}
            },
            EventBody::Offered { agent, .. } => self.apply_offer(agent, at),
            EventBody::OfferEnded { outcome, .. } => self.end_last_offer(match outcome {
                OfferOutcome::Declined => RecordedOfferOutcome::Declined,
                OfferOutcome::Expired => RecordedOfferOutcome::Missed,
                OfferOutcome::Withdrawn => RecordedOfferOutcome::Withdrawn,
            }),
            EventBody::Assigned { agent } => self.apply_assignment(agent, at),
            EventBody::Resolved { outcome } => {
                self.end_episode(EpisodeEnd::of_resolve(*outcome, &event.by), at);
            }
            step if step.is_assistant_step() => {
                self.begin_next_episode(EpisodeStart::Live, at);
            }
            _ => {}
        }
    }

    fn begin_next_episode(&mut self, start: EpisodeStart, at: Timestamp) {
        if let Some(queue) = &self.current_queue
            && self.next_episode.take().is_some()
        {
            self.record.episodes.push(Episode { start, ..Episode::new(at, queue.clone()) });
        }
    }

    fn unfinished_episode(&mut self) -> Option<&mut Episode> {
        self.record.episodes.last_mut().filter(|episode| episode.ended.is_none())
    }

    /// The quick replies follow the first queue in the same command.
    fn enter_quick_replies(&mut self, at: Timestamp) {
        if self.record.episodes.pop_if(|last| last.began_at == at && last.ended.is_none()).is_some()
        {
            self.next_episode = Some(NextEpisode::AfterQuickReplies);
        }
    }

    fn keep_first_message(&mut self, text: &str) {
        let first_message = &mut self.record.routing_facts.first_message;
        if self.record.episodes.is_empty() && first_message.is_empty() {
            *first_message =
                Arc::from(Shortened::to_bytes(text, MAX_FIRST_MESSAGE_BYTES).preview());
        }
    }

    fn apply_queued_event(&mut self, queue: &QueueId, reason: QueuedReason, at: Timestamp) {
        self.current_queue = Some(queue.clone());
        if self.next_episode == Some(NextEpisode::InFirstQueue)
            || reason == QueuedReason::QuickReplies
        {
            self.begin_next_episode(EpisodeStart::Live, at);
        }

        if reason == QueuedReason::ContactProvided
            && let Some(episode) = self.unfinished_episode()
        {
            episode.live_end = None;
        }
    }

    fn apply_inbox_move(&mut self, queue: &QueueId, reason: QueuedReason, at: Timestamp) {
        self.current_queue = Some(queue.clone());
        self.end_last_assignment(at);
        self.begin_next_episode(EpisodeStart::InInbox, at);

        let end = match reason {
            QueuedReason::Unserved(reason) => EpisodeEnd::Unserved(reason),
            _ => EpisodeEnd::VisitorLost,
        };
        if let Some(episode) = self.unfinished_episode() {
            episode.live_end.get_or_insert((at, end));
        }
    }

    fn apply_offer(&mut self, agent: &Participant, at: Timestamp) {
        if let Some((agent, queue)) = agent.agent_id().zip(self.current_queue.clone())
            && let Some(episode) = self.unfinished_episode()
        {
            episode.offers.push(RecordedOffer { agent, queue, at, outcome: None });
        }
    }

    fn end_last_offer(&mut self, outcome: RecordedOfferOutcome) {
        let last = self.unfinished_episode().and_then(|episode| episode.offers.last_mut());
        if let Some(offer) = last {
            offer.outcome.get_or_insert(outcome);
        }
    }

    fn apply_assignment(&mut self, agent: &Participant, at: Timestamp) {
        self.begin_next_episode(EpisodeStart::Live, at);
        self.end_last_offer(RecordedOfferOutcome::Accepted);

        if let Some((agent, queue)) = agent.agent_id().zip(self.current_queue.clone())
            && let Some(episode) = self.unfinished_episode()
        {
            episode.first_assigned.get_or_insert((at, agent));
            episode.assignments.push(AssignmentPeriod { agent, queue, from: at, to: None });
        }
    }

    fn end_last_assignment(&mut self, at: Timestamp) {
        let last = self.unfinished_episode().and_then(|episode| episode.assignments.last_mut());
        if let Some(assignment) = last {
            assignment.to.get_or_insert(at);
        }
    }

    fn end_episode(&mut self, end: EpisodeEnd, at: Timestamp) {
        self.next_episode = None;
        self.end_last_assignment(at);
        if let Some(episode) = self.unfinished_episode() {
            episode.ended = Some((at, end));
        }
    }
}

impl EpisodeEnd {
    pub fn of_resolve(outcome: Outcome, by: &Participant) -> Self {
        match outcome {
            Outcome::Withdrawn => Self::ByVisitor,
            Outcome::Imported if by.kind == ParticipantKind::Visitor => Self::ByVisitor,
            Outcome::Expired | Outcome::Unconfirmed | Outcome::Missed => Self::VisitorLost,
            Outcome::Unreachable if by.kind == ParticipantKind::System => Self::VisitorLost,
            _ => Self::ByStaff,
        }
    }
}
