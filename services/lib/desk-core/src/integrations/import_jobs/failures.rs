//! Decides whether an import repeats a failed request, and when.

use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use frontdesk_core::time::Millis;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const OUTAGES_UNTIL_GONE: u32 = 3;
const SHORTEST_WAIT: Millis = Millis::from_secs(1);

/// Its words may reach the report, so they must name no customer.
#[derive(Debug, Clone, PartialEq, Eq)]
#[derive(Serialize, Deserialize, thiserror::Error, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[error("{}", self.to_problem())]
pub enum ImportSourceFailure {
    TokenRejected,
    /// Another status that a repetition would not change.
    Status(u16),
    /// A rate limit.
    Busy {
        retry_after: Option<Millis>,
    },
    /// A timeout, a lost connection or an error of the server.
    Unreachable(String),
    PrivateAddress,
    Unusable(String),
}

/// The server that has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportHost {
    Source,
    /// It only has files, and may have been gone for years.
    Other,
}

impl ImportSourceFailure {
    pub fn to_problem(&self) -> Problem {
        match self {
            Self::TokenRejected => problem::import_source_rejects_token(),
            Self::Status(status) => problem::import_source_status(status),
            Self::Busy { .. } => problem::import_source_busy(),
            Self::Unreachable(cause) | Self::Unusable(cause) => {
                problem::import_source_failed(cause)
            }
            Self::PrivateAddress => problem::receiver_not_public(),
        }
    }

    pub fn is_about_token(&self) -> bool {
        matches!(self, Self::TokenRejected | Self::Status(403))
    }

    /// `None` if the request is given up.
    pub fn wait_before_retry(&self, host: ImportHost, earlier_failures: u32) -> Option<Millis> {
        let (max_retries, longest_wait) = match (self, host) {
            (Self::Busy { .. }, ImportHost::Source) => (50, Millis::from_mins(24 * 60)),
            (Self::Unreachable(_), ImportHost::Source) => (7, Millis::from_mins(2)),
            (Self::Busy { .. } | Self::Unreachable(_), _) => (3, Millis::from_mins(2)),
            _ => return None,
        };

        let wait = match self {
            Self::Busy { retry_after: Some(asked) } => SHORTEST_WAIT.max(*asked),
            _ => Millis::new(SHORTEST_WAIT.get() << earlier_failures.min(6)),
        };
        (earlier_failures < max_retries && wait <= longest_wait).then_some(wait)
    }
}

/// Finds the servers that are gone. Retries for the logo in each old signature would take days.
#[derive(Default)]
pub struct ImportFileHosts {
    /// `None` once the host has delivered a file. It is never given up then.
    outages: BTreeMap<String, Option<u32>>,
}

impl ImportFileHosts {
    pub fn is_gone(&self, url: &str) -> bool {
        self.outages.get(host_of(url)).is_some_and(|outages| *outages >= Some(OUTAGES_UNTIL_GONE))
    }

    pub fn record_success(&mut self, url: &str) {
        self.outages.insert(host_of(url).into(), None);
    }

    pub fn record_outage(&mut self, url: &str) {
        if let Some(outages) = self.outages.entry(host_of(url).into()).or_insert(Some(0)) {
            *outages += 1;
        }
    }
}

fn host_of(url: &str) -> &str {
    url.split_once("://").and_then(|(_, rest)| rest.split('/').next()).unwrap_or_default()
}
