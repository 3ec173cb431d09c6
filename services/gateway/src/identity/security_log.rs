//! Logs failed sign-ins, rejected tokens, denied calls and calls over a limit.
//!
//! Strangers can cause these events at will, so each kind has a budget of lines for one network, and
//! a larger one for all networks. One noisy network then hides no other, and a botnet cannot fill
//! the disk. The next line says how many were left out. The lines have the level INFO, because
//! nobody needs to look at a single one. They contain ids and the client's address, but no text
//! that a client has chosen.

use frontdesk_core::limits::Network;
use frontdesk_core::principal::Principal;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::hash::Hash;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::Instant;
use uuid::Uuid;

/// Each kind of log line has these limits to itself.
const LINE_LIMITS: RecordLimits =
    RecordLimits { period: Duration::from_secs(600), of_source: 20, of_all: 300 };
/// Much lower, because nobody can delete an entry of the audit log.
const AUDIT_LIMITS: RecordLimits =
    RecordLimits { period: Duration::from_secs(3_600), of_source: 10, of_all: 500 };

struct RecordLimits {
    period: Duration,
    of_source: u32,
    of_all: u32,
}

/// Counts the records of the current period. It has at most `of_all` sources.
struct RecordBudget<Source> {
    began_at: Instant,
    by_source: HashMap<Source, u32>,
    total: u32,
    omitted: u64,
}

impl<Source> Default for RecordBudget<Source> {
    fn default() -> Self {
        Self { began_at: Instant::now(), by_source: HashMap::new(), total: 0, omitted: 0 }
    }
}

impl<Source: Eq + Hash> RecordBudget<Source> {
    /// If the record may be written, returns how many were left out since the previous one.
    fn admit_record(&mut self, limits: &RecordLimits, source: Source) -> Option<u64> {
        if self.began_at.elapsed() >= limits.period {
            *self = Self { omitted: self.omitted, ..Self::default() };
        }

        let of_source = self.by_source.get(&source).copied().unwrap_or(0);
        if of_source >= limits.of_source || self.total >= limits.of_all {
            self.omitted += 1;
            return None;
        }
        self.by_source.insert(source, of_source + 1);
        self.total += 1;
        Some(std::mem::take(&mut self.omitted))
    }
}

#[derive(Default)]
pub(crate) struct SecurityLog {
    lines_by_event: Mutex<HashMap<&'static str, RecordBudget<Network>>>,
    audit_entries: Mutex<RecordBudget<Uuid>>,
}

impl SecurityLog {
    /// `method` is the way in, such as `password`. The audit log names the account.
    pub(crate) fn log_failed_sign_in(&self, address: IpAddr, method: &str, reason: &str) {
        let event = "security.sign_in_failed";
        if let Some(omitted) = self.admit_line(event, address) {
            tracing::info!(event, %address, method, reason, omitted, "rejected a sign-in");
        }
    }

    /// Ignores errors that have nothing to do with security. `request` names the method or route.
    pub(crate) fn log_rejection(
        &self,
        address: IpAddr,
        caller: Option<&Principal>,
        request: &str,
        error: &ApiError,
    ) {
        let event = match error {
            ApiError::Unauthenticated(_) => "security.token_rejected",
            ApiError::Forbidden(_) => "security.call_denied",
            ApiError::RateLimited { .. } => "security.rate_limited",
            _ => return,
        };
        if let Some(omitted) = self.admit_line(event, address) {
            let site = caller.map(|caller| caller.site.as_str());
            let by = caller.map(|caller| tracing::field::display(caller.id));
            tracing::info!(event, %address, site, by, request, omitted, "rejected a request");
        }
    }

    /// Whether the audit log may get another denied call of this account.
    pub(crate) fn admit_audit_entry(&self, account: Uuid) -> bool {
        self.audit_entries.lock().admit_record(&AUDIT_LIMITS, account).is_some()
    }

    fn admit_line(&self, event: &'static str, address: IpAddr) -> Option<u64> {
        let mut budgets = self.lines_by_event.lock();
        budgets.entry(event).or_default().admit_record(&LINE_LIMITS, address.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn flood_fills_no_log_and_one_network_hides_no_other() {
        let log = SecurityLog::default();
        let admit =
            |event, network: u32| log.admit_line(event, IpAddr::from(network.to_be_bytes()));

        assert_eq!((0..1_000).filter_map(|_| admit("a", 0)).count(), 20);
        assert_eq!(admit("a", 1), Some(980));
        assert_eq!((2..1_002).filter_map(|network| admit("a", network)).count(), 279);
        assert_eq!(admit("b", 0), Some(0), "each kind has its own budget");

        tokio::time::advance(LINE_LIMITS.period).await;
        assert_eq!(admit("a", 0), Some(721));
    }
}
