//! Tells the courier which sites have staff connected. A seller's site rests there unless something
//! wakes it, but agents who are at work must get conversations assigned.

use crate::live::state::LiveState;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const WAKE_CHECK_INTERVAL: Duration = Duration::from_secs(4);
/// Each site is woken again once a minute.
const CHECKS_PER_WAKEUP: u64 = 15;

/// Runs until the gateway stops.
pub(crate) async fn keep_staffed_sites_awake(shared: Arc<LiveState>) {
    let mut woken = BTreeSet::new();
    for round in 0..u64::MAX {
        if shared.stopping.run_until_cancelled(sleep(WAKE_CHECK_INTERVAL)).await.is_none() {
            return;
        }
        if round % CHECKS_PER_WAKEUP == 0 {
            woken.clear();
        }

        for site in &shared.connection_table.sites_with_staff() - &woken {
            if WorkCause::Periodic.apply_to(wake_site(&shared, &site)).await.is_ok() {
                woken.insert(site);
            }
        }
    }
}

async fn wake_site(shared: &LiveState, site: &SiteId) -> Result<(), ApiError> {
    if shared.deps.load_site(site).await?.is_always_awake() {
        return Ok(());
    }
    shared.deps.courier.inbox.notice_inbox_rows(site).await
}
