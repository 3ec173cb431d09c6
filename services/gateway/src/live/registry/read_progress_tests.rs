//! Property test: with any order of commits, deliveries, losses and reads, each reader receives
//! exactly the events it may see.

use super::*;
use proptest::prelude::*;

#[derive(Debug, Clone)]
enum SimulationStep {
    /// An event is committed and published.
    CommitEvent { internal: bool },
    /// The next published event arrives at the gateway.
    DeliverNext { room: bool },
    /// The next published event is lost. The bus will report the loss later.
    LoseNext,
    /// An earlier event arrives again.
    RedeliverEarlier(prop::sample::Index),
    /// The bus reports a loss.
    ReportLoss,
    /// A page of history is read.
    ReadPage { limit: usize },
    /// The last page that was read reaches the reader.
    FinishRead,
    /// The client subscribes again from an earlier position.
    Resubscribe(prop::sample::Index),
}

fn any_steps() -> impl Strategy<Value = Vec<SimulationStep>> {
    let step = prop_oneof![
        6 => any::<bool>().prop_map(|internal| SimulationStep::CommitEvent { internal }),
        6 => prop::bool::weighted(0.9).prop_map(|room| SimulationStep::DeliverNext { room }),
        1 => Just(SimulationStep::LoseNext),
        1 => any::<prop::sample::Index>().prop_map(SimulationStep::RedeliverEarlier),
        1 => Just(SimulationStep::ReportLoss),
        4 => (1..4_usize).prop_map(|limit| SimulationStep::ReadPage { limit }),
        4 => Just(SimulationStep::FinishRead),
        1 => any::<prop::sample::Index>().prop_map(SimulationStep::Resubscribe),
    ];
    prop::collection::vec(step, 0..120)
}

struct ReaderSimulation {
    is_staff: bool,
    /// Whether each event is internal. Index 0 is sequence number 1.
    internal_flags: Vec<bool>,
    arrived_count: usize,
    has_lost_events: bool,
    progress: ReadProgress,
    page_in_flight: Option<(u32, Vec<u32>, bool)>,
    /// The events that the client has received.
    received: Vec<u32>,
}

impl ReaderSimulation {
    fn for_reader(is_staff: bool) -> Self {
        let mut progress = ReadProgress::starting_after(Seq::ZERO);
        progress.restart_after_cursor(Seq::ZERO, Seq::ZERO);
        let internal_flags = Vec::new();
        let received = Vec::new();
        Self {
            is_staff,
            internal_flags,
            arrived_count: 0,
            has_lost_events: false,
            progress,
            page_in_flight: None,
            received,
        }
    }

    fn is_visible(&self, seq: u32) -> bool {
        self.is_staff || !self.internal_flags[seq as usize - 1]
    }

    fn visible_seqs(&self) -> Vec<u32> {
        (1..=self.internal_flags.len() as u32).filter(|s| self.is_visible(*s)).collect()
    }

    fn deliver_event(&mut self, seq: u32, has_room: bool) {
        if !self.is_visible(seq) {
            return;
        }
        let previous_seq = (1..seq).rev().find(|s| self.is_visible(*s)).unwrap_or(0);
        if self.progress.decide_live_event_action(Seq::new(seq), Seq::new(previous_seq), has_room)
            == LiveEventAction::Send
        {
            self.received.push(seq);
        }
    }

    fn read_page(&mut self, limit: usize) {
        if let HistoryReadStep::ReadPage { after, read_number: generation } =
            self.progress.next_history_step()
        {
            let unread: Vec<u32> =
                self.visible_seqs().into_iter().filter(|s| *s > after.get()).collect();
            let has_more = unread.len() > limit;
            self.page_in_flight =
                Some((generation, unread.into_iter().take(limit).collect(), has_more));
        }
    }

    fn finish_read(&mut self) {
        let Some((read_number, events, has_more)) = self.page_in_flight.take() else {
            return;
        };
        if !self.progress.needs_history_page(read_number) {
            return;
        }
        let mut had_new_events = false;
        for seq in events {
            if self.progress.accept_page_event(Seq::new(seq)) {
                self.received.push(seq);
                had_new_events = true;
            }
        }
        self.progress.finish_history_page(has_more, had_new_events);
    }

