//! State shared by all connections and handlers of a gateway.

use crate::admission::limiter::Limiter;
use crate::admission::login_throttle::NetworkLoginThrottle;
use crate::api::rule_counter::RuleCounter;
use crate::deps::GatewayDeps;
use crate::identity::oidc::OidcClient;
use crate::identity::page_origins::RefusedPages;
use crate::identity::tokens::TokenIssuer;
use crate::live::agents::pollers::PollerTable;
use crate::live::delivery::registry::ReaderRegistry;
use crate::live::frames::outbox::Outbox;
use crate::live::open_connections::connection_table::ConnectionTable;
use crate::live::supervisor_board::BoardWatchers;
use crate::metrics::{GatewayMetrics, TransportKind};
use crate::pages::images::ImageCache;
use crate::pages::widget_document::WidgetDocumentCache;
use crate::settings::GatewaySettings;
use frontdesk_core::ids::ConnectionId;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::client_errors::CloseCode;
pub(crate) use frontdesk_rpc::with_deadline;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// The time limit of a call to another role.
pub(crate) const CALL_DEADLINE: Duration = Duration::from_secs(5);
/// The time limit for the answer to a command. Owners have a shorter limit of their own.
pub(crate) const COMMAND_DEADLINE: Duration = Duration::from_secs(10);

pub(crate) struct GatewayState {
    pub(crate) settings: GatewaySettings,
    pub(crate) deps: GatewayDeps,
    pub(crate) token_issuer: TokenIssuer,
    /// Signs staff in with an OpenID provider, if one is set.
    pub(crate) oidc: Option<Arc<OidcClient>>,
    pub(crate) registry: ReaderRegistry,
    pub(crate) supervisor_boards: BoardWatchers,
    pub(crate) rule_counter: RuleCounter,
    pub(crate) metrics: GatewayMetrics,
    pub(crate) limiter: Limiter,
    pub(crate) login_throttle: NetworkLoginThrottle,
    /// Owns all tasks of the gateway.
    pub(crate) tasks: TaskTracker,
    /// Cancelled when the gateway stops.
    pub(crate) stopping: CancellationToken,
    /// Set when a planned stop has begun. New clients are then refused.
    draining: AtomicBool,
    pub(crate) connection_table: ConnectionTable,
    pub(crate) refused_pages: RefusedPages,
    pub(crate) pollers: PollerTable,
    pub(crate) widget_documents: WidgetDocumentCache,
    pub(crate) images: ImageCache,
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
            login_throttle: NetworkLoginThrottle::default(),
            settings,
            deps,
            token_issuer,
            oidc,
            registry: ReaderRegistry::new(),
            supervisor_boards: BoardWatchers::default(),
            rule_counter: RuleCounter::default(),
            metrics: GatewayMetrics::new(),
            tasks: TaskTracker::new(),
            stopping: CancellationToken::new(),
            draining: AtomicBool::new(false),
            connection_table: ConnectionTable::default(),
            refused_pages: RefusedPages::default(),
            pollers: PollerTable::default(),
            widget_documents: WidgetDocumentCache::default(),
            images: ImageCache::default(),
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
