//! Lets a merged conversation take a person's change as one conversation would. It must never put
//! aside a message that this person has not seen.
//!
//! A command names one member of a group, but the staff means the row, or the whole thread. So the
//! process that submits the command compares that member before and after it, and `SharedChange`
//! brings each other member to the same result. For example, Ben resolves the row of A, and B has
//! an unanswered question of the same customer. B is resolved too, because it would otherwise take
//! the row's place.
//!
//! After a crash between the two, B keeps its old state. It then has the row, so nothing is hidden,
//! and Ben resolves it again.

use super::command::Command;
use super::groups::{has_reply, plan_step_after};
use super::parts::lifecycle::UNDO_TOLERANCE;
use super::parts::phase::ConversationPhase;
use super::summary::fields::ConversationSummary;
use crate::chat::values::{GroupStep, Outcome};
use frontdesk_core::ids::Seq;
use frontdesk_core::time::Timestamp;
use std::sync::Arc;

/// What a command has done to the member that it names.
#[derive(Debug)]
pub struct SharedChange<'a> {
    pub before: &'a ConversationSummary,
    pub after: &'a ConversationSummary,
    /// The command resolves or snoozes, even if this member was in that state already.
    pub puts_aside: bool,
}

impl SharedChange<'_> {
    /// `None` once the member has followed. `checked` is its summary from before the command.
    pub fn plan_next_command(
        &self,
        checked: &ConversationSummary,
        member: &ConversationSummary,
    ) -> Option<Command> {
        let Self { before, after, .. } = self;
        if checked.queue != before.queue {
            return None;
        }
        if let Some(command) = self.plan_labels(member) {
            return Some(command);
        }

        // A live chat keeps its own row and its agent.
        if before.phase.is_live() || member.phase.is_live() {
            return None;
        }
        if let Some(command) = self.plan_return(checked, member) {
            return Some(command);
        }

        let last_seq = |one: &ConversationSummary| Some(one.last_customer_message.as_ref()?.seq);
        if last_seq(member) == last_seq(checked)
            && let Some(command) = self.plan_putting_aside(member)
        {
            return Some(command);
        }

        let is_marked = after.ticket.unread_mark > before.ticket.unread_mark;
        if is_marked && member.phase == ConversationPhase::Inbox && !member.is_unread() {
            return Some(Command::MarkUnread);
        }

        // The move comes last, because it may end the caller's access.
        if after.queue != before.queue && member.queue != after.queue {
            return Some(Command::MoveToQueue { queue: after.queue.clone(), seen_seq: None });
        }
        None
    }

    fn plan_labels(&self, member: &ConversationSummary) -> Option<Command> {
        let Self { before, after, .. } = self;
        let add = subtract_tags(&subtract_tags(&after.tags, &before.tags), &member.tags);
        let mut remove = subtract_tags(&before.tags, &after.tags);
        remove.retain(|tag| member.tags.contains(tag));
        if !add.is_empty() || !remove.is_empty() {
            return Some(Command::ChangeTags { add, remove });
        }

        let extra_priority_minutes = after.extra_priority_minutes;
        if extra_priority_minutes != before.extra_priority_minutes
            && extra_priority_minutes != member.extra_priority_minutes
        {
            return Some(Command::SetPriority { extra_priority_minutes, seen_seq: None });
        }
        None
    }

    /// The members that were put aside together come back together.
    fn plan_return(
        &self,
        checked: &ConversationSummary,
        member: &ConversationSummary,
    ) -> Option<Command> {
        if member.phase != checked.phase {
            return None;
        }

        let is_back = match (&self.before.phase, &member.phase) {
            (ConversationPhase::Resolved { at }, ConversationPhase::Resolved { at: own_time }) => {
                self.after.request.outcome().is_none()
                    && Some(*own_time) >= member.grouped_at()
                    && at.since(*own_time).max(own_time.since(*at)) <= UNDO_TOLERANCE
            }
            (ConversationPhase::Snoozed(_), ConversationPhase::Snoozed(_)) => {
                self.after.phase == ConversationPhase::Inbox
            }
            _ => false,
        };
        if is_back { Some(Command::Reopen) } else { None }
    }

    fn plan_putting_aside(&self, member: &ConversationSummary) -> Option<Command> {
        let after = self.after;
        let is_put_aside = after.phase != ConversationPhase::Inbox
            && (self.puts_aside || after.phase != self.before.phase);
        // An unsent reply must stay in the team's lists.
        let has_unsent_reply =
            member.ticket.has_held_reply || member.ticket.next_reply_at.is_some();
        if !is_put_aside || has_unsent_reply || member.request.outcome().is_some() {
            return None;
        }

        // The courier would do this a moment later, but the outcome depends on it.
        let follow = |step| Some(Command::FollowGroup { head: member.head_seq, step });
        if plan_step_after(member, after) == Some(GroupStep::MarkAnswered) {
            return follow(GroupStep::MarkAnswered);
        }
        if member.request.has_open_question() && !may_hide_question(after, member) {
            return None;
        }

        match &after.phase {
            ConversationPhase::Resolved { .. }
                if after.request.outcome() == Some(Outcome::Spam) =>
            {
                // A claimant's spam says nothing about the owner of the address.
                if member.has_known_owner() && !after.has_known_owner() {
                    return None;
                }
                Some(Command::MarkSpam { seen_seq: Some(member.head_seq) })
            }
            ConversationPhase::Resolved { .. } => follow(GroupStep::Resolve),
            ConversationPhase::Snoozed(snooze) => {
                let is_same = member.phase.snooze().is_some_and(|own| own.until == snooze.until);
                if is_same || member.request.is_with_automation() {
                    return None;
                }
                follow(GroupStep::Snooze { wakes_on: snooze.wakes_on, until: snooze.until })
            }
            _ => None,
        }
    }
}

