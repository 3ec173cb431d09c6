//! State shared by all connections and handlers of a gateway.

use crate::connection_table::ConnectionTable;
use crate::deps::GatewayDeps;
use crate::limiter::Limiter;
use crate::limits::{
    BucketRate, ConcurrencyPermit, ExceededLimit, KeyedConcurrencyLimit, KeyedTokenBuckets,
    TokenBucket,
};
use crate::login_throttle::{AddressLoginThrottle, truncate_ipv6_to_subnet};
use crate::metrics::{GatewayMetrics, TransportKind};
use crate::oidc::OidcClient;
use crate::outbox::Outbox;
use crate::page_origins::RefusedPages;
use crate::registry::ReaderRegistry;
use crate::settings::GatewaySettings;
use crate::supervisor_board::BoardWatchers;
use crate::tokens::TokenIssuer;
use frontdesk_core::ids::{ConnectionId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::client_errors::CloseCode;
pub(crate) use frontdesk_rpc::with_deadline;
use parking_lot::Mutex;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use uuid::Uuid;

/// The time limit of a call to another role.
pub(crate) const CALL_DEADLINE: Duration = Duration::from_secs(5);
/// The time limit for the answer to a command. Owners have a shorter limit of their own.
pub(crate) const COMMAND_DEADLINE: Duration = Duration::from_secs(10);
/// Maximum number of accounts and addresses whose sign-in attempts are counted.
const MAX_SIGN_IN_BUCKETS: usize = 10_000;

/// Sign-in steps with a provider that one address may take: 50 per second, 500 at once. Each
/// sign-in has three steps, so an office of 1,000 people can sign in within a minute.
const PROVIDER_STEP_RATE: (f32, f32) = (50.0, 500.0);
/// Maximum number of addresses whose steps are counted; they take 1 MB.
const MAX_PROVIDER_STEP_BUCKETS: usize = 10_000;

/// Maximum number of simultaneous uploads: at 10 MiB each, 160 MiB of memory.
const MAX_PARALLEL_UPLOADS: usize = 16;

/// The network address and the account of a sign-in attempt.
pub(crate) type SignInAttemptKey = (IpAddr, String);

pub(crate) struct GatewayState {
    pub(crate) settings: GatewaySettings,
    pub(crate) deps: GatewayDeps,
    pub(crate) token_issuer: TokenIssuer,
    /// Signs staff in with an OpenID provider, if one is set.
    pub(crate) oidc: Option<Arc<OidcClient>>,
    pub(crate) registry: ReaderRegistry,
    pub(crate) supervisor_boards: BoardWatchers,
    pub(crate) metrics: GatewayMetrics,
    pub(crate) limiter: Limiter,
    pub(crate) limits: GatewayLimits,
    /// Owns all tasks of the gateway.
    pub(crate) tasks: TaskTracker,
    /// Limits the uploads that are in memory at the same time.
    pub(crate) upload_permits: Semaphore,
    /// Cancelled when the gateway stops.
    pub(crate) stopping: CancellationToken,
    /// Set when a planned stop has begun. New clients are then refused.
    draining: AtomicBool,
    pub(crate) connection_table: ConnectionTable,
    pub(crate) refused_pages: RefusedPages,
}

impl GatewayState {
    pub(crate) fn new(
        settings: GatewaySettings,
        deps: GatewayDeps,
        token_issuer: TokenIssuer,
        oidc: Option<Arc<OidcClient>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            limiter: Limiter::new(&settings),
            limits: GatewayLimits::new(&settings),
            settings,
            deps,
            token_issuer,
            oidc,
            registry: ReaderRegistry::new(),
            supervisor_boards: BoardWatchers::default(),
            metrics: GatewayMetrics::new(),
            tasks: TaskTracker::new(),
            upload_permits: Semaphore::new(MAX_PARALLEL_UPLOADS),
            stopping: CancellationToken::new(),
            draining: AtomicBool::new(false),
            connection_table: ConnectionTable::default(),
            refused_pages: RefusedPages::default(),
        })
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.deps.clock.now()
    }

    /// Refuses new clients from now on.
    pub(crate) fn begin_draining(&self) {
        self.draining.store(true, Ordering::Relaxed);
    }

    /// Whether new clients are refused.
    pub(crate) fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed) || self.stopping.is_cancelled()
    }

    /// The outboxes of all live connections.
    pub(crate) fn connection_outboxes(&self) -> Vec<Arc<Outbox>> {
        self.connection_table.outboxes()
    }

    /// Admits a new connection, or returns the code and reason for refusing it.
    pub(crate) fn admit_connection(
        &self,
        address: IpAddr,
    ) -> Result<ConnectionPermit, (CloseCode, &'static str)> {
        if self.is_draining() {
            return Err((CloseCode::Draining, "the gateway is stopping"));
        }
        self.limits
            .admit_connection(address)
            .map_err(|limit| self.count_and_describe_refusal(limit))
    }

    /// Admits one more connection of a person, or returns the code and reason for refusing it.
    pub(crate) fn admit_person_connection(
        &self,
        site: &SiteId,
        id: Uuid,
    ) -> Result<PersonConnectionPermit, (CloseCode, &'static str)> {
        self.limits
            .admit_person_connection(site, id)
            .map_err(|limit| self.count_and_describe_refusal(limit))
    }

    fn count_and_describe_refusal(&self, limit: ExceededLimit) -> (CloseCode, &'static str) {
        self.metrics.count_limit_refusal(limit);
        (limit.close_code(), limit.reason())
    }

    /// Registers a connection, so that a stop can close it.
    pub(crate) fn register_connection(
        &self,
        connection: ConnectionId,
        transport: TransportKind,
        outbox: &Arc<Outbox>,
    ) {
        self.connection_table.add_connection(connection, transport, outbox);
        if self.stopping.is_cancelled() {
            outbox.request_close(CloseCode::Draining);
        }
    }

    pub(crate) fn unregister_connection(&self, connection: ConnectionId) {
        self.connection_table.remove_connection(connection);
    }

    /// Asks all connections to end.
    pub(crate) fn close_all_connections(&self, code: CloseCode) {
        self.connection_table.outboxes().iter().for_each(|outbox| outbox.request_close(code));
    }
}

