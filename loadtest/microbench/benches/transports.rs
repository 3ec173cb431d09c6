//! Compares the server's CPU time for a message over WebSockets and over `POST /v1/frames`, and
//! with traces.
//!
//! 100 conversations have two readers each. In a round, each conversation sends one batch of
//! messages with 128 bytes, and both readers receive them. All transports use JSON. The reported
//! time is the server's CPU time for a round.

use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use frontdesk_client::Transport;
use frontdesk_loadtest::resource_usage::process_tree_cpu_time;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ClientFrame, Cursor};
use frontdesk_tests::frames_client::{FramesClient, FramesReader};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_message};
use frontdesk_tests::trace_collector::TraceCollector;
use futures::future::join_all;
use tokio::runtime::Runtime;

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
        let address = server.listen_address();
        let token = server.request_visitor_token().await.token;
        let connect = || server.connect_with_token(Transport::WebSocketJson, &token);
        let mut first = connect().await;
        let state = first.start_conversation("Hello").await;
        let cursor =
            Cursor { conversation_id: state.conversation_id, seq: state.head_seq, event_at: None };
        if transport == MeasuredTransport::WebSocket {
            let mut second = connect().await;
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
        let id = &self.cursor.conversation_id;
        let last_seq = self.cursor.seq + batch_size;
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

fn measure_transports(criterion: &mut Criterion) {
    use MeasuredTransport::{HttpPoll, HttpStream, WebSocket};
    let runtime = Runtime::new().expect("cannot start the runtime");
    let mut group = criterion.benchmark_group("transports");
    let collector = runtime.block_on(async { TraceCollector::start() });
    let untraced = [WebSocket, HttpStream, HttpPoll].map(|transport| (transport, None));
    let traced = [0.01, 1.0].map(|ratio| (WebSocket, Some(ratio)));
    for (transport, trace_ratio) in untraced.into_iter().chain(traced) {
        // A new server, because waiting visitors are asked for their address after minutes.
        let mut options = ServerOptions::default().with_setting("log.level", "error");
        for (name, value) in trace_ratio.into_iter().flat_map(|r| collector.trace_settings(r)) {
            options = options.with_setting(&name, value);
        }

        let traces = trace_ratio.map(|r| format!(", trace ratio {r}")).unwrap_or_default();
        let server = runtime.block_on(options.start_server());
        let cpu_time =
            || process_tree_cpu_time(server.process().process_id()).expect("no CPU time");
        let starting =
            (0..CONVERSATION_COUNT).map(|_| MeasuredConversation::start(&server, transport));
        let mut conversations = runtime.block_on(join_all(starting));
        for size in BATCH_SIZES {
            let messages = u64::from(size) * CONVERSATION_COUNT as u64;
            group.sample_size(10).throughput(Throughput::Elements(messages));
            group.bench_function(format!("{transport:?}{traces}, batches of {size}"), |bencher| {
                bencher.iter_custom(|rounds| {
                    let before = cpu_time();
                    for _ in 0..rounds {
                        let batches =
                            conversations.iter_mut().map(|c| c.send_and_receive_batch(size));
                        runtime.block_on(join_all(batches));
                    }
                    cpu_time() - before
                });
            });
        }
    }
}

criterion_group!(benches, measure_transports);
criterion_main!(benches);
