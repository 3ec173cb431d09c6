//! The staff around the assignee: guests, invited and mentioned agents, and followers, with the
//! notes that they write to each other. A follower hears of new messages, but gains no access.

use super::involved_staff::{InvolvedStaff, NO_INVOLVED_STAFF};
use super::lifecycle::Lifecycle;
use crate::chat::command::ColleaguesCommand;
use crate::chat::event::{Decision, Event, EventBody};
use crate::chat::values::check_message_content;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::protocol_limits::MAX_GUESTS;
use frontdesk_core::{rejection, size_limits};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const MAX_FOLLOWERS: usize = 16;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Colleagues {
    /// `None` while nobody besides the assigned agent is involved.
    #[serde(skip_serializing_if = "Option::is_none")]
    involved_staff: Option<Box<InvolvedStaff>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    followers: Vec<AgentId>,
}

impl Colleagues {
    pub(crate) fn decide(
        &self,
        lifecycle: &Lifecycle,
        command: ColleaguesCommand<'_>,
        by: &Participant,
    ) -> Decision {
        match command {
            ColleaguesCommand::Note {
                client_msg_id,
                text,
                mentions,
                attachments,
                translated_seq,
                translation_language,
                is_draft,
            } => {
                check_message_content(text, attachments)?;
                if let Some(language) = translation_language {
                    size_limits::LANGUAGE.check_text("translation_language", language)?;
                }
                Ok(vec![EventBody::Note {
                    client_msg_id: client_msg_id.clone(),
                    text: text.clone(),
                    mentions: distinct_mentions(mentions)?,
                    attachments: attachments.clone(),
                    translated_seq: *translated_seq,
                    translation_language: translation_language.clone(),
                    is_draft: *is_draft,
                }])
            }
            ColleaguesCommand::Whisper { client_msg_id, text } => {
                lifecycle.check_not_resolved()?;
                check_message_content(text, &[])?;
                Ok(vec![EventBody::Whisper {
                    client_msg_id: client_msg_id.clone(),
                    text: text.clone(),
                }])
            }
            ColleaguesCommand::Invite { agent, note } => {
                self.events_for_invitation(lifecycle, agent, note)
            }
            ColleaguesCommand::Join => self.events_for_join(lifecycle, by),
            ColleaguesCommand::Leave { agent } => Ok(self.events_for_leave(by, *agent)),
            ColleaguesCommand::Follow { is_following } => {
                self.events_for_following(by, *is_following)
            }
        }
    }

    pub(crate) fn events_for_invitation(
        &self,
        lifecycle: &Lifecycle,
        invited: &Participant,
        note: &Arc<str>,
    ) -> Decision {
        lifecycle.check_live()?;
        if invited.agent_id().is_none() {
            return Err(CommandError::Invalid("only agents can be invited"));
        }
        size_limits::INVITATION_NOTE.check_text("note", note)?;
        let takes_part =
            lifecycle.is_assigned_to(invited.id) || self.involved_staff().is_guest(invited.id);
        if takes_part || self.involved_staff().has_unanswered_invitation(invited.id) {
            return Ok(vec![]);
        }
        Ok(vec![EventBody::AgentInvited { agent: invited.clone(), note: note.clone() }])
    }

    pub(crate) fn events_for_join(&self, lifecycle: &Lifecycle, by: &Participant) -> Decision {
        lifecycle.check_live()?;
        if by.agent_id().is_none() {
            return Err(CommandError::Invalid("only agents can join"));
        }
        if lifecycle.is_assigned_to(by.id) || self.involved_staff().is_guest(by.id) {
            return Ok(vec![]);
        }
        if self.involved_staff().guests().len() >= MAX_GUESTS {
            return Err(CommandError::InvalidState(rejection::TOO_MANY_GUESTS));
        }
        Ok(vec![EventBody::GuestJoined { agent: by.clone() }])
    }

    pub(crate) fn events_for_leave(
        &self,
        by: &Participant,
        removed_agent: Option<AgentId>,
    ) -> Vec<EventBody> {
        let id = removed_agent.map_or(by.id, |agent| agent.as_uuid());
        let guests = self.involved_staff().guests().iter();
        let leaving = guests.filter(|guest| guest.id == id);
        leaving
            .map(|guest| EventBody::GuestLeft { agent: guest.clone(), dismissed: id != by.id })
            .collect()
    }

    pub(crate) fn events_for_following(&self, by: &Participant, is_following: bool) -> Decision {
        let agent = by.agent_id().filter(|_| by.kind != ParticipantKind::Bot);
        let agent =
            agent.ok_or(CommandError::Forbidden("only a person of the staff can follow"))?;
        let followers = &self.followers;
        if followers.contains(&agent) == is_following {
            return Ok(vec![]);
        }
        if is_following && followers.len() >= MAX_FOLLOWERS {
            return Err(CommandError::InvalidState(rejection::TOO_MANY_FOLLOWERS));
        }

        Ok(vec![EventBody::FollowingChanged { following: is_following }])
    }

    /// Ends the participation of a guest who went offline. The guest may still read and join again.
    pub(crate) fn event_for_lost_guest(&self, agent: AgentId) -> Option<EventBody> {
        let mut guests = self.involved_staff().guests().iter();
        let lost = guests.find(|guest| guest.id == agent.as_uuid())?;
        Some(EventBody::GuestLeft { agent: lost.clone(), dismissed: false })
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        self.update_involved_staff(event);
        if let (EventBody::FollowingChanged { following }, Some(agent)) =
            (&event.body, event.by.agent_id())
        {
            self.followers.retain(|follower| *follower != agent);
            self.followers.extend(following.then_some(agent));
        }
    }

    /// Updates guests and readers after an event.
    pub(crate) fn update_involved_staff(&mut self, event: &Event) {
        let may_change_staff = match &event.body {
            EventBody::Note { mentions, .. } => {
                !mentions.is_empty() || self.involved_staff.is_some()
            }
            EventBody::Transferred { warm, .. } => *warm || self.involved_staff.is_some(),
            EventBody::Assigned { .. }
            | EventBody::Resolved { .. }
            | EventBody::Snoozed { .. }
            | EventBody::MovedToInbox { .. }
            | EventBody::GuestLeft { .. } => self.involved_staff.is_some(),
            EventBody::AgentInvited { .. } | EventBody::GuestJoined { .. } => true,
            _ => false,
        };
        if !may_change_staff {
            return;
        }

        let involved_staff = self.involved_staff.get_or_insert_default();
        involved_staff.update_from_event(event);
        if involved_staff.is_empty() {
            self.involved_staff = None;
        }
    }

    pub(crate) fn involved_staff(&self) -> &InvolvedStaff {
        self.involved_staff.as_deref().unwrap_or(&NO_INVOLVED_STAFF)
    }

    pub(crate) fn followers(&self) -> &[AgentId] {
        &self.followers
    }
}

fn distinct_mentions(mentions: &[Participant]) -> Result<Vec<Participant>, CommandError> {
    size_limits::MENTIONS.check_size("mention_agent_ids", mentions.len())?;
    if mentions.iter().any(|mentioned| mentioned.agent_id().is_none()) {
        return Err(CommandError::Invalid("only agents can be mentioned"));
    }
    let mut mentions = mentions.to_vec();
    mentions.sort_by_key(|mentioned| mentioned.id);
    mentions.dedup_by_key(|mentioned| mentioned.id);
    Ok(mentions)
}
