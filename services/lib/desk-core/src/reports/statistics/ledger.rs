//! The figures of one conversation, in the order of its events. An entry has the time of the event
//! that made it, and is final after `CORRECTION_PERIOD`. So later events leave a past report as it
//! is, except for two things that a lead expects to change: spam stops counting, whenever it is
//! marked, and a request counts as still open only until it is resolved.

use super::cells::{CellValues, write_key_part};
use super::definitions::{CountStatistic, DurationStatistic};
use super::dimension::Dimension;
use super::periods::SumPeriod;
use crate::conversations::inbox::ListTerm;
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::Event;
use frontdesk_core::ids::{AgentId, QueueId, Seq};
use frontdesk_core::time::{Millis, TimeRange, Timestamp};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

/// The hours and days of all time zones begin at a multiple of this.
pub const SHARE_SPAN: Millis = Millis::from_mins(15);
/// For so long, an Undo or a changed rating takes figures back, and changed tags apply to them.
pub(super) const CORRECTION_PERIOD: Millis = Millis::from_mins(60);

/// Names the shares of a conversation. A share begins with the first event of its `SHARE_SPAN`.
#[derive(Debug, Default)]
pub struct ShareStarts(BTreeMap<SumPeriod, Timestamp>);

impl ShareStarts {
    /// Must get the times of all events, in their order.
    pub fn start_for_event(&mut self, at: Timestamp) -> Timestamp {
        *self.0.entry(SumPeriod::containing(at, SHARE_SPAN)).or_insert(at)
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct CountedShare {
    /// The last event that has changed the share. A stored share that knows this event must stay,
    /// because it has the opening hours of its time.
    pub changed_by: Seq,
    pub cells: Vec<u8>,
}

/// Each duration ends at the time of its entry.
pub(super) enum Figure {
    Count(CountStatistic, u64),
    Duration(DurationStatistic, Timestamp),
    /// A duration without these snoozes.
    Wait(DurationStatistic, Timestamp, Vec<TimeRange>),
    /// An agent has had the live chat since then.
    Handling(AgentId, Timestamp),
}

struct LedgerEntry {
    at: Timestamp,
    share: Timestamp,
    queue: Option<QueueId>,
    person: Option<AgentId>,
    /// `None` if it was taken back. Its share remains, so that it replaces the stored one.
    figure: Option<Figure>,
    /// It does not count, but it returns if the conversation was no spam after all.
    is_spam: bool,
}

/// A request that is still open counts where it is now, so that a lead sees whose work is left.
#[derive(PartialEq, Eq)]
struct OpenRequest {
    /// The share in which it was new.
    share: Timestamp,
    /// The part of its key that has its present tags, queue and assignee.
    key: Vec<u8>,
}

struct ShareState {
    /// The part of its key that has the digests of its tags.
    tag_key: Vec<u8>,
    changed_by: Seq,
}

/// Positions of entries that one event has made.
pub(super) type EntryRange = Range<usize>;

#[derive(Default)]
pub(super) struct FigureLedger {
    entries: Vec<LedgerEntry>,
    share_starts: ShareStarts,
    shares: BTreeMap<Timestamp, ShareState>,
    /// `None` if the conversation has never had a tag.
    tag_key: Option<Vec<u8>>,
    open_request: Option<OpenRequest>,
    seq: Seq,
    now: Timestamp,
    share: Timestamp,
    queue: Option<QueueId>,
}

impl FigureLedger {
    /// The following entries count for this event and this queue. True if the queue is a new one.
    pub(super) fn begin_event(&mut self, event: &Event, queue: Option<&QueueId>) -> bool {
        // The first message comes before the first queue.
        if self.queue.is_none() {
            self.entries.iter_mut().for_each(|entry| entry.queue = queue.cloned());
        }

        self.seq = event.seq;
        self.now = event.at;
        self.share = self.share_starts.start_for_event(event.at);
        let has_moved = self.queue.as_ref() != queue;
        self.queue = queue.cloned();
        has_moved
    }

    /// A request that is passed on unanswered is new in the queue that takes it over. Offers, waits
    /// and missed targets stay where they happened, and so does all that is final.
    pub(super) fn move_arrival_to_present_queue(&mut self, first_entry: usize) {
        use CountStatistic::{Conversations, CustomerMessages, LiveChats, New, WithAssistant};

        for position in first_entry..self.entries.len() {
            let entry = &mut self.entries[position];
            let is_of_arrival = matches!(
                entry.figure,
                Some(Figure::Count(
                    Conversations | New | LiveChats | CustomerMessages | WithAssistant,
                    _
                ))
            );
            if is_of_arrival
                && entry.queue != self.queue
                && self.now.since(entry.at) <= CORRECTION_PERIOD
            {
                entry.queue.clone_from(&self.queue);
                let share = entry.share;
                self.mark_share_changed(share);
            }
        }
    }

    /// The tags apply to all figures that are not final.
    pub(super) fn set_tags(&mut self, tags: &[Arc<str>]) {
        let key = self.tag_key.insert(Vec::new());
        for tag in tags {
            write_key_part(key, Dimension::Tag, &ListTerm::of_tag(tag).0.to_be_bytes());
        }

        let first_open = self.now.as_millis().saturating_sub(CORRECTION_PERIOD.get());
        self.apply_tags_since(Timestamp::from_millis(first_open));
    }

    /// An erasure also takes the tags from final figures.
    pub(super) fn erase_tags(&mut self) {
        self.tag_key.iter_mut().for_each(Vec::clear);
        self.apply_tags_since(Timestamp::ZERO);
    }

    pub(super) fn apply_tags_since(&mut self, since: Timestamp) {
        let Some(tag_key) = &self.tag_key else { return };
        for (_, share) in self.shares.range_mut(since..) {
            *share = ShareState { tag_key: tag_key.clone(), changed_by: self.seq };
        }
    }

    fn mark_share_changed(&mut self, start: Timestamp) {
        let share = self.shares.entry(start).or_insert_with(|| ShareState {
            tag_key: self.tag_key.clone().unwrap_or_default(),
            changed_by: self.seq,
        });
        share.changed_by = self.seq;
    }

    pub(super) fn add_figure(&mut self, person: Option<AgentId>, figure: Figure) {
        self.mark_share_changed(self.share);
        self.entries.push(LedgerEntry {
            at: self.now,
            share: self.share,
            queue: self.queue.clone(),
            person,
            figure: Some(figure),
            is_spam: false,
        });
    }

    pub(super) fn add_counts(
        &mut self,
        person: Option<AgentId>,
        counts: &[(CountStatistic, u64)],
    ) -> EntryRange {
        let first = self.next_position();
        for (statistic, count) in counts {
            self.add_figure(person, Figure::Count(*statistic, *count));
        }
        first..self.next_position()
    }

    pub(super) fn count_one(
        &mut self,
        person: Option<AgentId>,
        statistic: CountStatistic,
    ) -> EntryRange {
        self.add_counts(person, &[(statistic, 1)])
    }

    pub(super) fn next_position(&self) -> usize {
        self.entries.len()
    }

    /// Removes these entries and forgets their positions. Returns false if they are final.
    pub(super) fn take_back(&mut self, counted: &mut Option<EntryRange>) -> bool {
        let entries = &mut self.entries[counted.clone().unwrap_or_default()];
        if entries.iter().any(|entry| self.now.since(entry.at) > CORRECTION_PERIOD) {
            return false;
        }

        entries.iter_mut().for_each(|entry| entry.figure = None);
        if let Some(start) = entries.first().map(|entry| entry.share) {
            self.mark_share_changed(start);
        }
        *counted = None;
        true
    }

    /// Hides these entries or shows them again, also if they are final.
    pub(super) fn set_spam(&mut self, entries: EntryRange, is_spam: bool) {
        for position in entries {
            self.entries[position].is_spam = is_spam;
            self.mark_share_changed(self.entries[position].share);
        }
    }

    /// `open` has the entries with which the request was new, and its queue. It is `None` after the
    /// request has ended.
    pub(super) fn set_open_request(
        &mut self,
        open: Option<(&EntryRange, &QueueId)>,
        assignee: Option<AgentId>,
    ) {
        let present = open.and_then(|(arrival, queue)| {
            let mut key = self.tag_key.clone().unwrap_or_default();
            write_place_key(&mut key, queue, assignee);
            Some(OpenRequest { share: self.entries.get(arrival.start)?.share, key })
        });
        if present == self.open_request {
            return;
        }

        let shares = [&self.open_request, &present].map(|one| one.as_ref().map(|one| one.share));
        for start in shares.into_iter().flatten() {
            self.mark_share_changed(start);
        }
        self.open_request = present;
    }

    /// Also final figures, because a new import would count them again.
    pub(super) fn take_back_all(&mut self) {
        self.entries.iter_mut().for_each(|entry| entry.figure = None);
        self.shares.values_mut().for_each(|share| share.changed_by = self.seq);
    }

    pub(super) fn write_shares(
        &self,
        common_key: &[u8],
        site: &SiteConfig,
    ) -> BTreeMap<Timestamp, CountedShare> {
        let mut cells = BTreeMap::<_, CellValues>::new();
        for entry in &self.entries {
            let Some(queue) = &entry.queue else { continue };
            entry.add_to_cell(
                cells.entry((entry.share, queue, entry.person)).or_default(),
                queue,
                site,
            );
        }

        let mut shares = BTreeMap::<Timestamp, CountedShare>::new();
        for ((start, queue, person), values) in cells {
            let Some(state) = self.shares.get(&start) else { continue };
            let mut key = [common_key, state.tag_key.as_slice()].concat();
            write_place_key(&mut key, queue, person);

            let share = shares.entry(start).or_default();
            share.changed_by = state.changed_by;
            if !values.figures.is_empty() {
                values.write_cell(&key, &mut share.cells);
            }
        }

        if let Some(open) = &self.open_request
            && let Some(share) = shares.get_mut(&open.share)
        {
            let key = [common_key, open.key.as_slice()].concat();
            create_still_open_values().write_cell(&key, &mut share.cells);
        }
        shares
    }
}

/// This figure always has a cell of its own.
pub(super) fn create_still_open_values() -> CellValues {
    let mut values = CellValues::default();
    values.add_count(CountStatistic::StillOpen, true);
    values
}

fn write_place_key(key: &mut Vec<u8>, queue: &QueueId, person: Option<AgentId>) {
    write_key_part(key, Dimension::Queue, queue.as_str().as_bytes());
    if let Some(person) = person {
        write_key_part(key, Dimension::Agent, person.as_uuid().as_bytes());
    }
}

impl LedgerEntry {
    fn add_to_cell(&self, cell: &mut CellValues, queue: &QueueId, site: &SiteConfig) {
        // The milliseconds by the clock, and those in which the queue was open.
        let measure = |from: Timestamp, to: Timestamp| {
            let hours = site.find_queue(queue).and_then(|queue| site.opening_hours_of_queue(queue));
            let while_open =
                hours.map_or(to.since(from), |hours| hours.open_time_between(from, to));
            [to.since(from).get(), while_open.get()]
        };

        match self.figure.as_ref().filter(|_| !self.is_spam) {
            None => {}
            Some(Figure::Count(statistic, count)) => cell.add_count(*statistic, *count),
            Some(Figure::Duration(statistic, since)) => {
                cell.add_duration(*statistic, measure(*since, self.at));
            }
            Some(Figure::Wait(statistic, since, snoozes)) => {
                let snoozes = snoozes.iter().filter(|(from, _)| from >= since);
                let wait = snoozes.fold(measure(*since, self.at), |wait, (from, to)| {
                    let snoozed = measure(*from, *to);
                    [wait[0].saturating_sub(snoozed[0]), wait[1].saturating_sub(snoozed[1])]
                });
                cell.add_duration(*statistic, wait);
            }
            Some(Figure::Handling(agent, since)) => {
                let slots = site.find_queue(queue).map_or(1, |queue| queue.weight);
                cell.add_duration(DurationStatistic::Handling, measure(*since, self.at));
                cell.add_busy_period(*agent, (*since, self.at), slots);
            }
        }
    }
}
