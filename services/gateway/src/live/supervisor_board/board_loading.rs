//! Collects the data of a board.

use crate::live::state::LiveState;
use crate::live::watchers::board_content;
use crate::live::watchers::board_content::{BoardData, SiteBoard};
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_desk_rpc::statistics::QueueDayCounts;
use frontdesk_rpc::ApiError;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// The interval between reads of today's counts.
const DAY_COUNTS_INTERVAL: Duration = Duration::from_secs(15);
/// A read sums up the latest conversations one by one, so a busy site's counts are read less often.
const PAUSE_PER_READ_TIME: u32 = 100;
const MAX_DAY_COUNTS_INTERVAL: Duration = Duration::from_secs(60);

/// The latest counts of today. Boards use them without waiting for new ones.
pub(super) type DayCountsSender = watch::Sender<Arc<HashMap<QueueId, QueueDayCounts>>>;

/// Reads today's counts periodically until the future is dropped.
pub(super) async fn refresh_day_counts_periodically(
    shared: &LiveState,
    site: &SiteId,
    day_counts: &DayCountsSender,
) {
    loop {
        let began_at = Instant::now();
        match shared.deps.statistics.read_today_queue_counts(site).await {
            Ok(days) => drop(day_counts.send_replace(Arc::new(days))),
            Err(error) => tracing::debug!(%site, %error, "failed to read today's counts, retrying"),
        }

        let pause = began_at.elapsed() * PAUSE_PER_READ_TIME;
        sleep(pause.clamp(DAY_COUNTS_INTERVAL, MAX_DAY_COUNTS_INTERVAL)).await;
    }
}

/// Collects the current data of a site.
pub(super) async fn load_board(
    shared: &LiveState,
    site: &SiteId,
    day_counts: &DayCountsSender,
) -> Result<Arc<SiteBoard>, ApiError> {
    let deps = &shared.deps;
    let (config, queues, roster) = tokio::try_join!(
        deps.find_site(site),
        deps.queueing.list_site_queues(site),
        shared.teams.load_roster(deps, site),
    )?;
    let config = config.ok_or_else(|| ApiError::NotFound("site".into()))?;
    let loaded_at = shared.now();
    let day_counts = day_counts.borrow().clone();
    let data = BoardData { loaded_at, config, queues, roster, day_counts };
    Ok(Arc::new(board_content::build_board(data)))
}
