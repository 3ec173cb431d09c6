//! Connects to Redis: to one server, to the master that sentinels name, or to a cluster. It tries
//! once, within a time limit; the caller decides when to retry.

use super::settings::{RedisConnectionPlan, RedisServers, RedisSettingsError};
use frontdesk_runtime::address_lists::{ADDRESS_HEAD_START, race_attempts};
use redis::TlsMode;
use redis::aio::{AsyncPushSender, MultiplexedConnection};
use redis::cluster::ClusterClientBuilder;
use redis::cluster_async::ClusterConnection;
use redis::io::tcp::TcpSettings;
use redis::sentinel::{SentinelClient, SentinelClientBuilder, SentinelServerType};
use redis::{
    AsyncConnectionConfig, Client, Cmd, ConnectionAddr, ConnectionInfo, FromRedisValue,
    IntoConnectionInfo as _, ProtocolVersion, RedisError, Value,
};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How often sentinels are asked whether the master has changed.
const SENTINEL_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// A client reaches the listed servers, asks them for others, and reaches those. A silent server
/// can use up the time limit of each step.
const DISCOVERY_STEPS: u32 = 3;

#[derive(Debug, thiserror::Error)]
pub(super) enum RedisConnectionError {
    #[error(transparent)]
    Redis(#[from] RedisError),
    /// A file named in the settings can no longer be read.
    #[error(transparent)]
    Settings(#[from] RedisSettingsError),
    /// No answer within this time.
    #[error("Redis did not answer within {0:?}")]
    TimedOut(Duration),
    #[error("the sentinels have chosen another master")]
    MasterChanged,
    #[error("the server is a replica, so redis.host must lead to its master")]
    Replica,
}

/// An open connection. Clones share it; it closes when the last clone is dropped.
#[derive(Clone)]
pub(super) enum RedisConnection {
    SingleServer(MultiplexedConnection),
    /// A connection to all nodes of a cluster. Each command goes to the node that serves its
    /// channel. The client library reconnects by itself.
    Cluster(ClusterConnection),
}

impl RedisConnection {
    /// Sends a command and waits for its answer, at most for `deadline`.
    pub(super) async fn send_command<T: FromRedisValue>(
        &mut self,
        command: &Cmd,
        deadline: Duration,
    ) -> Result<T, RedisConnectionError> {
        let answer = async {
            match self {
                Self::SingleServer(connection) => command.query_async(connection).await,
                Self::Cluster(connection) => command.query_async(connection).await,
            }
        };
        Ok(with_deadline(deadline, answer).await??)
    }

    /// Fails if the server is a replica, or does not answer.
    ///
    /// A master that becomes a replica keeps its connections and accepts all our commands. But what
    /// is published there does not reach the new master, and the new master does not count the
    /// subscribers of its replicas. Processes would bypass Redis for ever, and nothing would fail.
    pub(super) async fn require_master(
        &mut self,
        deadline: Duration,
    ) -> Result<(), RedisConnectionError> {
        if let Self::Cluster(_) = self {
            // The client library follows the masters of a cluster.
            return Ok(());
        }

        // Unlike `ROLE` and `INFO`, every login may run `HELLO`.
        let fields: HashMap<String, Value> =
            self.send_command(redis::cmd("HELLO").arg(3), deadline).await?;
        match fields.get("role").map(String::from_redis_value_ref) {
            Some(Ok(role)) if role == "replica" => Err(RedisConnectionError::Replica),
            _ => Ok(()),
        }
    }

    /// Subscribes to a sharded channel. Its messages go to the push sender.
    pub(super) async fn subscribe_to_channel(
        &mut self,
        channel: &str,
        deadline: Duration,
    ) -> Result<(), RedisConnectionError> {
        match self {
            Self::SingleServer(_) => {
                self.send_command(redis::cmd("SSUBSCRIBE").arg(channel), deadline).await
            }
            Self::Cluster(connection) => {
                Ok(with_deadline(deadline, connection.ssubscribe(channel)).await??)
            }
        }
    }
}

/// Opens connections. Each task that needs connections has its own connector.
pub(super) struct RedisConnector {
    plan: Arc<RedisConnectionPlan>,
    /// The address that the sentinels named for the last connection.
    last_master: Option<ConnectionAddr>,
}

impl RedisConnector {
    pub(super) fn new(plan: Arc<RedisConnectionPlan>) -> Self {
        Self { plan, last_master: None }
    }

    /// Whether its connections reconnect and resubscribe by themselves.
    pub(super) fn reconnects_by_itself(&self) -> bool {
        matches!(self.plan.servers, RedisServers::Cluster(_))
    }

    /// Connects and logs in once, without a retry.
    pub(super) async fn open_connection(
        &mut self,
    ) -> Result<RedisConnection, RedisConnectionError> {
        self.open_with_config(AsyncConnectionConfig::new(), |cluster| cluster).await
    }

    /// Like `open_connection`, but rejects a replica. The next attempt looks the name up again.
    pub(super) async fn open_master_connection(
        &mut self,
    ) -> Result<RedisConnection, RedisConnectionError> {
        let mut connection = self.open_connection().await?;
        connection.require_master(self.plan.publish_timeout).await?;
        Ok(connection)
    }

    /// Like `open_master_connection`, for a connection that also receives push messages.
    pub(super) async fn open_push_connection(
        &mut self,
        push_sender: impl AsyncPushSender + Clone,
    ) -> Result<RedisConnection, RedisConnectionError> {
        let config = AsyncConnectionConfig::new().set_push_sender(push_sender.clone());
        let mut connection =
            self.open_with_config(config, |cluster| cluster.push_sender(push_sender)).await?;
        connection.require_master(self.plan.publish_timeout).await?;
        Ok(connection)
    }

    async fn open_with_config(
        &mut self,
        config: AsyncConnectionConfig,
        configure_cluster: impl FnOnce(ClusterClientBuilder) -> ClusterClientBuilder,
    ) -> Result<RedisConnection, RedisConnectionError> {
        let plan = self.plan.clone();
        let opened = async {
            let server = match &plan.servers {
                RedisServers::Cluster(nodes) => {
                    let client =
                        configure_cluster(cluster_client_builder(&plan, nodes)?).build()?;
                    return Ok(RedisConnection::Cluster(client.get_async_connection().await?));
                }
                RedisServers::SingleServer(address) => single_server_client(&plan, address)?,
                RedisServers::Sentinels(sentinels) => {
                    let server = find_master(&plan, sentinels).await?;
                    self.last_master = Some(server.get_connection_info().addr().clone());
                    server
                }
            };

            let config = config
                .set_connection_timeout(Some(plan.connect_timeout))
                .set_response_timeout(Some(plan.publish_timeout));
            Ok(RedisConnection::SingleServer(
                server.get_multiplexed_async_connection_with_config(&config).await?,
            ))
        };

        let steps = match plan.servers {
            RedisServers::SingleServer(_) => 1,
            RedisServers::Sentinels(_) | RedisServers::Cluster(_) => DISCOVERY_STEPS,
        };
        with_deadline(plan.connect_timeout * steps, opened).await?
    }

    /// Monitors the connection that was opened last. Returns the reason when it must be replaced.
    pub(super) async fn wait_until_connection_fails(
        &mut self,
        mut connection: RedisConnection,
    ) -> RedisConnectionError {
        if let RedisConnection::Cluster(_) = connection {
            // A cluster connection monitors itself.
            return std::future::pending().await;
        }

        let mut sentinels_checked_at = Instant::now();
        loop {
            tokio::time::sleep(self.plan.probe_interval).await;
            if let Err(error) = connection.require_master(self.plan.publish_timeout).await {
                return error;
            }
            if sentinels_checked_at.elapsed() >= SENTINEL_CHECK_INTERVAL {
                sentinels_checked_at = Instant::now();
                if self.has_master_changed().await {
                    return RedisConnectionError::MasterChanged;
                }
            }
        }
    }

    /// When no sentinel answers, the master counts as unchanged.
    async fn has_master_changed(&self) -> bool {
        let plan = self.plan.clone();
        let RedisServers::Sentinels(sentinels) = &plan.servers else { return false };
        let found = find_master(&plan, sentinels).await;
        let last_master = self.last_master.as_ref();
        matches!(found, Ok(server) if Some(server.get_connection_info().addr()) != last_master)
    }
}

/// Asks the sentinels for the master. The server itself has confirmed that it is one.
async fn find_master(
    plan: &RedisConnectionPlan,
    sentinels: &[ConnectionAddr],
) -> Result<Client, RedisConnectionError> {
    let attempts: Vec<_> = sentinels.iter().map(|sentinel| ask_sentinel(plan, sentinel)).collect();
    let found = race_attempts(ADDRESS_HEAD_START, attempts).await;
    found.map_err(|mut errors| errors.swap_remove(0))
}

/// Each call has a new client, so that changed passwords and certificates apply.
async fn ask_sentinel(
    plan: &RedisConnectionPlan,
    sentinel: &ConnectionAddr,
) -> Result<Client, RedisConnectionError> {
    let mut client = sentinel_client(plan, sentinel)?;
    Ok(with_deadline(plan.connect_timeout, client.async_get_client()).await??)
}

async fn with_deadline<T>(
    deadline: Duration,
    work: impl Future<Output = T>,
) -> Result<T, RedisConnectionError> {
    tokio::time::timeout(deadline, work).await.map_err(|_| RedisConnectionError::TimedOut(deadline))
}

fn single_server_client(
    plan: &RedisConnectionPlan,
    address: &ConnectionAddr,
) -> Result<Client, RedisConnectionError> {
    let info = connection_info(plan, address)?;
    Ok(match plan.settings.read_certificates()? {
        Some(certificates) => Client::build_with_tls(info, certificates)?,
        None => Client::open(info)?,
    })
}

fn sentinel_client(
    plan: &RedisConnectionPlan,
    sentinel: &ConnectionAddr,
) -> Result<SentinelClient, RedisConnectionError> {
    let sentinels = [sentinel.clone()];
    let master = &plan.settings.sentinel_master;
    let mut builder = SentinelClientBuilder::new(sentinels, master, SentinelServerType::Master)?
        .set_client_to_redis_protocol(ProtocolVersion::RESP3)
        .set_client_to_redis_tcp_settings(tcp_settings());
    let login = plan.settings.read_login()?;
    if let Some(username) = login.username() {
        builder = builder.set_client_to_redis_username(username);
    }
    if let Some(password) = login.password() {
        builder = builder.set_client_to_redis_password(password);
    }

    let login = plan.settings.read_sentinel_login()?;
    if let Some(username) = login.username() {
        builder = builder.set_client_to_sentinel_username(username);
    }
    if let Some(password) = login.password() {
        builder = builder.set_client_to_sentinel_password(password);
    }
    if let Some(certificates) = plan.settings.read_certificates()? {
        builder = builder
            .set_client_to_redis_tls_mode(TlsMode::Secure)
            .set_client_to_redis_certificates(certificates.clone())
            .set_client_to_sentinel_tls_mode(TlsMode::Secure)
            .set_client_to_sentinel_certificates(certificates);
    }
    Ok(builder.build()?)
}

fn tcp_settings() -> TcpSettings {
    TcpSettings::default().set_nodelay(true)
}

fn connection_info(
    plan: &RedisConnectionPlan,
    address: &ConnectionAddr,
) -> Result<ConnectionInfo, RedisConnectionError> {
    let info = address.clone().into_connection_info()?;
    Ok(info.set_redis_settings(plan.settings.read_login()?).set_tcp_settings(tcp_settings()))
}

fn cluster_client_builder(
    plan: &RedisConnectionPlan,
    nodes: &[ConnectionAddr],
) -> Result<ClusterClientBuilder, RedisConnectionError> {
    let nodes: Result<Vec<_>, _> = nodes.iter().map(|node| connection_info(plan, node)).collect();
    let mut builder = ClusterClientBuilder::new(nodes?);
    if let Some(certificates) = plan.settings.read_certificates()? {
        builder = builder.tls(TlsMode::Secure).certs(certificates);
    }
    Ok(builder
        .use_protocol(ProtocolVersion::RESP3)
        .tcp_settings(tcp_settings())
        .connection_timeout(plan.connect_timeout)
        .response_timeout(plan.publish_timeout)
        // One retry, for a channel that has moved. After other failures the gateway receives a loss
        // marker.
        .retries(1))
}
