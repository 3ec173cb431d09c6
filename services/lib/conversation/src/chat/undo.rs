//! Plans the commands that take back a resolve, a snooze, a merge, or the preparation of a reply. They
//! must never overrule what somebody has done since.
//!
//! Nothing is stored for an Undo, because the journal already has every earlier state. The caller
//! replays it into a `PlacementHistory`, which remembers where the lists had the conversation after
//! each event. Each plan compares that with the present summary, so it is empty when it is repeated.

use super::command::Command;
use super::event::{Event, EventBody};
use super::group_changes::subtract_tags;
use super::parts::phase::ConversationPhase;
use super::state::Conversation;
use super::summary::fields::ConversationSummary;
use crate::chat::values::{GroupStep, LinkKind, NewLink, Outcome, SnoozeRequest, UnassignedReason};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, Seq};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The facts that decide where the lists have a conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Placement {
    phase: ConversationPhase,
    is_spam: bool,
    queue: QueueId,
    assignee: Option<Participant>,
    tags: Vec<Arc<str>>,
    extra_priority_minutes: i32,
}

#[derive(Debug)]
struct PlacementStep {
    seq: Seq,
    at: Timestamp,
    placement: Placement,
}

#[derive(Debug, Default)]
pub struct PlacementHistory {
    state: Option<Conversation>,
    /// Only the events that have changed the placement.
    steps: Vec<PlacementStep>,
    /// The last link to each merged conversation, and its event.
    merges: BTreeMap<ConversationId, (NewLink, Seq)>,
    /// The last change of the assignee that was no consequence of a merge.
    last_assignment: Seq,
}

impl PlacementHistory {
    /// Takes all events of one conversation, in their order.
    pub fn add_event(&mut self, event: &Event) {
        match &mut self.state {
            Some(state) => state.apply_event(event),
            None => self.state = Conversation::from_started_event(event),
        }

        match &event.body {
            EventBody::Linked(link) if link.kind == LinkKind::MergedWith => {
                self.merges.insert(link.conversation_id, ((**link).clone(), event.seq));
            }
            EventBody::AssigneeChanged {
                reason: None | Some(UnassignedReason::OtherQueue),
                ..
            } if event.by.kind == ParticipantKind::System => {}
            EventBody::AssigneeChanged { .. } | EventBody::Assigned { .. } => {
                self.last_assignment = event.seq;
            }
            _ => {}
        }

        let Some(state) = &self.state else { return };
        let placement = Placement {
            phase: state.phase().clone(),
            is_spam: state.request().outcome() == Some(Outcome::Spam),
            queue: state.queue().clone(),
            assignee: state.assignee().cloned(),
            tags: state.labels.tags().to_vec(),
            extra_priority_minutes: state.labels.extra_priority_minutes(),
        };
        if self.steps.last().is_none_or(|last| last.placement != placement) {
            self.steps.push(PlacementStep { seq: event.seq, at: event.at, placement });
        }
    }

    /// The time of the first resolve or snooze after this event.
    pub fn find_putting_aside(&self, after: Seq) -> Option<Timestamp> {
        for pair in self.steps.windows(2) {
            let [earlier, step] = pair else { continue };
            let phase = &step.placement.phase;
            if step.seq > after
                && *phase != earlier.placement.phase
                && put_aside_at(phase).is_some()
            {
                return Some(step.at);
            }
        }
        None
    }

    /// The command that brings back the phase from before `acted_at`. A live chat returns to the
    /// inbox, because its visitor has seen the end.
    pub fn plan_earlier_phase(
        &self,
        summary: &ConversationSummary,
        acted_at: Timestamp,
        now: Timestamp,
    ) -> Option<Command> {
        // A conversation that is open again, or was put aside earlier, has nothing to take back.
        if put_aside_at(&summary.phase)? < acted_at {
            return None;
        }

        let earlier = self.find_placement_before(acted_at)?;
        Some(match &earlier.phase {
            ConversationPhase::Snoozed(snooze) if snooze.until.is_none_or(|until| until > now) => {
                let request = SnoozeRequest {
                    wakes_on: snooze.wakes_on,
                    until: snooze.until,
                    seen_seq: None,
                };
                Command::Snooze(request)
            }
            ConversationPhase::Resolved { .. } => resolve_again(earlier, summary),
            _ => Command::Reopen,
        })
    }

    /// The time of the first change after this event.
    pub fn find_next_change(&self, after: Seq) -> Option<Timestamp> {
        self.steps.iter().find(|step| step.seq > after).map(|step| step.at)
    }

