//! Staff members who may read a conversation besides the assigned agent, and those who take part as
//! guests. A guest uses no slot of its capacity and is never the assigned agent.

use crate::chat::event::{Event, EventBody};
use frontdesk_core::ids::{AgentId, Seq};
use frontdesk_core::principal::Participant;
use frontdesk_core::protocol_limits::MAX_STAFF_READERS;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// A colleague's request to an agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AttentionRequestKind {
    /// Asked by an invitation.
    Invitation,
    /// Asked by a mention in a note.
    Mention,
}

/// A request to an agent that is still unanswered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttentionRequest {
    pub agent: AgentId,
    pub kind: AttentionRequestKind,
    /// The event with the request. Its text is stored only there.
    pub seq: Seq,
}

/// An agent who was invited or mentioned, or who takes part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct StaffReader {
    agent: AgentId,
    /// The unanswered invitation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    invitation: Option<Seq>,
    /// The newest unanswered mention.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    mention: Option<Seq>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    was_mentioned: bool,
}

impl StaffReader {
    fn new(agent: AgentId) -> Self {
        Self { agent, invitation: None, mention: None, was_mentioned: false }
    }

    fn add_attention_request(&mut self, kind: AttentionRequestKind, seq: Seq) {
        match kind {
            AttentionRequestKind::Invitation => self.invitation = Some(seq),
            AttentionRequestKind::Mention => (self.mention, self.was_mentioned) = (Some(seq), true),
        }
    }

    fn clear_attention_requests(&mut self) {
        (self.invitation, self.mention) = (None, None);
    }

    pub(crate) fn unanswered_attention_requests(&self) -> impl Iterator<Item = AttentionRequest> {
        let requests = [
            (AttentionRequestKind::Invitation, self.invitation),
            (AttentionRequestKind::Mention, self.mention),
        ];
        let agent = self.agent;
        requests
            .into_iter()
            .filter_map(move |(kind, seq)| Some(AttentionRequest { agent, kind, seq: seq? }))
    }
}

/// All involved staff members except the assigned agent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct InvolvedStaff {
    /// In the order in which they joined; at most `MAX_GUESTS`.
    guests: Vec<Participant>,
    /// Oldest first; at most `MAX_STAFF_READERS`. All guests are among them.
    readers: Vec<StaffReader>,
    /// The agent of a warm transfer, who becomes a guest when another agent takes the conversation.
    warm_transfer_sender: Option<Participant>,
}

pub(crate) static NO_INVOLVED_STAFF: InvolvedStaff =
    InvolvedStaff { guests: Vec::new(), readers: Vec::new(), warm_transfer_sender: None };

impl InvolvedStaff {
    pub(crate) fn guests(&self) -> &[Participant] {
        &self.guests
    }

    pub(crate) fn is_guest(&self, id: Uuid) -> bool {
        self.guests.iter().any(|guest| guest.id == id)
    }

    pub(crate) fn is_staff_reader(&self, id: Uuid) -> bool {
        self.readers.iter().any(|reader| reader.agent.as_uuid() == id)
    }

    /// Leaves out former guests.
    pub(crate) fn is_guest_or_asked(&self, id: Uuid) -> bool {
        let mut asked = self.readers.iter().filter(|r| r.was_mentioned || r.invitation.is_some());
        self.is_guest(id) || asked.any(|reader| reader.agent.as_uuid() == id)
    }

    pub(crate) fn staff_reader_ids(&self) -> impl Iterator<Item = AgentId> {
        self.readers.iter().map(|reader| reader.agent)
    }

    pub(crate) fn mentioned_agents(&self) -> Vec<AgentId> {
        self.readers.iter().filter(|reader| reader.was_mentioned).map(|r| r.agent).collect()
    }

    pub(crate) fn warm_transfer_sender(&self) -> Option<&Participant> {
        self.warm_transfer_sender.as_ref()
    }

    pub(crate) fn has_unanswered_invitation(&self, id: Uuid) -> bool {
        self.readers
            .iter()
            .any(|reader| reader.invitation.is_some() && reader.agent.as_uuid() == id)
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == NO_INVOLVED_STAFF
    }

