//! Waits out the short rate limits of old desks. A call that needs many requests would otherwise begin
//! again after each limit, and might never end. The job waits out the long ones.

use frontdesk_core::time::Millis;
use frontdesk_desk_core::integrations::import_jobs::ImportSourceFailure;
use frontdesk_proto::v1;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A preview must answer within its deadline.
const MAX_WAIT: Duration = Duration::from_secs(10);
/// Bounds the life of an entry.
const MAX_HOLD: Duration = Duration::from_secs(60);

/// The time until which each login must make no request.
#[derive(Clone, Default)]
pub(super) struct ImportSourceHolds(Arc<Mutex<HashMap<[u8; 32], Instant>>>);

impl ImportSourceHolds {
    /// Fails if the wait is too long for a call.
    pub(super) fn hold_login(
        &self,
        login: &v1::ImportLogin,
        wait: Millis,
    ) -> Result<(), ImportSourceFailure> {
        let now = Instant::now();
        let mut holds = self.0.lock();
        holds.retain(|_, until| *until > now);

        let until = holds.entry(hash_login(login)).or_insert(now);
        *until = (now + wait.to_duration().min(MAX_HOLD)).max(*until);
        check_wait(wait.to_duration())
    }

    pub(super) async fn wait_for_login(
        &self,
        login: &v1::ImportLogin,
    ) -> Result<(), ImportSourceFailure> {
        loop {
            let now = Instant::now();
            let until = self.0.lock().get(&hash_login(login)).copied();
            let Some(until) = until.filter(|until| *until > now) else { return Ok(()) };

            check_wait(until - now)?;
            tokio::time::sleep_until(until).await;
        }
    }
}

fn check_wait(wait: Duration) -> Result<(), ImportSourceFailure> {
    if wait > MAX_WAIT {
        return Err(ImportSourceFailure::Busy { retry_after: Some(wait.into()) });
    }
    Ok(())
}

/// All accounts of Intercom share one address.
fn hash_login(login: &v1::ImportLogin) -> [u8; 32] {
    Sha256::digest(format!("{} {}", login.url, login.token)).into()
}
