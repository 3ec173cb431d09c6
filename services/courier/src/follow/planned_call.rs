//! A call of a subscriber as `OpenCursors` plans it, and the result that it gets back.

use super::pushed_events::ConversationTail;
use super::subscriber::KeptState;
use super::subscription::Subscription;
use crate::cursors::records::SubscriberCursor;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::ids::Seq;
use std::sync::Arc;

/// The place where the work of a call has waited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CallOrigin {
    /// Its cursor has a row, or gets one unless the call ends before the next save.
    Row,
    Memory,
}

/// A call that must begin. Its end must be reported with `finish_call`.
pub(super) struct PlannedCall {
    pub(super) subscription: Arc<Subscription>,
    pub(super) origin: CallOrigin,
    pub(super) cursor: SubscriberCursor,
    /// All events after the cursor, if pushes have brought them.
    pub(super) pushed: Option<ConversationTail>,
    pub(super) kept: Option<KeptState>,
    pub(super) may_stay_unsaved: bool,
}

pub(super) struct CallResult {
    pub(super) cursor: SubscriberCursor,
    /// Keeps `due_at` even if new events have arrived during the call.
    pub(super) keeps_due_time: bool,
    /// The summary and the head, if the call has read the journal to its end.
    pub(super) read_summary: Option<(Arc<ConversationSummary>, Seq)>,
    pub(super) kept: Option<KeptState>,
}

impl CallResult {
    pub(super) fn new(cursor: SubscriberCursor, keeps_due_time: bool) -> Self {
        Self { cursor, keeps_due_time, read_summary: None, kept: None }
    }
}
