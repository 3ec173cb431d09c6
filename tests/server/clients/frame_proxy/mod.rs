//! A faulty proxy for one client. It serves the real server below a path, and reads and changes the
//! frames of WebSockets (JSON and Protobuf) and of the HTTP fallback.

mod http_relay;
mod link;
mod websocket_relay;
mod wire_format;

use frontdesk_client::v1::server_frame::Frame;
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;

const BASE_PATH: &str = "/shop/chat";

/// A fault that lasts until the test sets another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum LastingFault {
    #[default]
    None,
    /// Closes every new connection at once.
    Unreachable,
    /// Drops acknowledgements and events.
    LoseAnswers,
    /// Drops one event, repeats one and swaps two in each group of seven.
    DisorderEvents,
    /// Refuses the next message with this `retry_after`. The fault then ends.
    RejectOneMessage(Duration),
    DelayWelcome(Duration),
    /// Adds what a later version of the protocol might send.
    AddUnknownFields,
}

/// Something that the proxy does once, to the connection that receives the client's events.
#[derive(Debug, Clone)]
pub(crate) enum LinkOrder {
    Push(Box<Frame>),
    Close(u16),
    /// Passes nothing any more, and never closes the connection.
    FallSilent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LinkId(usize);

/// A link is a WebSocket, or an HTTP request that waits for events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ProxyObservation {
    TcpAccepted,
    RequestOutsideBasePath(String),
    /// Over HTTP, or with `RefreshToken`.
    TokenRequested,
    TokenExpired,
    Hello(LinkId),
    Welcome(LinkId),
    OrderCarriedOut(LinkId),
    LinkEnded(LinkId),
    MessageSent(String),
    MessageRejected(String),
}

#[derive(Debug, Default)]
pub(crate) struct ProxyRecord {
    fault: LastingFault,
    link_count: usize,
    pub(crate) disordered_event_count: usize,
    pub(crate) observations: Vec<(Instant, ProxyObservation)>,
}

struct ProxyShared {
    server: SocketAddr,
    record: Mutex<ProxyRecord>,
    /// The oldest link holds the lock, and so gets the next order.
    orders: tokio::sync::Mutex<mpsc::Receiver<LinkOrder>>,
}

impl ProxyShared {
    fn observe(&self, observation: ProxyObservation) {
        self.record.lock().observations.push((Instant::now(), observation));
    }

    fn fault(&self) -> LastingFault {
        self.record.lock().fault
    }
}

/// A running proxy. Dropping it closes all its connections.
pub(crate) struct FrameProxy {
    address: SocketAddr,
    shared: Arc<ProxyShared>,
    orders: mpsc::Sender<LinkOrder>,
    cuts: watch::Sender<()>,
    _accept_task: JoinSet<()>,
}

impl FrameProxy {
    pub(crate) fn start(server: SocketAddr) -> Self {
        let socket = TcpSocket::new_v4().expect("cannot create a socket");
        socket.bind(([127, 0, 0, 1], 0).into()).expect("cannot bind a free port");
        let listener = socket.listen(4_096).expect("cannot listen");
        let address = listener.local_addr().expect("cannot read the listener's address");
        let (orders, order_receiver) = mpsc::channel(8);
        let record = Mutex::default();
        let shared = Arc::new(ProxyShared { server, record, orders: order_receiver.into() });
        let (cuts, cut_receiver) = watch::channel(());
        let mut accept_task = JoinSet::new();
        accept_task.spawn(accept_connections(listener, shared.clone(), cut_receiver));
        Self { address, shared, orders, cuts, _accept_task: accept_task }
    }

    pub(crate) fn base_url(&self) -> String {
        format!("http://{}{BASE_PATH}", self.address)
    }

    pub(crate) fn set_fault(&self, fault: LastingFault) {
        self.shared.record.lock().fault = fault;
    }

    /// Closes all connections without a close code.
    pub(crate) fn cut_connections(&self) {
        self.cuts.send_replace(());
    }

    pub(crate) fn give_order(&self, order: LinkOrder) {
        self.orders.try_send(order).expect("too many orders are waiting");
    }

    pub(crate) fn read_record<T>(&self, read: impl FnOnce(&ProxyRecord) -> T) -> T {
        read(&self.shared.record.lock())
    }
}

async fn accept_connections(
    listener: TcpListener,
    shared: Arc<ProxyShared>,
    mut cuts: watch::Receiver<()>,
) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            biased;
            Ok(()) = cuts.changed() => connections.abort_all(),
            Some(_) = connections.join_next() => {}
            accepted = listener.accept() => {
                let (client, _) = accepted.expect("cannot accept a connection");
                shared.observe(ProxyObservation::TcpAccepted);
                if shared.fault() != LastingFault::Unreachable {
                    connections.spawn(http_relay::relay_connection(client, shared.clone()));
                }
            }
        }
    }
}
