//! Keeps linked conversations in step, and chooses the row that stands for a group in lists. It
//! must never end or hide a question that the staff has not seen.
//!
//! Merged conversations form a group, but each member keeps its own journal, request, clocks and
//! alerts. So when Ben answers in one member, something must tell the others. After each change of
//! a linked conversation, the courier's subscriber `inbox` loads the summaries of all that are
//! linked with it (`services/courier/src/conversations/inbox/linked_rows.rs`), and this module plans three
//! things:
//!
//! 1. It completes a link that only one side has (see `parts/links.rs`), and passes the answer to a
//!    forward on to the conversation from which it was forwarded.
//! 2. It lets the members follow an assignment, a reply, a snooze or a resolve. Each such command
//!    names the head for which it was planned, so it does nothing if the customer has written again
//!    in the meantime.
//! 3. It hides the rows of a group behind that of its most urgent member. A question that is still
//!    open gets its row back as soon as it is the most urgent one.
//!
//! The plan depends on the summaries alone, and the subscriber's cursor moves only after the plan
//! has been carried out. A courier that takes over after a crash therefore plans again, and sends
//! only the commands that are still missing.
//!
//! The changes that a person makes do not wait for the courier. `group_changes.rs` passes them on.
//!
//! Two conversations count as a group only while both have the link and are in the same queue,
//! because an agent's access may end at the border of a queue.

use super::command::Command;
use super::event::{Event, EventBody};
use super::parts::lifecycle::CONTINUATION_TIME;
use super::parts::links::is_new_link;
use super::parts::phase::ConversationPhase;
use super::parts::request::Exchange;
use super::summary::fields::ConversationSummary;
use super::summary::timers::NO_TIMER;
use crate::chat::values::{GroupStep, LinkKind, LinkedConversation, Outcome, WakesOn};
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::{Millis, Timestamp};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Beyond this, each conversation has its own row and follows no other.
const MAX_LINKED_SUMMARIES: usize = 100;

/// Between two replies that leave closer together, the courier may not get to hold the second one.
const MIN_GAP_BETWEEN_REPLIES: Millis = Millis::from_secs(30);

/// All conversations that links connect with one. `None` stands for a deleted one.
#[derive(Debug, Default)]
pub struct LinkedSummaries(BTreeMap<ConversationId, Option<ConversationSummary>>);

impl LinkedSummaries {
    pub fn add_summary(&mut self, id: ConversationId, summary: Option<ConversationSummary>) {
        self.0.insert(id, summary);
    }

    pub fn next_to_load(&self) -> Option<ConversationId> {
        let mut linked = self.summaries().flat_map(ConversationSummary::links).map(|link| link.id);
        linked.find(|id| !self.0.contains_key(id)).filter(|_| !self.is_too_large())
    }

    pub fn summaries(&self) -> impl Iterator<Item = &ConversationSummary> {
        self.0.values().flatten()
    }

    /// A live chat neither hides a row nor is hidden, so its events do not count.
    pub fn has_same_rows_as(&self, other: &Self) -> bool {
        let to_head =
            |one: &ConversationSummary| (one.id, (!one.phase.is_live()).then_some(one.head_seq));
        self.summaries().map(to_head).eq(other.summaries().map(to_head))
    }

    /// Whether lists leave the conversation out. Its group's most urgent member stands for it, and
    /// is in every list by state, queue and assignee that it would be in while it waits.
    pub fn is_covered(&self, id: ConversationId) -> bool {
        let Some(own) = self.find_summary(id).filter(|own| !own.phase.is_live()) else {
            return false;
        };
        if own.ticket.has_held_reply {
            return false;
        }
        if own.is_side_conversation() {
            return !own.request.has_open_question();
        }

        // A claimant's row would lead the agent to send the owner's answer to the claimant.
        let needs_verified = own.has_known_owner() && own.request.has_open_question();
        self.list_group(own).into_iter().any(|other| {
            !other.phase.is_live()
                && (other.has_known_owner() || !needs_verified)
                && (other.assignee_id() == own.assignee_id() || own.request.outcome().is_some())
                && rank_by_urgency(other) < rank_by_urgency(own)
        })
    }

