//! Packs the rows of the commit log, and makes a page of the rows that a journal has read.
//! `frontdesk_core::commit_log` explains the log.
//!
//! The packing is a stored format, and its numbers are little-endian. An entry has its kind
//! (1 byte), the length (1) and the bytes of its site, the conversation (16), `after` (4) and
//! `head` (4). The length 0 stands for the site of the previous entry.

use crate::journal::Append;
use crate::packed_records::{take_array, take_bytes, take_u32};
use frontdesk_conversation::commit_log::{
    CommitKind, LogCoverage, LogEntry, LogMark, LogPage, LogPosition, MergedEntries,
};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use std::ops::Range;
use uuid::Uuid;

/// The rows of one track in a page. A busy track gets about 200 in a second.
pub(crate) const MAX_TRACK_ROWS: u32 = 1_024;
/// A track's part of a page ends with the row that reaches this size, which is 20,000 entries.
pub(crate) const MAX_TRACK_BYTES: u32 = 512 * 1024;

const PLAIN_MESSAGES: u8 = 0;
const LIVE_CHANGE: u8 = 1;
const CHANGE: u8 = 2;

/// Collects the entries of one commit.
#[derive(Debug, Default)]
pub(crate) struct LogRowPacker {
    bytes: Vec<u8>,
    /// Where `bytes` has the site of the previous entry.
    previous_site: Range<usize>,
}

impl LogRowPacker {
    pub(crate) fn add_append(&mut self, append: &Append) {
        let head = append.records.last().map_or(append.expected_head, |record| record.seq);
        let kind = CommitKind::of_commit(append.summary.as_deref());
        self.add_entry(&append.site, append.conversation, append.expected_head, head, kind);
    }

