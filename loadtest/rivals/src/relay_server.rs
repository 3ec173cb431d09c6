//! The bare relay: it reads a frame, finds the connection of the other side, and writes the frame
//! there. This is the least that any chat server must do. It stores and checks nothing.
//!
//! It runs on one thread, with one task for each connection, and reads and writes in batches.

mod relay_frame;

pub use relay_frame::{PairSideId, RelayFrame};

use bytes::Bytes;
use futures::{FutureExt as _, SinkExt as _, StreamExt as _};
use std::cell::RefCell;
use std::collections::HashMap;
use std::io;
use std::rc::Rc;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_websockets::{Message, ServerBuilder, WebSocketStream};

/// Frames that may wait for a connection. A connection that is slower receives no more frames.
const MAX_QUEUED_FRAMES: usize = 4_096;
/// Messages that are handled before the queued frames are written.
const MAX_MESSAGES_PER_BATCH: usize = 256;

/// The connection of each side of a pair.
type RelayConnections = Rc<RefCell<HashMap<PairSideId, mpsc::Sender<Bytes>>>>;

/// Serves until the listener fails. Must run inside a `LocalSet`.
pub async fn serve_relay(listener: TcpListener) -> io::Result<()> {
    let relay_connections = RelayConnections::default();
    let mut connections = JoinSet::new();
    loop {
        let (tcp, _) = listener.accept().await?;
        // The task ends with its connection; dropping the set ends all tasks.
        connections.spawn_local(serve_connection(tcp, relay_connections.clone()));
        while connections.try_join_next().is_some() {}
    }
}

/// A broken connection removes only its own sides.
async fn serve_connection(tcp: TcpStream, relay_connections: RelayConnections) {
    let accepted = async {
        tcp.set_nodelay(true)?;
        ServerBuilder::new().accept(tcp).await
    };
    if let Ok((_, stream)) = accepted.await {
        let (frame_sender, frame_receiver) = mpsc::channel(MAX_QUEUED_FRAMES);
        let mut connection = RelayServerConnection {
            stream,
            relay_connections,
            frame_sender,
            own_sides: Vec::new(),
            queued_frames: Vec::new(),
        };
        let result = connection.forward_frames(frame_receiver).await;
        connection.unregister_connection();
        if let Err(error) = result {
            eprintln!("relay: a connection failed: {error}");
        }
    }
}

struct RelayServerConnection {
    stream: WebSocketStream<TcpStream>,
    relay_connections: RelayConnections,
    frame_sender: mpsc::Sender<Bytes>,
    own_sides: Vec<PairSideId>,
    /// Frames to write at the end of the batch. Kept outside the stream, because the stream flushes
    /// its buffer before each read.
    queued_frames: Vec<Bytes>,
}

impl RelayServerConnection {
    async fn forward_frames(
        &mut self,
        mut frame_receiver: mpsc::Receiver<Bytes>,
    ) -> Result<(), tokio_websockets::Error> {
        loop {
            tokio::select! {
                message = self.stream.next() => {
                    let Some(message) = message else { return Ok(()) };
                    self.handle_message(message?);
                }
                Some(frame) = frame_receiver.recv() => self.queued_frames.push(frame),
            }

            for _ in 0..MAX_MESSAGES_PER_BATCH {
                let Some(message) = self.stream.next().now_or_never() else { break };
                let Some(message) = message else { return Ok(()) };
                self.handle_message(message?);
            }

            while let Ok(frame) = frame_receiver.try_recv() {
                self.queued_frames.push(frame);
            }
            for frame in self.queued_frames.drain(..) {
                self.stream.feed(Message::binary(frame)).await?;
            }
            self.stream.flush().await?;
        }
    }

    /// Ignores messages that are not frames.
    fn handle_message(&mut self, message: Message) {
        let bytes = Bytes::from(message.into_payload());
        match RelayFrame::parse_frame(&bytes) {
            Some(RelayFrame::Join(side)) => {
                self.relay_connections.borrow_mut().insert(side, self.frame_sender.clone());
                self.own_sides.push(side);
                self.queued_frames.push(bytes);
            }
            Some(RelayFrame::Message { sender: from, message_number: number, .. }) => {
                let acknowledged =
                    RelayFrame::Acknowledged { pair: from.pair, message_number: number }
                        .encode_frame();
                self.deliver_frame(from.opposite_side(), bytes);
                self.queued_frames.push(acknowledged.into());
            }
            Some(RelayFrame::Acknowledged { .. }) | None => {}
        }
    }

    /// Drops the frame when the receiver is not connected. A connection whose queue is full is
    /// removed.
    fn deliver_frame(&self, receiver: PairSideId, frame: Bytes) {
        let mut relay_connections = self.relay_connections.borrow_mut();
        if relay_connections.get(&receiver).is_some_and(|sender| sender.try_send(frame).is_err()) {
            relay_connections.remove(&receiver);
        }
    }

    fn unregister_connection(&mut self) {
        let mut relay_connections = self.relay_connections.borrow_mut();
        for side in self.own_sides.drain(..) {
            if relay_connections
                .get(&side)
                .is_some_and(|peer| peer.same_channel(&self.frame_sender))
            {
                relay_connections.remove(&side);
            }
        }
    }
}
