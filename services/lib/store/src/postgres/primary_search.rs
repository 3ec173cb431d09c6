//! Finds the server that accepts writes among the hosts of the URL and their addresses. It changes
//! no setting of a session, because a pooler may share that session with other applications.

use super::abandoned_commits::{BusySession, ServerSessionId, SessionWait};
use super::connection_target::ConnectionTarget;
use super::error::{HostFailure, PostgresOpenError};
use super::known_primary::ServerLocation;
use super::tls::{HandshakeWitness, PostgresTls};
use frontdesk_runtime::address_lists::race_attempts;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::net::IpAddr;
use std::task::Poll;
use std::time::Duration;
use tokio::net::lookup_host;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::error::SqlState;
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::{Client, Config, Error, NoTls, SimpleQueryMessage, SimpleQueryRow, Socket};
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_util::sync::CancellationToken;

/// Enough for a login, so that a former primary that returns as a second writer is not chosen.
const LAST_PRIMARY_HEAD_START: Duration = Duration::from_secs(1);
const PROMOTION_CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// A pooler makes up the process id that it sends with the login, so the server is asked.
const SELECT_SESSION_IF_WRITABLE: &str = "SELECT extract(epoch FROM pg_postmaster_start_time()), \
    pg_backend_pid() WHERE current_setting('transaction_read_only') = 'off'";
/// PostgreSQL 17 has renamed `WALSync` to `WalSync`.
const SELECT_BUSY_SESSIONS: &str = "SELECT pid, wait_event = 'SyncRep', wait_event ILIKE 'wal%', \
    extract(epoch FROM now() - query_start) FROM pg_stat_activity \
    WHERE usename = session_user AND datname = current_database() \
    AND application_name = 'frontdesk' AND wait_event_type IS DISTINCT FROM 'Client'";

/// Must be polled while its client is in use. It ends with the session.
type SessionTraffic = BoxFuture<'static, HostFailure>;
/// Each with the name of its host.
type HostFailures = Vec<(String, HostFailure)>;

pub(super) struct PrimarySession {
    pub(super) client: Client,
    pub(super) traffic: SessionTraffic,
    /// Shared by all sessions of this process on this server.
    pub(super) demoted: CancellationToken,
    pub(super) id: ServerSessionId,
    pub(super) is_encrypted: bool,
}

/// Begins with the last primary. Each address has the whole `connect_timeout`.
pub(super) async fn connect_to_primary(
    target: &ConnectionTarget,
) -> Result<PrimarySession, PostgresOpenError> {
    let search = PrimarySearch {
        target,
        tls: target.tls.as_ref().map(PostgresTls::build_connector).transpose()?,
        password: target.read_password_file()?,
        last_primary: target.primary.last_location(),
    };

    let mut indexes: Vec<usize> = (0..target.hosts.len()).collect();
    indexes.rotate_left(search.last_primary.host_index);
    let attempts: Vec<_> = indexes.into_iter().map(|index| search.try_host(index)).collect();
    let found = race_attempts(LAST_PRIMARY_HEAD_START, attempts).await;
    found.map_err(|failures| PostgresOpenError::from_host_failures(&failures.concat()))
}

/// Asks the primary about the abandoned commits if that is due. Each login does so in passing.
pub(super) async fn check_abandoned_commits(
    target: &ConnectionTarget,
) -> Result<(), PostgresOpenError> {
    let primary = &target.primary;
    let is_due = || primary.lock_abandoned_commits().is_check_due(Instant::now());
    if !is_due() {
        return Ok(());
    }

    let _permit = primary.check_permit.acquire().await;
    // Callers that have waited for a check share its result.
    if !is_due() {
        return Ok(());
    }
    let login = connect_to_primary(target).boxed().await;
    if login.is_err() {
        primary.lock_abandoned_commits().record_failed_check(Instant::now());
    }
    login.map(drop)
}

struct Login {
    client: Client,
    traffic: SessionTraffic,
    is_encrypted: bool,
}

