//! Properties that hold after every step, for any commands in any order.

use super::*;
use crate::reports::statistics::{CountedShare, DurationDistribution, FigureCounter, RowKey};
use frontdesk_core::ids::Seq;
use proptest::prelude::*;
use strum::IntoEnumIterator as _;

type FinalFigures = BTreeMap<RowKey, (Vec<u64>, Vec<DurationDistribution>)>;

/// Everything but `StillOpen`, which follows the present. It stands in the share in which its
/// request was new, so only the other shares must never be stored again.
fn read_final_figures(at: Timestamp, share: &CountedShare) -> (FinalFigures, Option<Seq>) {
    let mut table = StatisticsTable::new(vec![Dimension::Queue, Dimension::Agent, Dimension::Tag]);
    table.add_cells(at, &share.cells).unwrap();

    let mut figures = FinalFigures::new();
    let mut has_new_request = false;
    for (key, row) in table.rows().flatten() {
        has_new_request |= row.count_of(CountStatistic::New) > 0;
        let counts = CountStatistic::iter().filter(|one| *one != CountStatistic::StillOpen);
        let counts = Vec::from_iter(counts.map(|one| row.count_of(one)));
        let times = DurationStatistic::iter().map(|one| row.duration_distribution(one, false));
        let times = Vec::from_iter(times);
        if counts.iter().any(|count| *count > 0) || times.iter().any(|one| one.count > 0) {
            figures.insert(key, (counts, times));
        }
    }
    (figures, (!has_new_request).then_some(share.changed_by))
}

fn may_be_spam(event: &Event) -> bool {
    matches!(
        event.body,
        EventBody::Resolved { outcome: Outcome::Spam | Outcome::Discarded | Outcome::Blocked }
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn later_events_change_no_past_report(commands in any_command_sequence(), split in 0..40_usize) {
        let (conversation, mut events) = run_commands(&commands, |_, _, _, _| ());
        // Only an erasure takes tags from the past.
        events.retain(|event| !matches!(event.body, EventBody::Erased { .. }));
        // Spam leaves the past too.
        events.truncate(events.iter().position(may_be_spam).unwrap_or(events.len()));
        let first_queue = events.iter().position(|event| matches!(event.body, EventBody::Queued { .. }));
        let split = events.len().min(first_queue.unwrap() + 1 + split);
        let much_later = at_secs(4_000_000_000);
        events[split..].iter_mut().for_each(|event| event.at = much_later);

        let [then, mut now] = [split, events.len()].map(|count| {
            let mut counter = FigureCounter::new(conversation.id());
            events[..count].iter().for_each(|event| counter.apply_event(event));
            let shares = counter.list_shares(&Default::default());
            BTreeMap::from_iter(shares.iter().map(|(at, share)| (*at, read_final_figures(*at, share))))
        });

        now.remove(&much_later);
        prop_assert_eq!(then, now);
    }
}
