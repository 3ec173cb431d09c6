//! The people of the staff who want to hear of a conversation's messages. Following grants no access.

use super::TicketState;
use crate::conversation::activity::Activity;
use crate::conversation::command::CommandError;
use crate::conversation::event::EventBody;
use crate::conversation::state::Conversation;
use crate::principal::{Participant, ParticipantKind};

const FOLLOWED: &str = "followed";
const UNFOLLOWED: &str = "unfollowed";
const MAX_FOLLOWERS: usize = 16;

impl Conversation {
    pub(in crate::l2_engine::conversation) fn events_for_following(
        &self,
        by: &Participant,
        is_following: bool,
    ) -> Result<Vec<EventBody>, CommandError> {
        let agent = by.agent_id().filter(|_| by.kind != ParticipantKind::Bot);
        let agent =
            agent.ok_or(CommandError::Forbidden("only a person of the staff can follow"))?;
        let followers = &self.ticket.followers;
        if followers.contains(&agent) == is_following {
            return Ok(vec![]);
        }
        if is_following && followers.len() >= MAX_FOLLOWERS {
            return Err(CommandError::InvalidState("the conversation has too many followers"));
        }

        let kind = if is_following { FOLLOWED } else { UNFOLLOWED };
        let text = format!("{} {kind} the conversation", by.name);
        let activity = Activity::for_staff(self.next_rule_message_id(), kind, &[], &text);
        Ok(vec![EventBody::Activity(activity.into())])
    }
}

impl TicketState {
    pub(super) fn update_followers(&mut self, by: &Participant, activity: &Activity) {
        match (&*activity.kind, by.agent_id()) {
            (FOLLOWED, Some(agent)) => self.followers.push(agent),
            (UNFOLLOWED, Some(agent)) => self.followers.retain(|follower| *follower != agent),
            _ => {}
        }
    }
}