    /// Agents with an unanswered invitation or mention.
    pub(crate) fn unanswered_attention_requests(&self) -> impl Iterator<Item = AttentionRequest> {
        self.readers.iter().flat_map(StaffReader::unanswered_attention_requests)
    }

    fn add_attention_request(
        &mut self,
        participant: &Participant,
        kind: AttentionRequestKind,
        seq: Seq,
    ) {
        self.add_staff_reader(participant);
        if let Some(reader) =
            self.readers.last_mut().filter(|r| Some(r.agent) == participant.agent_id())
        {
            reader.add_attention_request(kind, seq);
        }
    }

    /// Allows an agent to read the conversation, as the newest reader.
    fn add_staff_reader(&mut self, participant: &Participant) {
        let Some(agent) = participant.agent_id() else { return };
        if let Some(at) = self.readers.iter().position(|reader| reader.agent == agent) {
            let existing_reader = self.readers.remove(at);
            self.readers.push(existing_reader);
            return;
        }
        if self.readers.len() == MAX_STAFF_READERS {
            let takes_part = |reader: &StaffReader| self.is_guest(reader.agent.as_uuid());
            // There is always such a reader, because there are fewer guests than readers.
            if let Some(oldest) = self.readers.iter().position(|reader| !takes_part(reader)) {
                self.readers.remove(oldest);
            }
        }
        self.readers.push(StaffReader::new(agent));
    }

    /// Clears the agent's unanswered requests.
    fn clear_attention_requests(&mut self, id: Uuid) {
        for reader in self.readers.iter_mut().filter(|reader| reader.agent.as_uuid() == id) {
            reader.clear_attention_requests();
        }
    }

    /// An agent who writes a note has read the note that mentions them.
    fn clear_mention(&mut self, id: Uuid) {
        for reader in self.readers.iter_mut().filter(|reader| reader.agent.as_uuid() == id) {
            reader.mention = None;
        }
    }

    fn remove_guest(&mut self, id: Uuid) {
        self.guests.retain(|guest| guest.id != id);
    }

    pub(crate) fn update_from_event(&mut self, event: &Event) {
        match &event.body {
            EventBody::Note { mentions, .. } => {
                self.clear_mention(event.by.id);
                // Only a colleague can give access that outlasts a move to another queue.
                mentions.iter().filter(|mentioned| mentioned.id != event.by.id).for_each(
                    |participant| {
                        self.add_attention_request(
                            participant,
                            AttentionRequestKind::Mention,
                            event.seq,
                        )
                    },
                );
            }
            EventBody::AgentInvited { agent, .. } => {
                self.add_attention_request(agent, AttentionRequestKind::Invitation, event.seq)
            }
            EventBody::GuestJoined { agent } => {
                self.remove_guest(agent.id);
                self.guests.push(agent.clone());
                self.add_staff_reader(agent);
                self.clear_attention_requests(agent.id);
            }
            EventBody::GuestLeft { agent, dismissed } => {
                self.remove_guest(agent.id);
                self.clear_attention_requests(agent.id);
                if *dismissed {
                    self.readers.retain(|reader| reader.agent.as_uuid() != agent.id);
                }
            }
            EventBody::Transferred { warm, .. } => {
                let stays_as_guest = *warm && event.by.agent_id().is_some();
                self.warm_transfer_sender = stays_as_guest.then(|| event.by.clone());
                if stays_as_guest {
                    self.add_staff_reader(&event.by);
                }
            }
            EventBody::Assigned { agent } => {
                self.remove_guest(agent.id);
                self.clear_attention_requests(agent.id);
                self.warm_transfer_sender = None;
            }
            EventBody::Resolved { .. }
            | EventBody::Snoozed { .. }
            | EventBody::MovedToInbox { .. } => {
                self.guests.clear();
                self.readers.iter_mut().for_each(StaffReader::clear_attention_requests);
                self.warm_transfer_sender = None;
            }
            _ => {}
        }
    }
}
