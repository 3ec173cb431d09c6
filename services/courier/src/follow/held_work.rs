//! The work of lists, search and reports that waits in memory, without a row.
//!
//! A real chat has a message a minute, so each message would insert, read and delete a row for each
//! of these subscribers. But they only build something from the journal, so it does no harm when
//! they get an event twice. Their work therefore waits in memory, and remembers the place in the log
//! from which it would come again. The earliest such place is the subscriber's **lagging position**,
//! which the courier stores beside its own position.
//!
//! For example, Ada writes at 10:00:00, and the lists want her message a minute later. The courier's
//! position moves on every second, but that of the lists stays at 10:00:00. If the courier crashes
//! at 10:00:30, its successor reads the log from there for the lists alone, and finds the message.
//! A webhook goes on from the courier's own position, so it repeats no more than a second.
//!
//! A subscriber may also handle events without saving the result (`KeptState`). They then stay behind
//! the lagging position, until a later call has saved it.
//!
//! Held work gets a row after all when its shard moves, when its call fails or is late, and when
//! memory or the distance to the lagging position would grow too much.

use crate::cursors::positions::StreamPosition;
use frontdesk_core::ids::Seq;
use frontdesk_core::time::Timestamp;
use std::sync::Arc;

/// The end of one read of the log.
pub(super) struct LogCheckpoint {
    pub(super) position: StreamPosition,
    /// Rises with each checkpoint of a courier.
    pub(super) number: u64,
    /// The events of all shards that the courier has read in the log so far.
    pub(super) earlier_events: u64,
}

#[derive(Clone)]
pub(super) struct HeldEvents {
    /// The log has all of them after this checkpoint.
    pub(super) after: Arc<LogCheckpoint>,
    pub(super) due_at: Timestamp,
    /// From then on, a call must save its result.
    pub(super) save_at: Timestamp,
}

impl HeldEvents {
    pub(super) fn merge(earlier: Option<Self>, later: Option<Self>) -> Option<Self> {
        match (earlier, later) {
            (Some(earlier), Some(later)) => {
                Some(Self { due_at: earlier.due_at.min(later.due_at), ..earlier })
            }
            (earlier, later) => earlier.or(later),
        }
    }
}

/// Events whose result is only in the subscriber's `KeptState`.
pub(super) struct UnsavedEvents {
    /// The last event before them.
    pub(super) saved_seq: Seq,
    pub(super) events: HeldEvents,
}

/// The three stages follow each other in the conversation, and any of them may be empty.
#[derive(Default)]
pub(super) struct HeldWork {
    pub(super) unsaved: Option<UnsavedEvents>,
    /// The running call has these.
    pub(super) taken: Option<HeldEvents>,
    pub(super) waiting: Option<HeldEvents>,
}

impl HeldWork {
    fn stages(&self) -> impl Iterator<Item = &HeldEvents> {
        let unsaved = self.unsaved.iter().map(|unsaved| &unsaved.events);
        unsaved.chain(&self.taken).chain(&self.waiting)
    }

    /// `None` if nothing is held.
    pub(super) fn due_at(&self) -> Option<Timestamp> {
        self.stages().map(|stage| stage.due_at).min()
    }

    pub(super) fn must_be_saved(&self, now: Timestamp) -> bool {
        self.stages().any(|stage| stage.save_at <= now)
    }

    pub(super) fn saved_until(&self) -> Option<&Arc<LogCheckpoint>> {
        self.stages().next().map(|stage| &stage.after)
    }

    pub(super) fn handled_until(&self) -> Option<&Arc<LogCheckpoint>> {
        self.taken.as_ref().or(self.waiting.as_ref()).map(|stage| &stage.after)
    }
}