    /// Takes the parts of a `LogEntry`, so that a message need not clone its site.
    pub(crate) fn add_entry(
        &mut self,
        site: &SiteId,
        conversation: ConversationId,
        after: Seq,
        head: Seq,
        kind: CommitKind,
    ) {
        self.bytes.push(match kind {
            CommitKind::PlainMessages => PLAIN_MESSAGES,
            CommitKind::LiveChange => LIVE_CHANGE,
            CommitKind::Change => CHANGE,
        });

        let site = site.as_str().as_bytes();
        if self.bytes[self.previous_site.clone()] == *site {
            self.bytes.push(0);
        } else {
            self.bytes.push(site.len() as u8);
            self.previous_site = self.bytes.len()..self.bytes.len() + site.len();
            self.bytes.extend_from_slice(site);
        }

        self.bytes.extend_from_slice(conversation.as_bytes());
        self.bytes.extend_from_slice(&after.get().to_le_bytes());
        self.bytes.extend_from_slice(&head.get().to_le_bytes());
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    /// Keeps the buffer for the next commit.
    pub(crate) fn clear(&mut self) {
        self.bytes.clear();
        self.previous_site = 0..0;
    }
}

/// `None` if the bytes are malformed.
pub(crate) fn unpack_log_row(mut bytes: &[u8]) -> Option<Vec<LogEntry>> {
    let mut entries: Vec<LogEntry> = Vec::new();
    while !bytes.is_empty() {
        let [kind, site_length] = take_array(&mut bytes).ok()?;
        let kind = match kind {
            PLAIN_MESSAGES => CommitKind::PlainMessages,
            LIVE_CHANGE => CommitKind::LiveChange,
            CHANGE => CommitKind::Change,
            _ => return None,
        };
        let site: SiteId = if site_length == 0 {
            entries.last()?.site.clone()
        } else {
            let site = take_bytes(&mut bytes, site_length.into()).ok()?;
            std::str::from_utf8(site).ok()?.parse().ok()?
        };

        let id = Uuid::from_bytes(take_array(&mut bytes).ok()?);
        let conversation = ConversationId::from_uuid(id);
        let after = Seq::new(take_u32(&mut bytes).ok()?);
        let head = Seq::new(take_u32(&mut bytes).ok()?);
        entries.push(LogEntry { site, conversation, after, head, kind });
    }
    Some(entries)
}

/// Both databases have only signed integers.
pub(crate) fn mark_from_columns(number: i64, token: i64) -> LogMark {
    LogMark { number: number.cast_unsigned(), token: token.cast_unsigned() }
}

/// The part of one track that a journal has read for a position.
pub(crate) struct TrackExcerpt {
    pub(crate) track: u16,
    pub(crate) last_row: LogMark,
    /// The token of the row whose number the position names, if that row exists.
    pub(crate) marked_token: Option<u64>,
    /// The next rows after that number, in order, with their packed entries.
    pub(crate) following_rows: Vec<(LogMark, Vec<u8>)>,
}

/// `tracks` are all tracks that have a row, as they were at one moment.
pub(crate) fn build_log_page(
    after: &LogPosition,
    tracks: &[TrackExcerpt],
    database_run: u64,
) -> LogPage {
    let log_end = LogPosition(tracks.iter().map(|track| (track.track, track.last_row)).collect());
    let Some((entries, end)) = follow_tracks(after, tracks) else {
        let coverage = LogCoverage::Outside;
        return LogPage { entries: Vec::new(), end: log_end, coverage, database_run };
    };

    let coverage = if end == log_end { LogCoverage::ReachesEnd } else { LogCoverage::HasMore };
    LogPage { entries: entries.into_entries(), end, coverage, database_run }
}

/// `None` if the rows do not continue the position without a gap.
fn follow_tracks(
    after: &LogPosition,
    tracks: &[TrackExcerpt],
) -> Option<(MergedEntries, LogPosition)> {
    if !after.0.keys().all(|marked| tracks.iter().any(|track| track.track == *marked)) {
        return None;
    }

    let mut entries = MergedEntries::default();
    let mut end = LogPosition::default();
    for track in tracks {
        let mut reached = after.0.get(&track.track).copied();
        if reached.is_some_and(|mark| track.marked_token != Some(mark.token)) {
            return None;
        }
        // The track goes on, but not within the numbers that the journal has looked at.
        if track.following_rows.is_empty() && reached != Some(track.last_row) {
            return None;
        }

        for (mark, packed) in &track.following_rows {
            if mark.number != reached.map_or(0, |previous| previous.number) + 1 {
                return None;
            }
            let Some(row_entries) = unpack_log_row(packed) else {
                tracing::warn!(
                    event = "journal.log_row_damaged",
                    track = track.track,
                    number = mark.number,
                    "cannot read a row of the commit log, the courier scans the conversations"
                );
                return None;
            };
            row_entries.into_iter().for_each(|entry| entries.add_entry(entry));
            reached = Some(*mark);
        }
        end.0.insert(track.track, reached?);
    }
    Some((entries, end))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::sample_data::{new_conversation_id, site_id};

    fn sample_entry(site: &str, kind: CommitKind) -> LogEntry {
        let conversation = new_conversation_id();
        LogEntry {
            site: site_id(site),
            conversation,
            after: Seq::new(7),
            head: Seq::new(300),
            kind,
        }
    }

    fn pack_entries(packer: &mut LogRowPacker, entries: &[LogEntry]) {
        for entry in entries {
            packer.add_entry(&entry.site, entry.conversation, entry.after, entry.head, entry.kind);
        }
    }

    #[test]
    fn site_is_packed_only_when_it_changes() {
        let entries = [
            sample_entry("one", CommitKind::PlainMessages),
            sample_entry("one", CommitKind::LiveChange),
            sample_entry("other", CommitKind::Change),
            sample_entry("one", CommitKind::PlainMessages),
        ];
        let mut packer = LogRowPacker::default();

        // The second row begins with the site with which the first has ended.
        for _ in 0..2 {
            packer.clear();
            pack_entries(&mut packer, &entries);

            assert_eq!(packer.as_bytes().len(), 4 * 26 + "oneotherone".len());
            assert_eq!(unpack_log_row(packer.as_bytes()).unwrap(), entries);
        }
    }

    #[test]
    fn damaged_or_missing_row_puts_the_position_outside() {
        let mut packer = LogRowPacker::default();
        pack_entries(&mut packer, &[sample_entry("one", CommitKind::Change)]);
        let row = packer.into_bytes();
        let mark = |number| LogMark { number, token: 9 };
        let coverage_with_second_row = |number, packed: &[u8]| {
            let following_rows = vec![(mark(1), row.clone()), (mark(number), packed.to_vec())];
            let track =
                TrackExcerpt { track: 0, last_row: mark(3), marked_token: None, following_rows };
            build_log_page(&LogPosition::default(), &[track], 0).coverage
        };

        assert_eq!(coverage_with_second_row(2, &row), LogCoverage::HasMore);
        assert_eq!(coverage_with_second_row(2, &row[..row.len() - 1]), LogCoverage::Outside);
        assert_eq!(coverage_with_second_row(3, &row), LogCoverage::Outside);
    }
}
