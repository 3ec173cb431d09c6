//! Compares the server's CPU time for a message over WebSockets and over `POST /v1/frames`.
//!
//! `transport_cost [RUNS [ROUNDS]]` (3, 50): 100 conversations have two readers each. In a round,
//! each conversation sends one batch of messages with 128 bytes, and both readers receive them. All
//! transports use JSON, and take turns on a server. `FRONTDESK_TEST_BINARY` names an optimised
//! program; `make bench` sets it.

use frontdesk_client::Transport;
use frontdesk_loadtest::resource_usage::process_tree_cpu_time;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ClientFrame, Cursor};
use frontdesk_tests::frames_client::{FramesClient, FramesReader};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_message};
use futures::future::join_all;

const CONVERSATION_COUNT: usize = 100;
const BATCH_SIZES: [u32; 2] = [1, 4];
/// Far above the ids that a `TestConnection` chooses itself.
const FIRST_REQUEST_ID: u32 = 1_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MeasuredTransport {
    WebSocket,
    HttpStream,
    HttpPoll,
}

/// The sender and the two readers of a conversation.
enum ConversationClients {
    WebSocket(Box<[TestConnection; 2]>),
    Http { sender: FramesClient, readers: Vec<(FramesClient, Option<FramesReader>)> },
}

struct MeasuredConversation {
    cursor: Cursor,
    clients: ConversationClients,
}

impl MeasuredConversation {
    async fn start(server: &TestServer, transport: MeasuredTransport) -> Self {
        let (address, token) =
            (server.listen_address(), server.request_visitor_token().await.token);
        let connect =
            || TestConnection::connect_with_token(server, Transport::WebSocketJson, &token);
        let (mut first, _) = connect().await;
        let state = first.start_conversation("Hello").await;
        let cursor =
            Cursor { conversation_id: state.conversation_id, seq: state.head_seq, event_at: None };
        if transport == MeasuredTransport::WebSocket {
            let (mut second, _) = connect().await;
            second.subscribe_to_conversation(&cursor.conversation_id).await;
            return Self {
                cursor,
                clients: ConversationClients::WebSocket([first, second].into()),
            };
        }
        let mut readers = Vec::new();
        for _ in 0..2 {
            let mut client = FramesClient::connect(address, &token).await;
            let stream = match transport {
                MeasuredTransport::HttpStream => {
                    Some(client.open_stream(vec![cursor.clone()]).await)
                }
                _ => None,
            };
            readers.push((client, stream));
        }
        let sender = FramesClient::connect(address, &token).await;
        Self { cursor, clients: ConversationClients::Http { sender, readers } }
    }

    async fn send_and_receive_batch(&mut self, batch_size: u32) {
        let (id, last_seq) = (&self.cursor.conversation_id, self.cursor.seq + batch_size);
        let texts: Vec<_> = (self.cursor.seq..last_seq).map(|seq| format!("{seq:0>128}")).collect();
        let sends: Vec<_> = texts.iter().map(|text| Request::Send(new_message(id, text))).collect();
        match &mut self.clients {
            ConversationClients::WebSocket(connections) => {
                let ids = FIRST_REQUEST_ID + self.cursor.seq..FIRST_REQUEST_ID + last_seq;
                let frames =
                    ids.clone().zip(sends).map(|(id, r)| ClientFrame { id, request: Some(r) });
                connections[0].send_frames(frames.collect()).await;
                for id in ids {
                    connections[0].wait_for_reply(id).await.expect("the message was refused");
                }
                for connection in connections.iter_mut() {
                    for text in &texts {
                        connection.wait_for_message(text).await;
                    }
                }
            }
            ConversationClients::Http { sender, readers } => {
                let reading = readers.iter_mut().map(|(client, stream)| {
                    read_up_to(client, stream.as_mut(), self.cursor.clone(), last_seq)
                });
                tokio::join!(join_all(reading), sender.send_requests(sends));
            }
        }
        self.cursor.seq = last_seq;
    }
}

/// Reads the stream, or polls if there is none.
async fn read_up_to(
    client: &mut FramesClient,
    mut stream: Option<&mut FramesReader>,
    mut cursor: Cursor,
    last_seq: u32,
) {
    while cursor.seq < last_seq {
        let frames = match &mut stream {
            Some(stream) => vec![stream.next_frame().await.expect("the stream has ended")],
            None => client.open_poll(vec![cursor.clone()]).await.read_to_end().await,
        };
        for frame in frames {
            if let Frame::Event(push) = frame {
                cursor.seq = push.event.map_or(cursor.seq, |event| event.seq);
            }
        }
    }
}

/// Microseconds of the server's CPU time for each message.
async fn measure(
    server: &TestServer,
    transport: MeasuredTransport,
    batch_size: u32,
    rounds: u32,
) -> f64 {
    let starting = (0..CONVERSATION_COUNT).map(|_| MeasuredConversation::start(server, transport));
    let mut conversations = join_all(starting).await;
    let cpu_time = || process_tree_cpu_time(server.process().process_id()).expect("no CPU time");
    let before = cpu_time();
    for _ in 0..rounds {
        join_all(conversations.iter_mut().map(|c| c.send_and_receive_batch(batch_size))).await;
    }
    let messages = f64::from(rounds * batch_size) * CONVERSATION_COUNT as f64;
    (cpu_time() - before).as_secs_f64() * 1e6 / messages
}

#[tokio::main]
async fn main() {
    use MeasuredTransport::{HttpPoll, HttpStream, WebSocket};
    let arguments: Vec<u32> = std::env::args().skip(1).map_while(|a| a.parse().ok()).collect();
    let (runs, rounds) =
        (arguments.first().copied().unwrap_or(3), arguments.get(1).copied().unwrap_or(50));
    println!("server CPU per message, median of {runs} runs (multiple of WebSocket)");
    for batch_size in BATCH_SIZES {
        let mut costs = [WebSocket, HttpStream, HttpPoll].map(|transport| (transport, Vec::new()));
        for _ in 0..runs {
            // A new server, because waiting visitors are asked for their address after minutes.
            let options = ServerOptions::default().with_setting("log.level", "error");
            let server = options.start_server().await;
            for (transport, values) in &mut costs {
                values.push(measure(&server, *transport, batch_size, rounds).await);
            }
        }
        let [websocket, stream, poll] = costs.map(|(_, mut values)| {
            values.sort_by(f64::total_cmp);
            values[values.len() / 2]
        });
        println!(
            "  batches of {batch_size}: WebSocket {websocket:.0} µs, HTTP with streams {stream:.0} µs \
             ({:.1}), HTTP with polls {poll:.0} µs ({:.1})",
            stream / websocket,
            poll / websocket
        );
    }
}