struct PrimarySearch<'a> {
    target: &'a ConnectionTarget,
    tls: Option<MakeRustlsConnect>,
    password: Option<String>,
    last_primary: ServerLocation,
}

/// What an attempt does with a server that is read-only.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OnStandby {
    GiveUp,
    /// A session survives the promotion of its server.
    AwaitPromotion,
}

impl PrimarySearch<'_> {
    async fn try_host(&self, host_index: usize) -> Result<PrimarySession, HostFailures> {
        let host = &self.target.hosts[host_index];
        let add_name = |failure: HostFailure| (host.to_string(), failure);
        let addresses = self.look_up_addresses(host_index).await;
        let mut addresses = addresses.map_err(|failure| vec![add_name(failure)])?;
        addresses.sort_by_key(|address| *address != self.last_primary.address);

        let mut attempts = Vec::new();
        for address in addresses {
            // The others wait for the first attempt.
            let is_first = attempts.is_empty() && host_index == self.last_primary.host_index;
            let on_standby = if is_first { OnStandby::GiveUp } else { OnStandby::AwaitPromotion };
            attempts.push(self.try_server(ServerLocation { host_index, address }, on_standby));
        }
        let found = race_attempts(LAST_PRIMARY_HEAD_START, attempts).await;
        found.map_err(|failures| failures.into_iter().map(add_name).collect())
    }

    async fn look_up_addresses(&self, index: usize) -> Result<Vec<Option<IpAddr>>, HostFailure> {
        let host = &self.target.hosts[index];
        let name = match &host.name {
            Host::Tcp(name) if host.fixed_address.is_none() => name.clone(),
            _ => return Ok(vec![host.fixed_address]),
        };

        match timeout(self.target.connect_timeout, lookup_host((name, host.port))).await {
            Ok(Ok(found)) => Ok(found.map(|address| Some(address.ip())).collect()),
            Ok(Err(error)) => Err(HostFailure::Other(error.to_string())),
            Err(_) => Err(HostFailure::Other("DNS does not answer".into())),
        }
    }

    async fn try_server(
        &self,
        location: ServerLocation,
        on_standby: OnStandby,
    ) -> Result<PrimarySession, HostFailure> {
        let deadline = Instant::now() + self.target.connect_timeout;
        let opened = timeout_at(deadline, self.log_in(location)).await;
        let Login { client, mut traffic, is_encrypted } =
            opened.map_err(|_| HostFailure::Silent)??;

        let questions = async {
            let id = read_session_if_writable(&client, on_standby, deadline).await?;
            let asked_at = Instant::now();
            let busy = timeout_at(deadline, self.list_busy_sessions(&client, &id)).await;
            Ok::<_, HostFailure>((id, asked_at, busy.map_err(|_| HostFailure::Silent)??))
        };
        let (id, asked_at, busy) = tokio::select! {
            answers = questions => answers?,
            failure = &mut traffic => return Err(failure),
        };

        let primary = &self.target.primary;
        let demoted = primary.record_primary(location, &id.server_start_time);
        primary.lock_abandoned_commits().record_report(&busy, asked_at, Instant::now());
        Ok(PrimarySession { client, traffic, demoted, id, is_encrypted })
    }

    async fn list_busy_sessions(
        &self,
        client: &Client,
        own_id: &ServerSessionId,
    ) -> Result<Vec<BusySession>, HostFailure> {
        let messages = match client.simple_query(SELECT_BUSY_SESSIONS).await {
            // Some providers hide the view. That must not keep Frontdesk from its database.
            Err(error) if error.code() == Some(&SqlState::INSUFFICIENT_PRIVILEGE) => Vec::new(),
            answer => answer?,
        };

        let overdue_seconds = self.target.answer_timeout.as_secs_f64();
        let sessions = list_rows(&messages).filter_map(|row| {
            let seconds = row.get(3).and_then(|text| text.parse().ok()).unwrap_or(0.0);
            let wait = match (row.get(1), row.get(2)) {
                (Some("t"), _) if seconds >= overdue_seconds => SessionWait::OverdueStandby,
                (Some("t"), _) | (_, Some("t")) => SessionWait::Commit,
                _ => SessionWait::Other,
            };
            let id = ServerSessionId { process_id: row.get(0)?.parse().ok()?, ..own_id.clone() };
            Some(BusySession { id, wait })
        });
        Ok(sessions.collect())
    }

    async fn log_in(&self, location: ServerLocation) -> Result<Login, HostFailure> {
        let mut config = self.target.config_of_server(location);
        if let Some(password) = &self.password {
            config.password(password);
        }

        let Some(connector) = self.tls.clone() else {
            return Ok(open_session(&config, NoTls).await?);
        };
        let witness = HandshakeWitness::new(connector);
        let error = match open_session(&config, witness.clone()).await {
            Ok(login) => return Ok(Login { is_encrypted: witness.has_seen_handshake(), ..login }),
            Err(error) => error,
        };

        // Like libpq, `prefer` goes on without TLS if the server offers it, but then the handshake
        // fails or `pg_hba.conf` rejects it.
        let may_be_due_to_tls = witness.has_seen_handshake()
            && error
                .code()
                .is_none_or(|code| *code == SqlState::INVALID_AUTHORIZATION_SPECIFICATION);
        if config.get_ssl_mode() != SslMode::Prefer || !may_be_due_to_tls {
            return Err(error.into());
        }
        let login = open_session(config.ssl_mode(SslMode::Disable), NoTls).await;
        login.map_err(|second_error| HostFailure::of_both_attempts(&error, second_error))
    }
}

