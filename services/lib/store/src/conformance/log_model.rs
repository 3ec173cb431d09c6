//! The commit log of `JournalModel`. Its commits take turns in two tracks, so that a reader which
//! relies on an order between tracks fails in a simulation too.

use crate::journal::Append;
use crate::log_rows::{LogRowPacker, TrackExcerpt, build_log_page};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::{LogMark, LogPage, LogPosition};
use frontdesk_core::ids::{ConversationId, Seq};
use std::collections::VecDeque;
use std::sync::Arc;

const TRACK_COUNT: usize = 2;
/// The rows of one track in a page.
const PAGE_ROWS: usize = 256;

#[derive(Debug, Default)]
pub struct CommitLogModel {
    tracks: [VecDeque<ModelCommit>; TRACK_COUNT],
    /// Tokens count all commits, also the lost ones, so that a simulation is repeatable.
    last_token: u64,
    pub(super) database_run: u64,
}

/// A row of the log, with all that is needed to take its append back.
#[derive(Debug)]
pub(super) struct ModelCommit {
    mark: LogMark,
    packed_entry: Vec<u8>,
    pub(super) conversation: ConversationId,
    pub(super) previous_head: Seq,
    pub(super) previous_summary: Option<Arc<ConversationSummary>>,
}

impl CommitLogModel {
    pub(super) fn add_commit(
        &mut self,
        append: &Append,
        previous_summary: Option<Arc<ConversationSummary>>,
    ) {
        let mut row = LogRowPacker::default();
        row.add_append(append);

        let track = &mut self.tracks[self.last_token as usize % TRACK_COUNT];
        let number = track.back().map_or(0, |last| last.mark.number) + 1;
        self.last_token += 1;
        track.push_back(ModelCommit {
            mark: LogMark { number, token: self.last_token },
            packed_entry: row.into_bytes(),
            conversation: append.conversation,
            previous_head: append.expected_head,
            previous_summary,
        });
    }

    /// A replica is never as far behind as the trimming, so the row that it has left stays.
    pub(super) fn take_newest_commit(&mut self) -> Option<ModelCommit> {
        let tracks = self.tracks.iter_mut();
        let track = tracks.max_by_key(|track| track.back().map(|last| last.mark.token))?;
        if track.len() == 1 && track[0].mark.number > 1 {
            return None;
        }
        track.pop_back()
    }

    pub fn read_page(&self, after: &LogPosition) -> LogPage {
        let mut excerpts = Vec::new();
        for (track, last_row) in self.read_end().0 {
            let rows = &self.tracks[usize::from(track)];
            let marked_number = after.0.get(&track).map_or(0, |mark| mark.number);
            let next_index = rows.partition_point(|row| row.mark.number <= marked_number);
            let marked =
                rows.range(..next_index).next_back().filter(|row| row.mark.number == marked_number);
            let following = rows.range(next_index..).take(PAGE_ROWS);
            excerpts.push(TrackExcerpt {
                track,
                last_row,
                marked_token: marked.map(|row| row.mark.token),
                following_rows: following.map(|row| (row.mark, row.packed_entry.clone())).collect(),
            });
        }
        build_log_page(after, &excerpts, self.database_run)
    }

    pub fn read_end(&self) -> LogPosition {
        let tracks = (0_u16..).zip(&self.tracks);
        LogPosition(tracks.filter_map(|(track, rows)| Some((track, rows.back()?.mark))).collect())
    }

    /// Deletes all rows but the last of each track, as if an hour had passed.
    pub fn trim_all_tracks(&mut self) {
        for rows in &mut self.tracks {
            rows.drain(..rows.len().saturating_sub(1));
        }
    }
}
