//! Computes the record of a conversation from its events. It takes them in order and needs each
//! only once.

use super::record::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, EpisodeStart,
    MAX_FIRST_MESSAGE_BYTES, RecordedOffer, RecordedOfferOutcome, RepeatedWait, RoutingFacts,
    StaffAnswer,
};
use crate::conversation::{
    ASSISTANT_HANDED_OVER, Event, EventBody, OfferOutcome, QuestionPart, QueuedReason,
    ReleasedReason, ResolvedReason, WakesOn,
};
use crate::ids::{ConversationId, QueueId};
use crate::principal::{Participant, ParticipantKind};
use crate::rules::QuestionKind;
use crate::tickets::{DueTime, Target};
use crate::time::Timestamp;
use std::sync::Arc;

/// A record that is being computed.
#[derive(Debug, Clone)]
pub struct RecordBuilder {
    record: ConversationRecord,
    /// An episode that has no queue yet: its beginning, and the number of the visitor's messages.
    unqueued_episode: Option<(Timestamp, u32)>,
    current_queue: Option<QueueId>,
    /// When the visitor wrote the oldest unanswered message.
    unanswered_since: Option<Timestamp>,
    /// The author of a staff message that came before the first episode.
    first_author: Option<Participant>,
    assignee: Option<Participant>,
    due_times: Vec<DueTime>,
    /// The episode begins only when the conversation leaves the quick replies.
    is_in_quick_replies: bool,
    snoozed_since: Option<Timestamp>,
}

impl RecordBuilder {
    /// The state before the first event.
    pub fn new(conversation: ConversationId) -> Self {
        let language = Arc::from("");
        let tags = Vec::new();
        let episodes = Vec::new();
        let channel = Arc::from("");
        let routing_facts = RoutingFacts::default();
        let record =
            ConversationRecord { conversation, language, tags, episodes, channel, routing_facts };
        Self {
            record,
            unqueued_episode: None,
            current_queue: None,
            unanswered_since: None,
            first_author: None,
            assignee: None,
            due_times: Vec::new(),
            is_in_quick_replies: false,
            snoozed_since: None,
        }
    }

    /// The record of all events so far.
    pub fn into_record(self) -> ConversationRecord {
        self.record
    }

    pub fn apply_event(&mut self, event: &Event) {
        let at = event.at;
        self.judge_targets(event);
        match &event.body {
            EventBody::Started { language, page, attributes, channel, .. } => {
                self.record.language = language.clone();
                self.record.channel = channel.clone();
                self.record.routing_facts = RoutingFacts {
                    page: page.clone(),
                    attributes: attributes.clone(),
                    first_message: Arc::from(""),
                };
                self.begin_episode(at);
            }
            EventBody::CustomerIdentified(customer) => {
                self.record.routing_facts.attributes.extend(customer.attributes.clone());
            }
            EventBody::Reopened if event.by.agent_id().is_some() => self.continue_episode(at),
            EventBody::Reopened => self.begin_episode(at),
            EventBody::Snoozed { wakes_on, .. } => self.apply_snooze(*wakes_on, at),
            EventBody::Queued { queue, reason } => self.apply_queued_event(queue, *reason, at),
            EventBody::MovedToInbox { queue, reason } => self.apply_inbox_move(queue, *reason, at),
            EventBody::QueueChanged { queue } => self.current_queue = Some(queue.clone()),
            EventBody::AssigneeChanged { assignee } => self.apply_assignee(assignee.clone(), at),
            EventBody::DueTimesChanged { due_times, .. } => self.due_times.clone_from(due_times),
            EventBody::Message { .. } if event.by.is_assistant() => {}
            EventBody::Message { text, question, .. } => {
                if let Some(part) = question {
                    self.apply_question_part(part);
                }
                if !question.as_deref().is_some_and(QuestionPart::is_clicked_answer) {
                    self.apply_message(&event.by, text, at);
                }
            }
            EventBody::Offered { agent, .. } => self.apply_offer(agent, at),
            EventBody::OfferEnded { outcome, .. } => self.end_last_offer(match outcome {
                OfferOutcome::Declined => RecordedOfferOutcome::Declined,
                OfferOutcome::Expired => RecordedOfferOutcome::Missed,
                OfferOutcome::Withdrawn => RecordedOfferOutcome::Withdrawn,
            }),
            EventBody::Assigned { agent } => self.apply_assignment(agent, at),
            EventBody::Released { agent, reason, .. } => self.apply_release(agent, *reason, at),
            EventBody::TagsChanged { tags } => self.record.tags.clone_from(tags),
            EventBody::Resolved { reason } => self.apply_resolve(*reason, at),
            EventBody::Rated { score, .. } => {
                if let Some(episode) = self.record.episodes.last_mut() {
                    episode.rating = Some(*score);
                    episode.agent_at_survey = episode.last_person.filter(|_| !episode.is_with_bot);
                }
            }
            EventBody::Activity(activity) if activity.kind.starts_with("assistant_") => {
                self.apply_assistant_step(&activity.kind, at)
            }
            EventBody::Erased { .. } => self.record.tags.clear(),
            _ => {}
        }
    }

