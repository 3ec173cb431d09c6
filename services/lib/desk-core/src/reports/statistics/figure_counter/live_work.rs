//! Counts the waits, offers and handling times of live chats.

use super::request_progress::{RequestProgress, person_id};
use crate::reports::statistics::definitions::{CountStatistic as Count, DurationStatistic};
use crate::reports::statistics::ledger::{EntryRange, Figure, FigureLedger};
use frontdesk_conversation::conversation_record::EpisodeEnd;
use frontdesk_conversation::{
    Event, EventBody, OfferOutcome, Outcome, QueuedReason, ReleasedReason,
};
use frontdesk_core::ids::AgentId;
use frontdesk_core::time::{TimeRange, Timestamp};

#[derive(Default)]
pub(super) struct LiveWork {
    first_wait: FirstWait,
    handled_since: Option<(AgentId, Timestamp)>,
    was_assigned: bool,
    waits_again_since: Option<Timestamp>,
}

/// The live wait for the first person.
#[derive(Default)]
struct FirstWait {
    is_over: bool,
    snoozed_since: Option<Timestamp>,
    snoozes: Vec<TimeRange>,
    has_contact: bool,
    is_missed: bool,
    turned_away: Option<EntryRange>,
}

impl LiveWork {
    /// Whether the chat has counted as missed or as unserved.
    pub(super) fn was_unattended(&self) -> bool {
        self.first_wait.is_missed || self.first_wait.turned_away.is_some()
    }

    pub(super) fn count_event(
        &mut self,
        event: &Event,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        if progress.arrival.is_none() {
            return;
        }

        self.first_wait.count_event(event, progress, ledger);
        if let Some((person, count)) = count_for_step(&event.body) {
            ledger.add_figure(person, Figure::Count(count, 1));
        }
        if let Some((person, figure)) = self.follow_assignment(event) {
            ledger.add_figure(Some(person), figure);
        }
    }

    /// Returns the repeated wait or the handling time that this event ends.
    fn follow_assignment(&mut self, event: &Event) -> Option<(AgentId, Figure)> {
        match &event.body {
            EventBody::Queued { .. } if self.was_assigned => {
                self.waits_again_since.get_or_insert(event.at);
                None
            }
            EventBody::Assigned { agent } => {
                self.was_assigned = true;
                self.handled_since = person_id(agent).map(|person| (person, event.at));
                let since = self.waits_again_since.take()?;
                Some((person_id(agent)?, Figure::Duration(DurationStatistic::RepeatedWait, since)))
            }
            EventBody::Released { .. }
            | EventBody::Snoozed { .. }
            | EventBody::MovedToInbox { .. }
            | EventBody::Resolved { .. } => {
                self.waits_again_since = None;
                let (person, since) = self.handled_since.take()?;
                Some((person, Figure::Handling(person, since)))
            }
            _ => None,
        }
    }
}

fn count_for_step(body: &EventBody) -> Option<(Option<AgentId>, Count)> {
    use QueuedReason::{AgentLost, Moved, Released, Rule, TransferReturned, Transferred, Unserved};

    let (agent, count) = match body {
        EventBody::Offered { agent, .. } => (agent, Count::Offers),
        EventBody::OfferEnded { agent, outcome: OfferOutcome::Declined, .. } => {
            (agent, Count::OffersDeclined)
        }
        EventBody::OfferEnded { agent, outcome: OfferOutcome::Expired, .. } => {
            (agent, Count::OffersMissed)
        }
        EventBody::Released { agent, reason: ReleasedReason::Transferred, .. } => {
            (agent, Count::Transfers)
        }
        EventBody::Released { agent, reason: ReleasedReason::AgentLost, .. } => {
            (agent, Count::AgentLosses)
        }
        EventBody::Queued { reason: Unserved(_), .. } => return Some((None, Count::Requeues)),
        EventBody::Queued { reason, .. } | EventBody::MovedToInbox { reason, .. } => {
            let moves = [Transferred, TransferReturned, AgentLost, Released, Rule, Moved];
            return moves.contains(reason).then_some((None, Count::Requeues));
        }
        _ => return None,
    };
    Some((Some(person_id(agent)?), count))
}

impl FirstWait {
    fn count_event(
        &mut self,
        event: &Event,
        progress: &RequestProgress,
        ledger: &mut FigureLedger,
    ) {
        if let EventBody::Queued { .. } | EventBody::Assigned { .. } | EventBody::Resolved { .. } =
            event.body
        {
            self.snoozes.extend(self.snoozed_since.take().map(|since| (since, event.at)));
        }

        let is_alone = progress.person.is_none() && !progress.is_with_bot;
        match &event.body {
            EventBody::ContactProvided(_) => {
                self.has_contact = true;
                ledger.take_back(&mut self.turned_away);
            }
            // The visitor has left a bot, a silent agent or a closed queue, and nobody has replied since.
            EventBody::Resolved { outcome: Outcome::Missed } if !self.is_missed => {
                self.is_missed = true;
                ledger.count_one(None, Count::Missed);
            }
            _ if self.is_over => {}
            EventBody::Snoozed { .. } => self.snoozed_since = self.snoozed_since.or(Some(event.at)),
            EventBody::Assigned { agent } if person_id(agent).is_some() => {
                ledger
                    .add_figure(progress.person, self.end_wait(DurationStatistic::Wait, progress));
            }
            EventBody::MovedToInbox { reason, .. } => {
                self.is_over = true;
                match reason {
                    _ if !is_alone || self.has_contact => {}
                    QueuedReason::VisitorLeft => self.count_missed_chat(progress, ledger),
                    QueuedReason::Unserved(_) => {
                        self.turned_away = Some(ledger.count_one(None, Count::Unserved));
                    }
                    _ => {}
                }
            }
            EventBody::Resolved { outcome }
                if is_alone
                    && EpisodeEnd::of_resolve(*outcome, &event.by) != EpisodeEnd::ByStaff =>
            {
                self.count_missed_chat(progress, ledger);
            }
            _ => {}
        }
    }

    fn count_missed_chat(&mut self, progress: &RequestProgress, ledger: &mut FigureLedger) {
        self.is_missed = true;
        ledger.count_one(None, Count::Missed);
        ledger.add_figure(None, self.end_wait(DurationStatistic::MissedAfter, progress));
    }

    fn end_wait(&mut self, statistic: DurationStatistic, progress: &RequestProgress) -> Figure {
        self.is_over = true;
        Figure::Wait(statistic, progress.waits_since, std::mem::take(&mut self.snoozes))
    }
}
