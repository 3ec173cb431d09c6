//! How far a request has come, and which person its figures belong to.

use crate::reports::statistics::ledger::EntryRange;
use frontdesk_conversation::{Event, EventBody};
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::Timestamp;

/// How far a request has come on its way to a person.
#[derive(Default)]
pub(super) struct RequestProgress {
    /// The request arrives with the episode that has this index.
    pub(super) first_episode: usize,
    /// The position of its first entry in the ledger.
    pub(super) first_entry: usize,
    pub(super) arrival: Option<EntryRange>,
    pub(super) arrived_at: Timestamp,
    pub(super) is_written_first: bool,
    /// The arrival, or the moment at which a bot handed over.
    pub(super) waits_since: Timestamp,
    pub(super) is_with_bot: bool,
    /// The last person who was the assignee, or else the first who replied.
    pub(super) person: Option<AgentId>,
    /// The people who have replied, the latest last.
    pub(super) repliers: Vec<AgentId>,
    pub(super) has_first_response: bool,
    /// Also during an earlier request.
    pub(super) was_merged: bool,
}

pub(super) fn person_id(participant: &Participant) -> Option<AgentId> {
    participant.agent_id().filter(|_| participant.kind != ParticipantKind::Bot)
}

/// The author, if this event counts as a reply.
pub fn replying_person(event: &Event) -> Option<AgentId> {
    person_id(&event.by).filter(|_| matches!(event.body, EventBody::Message { .. }))
}

impl RequestProgress {
    /// Only a person who has replied gets credit: this one, or else the last who did.
    pub(super) fn find_credited_person(&self, person: Option<AgentId>) -> Option<AgentId> {
        person.filter(|id| self.repliers.contains(id)).or(self.repliers.last().copied())
    }

    pub(super) fn set_with_bot(&mut self, is_with_bot: bool, at: Timestamp) {
        if self.is_with_bot && self.person.is_none() {
            self.waits_since = at;
        }
        self.is_with_bot = is_with_bot;
    }

    pub(super) fn apply_assignee(&mut self, assignee: Option<&Participant>, at: Timestamp) {
        self.set_with_bot(assignee.is_some_and(|one| one.kind == ParticipantKind::Bot), at);
        self.person = assignee.and_then(person_id).or(self.person);
    }
}