    /// A reply reopens its conversation at `acted_at`, and gives one without an assignee to its
    /// author. This takes both back, one command at a time, once the reply is cancelled.
    pub fn plan_without_reply(
        &self,
        summary: &ConversationSummary,
        author: AgentId,
        acted_at: Timestamp,
    ) -> Option<Command> {
        let asked_at = summary.last_customer_message.as_ref().map(|last| last.at);
        let has_new_message = asked_at.max(summary.request.last_reply_at()) >= Some(acted_at);
        let has_unsent_reply =
            summary.ticket.has_held_reply || summary.ticket.next_reply_at.is_some();
        if has_new_message || has_unsent_reply || !summary.phase.is_open_and_not_live() {
            return None;
        }

        let earlier = self.find_placement_before(acted_at)?;
        if earlier.assignee.is_none() && summary.assignee_id() == Some(author) {
            let step = GroupStep::Assign { assignee: None, chosen_at: None };
            return Some(Command::FollowGroup { head: summary.head_seq, step });
        }

        // A failed email or a supplier's answer may have brought the conversation back as well.
        let was_resolved = matches!(earlier.phase, ConversationPhase::Resolved { .. });
        let has_new_wait = summary.request.unanswered_since() >= Some(acted_at);
        if was_resolved && !has_new_wait {
            return Some(resolve_again(earlier, summary));
        }
        None
    }

    fn find_placement_before(&self, time: Timestamp) -> Option<&Placement> {
        self.steps.iter().rfind(|step| step.at < time).map(|step| &step.placement)
    }

    /// The last event of `other` before it was merged with this conversation.
    pub fn find_merge_start_of(&self, other: ConversationId) -> Option<Seq> {
        self.merges.get(&other)?.0.other_merged_after_seq
    }

    /// `None` if the staff has not merged the two. The courier may be the first to write the second
    /// side of a link, which then has no start. `start` is the one that the other side names.
    pub fn find_merge(&self, other: ConversationId, start: Option<Seq>) -> Option<MergeUndo> {
        let &(ref own_side, link) = self.merges.get(&other)?;
        // Neither side of a link from 0.1.0 names a start.
        let start = own_side.merged_after_seq.or(start).unwrap_or(link);
        let placement_at = |seq| self.steps.iter().rfind(|step| step.seq <= seq);
        Some(MergeUndo {
            before: placement_at(start)?.placement.clone(),
            merged: placement_at(link)?.placement.clone(),
            was_assigned_since: self.last_assignment > link,
        })
    }
}

/// As a step of the system, because the customer has had the survey for the first resolve.
fn resolve_again(earlier: &Placement, summary: &ConversationSummary) -> Command {
    if earlier.is_spam {
        return Command::MarkSpam { seen_seq: Some(summary.head_seq) };
    }
    Command::FollowGroup { head: summary.head_seq, step: GroupStep::Resolve }
}

fn put_aside_at(phase: &ConversationPhase) -> Option<Timestamp> {
    match phase {
        ConversationPhase::Resolved { at } => Some(*at),
        ConversationPhase::Snoozed(snooze) => Some(snooze.since),
        _ => None,
    }
}

/// What a merge has changed in one of its two conversations.
#[derive(Debug)]
pub struct MergeUndo {
    before: Placement,
    merged: Placement,
    /// An assignment of either conversation was meant for both, so both keep it.
    pub was_assigned_since: bool,
}

impl MergeUndo {
    /// `None` once all is as before.
    pub fn plan_next_command(&self, summary: &ConversationSummary) -> Option<Command> {
        let Self { before, merged, .. } = self;
        let mut remove = subtract_tags(&merged.tags, &before.tags);
        remove.retain(|tag| summary.tags.contains(tag));
        if !remove.is_empty() {
            return Some(Command::ChangeTags { add: Vec::new(), remove });
        }

        let extra_priority_minutes = before.extra_priority_minutes;
        if summary.extra_priority_minutes == merged.extra_priority_minutes
            && summary.extra_priority_minutes != extra_priority_minutes
        {
            return Some(Command::SetPriority { extra_priority_minutes, seen_seq: None });
        }

        // The move comes first, so that the assignee gets the conversation in a queue that she serves.
        if summary.queue == merged.queue && summary.queue != before.queue {
            return Some(Command::MoveToQueue { queue: before.queue.clone(), seen_seq: None });
        }

        let assignee_id = before.assignee.as_ref().and_then(Participant::agent_id);
        if self.was_assigned_since
            || summary.phase.is_live()
            || summary.assignee_id() == assignee_id
        {
            return None;
        }
        let step = GroupStep::Assign { assignee: before.assignee.clone(), chosen_at: None };
        Some(Command::FollowGroup { head: summary.head_seq, step })
    }
}