    /// The commands must be sent in this order, and none after one that has failed.
    pub fn plan_commands(&self, own: &ConversationSummary) -> Vec<(ConversationId, Command)> {
        let mut commands = Vec::new();
        if own.erased {
            return commands;
        }

        let mut step = None;
        for link in own.links() {
            let Some(other) = self.find_summary(link.id) else { continue };

            let back = LinkedConversation { id: own.id, kind: link.kind.opposite(), ..*link };
            if is_new_link(other.links(), back) {
                commands.push((other.id, own.command_for_link(back.kind, back.version)));
            }
            if Some(link.id) != own.parent_id() {
                continue;
            }

            if let Some(successor) = self.find_successor(other) {
                commands.push((own.id, successor.command_for_link(LinkKind::ForwardedFrom, 1)));
            } else {
                // The queue decides which agents read the quotations.
                if own.queue != other.queue {
                    commands.push((
                        own.id,
                        Command::MoveToQueue { queue: other.queue.clone(), seen_seq: None },
                    ));
                }
                if let Some((seq, _)) = find_waiting_message(own) {
                    commands.push((other.id, Command::for_forward_answer(own.id, seq)));
                }
                step = plan_step_of_side(own, other);
            }
        }

        let reopening = self.has_lost_its_answer(own).then_some(GroupStep::ReopenQuestion);
        let hold = self.has_overtaken_reply(own).then_some(GroupStep::HoldReplies);
        if let Some(step) = reopening.or(hold) {
            commands.push((own.id, Command::FollowGroup { head: own.head_seq, step }));
        } else if own.phase.is_open_and_not_live()
            && !own.request.is_with_automation()
            && own.ticket.next_reply_at.is_none()
            && let Some(step) = step.or_else(|| plan_step_in_group(own, &self.list_group(own)))
            && !(own.ticket.has_held_reply
                && matches!(step, GroupStep::Snooze { .. } | GroupStep::Resolve))
        {
            commands.push((own.id, Command::FollowGroup { head: own.head_seq, step }));
        }
        commands
    }

    /// An agent who follows one member of a group follows them all.
    pub fn list_followers(&self, own: &ConversationSummary) -> Vec<AgentId> {
        let group = self.list_group(own);
        let mut followers =
            Vec::from_iter(group.iter().flat_map(|member| &member.ticket.followers).copied());
        followers.sort_unstable();
        followers.dedup();
        followers
    }

    /// The commands that give the other members the tags and the priority which a rule has set in
    /// these events. Their row may be the one that the lists show.
    pub fn plan_labels_of_rules(
        &self,
        id: ConversationId,
        events: &[Event],
    ) -> Vec<(ConversationId, Command)> {
        let mut commands = Vec::new();
        let Some(own) = self.find_summary(id).filter(|own| own.is_merged_by_staff()) else {
            return commands;
        };

        // One append has one time, so this tells a rule's changes from those of people.
        let mut fired_at = None;
        let mut has_set_tags = false;
        let mut has_set_priority = false;
        for event in events.iter().filter(|event| Some(event.at) >= own.grouped_at()) {
            match event.body {
                EventBody::RuleFired(_) => fired_at = Some(event.at),
                EventBody::TagsChanged { .. } => has_set_tags |= fired_at == Some(event.at),
                EventBody::PriorityChanged { .. } => has_set_priority |= fired_at == Some(event.at),
                _ => {}
            }
        }

        let extra_priority_minutes = own.extra_priority_minutes;
        for other in self.list_group(own).into_iter().skip(1) {
            if has_set_tags {
                let add = own.tags.clone();
                commands.push((other.id, Command::ChangeTags { add, remove: Vec::new() }));
            }
            if has_set_priority {
                commands.push((
                    other.id,
                    Command::SetPriority { extra_priority_minutes, seen_seq: None },
                ));
            }
        }
        commands
    }

    /// The others that the staff reads as one thread with this one, also in other queues.
    pub fn list_merged_with(&self, own: &ConversationSummary) -> Vec<ConversationSummary> {
        self.walk_group(own, |_| true).into_iter().skip(1).cloned().collect()
    }

