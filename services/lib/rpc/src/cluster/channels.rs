//! Keeps one gRPC channel for each address. A channel reconnects by itself; keep-alive pings detect
//! a dead peer. The channel to this process's own address does not use the network, see
//! `calls::process_channel`.

use crate::calls::{
    CallPath, OwnRoutes, OwnServices, ProcessChannel, RpcMethod, SharedStreams, begin_attempt,
    call_once, finish_timer,
};
use crate::tls::TlsIdentity;
use crate::wire::decoding_error;
use bytes::Bytes;
use frontdesk_proto::{ApiError, RoleRequest};
use frontdesk_runtime::address_lists::connect_to_host;
use frontdesk_runtime::tasks;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use prost::Message as _;
use std::collections::HashMap;
use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;
use tonic::service::Routes;
use tonic::transport::{Channel, Endpoint, Uri};
use tower::service_fn;

/// Limit for one connection attempt.
const CONNECT_DEADLINE: Duration = Duration::from_secs(2);
/// Interval of pings on an idle connection, and the limit for their answer. Without pings a channel
/// might never recover from a network partition.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(2);
const KEEP_ALIVE_DEADLINE: Duration = Duration::from_secs(3);
/// Twice the nodes of the largest cluster, because restarted nodes may get new addresses.
const MAX_CHANNELS: usize = 2_048;
/// Flow-control window of a stream and of a connection, large enough for thousands of commands.
const WINDOW_BYTES: u32 = 4 * 1024 * 1024;

/// Creates the channel of an endpoint. It must connect only when first used.
type OpenChannelFn = Box<dyn Fn(Endpoint) -> Channel + Send + Sync>;

pub struct ChannelPool {
    channels: Mutex<HashMap<Arc<str>, (ProcessChannel, SharedStreams)>>,
    open_channel: OpenChannelFn,
    own_address: OnceLock<Arc<str>>,
    own_routes: watch::Sender<OwnRoutes>,
}

impl ChannelPool {
    /// Uses plain TCP without `tls`.
    pub fn new(tls: Option<TlsIdentity>) -> Self {
        match tls {
            Some(tls) => Self::with_connector(Box::new(move |endpoint| {
                let tls = tls.clone();
                let connector = service_fn(move |address| connect_with_tls(tls.clone(), address));
                endpoint.connect_with_connector_lazy(connector)
            })),
            None => Self::with_connector(Box::new(|endpoint| {
                let connect = |address| async { connect_with_tcp(address).await.map(TokioIo::new) };
                endpoint.connect_with_connector_lazy(service_fn(connect))
            })),
        }
    }

    /// Uses any other kind of connection.
    pub fn with_connector(open_channel: OpenChannelFn) -> Self {
        let (channels, own_address, own_routes) = Default::default();
        Self { channels, open_channel, own_address, own_routes }
    }

    /// From now on, calls to this address stay in the process. They wait for
    /// `LocalRoles::serve_within_process`. Only the first call has an effect.
    pub fn set_own_address(&self, address: Arc<str>) {
        self.own_address.get_or_init(|| address);
    }

    pub fn is_own_address(&self, address: &str) -> bool {
        self.own_address.get().is_some_and(|own| **own == *address)
    }

    pub(crate) fn serve_own_address(&self, routes: Routes) -> OwnServices {
        OwnServices::publish(routes, &self.own_routes)
    }

    /// Returns the channel to `host:port`. It connects when first used.
    pub fn channel_to(&self, address: &str) -> Result<ProcessChannel, ApiError> {
        if self.is_own_address(address) {
            return Ok(ProcessChannel::within_process(self.own_routes.subscribe()));
        }
        self.with_channel(address, |channel, _| channel.clone())
    }

    /// Like `call_process`, for a service that has no trait in `api`.
    pub async fn send_request<R: RoleRequest>(
        &self,
        address: &str,
        request: R,
        deadline: Duration,
    ) -> Result<R::Response, ApiError> {
        let request = request.encode_to_vec().into();
        let method = RpcMethod::of_request::<R>();
        let response = self.call_process(address, method, request, deadline).await?;
        R::Response::decode(response).map_err(decoding_error)
    }

