//! The settings of the database connection.

use super::owner_guard::OwnerGuard;
use frontdesk_core::format::DataFormat;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

/// The `Debug` output hides the URL, which contains a password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PostgresSettings {
    /// `postgresql://user:password@host:port/database?sslmode=verify-full`. Several hosts are
    /// separated by commas. Frontdesk uses the one that accepts writes, and follows a failover.
    /// Without `sslmode`, it uses TLS if the server offers it, and does not check the certificate.
    pub url: String,
    /// A file with the password, if `url` has none. It is read for each new connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_file: Option<PathBuf>,
    /// A second database for the roles `desk` and `courier`: settings, lists, reports and search.
    /// Set it before the cluster's first start. The other settings apply to both databases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub desk_url: Option<String>,
    /// As `password_file`, for `desk_url`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub desk_password_file: Option<PathBuf>,
    /// Trusted authorities for the server's certificate, as a PEM file. Used by `verify-ca` and
    /// `verify-full`. Without it, the authorities of the system are used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// A client certificate for the server, as a PEM file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_cert: Option<PathBuf>,
    /// The key of the client certificate, as a PEM file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_key: Option<PathBuf>,
    /// Connections of each `sessions` process that store messages. Each commits separately, which
    /// costs CPU time. Raise this only if the network delay to the database is high.
    #[schemars(range(min = 1, max = 255))]
    pub append_connections: u8,
    /// The minimum time between two commits on a connection that stores messages. Messages
    /// that arrive meanwhile share a commit, and a message after a longer pause does not wait. A
    /// higher value saves CPU time and delays acknowledgements. Above about 200 messages a second,
    /// a connection waits up to 20 ms by itself. Keep this below `gateway.overload_delay_ms`.
    #[schemars(range(min = 0, max = 255))]
    pub commit_interval_ms: u8,
    /// Connections of each `sessions` process for everything else. With two or more, one is kept
    /// for reads, which then go on while commits wait for a standby.
    #[schemars(range(min = 1, max = 255))]
    pub other_connections: u8,
    /// How long an attempt to connect to one host may take.
    #[schemars(range(min = 1, max = 600))]
    pub connect_timeout_seconds: u64,
    /// How long the server may work on one statement.
    #[schemars(range(min = 100, max = 600_000))]
    pub statement_timeout_ms: u64,
    /// All running processes know this format. A migration that needs a newer one is rejected.
    #[serde(skip)]
    pub active_format: DataFormat,
    /// Only the move itself sets this.
    #[serde(skip)]
    pub accepts_unfinished_move: bool,
    /// Set for the roles of a cluster. An operator's command belongs to no presence group.
    #[serde(skip)]
    pub owner_guard: Option<OwnerGuard>,
}

impl Default for PostgresSettings {
    fn default() -> Self {
        Self {
            url: "postgresql://frontdesk@127.0.0.1:5432/frontdesk".to_owned(),
            password_file: None,
            desk_url: None,
            desk_password_file: None,
            ca: None,
            client_cert: None,
            client_key: None,
            append_connections: 1,
            commit_interval_ms: 5,
            other_connections: 4,
            connect_timeout_seconds: 3,
            statement_timeout_ms: 3_000,
            active_format: DataFormat::FIRST,
            accepts_unfinished_move: false,
            owner_guard: None,
        }
    }
}

impl fmt::Debug for PostgresSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PostgresSettings")
            .field("append_connections", &self.append_connections)
            .field("other_connections", &self.other_connections)
            .finish_non_exhaustive()
    }
}

impl PostgresSettings {
    /// Connections of a journal for long queries, in addition to the configured ones.
    pub const LONG_QUERY_CONNECTIONS: u8 = 2;
    /// Both pools of the attachment store together.
    pub const FILE_CONNECTIONS: u8 = 6;

    /// With `desk_url` as the URL. `None` if the desk shares the journal's database.
    pub fn separate_desk_settings(&self) -> Option<Self> {
        let url = self.desk_url.clone().filter(|url| !url.is_empty() && *url != self.url)?;
        let password_file = self.desk_password_file.clone();
        Some(Self { url, password_file, desk_url: None, ..self.clone() })
    }

    pub(super) fn commit_interval(&self) -> Duration {
        Duration::from_millis(self.commit_interval_ms.into())
    }

    pub(super) fn connect_timeout(&self) -> Duration {
        Duration::from_secs(self.connect_timeout_seconds)
    }

    /// How long to wait for an answer: the server's own limit, plus a second for the network.
    pub fn answer_timeout(&self) -> Duration {
        Duration::from_millis(self.statement_timeout_ms) + Duration::from_secs(1)
    }

    /// The settings of every session. They ensure that the server has a commit on disk before it
    /// acknowledges it, whatever the server's defaults are.
    ///
    /// A prepared statement keeps its plan. It must use an index also if its table is still small.
    pub(super) fn session_setup_sql(&self) -> String {
        let timeout = self.statement_timeout_ms;
        format!(
            "SET statement_timeout = {timeout}; SET lock_timeout = {timeout}; \
             SET idle_in_transaction_session_timeout = {timeout}; \
             SET synchronous_commit = on; SET standard_conforming_strings = on; \
             SET enable_seqscan = off; SET jit = off"
        )
    }
}