    fn judge_targets(&mut self, event: &Event) {
        let Some(episode) = self.record.episodes.last_mut() else { return };
        for due in &self.due_times {
            let Some(is_met) = due.judge_event(event) else { continue };
            *episode.has_met_targets.get_or_insert(true) &= is_met;
            if due.target == Target::Answer {
                episode.is_answered_in_time.get_or_insert(is_met);
            }
        }
    }

    fn apply_inbox_move(&mut self, queue: &QueueId, reason: QueuedReason, at: Timestamp) {
        let earlier_episodes = self.record.episodes.len();
        self.is_in_quick_replies = false;
        self.end_last_assignment(at);
        self.apply_queued_event(queue, reason, at);
        let is_new = self.record.episodes.len() > earlier_episodes;
        let Some(episode) = self.unfinished_episode() else { return };
        episode.repeated_waits.pop_if(|wait| wait.assigned.is_none());
        episode.inbox_since.get_or_insert(at);

        if is_new {
            episode.start = EpisodeStart::InInbox;
            self.apply_assignee(self.assignee.clone(), at);
            if let Some(author) = self.first_author.take() {
                self.apply_message(&author, "", at);
            }
        }
    }

    fn apply_assignee(&mut self, assignee: Option<Participant>, at: Timestamp) {
        let agent = assignee.as_ref().and_then(Participant::agent_id);
        let is_bot = assignee.as_ref().is_some_and(|one| one.kind == ParticipantKind::Bot);
        self.assignee = assignee;
        let Some(episode) = self.unfinished_episode() else { return };
        if episode.is_with_bot && episode.first_person.is_none() {
            episode.left_bots_at = Some(at);
        }
        episode.is_with_bot = is_bot;
        if is_bot {
            episode.bots.extend(agent);
        } else {
            episode.first_person = episode.first_person.or(agent);
            episode.last_person = agent.or(episode.last_person);
        }
    }

    fn apply_question_part(&mut self, part: &QuestionPart) {
        match part {
            QuestionPart::Ask(ask) if ask.before_queue && !self.is_in_quick_replies => {
                self.is_in_quick_replies = true;
                let episode = self.record.episodes.pop();
                self.unqueued_episode = episode.map(|e| (e.began_at, e.visitor_messages));
            }
            QuestionPart::Answer(answer) if answer.kind == QuestionKind::Score => {
                if let Some(episode) = self.record.episodes.last_mut() {
                    episode.nps = answer.survey_number();
                    episode.agent_at_survey = episode.last_person.filter(|_| !episode.is_with_bot);
                }
            }
            QuestionPart::Ask(_) | QuestionPart::Answer(_) => {}
        }
    }

    fn begin_episode(&mut self, at: Timestamp) {
        self.unqueued_episode = Some((at, 0));
        self.unanswered_since = None;
    }

    fn continue_episode(&mut self, at: Timestamp) {
        match self.record.episodes.last_mut() {
            Some(episode) => episode.ended = None,
            None => self.begin_episode(at),
        }
    }

    fn unfinished_episode(&mut self) -> Option<&mut Episode> {
        self.record.episodes.last_mut().filter(|episode| episode.ended.is_none())
    }