    /// Sends a call to `host:port`, without repeating it.
    pub async fn call_process(
        &self,
        address: &str,
        method: RpcMethod,
        request: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, ApiError> {
        // Within the process, a shared stream would only add tasks that must wake each other.
        let shared_call = if self.is_own_address(address) {
            None
        } else {
            SharedStreams::prepare_call(method, &request, deadline)
        };
        let Some(call) = shared_call else {
            return Box::pin(call_once(self.channel_to(address)?, method, request, deadline)).await;
        };

        let timer = begin_attempt(method, CallPath::Network);
        let answer = self
            .with_channel(address, |channel, streams| streams.queue_call(channel, method, call))?;
        let closed = |_| ApiError::unavailable("the other process closed the connection");
        let answer = async { answer.await.map_err(closed)? };
        let answer = crate::with_deadline(deadline, "the other process", answer).await;
        finish_timer(timer, &answer);
        method.unwrap_batched_answer(answer?)
    }

    fn with_channel<T>(
        &self,
        address: &str,
        action: impl FnOnce(&ProcessChannel, &mut SharedStreams) -> T,
    ) -> Result<T, ApiError> {
        let mut open = self.channels.lock();
        if let Some((channel, streams)) = open.get_mut(address) {
            return Ok(action(channel, streams));
        }
        if open.len() >= MAX_CHANNELS {
            // Channels that are still needed are created again. Most others belong to nodes that no
            // longer exist.
            open.clear();
        }
        let channel = (self.open_channel)(configure_endpoint(address)?).into();
        let (channel, streams) =
            open.entry(address.into()).or_insert((channel, SharedStreams::default()));
        Ok(action(channel, streams))
    }
}

/// A channel polls this only while a caller waits. Without its own task, the handshake would stall
/// when the last caller gives up, and the other side would log a failure.
async fn connect_with_tls(
    tls: TlsIdentity,
    address: Uri,
) -> io::Result<TokioIo<tokio_rustls::client::TlsStream<TcpStream>>> {
    let connecting = async move { tls.handshake_as_client(connect_with_tcp(address).await?).await };
    AbortOnDropHandle::new(tasks::spawn("cluster.connect", connecting)).await?.map(TokioIo::new)
}

/// The error names the address, which the system's error does not.
async fn connect_with_tcp(address: Uri) -> io::Result<TcpStream> {
    let host = address.host().unwrap_or_default().trim_matches(['[', ']']);
    let port = address.port_u16().unwrap_or_default();
    let stream = connect_to_host(host, port).await.map_err(|error| {
        io::Error::new(error.kind(), format!("cannot connect to {host}:{port}: {error}"))
    })?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

fn configure_endpoint(address: &str) -> Result<Endpoint, ApiError> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))
        .map_err(|e| ApiError::Internal(format!("{address} is not a valid address: {e}")))?;
    Ok(endpoint
        .connect_timeout(CONNECT_DEADLINE)
        .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
        .keep_alive_timeout(KEEP_ALIVE_DEADLINE)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES)
        .tcp_nodelay(true))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::RoleService;
    use crate::tls::create_local_ca_and_certificate;

    #[tokio::test(start_paused = true)]
    async fn own_address_is_served_without_the_network() {
        let pool = ChannelPool::with_connector(Box::new(|_| panic!("the call used the network")));
        pool.set_own_address("node-1:7100".into());
        let call = |name: &'static str| {
            let method = RpcMethod::json("test.Echo", name);
            pool.call_process("node-1:7100", method, name.into(), Duration::from_secs(1))
        };
        let answer = |name: String, request| async move {
            match name.as_str() {
                "moved" => Err(ApiError::OwnedByOtherNode),
                "stuck" => std::future::pending().await,
                "broken" => panic!("the role has a bug"),
                _ => Ok(request),
            }
        };
        let routes = RoleService::new("test.Echo", answer).add_to_routes(Routes::default());

        let mut early_call = Box::pin(call("early"));
        assert!(futures::poll!(&mut early_call).is_pending());
        let services = pool.serve_own_address(routes);

        assert_eq!(early_call.await, Ok("early".into()));
        assert_eq!(call("moved").await, Err(ApiError::OwnedByOtherNode));
        assert!(matches!(call("stuck").await, Err(ApiError::Unavailable { .. })));
        assert!(call("broken").await.is_err());
        drop(services);
        assert!(matches!(call("late").await, Err(ApiError::Unavailable { .. })));
    }

    #[tokio::test]
    async fn handshake_finishes_after_its_caller_has_given_up() {
        let folder = tempfile::tempdir().unwrap();
        let files = create_local_ca_and_certificate(folder.path()).unwrap();
        let tls = TlsIdentity::load_certificates(files).unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();

        let mut connecting = Box::pin(connect_with_tls(tls.clone(), address));
        assert!(futures::poll!(&mut connecting).is_pending());

        let (stream, _) = listener.accept().await.unwrap();
        assert!(tls.handshake_as_server(stream).await.is_ok());
    }
}