/// Whether the staff's decision about `own` also holds for the open question of `member`.
fn may_hide_question(own: &ConversationSummary, member: &ConversationSummary) -> bool {
    // As in the lists, an unverified customer never stands for a verified one.
    if member.has_known_owner() && !own.has_known_owner() {
        return false;
    }
    // An agent who resolves after her reply thinks that all is answered, but that reply has not
    // reached another customer.
    member.visitor.id == own.visitor.id || member.is_merged_by_staff() && !has_reply(own)
}

pub(crate) fn subtract_tags(tags: &[Arc<str>], removed: &[Arc<str>]) -> Vec<Arc<str>> {
    tags.iter().filter(|tag| !removed.contains(tag)).cloned().collect()
}

/// The commands that give `own` the tags of `other`, and the higher priority of the two.
pub fn plan_merged_labels(own: &ConversationSummary, other: &ConversationSummary) -> Vec<Command> {
    let mut commands = Vec::new();
    let add = subtract_tags(&other.tags, &own.tags);
    if !add.is_empty() {
        commands.push(Command::ChangeTags { add, remove: Vec::new() });
    }
    if other.extra_priority_minutes > own.extra_priority_minutes {
        commands.push(Command::SetPriority {
            extra_priority_minutes: other.extra_priority_minutes,
            seen_seq: None,
        });
    }
    commands
}

/// The events of `member` after this time are new to a person who has seen the thread up to
/// `seen_until`. Before the merge, that thread had none of them.
pub fn find_start_of_unseen(
    own: &ConversationSummary,
    member: &ConversationSummary,
    seen_until: Timestamp,
) -> Timestamp {
    let merged_at = own.grouped_at().min(member.grouped_at());
    if merged_at > Some(seen_until) { Timestamp::ZERO } else { seen_until }
}

/// Whether the customer has written after this time, and is not done. A list shows only one member,
/// so for a caller who names no time, a message also counts as seen once the staff has read it.
pub fn has_unseen_question(
    member: &ConversationSummary,
    unseen_after: Timestamp,
    trusts_read_mark: bool,
) -> bool {
    let Some(last) = &member.last_customer_message else { return false };
    let is_read = trusts_read_mark && last.seq <= member.agent_read_seq;
    last.at > unseen_after
        && !is_read
        && member.request.outcome().is_none()
        && !member.phase.is_live()
}

impl Command {
    /// The `seen_seq` of a command that may resolve or snooze. `None` for any other command.
    pub fn seen_seq_of_closing(&mut self) -> Option<&mut Option<Seq>> {
        match self {
            Self::Resolve { seen_seq }
            | Self::MarkSpam { seen_seq }
            | Self::RunMacro { seen_seq, .. } => Some(seen_seq),
            Self::Snooze(request) => Some(&mut request.seen_seq),
            _ => None,
        }
    }
}
