//! Properties that hold after every step, for any commands in any order.

use super::*;
use crate::statistics::FigureCounter;
use proptest::prelude::*;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn later_events_change_no_past_report(commands in any_command_sequence(), split in 0..40_usize) {
        let (conversation, mut events) = run_commands(&commands, |_, _, _, _| ());
        // Only an erasure takes tags from the past.
        events.retain(|event| !matches!(event.body, EventBody::Erased { .. }));
        let first_queue = events.iter().position(|event| matches!(event.body, EventBody::Queued { .. }));
        let split = events.len().min(first_queue.unwrap() + 1 + split);
        let much_later = at_secs(4_000_000_000);
        events[split..].iter_mut().for_each(|event| event.at = much_later);

        let [then, mut now] = [split, events.len()].map(|count| {
            let mut counter = FigureCounter::new(conversation.id());
            events[..count].iter().for_each(|event| counter.apply_event(event));
            counter.into_shares(&Default::default())
        });

        now.remove(&much_later);
        prop_assert_eq!(then, now);
    }
}