    fn apply_queued_event(&mut self, queue: &QueueId, reason: QueuedReason, at: Timestamp) {
        self.end_snooze(at);
        self.current_queue = Some(queue.clone());
        if reason == QueuedReason::QuickReplies {
            self.is_in_quick_replies = false;
            self.unqueued_episode = self.unqueued_episode.map(|(_, messages)| (at, messages));
            self.unanswered_since = self.unanswered_since.and(Some(at));
        } else if self.is_in_quick_replies {
            return;
        }

        if reason == QueuedReason::ContactProvided {
            self.continue_episode(at);
        }
        if let Some((began_at, visitor_messages)) = self.unqueued_episode.take() {
            self.record
                .episodes
                .push(Episode { visitor_messages, ..Episode::new(began_at, queue.clone()) });
            return;
        }

        let Some(episode) = self.unfinished_episode() else { return };
        let is_repeated_wait = match reason {
            QueuedReason::Woken(_) => episode.first_assigned.is_some(),
            QueuedReason::Transferred | QueuedReason::AgentLost | QueuedReason::Released => true,
            _ => false,
        };

        use QueuedReason::{ContactProvided, QuickReplies, Reopened, VisitorLeft, Woken};
        if !matches!(reason, Woken(_) | Reopened | ContactProvided | VisitorLeft | QuickReplies) {
            episode.requeues.push((at, queue.clone()));
        }
        if is_repeated_wait {
            episode.repeated_waits.push(RepeatedWait {
                queue: queue.clone(),
                from: at,
                assigned: None,
            });
        }
    }

    fn apply_snooze(&mut self, wakes_on: WakesOn, at: Timestamp) {
        self.end_last_assignment(at);
        self.snoozed_since.get_or_insert(at);
        self.unanswered_since.take_if(|_| wakes_on == WakesOn::Reply);
        if let Some(episode) = self.unfinished_episode() {
            episode.repeated_waits.pop_if(|wait| wait.assigned.is_none());
        }
    }

    fn end_snooze(&mut self, at: Timestamp) {
        if let Some(since) = self.snoozed_since.take()
            && let Some(episode) = self.unfinished_episode()
        {
            episode.snoozes.push((since, at));
        }
    }

    fn apply_message(&mut self, by: &Participant, text: &str, at: Timestamp) {
        if by.kind == ParticipantKind::Visitor {
            let first_message = &mut self.record.routing_facts.first_message;
            let is_first_episode =
                self.unqueued_episode.is_some() && self.record.episodes.is_empty();
            if is_first_episode && first_message.is_empty() {
                let end = text.floor_char_boundary(MAX_FIRST_MESSAGE_BYTES);
                *first_message = Arc::from(&text[..end]);
            }
            self.unanswered_since.get_or_insert(at);
            if let Some((_, messages)) = &mut self.unqueued_episode {
                *messages += 1;
            } else if let Some(episode) = self.unfinished_episode() {
                episode.visitor_messages += 1;
            }
            return;
        }

        let Some(agent) = by.agent_id() else { return };
        let is_first_episode = self.record.episodes.len() == 1;
        let Some(episode) = self.record.episodes.last_mut() else {
            self.first_author = (!self.is_in_quick_replies).then(|| by.clone());
            return;
        };

        if is_first_episode
            && episode.start == EpisodeStart::InInbox
            && episode.visitor_messages == 0
        {
            episode.start = EpisodeStart::WrittenFirst;
        }

        // After a bot's answer, the customer still waits for a person.
        if by.kind == ParticipantKind::Bot || episode.ended.is_some() {
            return;
        }

        let asked_at = self.unanswered_since.take();
        episode.first_person.get_or_insert(agent);
        episode.last_person.get_or_insert(agent);
        episode.first_response.get_or_insert((at, agent));
        episode.answers.extend(asked_at.map(|asked_at| StaffAnswer {
            agent,
            question_at: asked_at,
            at,
        }));

        match episode.staff_messages.iter_mut().find(|(author, _)| *author == agent) {
            Some((_, messages)) => *messages += 1,
            None => episode.staff_messages.push((agent, 1)),
        }
    }

    fn apply_offer(&mut self, agent: &Participant, at: Timestamp) {
        let is_bot = agent.kind == ParticipantKind::Bot;
        let (Some(agent), Some(queue)) = (agent.agent_id(), self.current_queue.clone()) else {
            return;
        };
        if let Some(episode) = self.unfinished_episode() {
            episode.bots.extend(is_bot.then_some(agent));
            episode.offers.push(RecordedOffer { agent, queue, at, outcome: None });
        }
    }

