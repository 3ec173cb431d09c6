//! Asks a platform for new items, if it does not send them by itself.

use super::channel::{Channel, ChannelEntry};
use super::{PlatformError, PlatformResult};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_runtime::Backoff;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const MIN_PULL_PAUSE: Millis = Millis::new(100);

const PULL_BACKOFF: Backoff = Backoff::doubling(Duration::from_secs(1), Duration::from_secs(64));

impl Channel {
    /// Returns only if the channel does not pull.
    pub(super) async fn keep_pulling(&self) {
        let Some(usual_pause) = self.adapter.pull_pause(&self.setup()) else { return };
        let mut hints = self.memory.pull_hint.subscribe();
        let mut hint = String::new();
        let mut failures = 0;
        loop {
            let result = self.pull_all_pages(&std::mem::take(&mut hint)).await;
            failures = if result.is_ok() { 0 } else { (failures + 1).min(7) };
            let growing = Millis::from(PULL_BACKOFF.pause(failures.max(1) - 1));
            let pause = match result {
                Ok(()) => usual_pause.max(MIN_PULL_PAUSE),
                Err(PlatformError::Later(_, asked)) if failures < 7 => {
                    growing.max(asked.unwrap_or_default())
                }
                Err(error) => {
                    let _again_with_the_next_failure = self.mark_broken(&error.to_string()).await;
                    growing
                }
            };
            if timeout(pause.to_duration(), hints.changed()).await.is_ok() {
                hint = hints.borrow_and_update().clone();
            }
        }
    }

    async fn pull_all_pages(&self, hint: &str) -> PlatformResult<()> {
        loop {
            let cursor = &self.read_entry(ChannelEntry::Cursor).await?.0;
            let pull = |platform| async move { self.adapter.pull(&platform, cursor, hint).await };
            let page = self.call_platform(pull).await?;
            if !page.items.is_empty() {
                self.receive_items(page.items, true).await?;
            }
            if page.cursor != *cursor {
                self.write_entry(ChannelEntry::Cursor, &page.cursor, Timestamp::ZERO).await?;
            }
            if !page.has_more {
                return Ok(());
            }
            sleep(MIN_PULL_PAUSE.to_duration()).await;
        }
    }
}