    fn apply_step(&mut self, simulation_step: SimulationStep) {
        match simulation_step {
            SimulationStep::CommitEvent { internal } => self.internal_flags.push(internal),
            SimulationStep::DeliverNext { room }
                if self.arrived_count < self.internal_flags.len() =>
            {
                self.arrived_count += 1;
                self.deliver_event(self.arrived_count as u32, room);
            }
            SimulationStep::LoseNext if self.arrived_count < self.internal_flags.len() => {
                self.arrived_count += 1;
                self.has_lost_events = true;
            }
            SimulationStep::RedeliverEarlier(i) if self.arrived_count > 0 => {
                self.deliver_event(i.index(self.arrived_count) as u32 + 1, true);
            }
            SimulationStep::ReportLoss => {
                self.has_lost_events = false;
                self.progress.mark_behind();
            }
            SimulationStep::ReadPage { limit } => self.read_page(limit),
            SimulationStep::FinishRead => self.finish_read(),
            SimulationStep::Resubscribe(i) => {
                let kept_count = i.index(self.received.len() + 1);
                self.received.truncate(kept_count);
                let cursor = Seq::new(self.received.last().copied().unwrap_or(0));
                let head = Seq::new(self.visible_seqs().last().copied().unwrap_or(0));
                self.progress.restart_after_cursor(cursor, head);
            }
            SimulationStep::DeliverNext { .. }
            | SimulationStep::LoseNext
            | SimulationStep::RedeliverEarlier(_) => {}
        }
    }

    /// Delivers everything, reports all losses, and completes all reads of history.
    fn complete_delivery(&mut self) {
        while self.arrived_count < self.internal_flags.len() {
            self.apply_step(SimulationStep::DeliverNext { room: true });
        }
        if self.has_lost_events {
            self.apply_step(SimulationStep::ReportLoss);
        }
        for _ in 0..1_000 {
            self.read_page(3);
            self.finish_read();
            if self.progress.next_history_step() == HistoryReadStep::UpToDate {
                return;
            }
        }
        panic!("reading history does not end: {:?}", self.progress);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    #[test]
    fn reader_receives_visible_events_in_order_without_gaps(staff: bool, moves in any_steps()) {
        let mut simulation = ReaderSimulation::for_reader(staff);
        for step in moves {
            simulation.apply_step(step);
            let visible = simulation.visible_seqs();
            prop_assert!(simulation.received.len() <= visible.len());
            prop_assert_eq!(&simulation.received[..], &visible[..simulation.received.len()]);
        }
        simulation.complete_delivery();
        prop_assert_eq!(&simulation.received, &simulation.visible_seqs());
    }

    #[test]
    fn reader_receives_exactly_events_before_access_end(
        before in 0..20_u32, after in 1..20_u32, live in 0..20_u32, limit in 1..4_usize,
    ) {
        let mut simulation = ReaderSimulation::for_reader(true);
        let access_end = before + 1;
        for _ in 0..before + after {
            simulation.apply_step(SimulationStep::CommitEvent { internal: false });
        }
        simulation.progress.next_history_step();
        for _ in 0..live.min(before) {
            simulation.apply_step(SimulationStep::DeliverNext { room: true });
        }
        simulation.apply_step(SimulationStep::ReportLoss);
        if !simulation.progress.end_access_before(Seq::new(access_end)) {
            for _ in 0..100 {
                simulation.read_page(limit);
                simulation.finish_read();
            }
            prop_assert_eq!(simulation.progress.next_history_step(), HistoryReadStep::AccessEnded);
        }
        prop_assert_eq!(simulation.received, (1..=before).collect::<Vec<_>>());
    }
}

#[test]
fn history_is_reread_until_it_has_announced_event() {
    let mut progress = ReadProgress::starting_after(Seq::ZERO);
    progress.restart_after_cursor(Seq::ZERO, Seq::new(2));
    assert!(progress.accept_page_event(Seq::new(1)));
    assert!(matches!(progress.finish_history_page(false, true), HistoryReadStep::ReadPage { .. }));
    assert_eq!(progress.finish_history_page(false, false), HistoryReadStep::RetryLater);
    assert!(progress.accept_page_event(Seq::new(2)));
    assert_eq!(progress.finish_history_page(false, true), HistoryReadStep::UpToDate);
}

#[test]
fn live_reader_ends_at_once_when_access_ends() {
    let mut progress = ReadProgress::starting_after(Seq::ZERO);
    progress.restart_after_cursor(Seq::new(4), Seq::new(4));
    assert_eq!(progress.next_history_step(), HistoryReadStep::UpToDate);
    assert!(progress.end_access_before(Seq::new(5)));
}

#[test]
fn only_readers_of_lost_events_start_again() {
    let progress_after_loss = |cursor| {
        let mut progress = ReadProgress::starting_after(Seq::ZERO);
        progress.restart_after_cursor(Seq::new(cursor), Seq::new(10));
        progress.handle_journal_loss(Seq::new(5));
        progress
    };
    let mut ahead = progress_after_loss(6);
    ahead.mark_behind();
    let action = ahead.decide_live_event_action(Seq::new(7), Seq::new(6), true);
    assert_eq!(action, LiveEventAction::Ignore, "it follows another event 6");
    assert_eq!(ahead.next_history_step(), HistoryReadStep::AheadOfJournal);
    let mut behind = progress_after_loss(5);
    assert_eq!(behind.finish_history_page(false, false), HistoryReadStep::UpToDate);
}
