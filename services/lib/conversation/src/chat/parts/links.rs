//! Links between conversations: merges, splits, forwards and changes of the customer. A link must
//! never give anybody access.
//!
//! A merge moves no message. It is an event `Linked` in each of the two journals, after which the
//! staff works on both as on one thread, while each customer still reads only their own.
//!
//! Each journal has its own writer, so no single commit can link the two. The desk therefore
//! records the link in one and then in the other (`services/desk/src/conversations/corrections`), and the merge
//! counts as soon as the first has it. If the desk crashes before that, there is no merge. If it
//! crashes in between, the courier follows that first event like any other, sees a link that only
//! one side has, and sends the missing command (`groups.rs`). Until then each conversation keeps
//! its own row in the lists, so no question is hidden.
//!
//! A group ends at the border of a queue, so before either link the desk moves the second
//! conversation into the queue of the first. A merge that counts therefore never lacks its move. The
//! courier could not add the move later, because it cannot tell a missing move from an agent's
//! choice to move one member away. A crash right after the move leaves two separate conversations in
//! one queue, and the agent, who gets no answer, merges them again.
//!
//! The courier may come late. Suppose that an agent merges A and B, and undoes the merge while the
//! second write is still on its way: the write would bring the merge back. So each link has a
//! version that counts the links between the two, and a conversation ignores one that is not newer
//! than its own. Every link command can therefore be repeated, in any order.

use super::head::JournalHead;
use super::lifecycle::Lifecycle;
use super::request::Closer;
use super::scheduled_replies::ScheduledReplies;
use super::thread::Thread;
use crate::chat::command::LinksCommand;
use crate::chat::event::{Decision, Event, EventBody};
use crate::chat::values::{GroupStep, LinkKind, LinkedConversation, NewLink, WakesOn};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::rejection;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// For one conversation. Each summary lists them.
const MAX_LINKS: usize = 20;

/// The links of one conversation. They outlast an erasure.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkHistory {
    pub links: Vec<LinkedConversation>,
    /// The last merge.
    pub grouped_at: Option<Timestamp>,
    /// When its assignee was last chosen since then, in any member. A group follows the latest choice.
    pub assigned_at: Option<Timestamp>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Links {
    /// `None` until the first link.
    history: Option<Box<LinkHistory>>,
}

impl Links {
    pub(crate) fn decide(
        &self,
        head: &JournalHead,
        lifecycle: &Lifecycle,
        thread: &Thread,
        scheduled: &ScheduledReplies,
        command: LinksCommand<'_>,
        now: Timestamp,
    ) -> Decision {
        Ok(match command {
            LinksCommand::Link { link, seen_seq } => {
                self.events_for_link(lifecycle, thread, scheduled, link, *seen_seq)?
            }
            LinksCommand::RecordForwardAnswer { client_msg_id, conversation_id } => {
                let mut bodies = lifecycle.events_for_reopen_in_inbox();
                bodies.push(EventBody::ForwardAnswered {
                    client_msg_id: client_msg_id.clone(),
                    conversation_id: *conversation_id,
                });
                bodies
            }
            // The conversation has changed since the courier planned the step.
            LinksCommand::FollowGroup { head: planned_at, .. }
                if *planned_at != head.head_seq() =>
            {
                vec![]
            }
            LinksCommand::FollowGroup { step, .. } => {
                self.events_for_group_step(lifecycle, thread, scheduled, step, now)
            }
        })
    }

    fn events_for_link(
        &self,
        lifecycle: &Lifecycle,
        thread: &Thread,
        scheduled: &ScheduledReplies,
        link: &NewLink,
        seen_seq: Option<Seq>,
    ) -> Decision {
        check_room(self.links(), link.target())?;
        let is_new = is_new_link(self.links(), link.target());
        let mut bodies = Vec::from_iter(is_new.then(|| EventBody::Linked(Box::new(link.clone()))));

        let last_message = thread.latest_messages().of_customer.as_ref().map(|last| last.seq);
        if link.kind == LinkKind::MovedTo && scheduled.has_unsent_reply() {
            // The reply is addressed to the wrong person, and must stay in the team's lists.
            bodies.extend(scheduled.events_for_holding_all_replies(lifecycle));
        } else if seen_seq.is_some() && seen_seq >= last_message {
            bodies.extend(lifecycle.events_for_close(Closer::Move));
        }
        Ok(bodies)
    }