    /// Whether a customer or a colleague has written in another member since a reply was scheduled,
    /// or a colleague's reply leaves just before it.
    fn has_overtaken_reply(&self, own: &ConversationSummary) -> bool {
        let Some(written_at) = own.ticket.reply_written_at else { return false };
        let Some(send_at) = own.ticket.next_reply_at else { return false };

        self.list_group(own).into_iter().skip(1).any(|other| {
            let has_asked =
                other.last_customer_message.as_ref().is_some_and(|last| last.at > written_at);
            let has_replied = other.request.last_reply_at() > Some(written_at);
            let replies_first = other.ticket.next_reply_at.is_some_and(|at| {
                (at, other.id) < (send_at, own.id) && send_at.since(at) <= MIN_GAP_BETWEEN_REPLIES
            });
            let writers = own.ticket.last_writer.zip(other.ticket.last_writer);
            let is_colleague = writers.is_some_and(|(author, writer)| author != writer);
            has_asked || is_colleague && (has_replied || replies_first)
        })
    }

    /// It takes over the side conversations after a change of the customer.
    fn find_successor(&self, moved: &ConversationSummary) -> Option<&ConversationSummary> {
        let link = moved.links().iter().rfind(|link| link.kind == LinkKind::MovedTo)?;
        self.find_summary(link.id).filter(|_| moved.request.outcome() == Some(Outcome::Moved))
    }

    /// Whether the only replies to its question were in other members, and have not arrived.
    fn has_lost_its_answer(&self, own: &ConversationSummary) -> bool {
        let Exchange::Replied { since: marked_at, seq } = own.request.as_parts().exchange else {
            return false;
        };
        let Some(question) = &own.last_customer_message else { return false };
        let mut repliers = self.list_group(own);
        repliers.retain(|one| {
            one.visitor.id == own.visitor.id && one.request.last_reply_at() >= Some(question.at)
        });

        // A failed reply brings back the wait that began before it.
        let has_failed = |one: &&ConversationSummary| {
            let times = one.request.unanswered_since().zip(one.request.last_reply_at());
            times.is_some_and(|(since, replied_at)| (since..=marked_at).contains(&replied_at))
        };
        seq > question.seq
            && matches!(own.request.outcome(), None | Some(Outcome::Answered))
            && !repliers.is_empty()
            && repliers.iter().all(has_failed)
    }

    fn is_too_large(&self) -> bool {
        self.0.len() >= MAX_LINKED_SUMMARIES
    }

    fn find_summary(&self, id: ConversationId) -> Option<&ConversationSummary> {
        self.0.get(&id)?.as_ref().filter(|summary| !summary.erased)
    }

    /// `own` comes first. A group ends at the border of a queue, as an agent's access may.
    fn list_group<'s>(&'s self, own: &'s ConversationSummary) -> Vec<&'s ConversationSummary> {
        self.walk_group(own, |other| other.queue == own.queue)
    }

    fn walk_group<'s>(
        &'s self,
        own: &'s ConversationSummary,
        is_member: impl Fn(&ConversationSummary) -> bool,
    ) -> Vec<&'s ConversationSummary> {
        let mut group = vec![own];
        let mut next = 0;
        while let Some(&member) = group.get(next).filter(|_| !self.is_too_large()) {
            next += 1;
            for other in member.links().iter().filter_map(|link| self.find_summary(link.id)) {
                if member.is_grouped_with(other.id)
                    && other.is_grouped_with(member.id)
                    && is_member(other)
                    && group.iter().all(|known| known.id != other.id)
                {
                    group.push(other);
                }
            }
        }
        group
    }
}

/// The lowest is the most urgent.
fn rank_by_urgency(summary: &ConversationSummary) -> (u8, Timestamp, Timestamp, ConversationId) {
    let (phase, time) = match &summary.phase {
        ConversationPhase::Resolved { .. } => (2, None),
        ConversationPhase::Snoozed(snooze) => (1, snooze.until),
        _ => (0, summary.request.unanswered_since()),
    };
    (phase, time.unwrap_or(NO_TIMER), summary.started_at, summary.id)
}

/// The customer's last message, if it is the reason for the wait. A failed reply is another one.
fn find_waiting_message(summary: &ConversationSummary) -> Option<(Seq, Timestamp)> {
    summary.request.unanswered_since()?;
    let last = summary.last_customer_message.as_ref()?;
    match summary.request.as_parts().exchange {
        Exchange::Asked { seq, .. } if seq > last.seq => None,
        _ => Some((last.seq, last.at)),
    }
}

pub(crate) fn has_reply(summary: &ConversationSummary) -> bool {
    let exchange = summary.request.as_parts().exchange;
    matches!(exchange, Exchange::Sending { .. } | Exchange::Replied { .. })
}

