//! The errors of the database, and their meaning.

use crate::migrations::MigrationError;
use tokio_postgres::Error;
use tokio_postgres::error::{Severity, SqlState};

/// The classes of SQLSTATE that a single value can cause: invalid data, a violated constraint, an
/// exceeded size, and an exception of a trigger.
const VALUE_ERROR_CLASSES: [&str; 4] = ["22", "23", "54", "P0"];

/// Why the database cannot be used at all.
#[derive(Debug, thiserror::Error)]
pub enum PostgresOpenError {
    /// The URL is invalid.
    #[error("postgres.url is not a PostgreSQL URL")]
    InvalidUrl,
    /// The login is not percent-encoded, so a part of the password would count as a host.
    #[error(
        "postgres.url: percent-encode the password: @ is %40, / is %2F, ? is %3F, # is %23, \
         % is %25"
    )]
    UnencodedLogin,
    /// The value of `sslmode` is unknown.
    #[error("postgres.url: sslmode must be disable, prefer, require, verify-ca or verify-full")]
    InvalidSslMode,
    /// Anybody can get a certificate from the system's authorities, so the host name must be
    /// checked, too.
    #[error("postgres.url: sslrootcert=system requires sslmode=verify-full")]
    WeakSslMode,
    /// The certificates cannot be used.
    #[error("postgres: cannot set up TLS: {0}")]
    TlsSetupFailed(String),
    /// There is a certificate without a key, or a key without a certificate.
    #[error("postgres: client_cert and client_key must be set together")]
    IncompleteClientCertificate,
    #[error("postgres: the URL has a password, and a password file is set: remove one of them")]
    PasswordSetTwice,
    #[error("postgres: cannot read the password file {0}")]
    PasswordFile(String),
    #[error("the login may not read and write the table {0}: make it the owner of all tables")]
    RestrictedTable(String),
    /// No server accepts writes. Another attempt may help.
    #[error("the database cannot be reached: {0}")]
    Unreachable(String),
    /// The server rejects this login or database.
    #[error("the database rejects the login: {0}")]
    LoginRejected(String),
    #[error(
        "postgres.url leads to a connection pooler in transaction mode, but Frontdesk keeps \
         settings and prepared statements in its sessions: connect to PostgreSQL directly, or set \
         pool_mode = session in PgBouncer"
    )]
    SharedSessions,
    #[error(
        "postgres.desk_url names a database without sites, but the database of postgres.url has \
         conversations: correct postgres.desk_url, or restore the desk's database"
    )]
    EmptyDesk,
    #[error(
        "the desk's tables are in the database of postgres.url: remove postgres.desk_url, or move \
         them as the handbook's page operate/storage describes"
    )]
    DeskBesideJournal,
    #[error("the desk of this cluster has a database of its own: set postgres.desk_url")]
    MissingDeskUrl,
    #[error(
        "the move into this database is not complete: repeat `frontdesk move-to-cluster` on the \
         old machine, and start the cluster afterwards"
    )]
    UnfinishedMove,
    #[error(transparent)]
    Migration(#[from] MigrationError),
}

impl PostgresOpenError {
    pub(super) fn from_host_failures(failures: &[(String, HostFailure)]) -> Self {
        let mut reasons: Vec<_> =
            failures.iter().map(|(host, failure)| format!("{host}: {failure}")).collect();
        reasons.dedup();

        match failures.iter().any(|(_, failure)| matches!(failure, HostFailure::LoginRejected(_))) {
            true => Self::LoginRejected(reasons.join("; ")),
            false => Self::Unreachable(reasons.join("; ")),
        }
    }
}

/// Why one server gives no session that can write, or why such a session has ended.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum HostFailure {
    #[error("no answer in time")]
    Silent,
    #[error("the server is read-only")]
    ReadOnly,
    #[error("{0}")]
    LoginRejected(String),
    #[error("{0}")]
    Other(String),
}

impl HostFailure {
    /// Either reason can be the one that the operator must fix.
    pub(super) fn of_both_attempts(with_tls: &Error, without_tls: Error) -> Self {
        let first = describe_postgres_error(with_tls);
        match Self::from(without_tls) {
            // Without the server's word on the first attempt, a later one may still succeed.
            Self::LoginRejected(second) if with_tls.code().is_some() => {
                Self::LoginRejected(format!("{first}; without TLS: {second}"))
            }
            second => Self::Other(format!("{first}; without TLS: {second}")),
        }
    }
}

impl From<Error> for HostFailure {
    fn from(error: Error) -> Self {
        let is_rejected = error.code().is_some_and(|code| {
            *code == SqlState::INVALID_PASSWORD
                || *code == SqlState::INVALID_AUTHORIZATION_SPECIFICATION
                || *code == SqlState::INSUFFICIENT_PRIVILEGE
                || *code == SqlState::UNDEFINED_DATABASE
        });
        let message = describe_postgres_error(&error);
        if is_rejected { Self::LoginRejected(message) } else { Self::Other(message) }
    }
}

/// The server's message or, without one, the error itself. Never contains a parameter.
pub(super) fn describe_postgres_error(error: &Error) -> String {
    match error.as_db_error() {
        Some(db_error) => db_error.message().to_owned(),
        // For example the reason why a certificate was rejected.
        None => match std::error::Error::source(error) {
            Some(cause) => format!("{error}: {cause}"),
            None => error.to_string(),
        },
    }
}

/// Why a statement failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StatementError {
    /// Nothing was changed: there was no connection, or the server has rejected the statement and
    /// rolled it back.
    #[error("{0}")]
    NotApplied(String),
    /// The server has rejected a value of the statement, and would reject it again. Nothing was
    /// changed.
    #[error("{0}")]
    ValueRejected(String),
    /// There was no answer, so it is unknown whether anything was changed.
    #[error("{0}")]
    OutcomeUnknown(String),
    /// A row with this key already exists. Nothing was changed.
    #[error("{0} already exists")]
    AlreadyExists(String),
    /// A row refers to something that does not exist. Nothing was changed.
    #[error("{0}: the referenced row does not exist")]
    MissingReference(String),
    /// Stored data cannot be read.
    #[error("{0}")]
    Damaged(String),
}

impl StatementError {
    /// For an error while a statement was running.
    pub(super) fn from_postgres_error(error: &Error) -> Self {
        let Some(db_error) = error.as_db_error() else {
            return Self::OutcomeUnknown(error.to_string());
        };

        let constraint_name = || db_error.constraint().unwrap_or("a row").to_owned();
        let code = db_error.code().code();
        let message_and_code = || format!("{} ({code})", db_error.message());
        match db_error.parsed_severity() {
            // The session has ended, perhaps after the commit.
            Some(Severity::Fatal | Severity::Panic) => {
                Self::OutcomeUnknown(db_error.message().to_owned())
            }
            _ if *db_error.code() == SqlState::UNIQUE_VIOLATION => {
                Self::AlreadyExists(constraint_name())
            }
            _ if *db_error.code() == SqlState::FOREIGN_KEY_VIOLATION => {
                Self::MissingReference(constraint_name())
            }
            _ if VALUE_ERROR_CLASSES.iter().any(|class| code.starts_with(class)) => {
                Self::ValueRejected(message_and_code())
            }
            _ => Self::NotApplied(message_and_code()),
        }
    }
}

pub fn to_unreachable_error(error: StatementError) -> PostgresOpenError {
    PostgresOpenError::Unreachable(error.to_string())
}
