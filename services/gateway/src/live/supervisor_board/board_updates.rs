//! Updates a site's board once per second while somebody watches. Compares boards, but does not
//! interpret their content.

use super::BoardWatchers;
use crate::live::frames::codec::{SharedPushEncoder, build_push_frame};
use crate::live::frames::outbox::{FrameDurability, PushOutcome};
use crate::live::metrics::GatewayMetrics;
use frontdesk_core::ids::SiteId;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use prost::Message as _;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

/// The interval between updates.
const UPDATE_INTERVAL: Duration = Duration::from_secs(1);
/// An unchanged board is sent again after this time, to show that the connection works.
const UNCHANGED_RESEND_INTERVAL: Duration = Duration::from_secs(15);

pub(super) struct BoardUpdater<'a> {
    boards: &'a BoardWatchers,
    site: &'a SiteId,
    watchers_changed: &'a Notify,
    /// The latest board, if there is one.
    latest: Option<LatestBoard>,
}

struct LatestBoard {
    /// Counts up from 1.
    number: u64,
    board: Frame,
    /// An encoded `v1::ServerFrame`.
    encoded_frame: Vec<u8>,
    built_at: Instant,
}

impl<'a> BoardUpdater<'a> {
    pub(super) fn new(
        boards: &'a BoardWatchers,
        site: &'a SiteId,
        watchers_changed: &'a Notify,
    ) -> Self {
        Self { boards, site, watchers_changed, latest: None }
    }

    /// Updates the board until nobody watches.
    pub(super) async fn update_until_unwatched<L>(
        mut self,
        load_board: impl Fn() -> L,
        metrics: &GatewayMetrics,
    ) where
        L: Future<Output = Result<Frame, ApiError>>,
    {
        let mut next_update = Instant::now();
        let mut is_failing = false;
        while self.boards.has_watchers(self.site) {
            if Instant::now() >= next_update {
                next_update = Instant::now() + UPDATE_INTERVAL;
                match load_board().await {
                    Ok(board) => {
                        is_failing = false;
                        self.store_changed_board(board);
                    }
                    Err(error) if is_failing => {
                        tracing::debug!(
                            site = %self.site,
                            %error,
                            "failed to load the board or the last change of the lists again, retrying"
                        );
                    }
                    Err(error) => {
                        is_failing = true;
                        tracing::warn!(
                            event = "gateway.board_load_failed",
                            site = %self.site,
                            %error,
                            "failed to load the board or the last change of the lists, retrying"
                        );
                    }
                }
            }

            self.send_latest_board(metrics);
            tokio::select! {
                () = sleep_until(next_update) => {}
                () = self.watchers_changed.notified() => {}
            }
        }
    }

    /// Stores a new board when its content has changed or the last one is too old.
    fn store_changed_board(&mut self, whole: Frame) {
        let mut board = whole.clone();
        if let Frame::Board(board) = &mut board {
            board.at = None;
        }

        let number = match &self.latest {
            None => 1,
            Some(latest)
                if latest.board != board
                    || latest.built_at.elapsed() >= UNCHANGED_RESEND_INTERVAL =>
            {
                latest.number + 1
            }
            Some(_) => return,
        };
        let encoded_frame = build_push_frame(whole).encode_to_vec();
        self.latest = Some(LatestBoard { number, board, encoded_frame, built_at: Instant::now() });
    }

    /// Sends the latest board to watchers who have not received it and have room. The others get a
    /// later one.
    fn send_latest_board(&self, metrics: &GatewayMetrics) {
        let Some(latest) = &self.latest else { return };
        let mut shared = SharedPushEncoder::new(&latest.encoded_frame);
        for reader in self.boards.watchers_without_board(self.site, latest.number) {
            if !reader.outbox.has_room_for_history() {
                metrics.dropped_hints.increment(1);
                continue;
            }
            let Some(encoded_frame) = shared.get_or_encode_push(reader.outbox.format()) else {
                continue;
            };
            match reader.outbox.push_frame(encoded_frame, FrameDurability::Hint) {
                PushOutcome::Queued => {
                    self.boards.mark_board_sent(self.site, reader.connection_id, latest.number)
                }
                PushOutcome::Dropped => metrics.dropped_hints.increment(1),
                PushOutcome::Closed => {}
            }
        }
    }
}