fn plan_step_of_side(own: &ConversationSummary, parent: &ConversationSummary) -> Option<GroupStep> {
    if find_waiting_message(own).is_some() {
        return Some(GroupStep::MarkAnswered);
    }

    let ConversationPhase::Resolved { at } = parent.phase else { return None };
    let is_idle = own.phase.snooze().is_some() || own.arrival.at <= at;
    (is_idle && has_reply(own)).then_some(GroupStep::Resolve)
}

/// The answer to an email from a chat has a conversation of its own, so that the chat's visitor cannot
/// read it. The staff sees a customer who continues, so the chat's assignee gets it once. A chat in
/// the inbox or in a snooze needs no such rule, because it leads its group.
fn find_inherited_assignee<'s>(
    own: &ConversationSummary,
    group: &[&'s ConversationSummary],
) -> Option<&'s Participant> {
    let link = own.links().iter().find(|link| link.kind == LinkKind::ContinuedFrom)?;
    let chat = group.iter().copied().find(|member| member.id == link.id)?;
    let opened_at = own.request.opened_at();
    let is_continued = match chat.phase {
        ConversationPhase::Resolved { at } => (at..at + CONTINUATION_TIME).contains(&opened_at),
        _ => chat.phase.is_live(),
    };
    let is_unchanged = own.ticket.link_history.as_ref()?.assigned_at.is_none()
        && own.request.first_reply_at().is_none();

    let person = chat.assignee.as_ref().filter(|one| one.kind != ParticipantKind::Bot);
    person.filter(|one| is_continued && is_unchanged && one.agent_id() != own.assignee_id())
}

fn plan_step_in_group(
    own: &ConversationSummary,
    group: &[&ConversationSummary],
) -> Option<GroupStep> {
    if let Some(assignee) = find_inherited_assignee(own, group) {
        return Some(GroupStep::Assign { assignee: Some(assignee.clone()), chosen_at: None });
    }

    let open = group.iter().filter(|member| member.request.outcome().is_none());
    let assigned_at =
        |member: &ConversationSummary| member.ticket.link_history.as_ref()?.assigned_at;
    let leader = open.max_by_key(|member| {
        (assigned_at(member), member.assignee.is_some(), Reverse((member.started_at, member.id)))
    })?;
    let is_with_bot = leader.assignee.as_ref().is_some_and(|one| one.kind == ParticipantKind::Bot);
    if leader.assignee_id() != own.assignee_id() && !is_with_bot && !leader.phase.is_live() {
        let chosen_at = assigned_at(leader).or(leader.grouped_at());
        return Some(GroupStep::Assign { assignee: leader.assignee.clone(), chosen_at });
    }

    group.iter().skip(1).find_map(|other| plan_step_after(own, other))
}

/// Follows a reply, a snooze or a resolve in `other`.
pub(crate) fn plan_step_after(
    own: &ConversationSummary,
    other: &ConversationSummary,
) -> Option<GroupStep> {
    let wrote_at = |one: &ConversationSummary| Some(one.last_customer_message.as_ref()?.at);
    let merged_at = own.grouped_at().max(other.grouped_at())?;
    // The thread has shown everything up to the merge, and up to the other's last message.
    let was_seen_by = |acted_at: Timestamp| {
        let seen_until = wrote_at(other).filter(|at| *at <= acted_at).max(Some(merged_at));
        own.visitor.id == other.visitor.id
            && merged_at <= acted_at
            && find_waiting_message(own).is_some_and(|(_, at)| Some(at) <= seen_until)
    };

    if has_reply(other) && other.request.last_reply_at().is_some_and(was_seen_by) {
        return Some(GroupStep::MarkAnswered);
    }

    let replied_at = own.request.last_reply_at().unwrap_or(Timestamp::ZERO);
    let changed_at = merged_at.max(own.arrival.at).max(replied_at);
    match &other.phase {
        ConversationPhase::Resolved { at } if *at > changed_at && has_reply(own) => {
            other.request.outcome().is_some_and(Outcome::is_by_staff).then_some(GroupStep::Resolve)
        }
        ConversationPhase::Snoozed(snooze) if snooze.since > changed_at => {
            let may_wait =
                has_reply(own) || snooze.wakes_on == WakesOn::Time && was_seen_by(snooze.since);
            let step = GroupStep::Snooze { wakes_on: snooze.wakes_on, until: snooze.until };
            (may_wait && own.phase == ConversationPhase::Inbox).then_some(step)
        }
        _ => None,
    }
}
