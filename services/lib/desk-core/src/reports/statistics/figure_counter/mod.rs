//! Decides what each event adds to the figures, and for which person. `Request` says whose turn it
//! is and what is due. Bots and the assistant never count as persons.

mod live_work;
mod request_progress;
mod results;

pub use request_progress::replying_person;

use super::cells::write_key_part;
use super::definitions::{CountStatistic as Count, DurationStatistic};
use super::dimension::Dimension;
use super::ledger::{CountedShare, Figure, FigureLedger};
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::conversation_record::{EpisodeStart, RecordBuilder};
use frontdesk_conversation::{
    ErasedReason, Event, EventBody, MessageIntent, QuestionPart, Request,
};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::Timestamp;
use live_work::LiveWork;
use request_progress::{RequestProgress, person_id};
use results::RequestResults;
use std::collections::BTreeMap;

/// Takes all events of a conversation, in order.
pub struct FigureCounter {
    record: RecordBuilder,
    request: Option<Request>,
    ledger: FigureLedger,
    assignee: Option<Participant>,
    /// These three begin again with each request.
    progress: RequestProgress,
    live_work: LiveWork,
    results: RequestResults,
}

impl FigureCounter {
    pub fn new(conversation: ConversationId) -> Self {
        Self {
            record: RecordBuilder::new(conversation),
            request: None,
            ledger: FigureLedger::default(),
            assignee: None,
            progress: RequestProgress::default(),
            live_work: LiveWork::default(),
            results: RequestResults::default(),
        }
    }

    pub fn apply_event(&mut self, event: &Event) {
        if matches!(event.body, EventBody::Reopened { continues: false }) {
            let first_episode = self.record.episodes().len();
            let was_merged = self.progress.was_merged;
            let first_entry = self.ledger.next_position();
            self.progress = RequestProgress {
                first_episode,
                first_entry,
                was_merged,
                ..RequestProgress::default()
            };
            self.live_work = LiveWork::default();
            self.results = RequestResults::begin_at(self.ledger.next_position());
        }

        self.record.apply_event(event);
        let has_moved = self.ledger.begin_event(event, self.record.current_queue());
        if has_moved && self.progress.repliers.is_empty() {
            self.ledger.move_arrival_to_present_queue(self.progress.first_entry);
        }
        self.count_arrival(event);
        self.follow_progress(event);
        self.live_work.count_event(event, &self.progress, &mut self.ledger);

        let Some(request) = &mut self.request else {
            self.request = Some(Request::begin_at(event));
            return;
        };
        self.results.judge_targets(event, request, &self.progress, &mut self.ledger);
        let was_unattended = self.live_work.was_unattended();
        self.results.count_event(event, &self.progress, was_unattended, &mut self.ledger);
        request.apply_event(event);

        let is_open = request.outcome().is_none() && !self.progress.is_written_first;
        let arrival = self.progress.arrival.as_ref().filter(|_| is_open);
        let assignee = self.assignee.as_ref().and_then(person_id);
        self.ledger.set_open_request(arrival.zip(self.record.current_queue()), assignee);
    }

    /// In the present request.
    pub fn has_first_response(&self) -> bool {
        self.progress.has_first_response
    }

    /// The cells of each share, by its beginning. They have digests of tags, and no
    /// personal data. `site` gives the opening hours and the weights of queues.
    pub fn list_shares(&self, site: &SiteConfig) -> BTreeMap<Timestamp, CountedShare> {
        let record = self.record.clone().into_record();
        let mut key = Vec::new();
        write_key_part(&mut key, Dimension::Language, record.language.as_bytes());
        write_key_part(&mut key, Dimension::Channel, record.channel.as_bytes());

        self.ledger.write_shares(&key, site)
    }

    /// An arrival is nobody's work, because its person may come days later.
    fn count_arrival(&mut self, event: &Event) {
        let at = event.at;
        let progress = &mut self.progress;
        let Some(episode) = self.record.episodes().get(progress.first_episode) else {
            // The customer has not arrived yet, or has just been given quick replies instead.
            self.ledger.take_back(&mut progress.arrival);
            return;
        };
        if progress.arrival.is_some() {
            return;
        }

        let is_live = episode.start == EpisodeStart::Live;
        if !is_live {
            progress.apply_assignee(self.assignee.as_ref(), at);
        }
        progress.arrived_at = at;
        progress.waits_since = at;

        let counts = [
            (Count::Conversations, u64::from(progress.first_episode == 0)),
            (if progress.is_written_first { Count::WrittenFirst } else { Count::New }, 1),
            (Count::LiveChats, u64::from(is_live && !progress.is_written_first)),
        ];
        let author = progress.person.filter(|_| progress.is_written_first);
        progress.arrival = Some(self.ledger.add_counts(author, &counts));
    }

    fn follow_progress(&mut self, event: &Event) {
        let at = event.at;
        match &event.body {
            EventBody::AssigneeChanged { assignee, .. } => self.set_assignee(assignee.as_ref(), at),
            EventBody::Assigned { agent } => self.set_assignee(Some(agent), at),
            EventBody::Released { .. } => self.set_assignee(None, at),
            EventBody::Message { question, intent, .. }
                if *intent != MessageIntent::Rating
                    && !question.as_deref().is_some_and(QuestionPart::is_clicked_answer) =>
            {
                self.count_message(event);
            }
            step if step.is_assistant_step() => {
                self.progress.set_with_bot(*step != EventBody::AssistantHandedOver, at);
            }
            EventBody::Reopened { .. } if event.by.kind == ParticipantKind::Visitor => {
                self.progress.waits_since = at;
            }
            EventBody::TagsChanged { tags } => self.ledger.set_tags(tags),
            EventBody::Erased { reason: ErasedReason::ImportUndone } => self.ledger.take_back_all(),
            EventBody::Erased { .. } => self.ledger.erase_tags(),
            // An import does not say when its tags were added.
            EventBody::Imported(_) => self.ledger.apply_tags_since(Timestamp::ZERO),
            EventBody::Linked(link) => self.progress.was_merged |= link.kind.is_grouping(),
            _ => {}
        }
    }

    fn set_assignee(&mut self, assignee: Option<&Participant>, at: Timestamp) {
        self.assignee = assignee.cloned();
        if self.request.as_ref().and_then(Request::outcome).is_none() {
            self.progress.apply_assignee(assignee, at);
        }
    }

    fn count_message(&mut self, event: &Event) {
        let progress = &mut self.progress;
        if event.by.kind == ParticipantKind::Visitor {
            self.ledger.count_one(progress.person, Count::CustomerMessages);
            return;
        }

        progress.is_written_first |=
            event.by.agent_id().is_some() && self.record.current_queue().is_none();
        let author @ Some(id) = replying_person(event) else { return };
        progress.repliers.retain(|earlier| *earlier != id);
        progress.repliers.push(id);
        progress.person = progress.person.or(author);
        self.ledger.count_one(author, Count::Replies);

        if let Some(asked_at) = self.request.as_ref().and_then(Request::unanswered_since) {
            let since = asked_at.max(progress.waits_since);
            self.ledger.add_figure(author, Figure::Duration(DurationStatistic::Response, since));
        }
        if progress.arrival.is_some() && !progress.is_written_first && !progress.has_first_response
        {
            progress.has_first_response = true;
            self.ledger.count_one(author, Count::Replied);
            let figure = Figure::Duration(DurationStatistic::FirstResponse, progress.waits_since);
            self.ledger.add_figure(author, figure);
        }
    }
}
