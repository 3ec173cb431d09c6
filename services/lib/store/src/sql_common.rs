//! The parts that the journals have in common: the check of an append, and the codes of columns.
//! The codes belong to the stored format.

use crate::journal::{Append, DedupKey, MAX_PAYLOAD_BYTES, RecordPageQuery, Snapshot};
use frontdesk_conversation::{
    ConversationPhase, ConversationSummary, ErasedReason, NO_TIMER, TimerPosition,
};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::time::Timestamp;
use uuid::Uuid;

/// Limit for `client_msg_id`, whose length takes one byte in packed records.
pub(crate) const MAX_CLIENT_MSG_ID_BYTES: usize = u8::MAX as usize;

pub(crate) const PHASE_WAITING: u8 = 0;
pub(crate) const PHASE_OFFERED: u8 = 1;
pub(crate) const PHASE_ASSIGNED: u8 = 2;
pub(crate) const PHASE_RESOLVED: u8 = 3;
/// Above `PHASE_RESOLVED`, so that the lists of live conversations leave these out.
pub(crate) const PHASE_INBOX_OR_SNOOZED: u8 = 4;

/// Records of the first page after a snapshot. Snapshots are made more often than this.
const MAX_LOAD_RECORDS: u32 = 512;
/// Bytes of that page.
const MAX_LOAD_BYTES: usize = 1024 * 1024;

pub(crate) fn query_after_snapshot(
    id: ConversationId,
    snapshot: Option<&Snapshot>,
) -> RecordPageQuery {
    let after = snapshot.map_or(Seq::ZERO, |snapshot| snapshot.seq);
    RecordPageQuery::forwards(id, after, MAX_LOAD_RECORDS, MAX_LOAD_BYTES)
}

/// The time and the id after which a page of changed conversations begins.
pub(crate) fn changes_page_start(since: Timestamp, after: Option<ConversationId>) -> (i64, Uuid) {
    (time_to_column(since), after.map_or(Uuid::nil(), ConversationId::as_uuid))
}

/// The code of a phase in its column.
pub(crate) fn phase_code(phase: &ConversationPhase) -> u8 {
    match phase {
        ConversationPhase::Waiting => PHASE_WAITING,
        ConversationPhase::Offered(_) => PHASE_OFFERED,
        ConversationPhase::Assigned { .. } => PHASE_ASSIGNED,
        ConversationPhase::Resolved { .. } => PHASE_RESOLVED,
        ConversationPhase::Inbox | ConversationPhase::Snoozed(_) => PHASE_INBOX_OR_SNOOZED,
    }
}

/// A time in its column. The latest possible time must not wrap around to the past.
pub(crate) fn time_to_column(time: Timestamp) -> i64 {
    i64::try_from(time.as_millis()).unwrap_or(i64::MAX)
}

/// In the column `timer_at` of a resolved conversation, it means that the conversation is erased.
pub(crate) const TIMER_OF_ERASED: i64 = i64::MAX;

pub(crate) fn timer_column(summary: &ConversationSummary) -> i64 {
    match summary.phase {
        ConversationPhase::Resolved { .. } => {
            summary.retention_starts_at().map_or(TIMER_OF_ERASED, time_to_column)
        }
        _ => time_to_column(summary.next_timer_at().unwrap_or(NO_TIMER)),
    }
}

/// The time and the id after which a page of timers begins.
pub(crate) fn timer_page_start(after: Option<TimerPosition>) -> (i64, Uuid) {
    after.map_or((-1, Uuid::nil()), |after| {
        (time_to_column(after.time), after.conversation.as_uuid())
    })
}

/// The name of an erasure's reason in its column.
pub(crate) fn erased_reason_name(reason: ErasedReason) -> &'static str {
    match reason {
        ErasedReason::Request => "request",
        ErasedReason::Retention => "retention",
        ErasedReason::ImportUndone => "import_undone",
    }
}

/// The reason with this name in its column.
pub(crate) fn erased_reason_from_name(name: &str) -> ErasedReason {
    let mut reasons = [ErasedReason::Retention, ErasedReason::ImportUndone].into_iter();
    reasons.find(|reason| erased_reason_name(*reason) == name).unwrap_or(ErasedReason::Request)
}

/// Checks the documented requirements of an append.
pub(crate) fn validate_append(append: &Append) -> Result<(), String> {
    let malformed_append = |reason: &str| {
        Err(format!(
            "malformed append to conversation {} after seq {}: {reason}",
            append.conversation, append.expected_head
        ))
    };
    if append.records.is_empty() {
        return malformed_append("it has no records");
    }

    let mut head = append.expected_head;
    for record in &append.records {
        if head.get() == u32::MAX || record.seq != head.next() {
            return malformed_append("its sequence numbers have a gap");
        }
        if record.payload.len() > MAX_PAYLOAD_BYTES {
            return malformed_append("a payload exceeds the limit");
        }
        if record
            .dedup_key
            .as_ref()
            .is_some_and(|key| key.client_msg_id.len() > MAX_CLIENT_MSG_ID_BYTES)
        {
            return malformed_append("a client_msg_id exceeds the limit");
        }
        head = record.seq;
    }

    if has_repeated_dedup_key(append) {
        return malformed_append("a client_msg_id occurs twice");
    }
    Ok(())
}

fn has_repeated_dedup_key(append: &Append) -> bool {
    let keys: Vec<&DedupKey> = append.records.iter().filter_map(|r| r.dedup_key.as_ref()).collect();
    let occurs_earlier = |(n, key): (usize, &&DedupKey)| keys[..n].contains(key);
    keys.iter().enumerate().any(occurs_earlier)
}
