//! A loopback network with a proxy for every link between two hosts. A link can be cut, or held so
//! that its data arrives late.

use frontdesk_rpc::ChannelPool;
use http::Uri;
use hyper_util::rt::TokioIo;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tower::service_fn;

/// Size of a proxy's buffer in bytes.
const PROXY_BUFFER_BYTES: usize = 16 * 1024;

/// Number of a host in the network.
pub(crate) type HostNumber = usize;

/// The state of a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LinkState {
    Open,
    /// Connections stay open, but no data arrives until the link is open again.
    Paused,
    /// Existing connections break and new ones fail.
    Cut,
}

/// The listener of a proxy and the state of its link.
struct ProxiedLink {
    proxy_address: SocketAddr,
    state: watch::Sender<LinkState>,
}

/// All hosts and the links between them. Dropping it ends all connections.
pub(crate) struct ProxiedNetwork {
    links: BTreeMap<(HostNumber, HostNumber), ProxiedLink>,
    /// The real address of each host while it listens.
    host_addresses: Vec<watch::Sender<Option<SocketAddr>>>,
    /// The proxies, which own their connections.
    _proxies: JoinSet<()>,
}

impl ProxiedNetwork {
    pub(crate) async fn new(hosts: usize) -> Self {
        let host_addresses: Vec<_> = (0..hosts).map(|_| watch::channel(None).0).collect();
        let mut links = BTreeMap::new();
        let mut proxies = JoinSet::new();
        for (from, to) in host_pairs(0..hosts).filter(|(from, to)| from != to) {
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("cannot bind a free port");
            let proxy_address = listener.local_addr().expect("cannot read the listener's address");
            let state = watch::channel(LinkState::Open).0;
            proxies.spawn(accept_link_connections(
                listener,
                state.subscribe(),
                host_addresses[to].subscribe(),
            ));
            links.insert((from, to), ProxiedLink { proxy_address, state });
        }
        Self { links, host_addresses, _proxies: proxies }
    }

    /// The address that all hosts use for this host.
    pub(crate) fn address_of_host(host: HostNumber) -> String {
        format!("host-{host}:1")
    }

    /// The channels of a process at this host. Every address leads through the proxy of its link.
    pub(crate) fn channels_from_host(&self, from: HostNumber) -> ChannelPool {
        let outgoing_links = self.links.iter().filter(|((start, _), _)| *start == from);
        let proxy_addresses =
            outgoing_links.map(|((_, to), link)| (Self::address_of_host(*to), link.proxy_address));
        let proxy_addresses: Arc<BTreeMap<String, SocketAddr>> =
            Arc::new(proxy_addresses.collect());
        ChannelPool::with_connector(Box::new(move |endpoint| {
            let proxy_addresses = proxy_addresses.clone();
            endpoint.connect_with_connector_lazy(service_fn(move |address: Uri| {
                let host = address.authority().map(|a| a.as_str()).unwrap_or_default();
                connect_to_proxy(proxy_addresses.get(host).copied())
            }))
        }))
    }

    /// Sets the current address of a host's process; `None` when there is none.
    pub(crate) fn set_host_address(&self, host: HostNumber, address: Option<SocketAddr>) {
        self.host_addresses[host].send_replace(address);
    }

    pub(crate) fn set_link_state(&self, from: HostNumber, to: HostNumber, state: LinkState) {
        self.links[&(from, to)].state.send_replace(state);
    }

    /// Changes all links between a host and the `others`, in both directions.
    pub(crate) fn set_links_between(
        &self,
        host: HostNumber,
        others: &[HostNumber],
        state: LinkState,
    ) {
        for other in others.iter().filter(|other| **other != host) {
            self.set_link_state(host, *other, state);
            self.set_link_state(*other, host, state);
        }
    }

    pub(crate) fn open_all_links(&self) {
        for link in self.links.values() {
            link.state.send_replace(LinkState::Open);
        }
    }
}

fn host_pairs(
    hosts: std::ops::Range<HostNumber>,
) -> impl Iterator<Item = (HostNumber, HostNumber)> {
    hosts.clone().flat_map(move |from| hosts.clone().map(move |to| (from, to)))
}

async fn connect_to_proxy(proxy_address: Option<SocketAddr>) -> io::Result<TokioIo<TcpStream>> {
    let proxy_address = proxy_address.ok_or(io::ErrorKind::AddrNotAvailable)?;
    let stream = TcpStream::connect(proxy_address).await?;
    stream.set_nodelay(true)?;
    Ok(TokioIo::new(stream))
}

/// Accepts the connections of one link and owns them.
async fn accept_link_connections(
    listener: TcpListener,
    link_state: watch::Receiver<LinkState>,
    host_address: watch::Receiver<Option<SocketAddr>>,
) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let (client, _) = accepted.expect("cannot accept a connection");
                connections.spawn(forward_until_cut(client, link_state.clone(), host_address.clone()));
            }
            Some(ended) = connections.join_next() => ended.expect("a proxied connection panicked"),
        }
    }
}

/// Forwards one connection until it ends, its link is cut or the host's process changes.
async fn forward_until_cut(
    client: TcpStream,
    link_state: watch::Receiver<LinkState>,
    mut host_address: watch::Receiver<Option<SocketAddr>>,
) {
    let server_address = *host_address.borrow_and_update();
    let mut cut_state = link_state.clone();
    tokio::select! {
        // When one side breaks, the other is closed too.
        _ = forward_connection(client, server_address, link_state) => {}
        _ = cut_state.wait_for(|state| *state == LinkState::Cut) => {}
        _ = host_address.changed() => {}
    }
}

async fn forward_connection(
    mut client: TcpStream,
    server_address: Option<SocketAddr>,
    link_state: watch::Receiver<LinkState>,
) -> io::Result<()> {
    let mut server =
        TcpStream::connect(server_address.ok_or(io::ErrorKind::ConnectionRefused)?).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (from_client, to_client) = client.split();
    let (from_server, to_server) = server.split();
    tokio::select! {
        ended = forward_bytes_while_open(from_client, to_server, link_state.clone()) => ended,
        ended = forward_bytes_while_open(from_server, to_client, link_state) => ended,
    }
}

/// Forwards data while the link is open, until the connection ends.
async fn forward_bytes_while_open(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    mut link_state: watch::Receiver<LinkState>,
) -> io::Result<()> {
    let mut buffer = vec![0; PROXY_BUFFER_BYTES];
    loop {
        let read = from.read(&mut buffer).await?;
        if read == 0 || link_state.wait_for(|state| *state == LinkState::Open).await.is_err() {
            return Ok(());
        }
        to.write_all(&buffer[..read]).await?;
    }
}