/// Limits that apply to all connections together.
pub(crate) struct GatewayLimits {
    total_connections: Arc<KeyedConcurrencyLimit<()>>,
    address_connections: Arc<KeyedConcurrencyLimit<IpAddr>>,
    person_connections: Arc<KeyedConcurrencyLimit<(SiteId, Uuid)>>,
    site_connections: Arc<KeyedConcurrencyLimit<SiteId>>,
    handshake_rate: BucketRate,
    handshake_bucket: Mutex<TokenBucket>,
    pub(crate) sign_in_buckets: KeyedTokenBuckets<SignInAttemptKey>,
    /// Throttles failed sign-ins by address.
    pub(crate) login_throttle: AddressLoginThrottle,
    /// Limits the sign-in steps with a provider, by address.
    provider_step_buckets: KeyedTokenBuckets<IpAddr>,
}

/// Counts an admitted connection for the gateway and its address until it is dropped.
pub(crate) struct ConnectionPermit {
    _total: ConcurrencyPermit<()>,
    _address: ConcurrencyPermit<IpAddr>,
}

/// Counts a connection for its person and site until it is dropped.
pub(crate) struct PersonConnectionPermit {
    _person: ConcurrencyPermit<(SiteId, Uuid)>,
    _site: ConcurrencyPermit<SiteId>,
}

impl GatewayLimits {
    fn new(settings: &GatewaySettings) -> Self {
        let handshake_rate =
            BucketRate::new(settings.handshakes_per_second as f32, settings.handshake_burst as f32);
        let attempts = settings.sign_in_attempts_per_minute as f32;
        Self {
            total_connections: KeyedConcurrencyLimit::new(
                u32::try_from(settings.max_connections).unwrap_or(u32::MAX),
            ),
            address_connections: KeyedConcurrencyLimit::new(settings.max_connections_per_address),
            person_connections: KeyedConcurrencyLimit::new(settings.max_connections_per_person),
            site_connections: KeyedConcurrencyLimit::new(settings.max_connections_per_site),
            handshake_rate,
            handshake_bucket: Mutex::new(TokenBucket::new_full(handshake_rate, Instant::now())),
            sign_in_buckets: KeyedTokenBuckets::new(
                BucketRate::new(attempts / 60.0, attempts),
                MAX_SIGN_IN_BUCKETS,
            ),
            login_throttle: AddressLoginThrottle::default(),
            provider_step_buckets: KeyedTokenBuckets::new(
                BucketRate::new(PROVIDER_STEP_RATE.0, PROVIDER_STEP_RATE.1),
                MAX_PROVIDER_STEP_BUCKETS,
            ),
        }
    }

