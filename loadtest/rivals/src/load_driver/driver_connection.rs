//! One connection with its sides of conversations: a visitor has one, an agent has many. A side
//! sends its next message only after an acknowledgement and a received message. Otherwise a system
//! that acknowledges faster than it delivers would be flooded.

use super::comparison_load::ComparisonLoad;
use super::pair_side::PairSide;
use crate::ComparisonResult;
use crate::client_protocol::{ClientEvent, ClientProtocol};
use crate::message_label::MessageLabel;
use frontdesk_loadtest::message_payload::ChatSide;
use futures::{FutureExt as _, SinkExt as _, StreamExt as _};
use http::{HeaderValue, Uri, header};
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_websockets::{ClientBuilder, Message, WebSocketStream};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) struct DriverConnection<P> {
    socket: WebSocketStream<TcpStream>,
    protocol: P,
    /// Kept outside the socket, because the socket flushes its buffer before each read.
    queued_packets: Vec<Vec<u8>>,
    last_request_id: u32,
    pair_by_unanswered_id: HashMap<u32, u32>,
    side: ChatSide,
    load: ComparisonLoad,
    counters: Arc<DriverCounters>,
    phase: DriverPhase,
    pair_sides: HashMap<u32, PairSide>,
}

async fn open_websocket<P: ClientProtocol>(
    uri: Uri,
) -> ComparisonResult<WebSocketStream<TcpStream>> {
    let tcp = TcpStream::connect(uri.authority().ok_or("a URL has no host")?.as_str()).await?;
    tcp.set_nodelay(true)?;
    let mut client = ClientBuilder::from_uri(uri);
    if let Some(name) = P::SUBPROTOCOL {
        client =
            client.add_header(header::SEC_WEBSOCKET_PROTOCOL, HeaderValue::from_static(name))?;
    }
    Ok(client.connect_on(tcp).await?.0)
}

impl<P: ClientProtocol> DriverConnection<P> {
    pub(super) async fn connect(
        url: &str,
        protocol: P,
        side: ChatSide,
        load: ComparisonLoad,
        counters: Arc<DriverCounters>,
    ) -> ComparisonResult<Self> {
        let socket = timeout(CONNECT_TIMEOUT, open_websocket::<P>(url.parse()?)).await;
        Ok(Self {
            socket: socket.map_err(|_| format!("{url} does not answer"))??,
            queued_packets: protocol.first_packets(),
            protocol,
            last_request_id: 0,
            pair_by_unanswered_id: HashMap::new(),
            side,
            load,
            counters,
            phase: DriverPhase::Connecting,
            pair_sides: HashMap::new(),
        })
    }

    /// Runs until the last phase and returns the sides for the final check.
    pub(super) async fn run_until_finished(
        mut self,
        mut phase: watch::Receiver<DriverPhase>,
    ) -> ComparisonResult<Vec<PairSide>> {
        let mut events = Vec::new();
        while self.phase != DriverPhase::Finished {
            self.write_queued_packets().await?;
            tokio::select! {
                result = self.read_frames(&mut events) => result?,
                changed = phase.changed() => {
                    changed?;
                    self.phase = *phase.borrow_and_update();
                    for pair in Vec::from_iter(self.pair_sides.keys().copied()) {
                        self.queue_allowed_messages(pair);
                    }
                }
            }
            events.drain(..).try_for_each(|event| self.handle_event(event))?;
        }
        Ok(self.pair_sides.into_values().collect())
    }

    async fn write_queued_packets(&mut self) -> ComparisonResult {
        for packets in self.queued_packets.chunks(P::PACKETS_PER_FRAME) {
            let bytes = packets.concat();
            let frame = if P::SENDS_TEXT { Message::text(bytes) } else { Message::binary(bytes) };
            self.socket.feed(frame).await?;
        }
        self.queued_packets.clear();
        Ok(self.socket.flush().await?)
    }

    /// Waits for a frame, and also reads those that have arrived with it. Safe to cancel.
    async fn read_frames(&mut self, events: &mut Vec<ClientEvent>) -> ComparisonResult {
        let first = self.socket.next().await;
        let others = std::iter::from_fn(|| self.socket.next().now_or_never());
        for frame in std::iter::once(first).chain(others).take(P::FRAMES_PER_READ) {
            let frame = frame.ok_or("the server closed a connection")??;
            if let Some(reason) = frame.as_close() {
                return Err(format!("the server closed a connection: {reason:?}").into());
            }
            if frame.is_text() || frame.is_binary() {
                self.protocol.decode_frame(frame.into_payload().into(), events)?;
            }
        }
        Ok(())
    }

    fn handle_event(&mut self, event: ClientEvent) -> ComparisonResult {
        match event {
            ClientEvent::Reply(packet) => self.queued_packets.push(packet),
            ClientEvent::PairReady(pair) => _ = self.find_or_add_side(pair),
            ClientEvent::Acknowledged(id) => {
                let pair = self.pair_by_unanswered_id.remove(&id);
                let pair = pair.ok_or_else(|| format!("answer to the unknown request {id}"))?;
                self.find_or_add_side(pair).record_acknowledgement();
                self.queue_allowed_messages(pair);
                self.counters.acknowledged_messages.fetch_add(1, Relaxed);
            }
            ClientEvent::Received { pair, text } => {
                let label = MessageLabel::parse_message_bytes(&text, self.load.message_bytes);
                self.find_or_add_side(pair).record_received_message(label);
                self.queue_allowed_messages(pair);
                self.counters.received_messages.fetch_add(1, Relaxed);
            }
        }
        Ok(())
    }

    fn find_or_add_side(&mut self, pair: u32) -> &mut PairSide {
        self.pair_sides.entry(pair).or_insert_with(|| {
            self.counters.ready_sides.fetch_add(1, Relaxed);
            let mut side = PairSide::new(pair, self.side, self.load.unacknowledged_window);
            if !self.protocol.server_keeps_order() {
                side.unacknowledged_window = 1;
            }
            side
        })
    }

    fn queue_allowed_messages(&mut self, pair: u32) {
        while self.phase == DriverPhase::Sending
            && let Some(label) = self.find_or_add_side(pair).take_next_allowed_message()
        {
            self.last_request_id += 1;
            let id = self.last_request_id;
            let text = label.to_message_text(self.load.message_bytes);
            self.pair_by_unanswered_id.insert(id, pair);
            self.queued_packets.push(self.protocol.encode_message(id, label, text));
            self.counters.sent_messages.fetch_add(1, Relaxed);
        }
    }
}

/// The phase that all connections follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DriverPhase {
    Connecting,
    Sending,
    /// No new messages; those in transit still arrive.
    Draining,
    Finished,
}

/// Counters shared by all connections.
#[derive(Debug, Default)]
pub(super) struct DriverCounters {
    pub(super) ready_sides: AtomicU64,
    pub(super) sent_messages: AtomicU64,
    pub(super) acknowledged_messages: AtomicU64,
    pub(super) received_messages: AtomicU64,
}
