//! The faults of a run. The seed chooses their order, their lengths and their victims.

use crate::stream::known_bugs::StreamBug;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StreamFault {
    /// A courier releases some shards, and then another one takes them.
    OrderlyMove,
    /// A courier takes shards whose former owner learns of that only seconds later.
    ForcedMove,
    /// A courier ends without its stop. Its shards go to its successor, or to another courier.
    KilledCourier,
    /// All couriers end without their stop, when only lists, search and reports have work left.
    KilledWhileWorkWaits,
    /// One courier still gets pushes, but can read neither the log nor events.
    UnreachableSessions,
    /// The journal loses commits that the couriers know only from pushes.
    FailoverAfterPosition,
    /// The journal loses commits that the couriers have read in the log.
    FailoverBeforePosition,
    /// No courier runs, and the log is trimmed past their positions.
    TrimmedLog,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct StreamPlan {
    pub(crate) seed: u64,
    pub(crate) faults: &'static [StreamFault],
    pub(crate) bug: Option<StreamBug>,
}

impl StreamPlan {
    pub(crate) fn orderly_moves(seed: u64) -> Self {
        use StreamFault::{OrderlyMove, UnreachableSessions};
        let faults = &[OrderlyMove, OrderlyMove, OrderlyMove, OrderlyMove, UnreachableSessions];
        Self { seed, faults, bug: None }
    }

    pub(crate) fn crashes(seed: u64) -> Self {
        let faults = &[
            StreamFault::KilledCourier,
            StreamFault::KilledCourier,
            StreamFault::ForcedMove,
            StreamFault::OrderlyMove,
            StreamFault::UnreachableSessions,
            StreamFault::FailoverAfterPosition,
        ];
        Self { seed, faults, bug: None }
    }

    /// No webhook may get an event again.
    pub(crate) fn crashes_while_work_waits(seed: u64) -> Self {
        use StreamFault::{KilledWhileWorkWaits, OrderlyMove};
        let faults =
            &[KilledWhileWorkWaits, KilledWhileWorkWaits, KilledWhileWorkWaits, OrderlyMove];
        Self { seed, faults, bug: None }
    }

    pub(crate) fn positions_outside_the_log(seed: u64) -> Self {
        use StreamFault::{FailoverBeforePosition, ForcedMove, KilledCourier, TrimmedLog};
        let faults = &[FailoverBeforePosition, TrimmedLog, KilledCourier, ForcedMove];
        Self { seed, faults, bug: None }
    }

    /// Events may come again only after a courier has lost its claim, or the memory of deliveries.
    pub(crate) fn allows_repeats(&self) -> bool {
        use StreamFault::{KilledWhileWorkWaits, OrderlyMove, UnreachableSessions};
        let repeats_nothing =
            |fault| matches!(fault, OrderlyMove | UnreachableSessions | KilledWhileWorkWaits);
        !self.faults.iter().copied().all(repeats_nothing)
    }
}