    fn end_last_offer(&mut self, outcome: RecordedOfferOutcome) {
        let last = self.unfinished_episode().and_then(|episode| episode.offers.last_mut());
        if let Some(offer) = last.filter(|offer| offer.outcome.is_none()) {
            offer.outcome = Some(outcome);
        }
    }

    /// The wait for a person begins with the hand-over.
    fn apply_assistant_step(&mut self, kind: &Arc<str>, at: Timestamp) {
        self.leave_quick_replies(at);
        let is_hand_over = &**kind == ASSISTANT_HANDED_OVER;
        self.unanswered_since = self.unanswered_since.and(Some(at));
        let Some(episode) = self.record.episodes.last_mut() else { return };
        (episode.assistant_step, episode.is_with_bot) = (Some(kind.clone()), !is_hand_over);
        if is_hand_over && episode.first_person.is_none() {
            episode.left_bots_at = Some(at);
        }
    }

    fn leave_quick_replies(&mut self, at: Timestamp) {
        if self.is_in_quick_replies
            && let Some(queue) = self.current_queue.clone()
        {
            self.apply_queued_event(&queue, QueuedReason::QuickReplies, at);
        }
    }

    fn apply_assignment(&mut self, participant: &Participant, at: Timestamp) {
        self.leave_quick_replies(at);
        self.end_snooze(at);
        self.end_last_offer(RecordedOfferOutcome::Accepted);
        self.apply_assignee(Some(participant.clone()), at);
        let (Some(agent), Some(queue)) = (participant.agent_id(), self.current_queue.clone())
        else {
            return;
        };
        let Some(episode) = self.unfinished_episode() else { return };
        episode.first_assigned.get_or_insert((at, agent));

        if let Some(repeated_wait) =
            episode.repeated_waits.last_mut().filter(|wait| wait.assigned.is_none())
        {
            repeated_wait.assigned = Some((at, agent));
        }
        episode.assignments.push(AssignmentPeriod { agent, queue, from: at, to: None });
    }

    fn apply_release(&mut self, participant: &Participant, reason: ReleasedReason, at: Timestamp) {
        self.apply_assignee(None, at);
        self.end_last_assignment(at);
        let (Some(agent), Some(queue)) = (participant.agent_id(), self.last_assignment_queue())
        else {
            return;
        };
        let Some(episode) = self.unfinished_episode() else { return };
        match reason {
            ReleasedReason::Transferred => episode.transfers.push((at, agent, queue)),
            ReleasedReason::AgentLost => episode.agent_losses.push((at, agent, queue)),
            ReleasedReason::Forced => episode.forced_releases.push((at, agent, queue)),
            // The conversation does not wait, because the supervisor has it next.
            ReleasedReason::TakenOver => {}
        }
    }

    fn last_assignment_queue(&mut self) -> Option<QueueId> {
        Some(self.unfinished_episode()?.assignments.last()?.queue.clone())
    }

    fn end_last_assignment(&mut self, at: Timestamp) {
        let last = self.unfinished_episode().and_then(|episode| episode.assignments.last_mut());
        if let Some(assignment) = last.filter(|assignment| assignment.to.is_none()) {
            assignment.to = Some(at);
        }
    }

    fn apply_resolve(&mut self, reason: ResolvedReason, at: Timestamp) {
        (self.is_in_quick_replies, self.unqueued_episode) = (false, None);
        self.due_times.clear();
        self.end_snooze(at);
        self.end_last_assignment(at);
        self.unanswered_since = None;

        if let Some(episode) = self.unfinished_episode() {
            let end = match reason {
                ResolvedReason::ByVisitor => EpisodeEnd::ByVisitor,
                ResolvedReason::ByAgent
                | ResolvedReason::ByRule
                | ResolvedReason::Blocked
                | ResolvedReason::Erased => EpisodeEnd::ByStaff,
                ResolvedReason::Unserved(reason) => EpisodeEnd::Unserved(reason),
                ResolvedReason::VisitorLost => EpisodeEnd::VisitorLost,
            };
            episode.ended = Some((at, end));
        }
    }
}