    fn events_for_group_step(
        &self,
        lifecycle: &Lifecycle,
        thread: &Thread,
        scheduled: &ScheduledReplies,
        step: &GroupStep,
        now: Timestamp,
    ) -> Vec<EventBody> {
        match step {
            GroupStep::Assign { assignee, chosen_at } => {
                lifecycle.events_for_assignee_chosen_at(assignee.as_ref(), *chosen_at)
            }
            GroupStep::MarkAnswered => {
                let mut bodies = vec![EventBody::AnsweredElsewhere];
                let is_idle = self.is_side_conversation() && !scheduled.has_held_reply();
                bodies.extend(is_idle.then(|| event_for_idle_side(lifecycle)));
                bodies
            }
            GroupStep::ReopenQuestion => {
                let waits_since =
                    thread.latest_messages().of_customer.as_ref().map_or(now, |last| last.at);
                let mut bodies = lifecycle.events_for_reopen_in_inbox();
                bodies.push(EventBody::AnswerLost { waits_since });
                bodies
            }
            GroupStep::Snooze { wakes_on, until } => {
                lifecycle.events_for_snooze(*wakes_on, *until, now)
            }
            GroupStep::HoldReplies => scheduled.events_for_holding_all_replies(lifecycle),
            GroupStep::Resolve => lifecycle.events_for_close(Closer::Staff),
        }
    }

    /// The parent's agents read a side conversation, so it changes its queue only with the parent.
    pub(crate) fn check_side_keeps_queue(
        &self,
        lifecycle: &Lifecycle,
        bodies: &[EventBody],
    ) -> Result<(), CommandError> {
        let is_move = |body: &EventBody| match body {
            EventBody::QueueChanged { queue }
            | EventBody::Queued { queue, .. }
            | EventBody::MovedToInbox { queue, .. } => *queue != *lifecycle.queue(),
            _ => false,
        };
        if self.is_side_conversation() && bodies.iter().any(is_move) {
            return Err(CommandError::InvalidState(rejection::SIDE_KEEPS_QUEUE));
        }
        Ok(())
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        if let EventBody::Linked(link) = &event.body {
            let history = self.history.get_or_insert_default();
            history.links.retain(|old| !old.shares_place_with(link.target()));
            history.links.push(link.target());
            if link.kind.is_grouping() {
                history.grouped_at = Some(event.at);
                history.assigned_at = None;
            }
        }

        let Some(history) = &mut self.history else { return };
        match event.body {
            EventBody::AssigneeChanged { chosen_at, .. } => {
                history.assigned_at = Some(chosen_at.unwrap_or(event.at));
            }
            EventBody::Assigned { .. } => history.assigned_at = Some(event.at),
            // A new request has left its assignee, and takes that of the group.
            EventBody::Reopened { continues: false } => history.assigned_at = None,
            _ => {}
        }
    }

    pub(crate) fn links(&self) -> &[LinkedConversation] {
        list_links(self.history.as_deref())
    }

    pub(crate) fn is_side_conversation(&self) -> bool {
        find_parent(self.links()).is_some()
    }

    pub(crate) fn history(&self) -> Option<&LinkHistory> {
        self.history.as_deref()
    }
}

pub(crate) fn list_links(history: Option<&LinkHistory>) -> &[LinkedConversation] {
    history.map(|history| history.links.as_slice()).unwrap_or_default()
}

pub(crate) fn is_new_link(known: &[LinkedConversation], link: LinkedConversation) -> bool {
    !known.iter().any(|old| old.shares_place_with(link) && old.version >= link.version)
}

pub(crate) fn check_room(
    known: &[LinkedConversation],
    link: LinkedConversation,
) -> Result<(), CommandError> {
    if known.len() < MAX_LINKS || known.iter().any(|old| old.shares_place_with(link)) {
        Ok(())
    } else {
        Err(CommandError::InvalidState(rejection::TOO_MANY_LINKS))
    }
}

pub(crate) fn find_parent(links: &[LinkedConversation]) -> Option<ConversationId> {
    links.iter().rfind(|link| link.kind == LinkKind::ForwardedFrom).map(|link| link.id)
}

pub(crate) fn event_for_idle_side(lifecycle: &Lifecycle) -> EventBody {
    let assignee = lifecycle.assignee().cloned();
    EventBody::Snoozed { assignee, until: None, wakes_on: WakesOn::Reply }
}