    /// Counts one sign-in step with a provider. Returns the time to wait when the address has
    /// reached its limit.
    pub(crate) fn check_provider_sign_in_rate(&self, address: IpAddr) -> Result<(), Duration> {
        self.provider_step_buckets.take_token(truncate_ipv6_to_subnet(address), Instant::now())
    }

    /// Admits a new connection, or returns the limit it would exceed.
    fn admit_connection(&self, address: IpAddr) -> Result<ConnectionPermit, ExceededLimit> {
        let mut handshake_bucket = self.handshake_bucket.lock();
        handshake_bucket
            .take_token(self.handshake_rate, Instant::now())
            .map_err(|_| ExceededLimit::ConnectionRate)?;
        drop(handshake_bucket);
        Ok(ConnectionPermit {
            _total: self
                .total_connections
                .try_acquire(())
                .ok_or(ExceededLimit::TotalConnections)?,
            _address: self
                .address_connections
                .try_acquire(address)
                .ok_or(ExceededLimit::AddressConnections)?,
        })
    }

    /// Admits one more connection of a person, or returns the limit it would exceed.
    fn admit_person_connection(
        &self,
        site: &SiteId,
        id: Uuid,
    ) -> Result<PersonConnectionPermit, ExceededLimit> {
        Ok(PersonConnectionPermit {
            _person: self
                .person_connections
                .try_acquire((site.clone(), id))
                .ok_or(ExceededLimit::PersonConnections)?,
            _site: self
                .site_connections
                .try_acquire(site.clone())
                .ok_or(ExceededLimit::SiteConnections)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limits_with(change: impl FnOnce(&mut GatewaySettings)) -> GatewayLimits {
        let mut settings = GatewaySettings::default();
        change(&mut settings);
        GatewayLimits::new(&settings)
    }

    fn test_address(last: u8) -> IpAddr {
        [192, 0, 2, last].into()
    }

    #[tokio::test(start_paused = true)]
    async fn exceeded_connection_limit_is_named() {
        let total_limited = limits_with(|s| s.max_connections = 1);
        let _first = total_limited.admit_connection(test_address(1)).ok().unwrap();
        assert_eq!(
            total_limited.admit_connection(test_address(2)).err(),
            Some(ExceededLimit::TotalConnections)
        );

        let address_limited = limits_with(|s| s.max_connections_per_address = 1);
        let first = address_limited.admit_connection(test_address(1)).ok().unwrap();
        assert_eq!(
            address_limited.admit_connection(test_address(1)).err(),
            Some(ExceededLimit::AddressConnections)
        );
        assert!(address_limited.admit_connection(test_address(2)).is_ok());
        drop(first);
        assert!(address_limited.admit_connection(test_address(1)).is_ok());

        let rate_limited = limits_with(|s| {
            s.handshake_burst = 1;
            s.handshakes_per_second = 1;
        });
        assert!(rate_limited.admit_connection(test_address(1)).is_ok());
        assert_eq!(
            rate_limited.admit_connection(test_address(2)).err(),
            Some(ExceededLimit::ConnectionRate)
        );
        tokio::time::advance(Duration::from_secs(1)).await;
        assert!(rate_limited.admit_connection(test_address(2)).is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn refused_connection_is_not_counted() {
        let limits = limits_with(|s| {
            s.max_connections_per_person = 1;
            s.max_connections_per_site = 2;
        });
        let site: SiteId = "demo".parse().unwrap();
        let people = [1, 2, 3].map(Uuid::from_u128);
        let first = limits.admit_person_connection(&site, people[0]).ok().unwrap();
        assert_eq!(
            limits.admit_person_connection(&site, people[0]).err(),
            Some(ExceededLimit::PersonConnections)
        );
        let _second = limits.admit_person_connection(&site, people[1]).ok().unwrap();
        assert_eq!(
            limits.admit_person_connection(&site, people[2]).err(),
            Some(ExceededLimit::SiteConnections)
        );
        assert!(limits.admit_person_connection(&"other".parse().unwrap(), people[0]).is_ok());
        drop(first);
        // This fails if the refused connection was still counted for its person.
        assert!(limits.admit_person_connection(&site, people[2]).is_ok());
    }
}