async fn read_session_if_writable(
    client: &Client,
    on_standby: OnStandby,
    deadline: Instant,
) -> Result<ServerSessionId, HostFailure> {
    let mut failure = HostFailure::Silent;
    while let Ok(answer) =
        timeout_at(deadline, client.simple_query(SELECT_SESSION_IF_WRITABLE)).await
    {
        if let Some(id) = list_rows(&answer?).find_map(parse_session_id) {
            return Ok(id);
        }

        failure = HostFailure::ReadOnly;
        if on_standby == OnStandby::GiveUp || Instant::now() + PROMOTION_CHECK_INTERVAL > deadline {
            break;
        }
        sleep(PROMOTION_CHECK_INTERVAL).await;
    }
    Err(failure)
}

fn parse_session_id(row: &SimpleQueryRow) -> Option<ServerSessionId> {
    let server_start_time = row.get(0)?.to_owned();
    Some(ServerSessionId { server_start_time, process_id: row.get(1)?.parse().ok()? })
}

fn list_rows(messages: &[SimpleQueryMessage]) -> impl Iterator<Item = &SimpleQueryRow> {
    messages.iter().filter_map(|message| match message {
        SimpleQueryMessage::Row(row) => Some(row),
        _ => None,
    })
}

pub(super) fn find_first_value(messages: &[SimpleQueryMessage]) -> Option<String> {
    list_rows(messages).find_map(|row| row.get(0).map(str::to_owned))
}

async fn open_session<T>(config: &Config, tls: T) -> Result<Login, Error>
where
    T: MakeTlsConnect<Socket>,
    T::Stream: Send + 'static,
{
    let (client, mut connection) = config.connect(tls).await?;
    let traffic = std::future::poll_fn(move |context| match connection.poll_unpin(context) {
        Poll::Ready(Ok(())) => Poll::Ready(HostFailure::Other("connection closed".into())),
        Poll::Ready(Err(error)) => Poll::Ready(HostFailure::from(error)),
        // The server reports this change with its next answer, also to a session that only reads.
        Poll::Pending if connection.parameter("default_transaction_read_only") == Some("on") => {
            Poll::Ready(HostFailure::ReadOnly)
        }
        Poll::Pending => Poll::Pending,
    });
    Ok(Login { client, traffic: traffic.boxed(), is_encrypted: false })
}
