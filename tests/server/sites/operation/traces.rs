//! Tests traces with a collector. A trace shows a message from the sender's frame to the
//! recipient's socket. Refused requests are always traced, and the number of traces that clients
//! can request is limited.

use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{Attachment, ClientBatch, ClientFrame, Hello, SendMessage, ServerBatch};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{new_message, new_uuid};
use frontdesk_tests::trace_collector::{
    MESSAGE_SPAN_NAMES, ReceivedSpan, TraceCollector, find_message_trace,
    find_offer_in_trace_of_start,
};
use futures::{SinkExt as _, StreamExt as _};
use http::{HeaderName, HeaderValue};
use opentelemetry_proto::tonic::trace::v1::status::StatusCode;
use prost::Message as _;
use tokio::net::TcpStream;
use tokio_websockets::{ClientBuilder, MaybeTlsStream, Message, WebSocketStream};

async fn start_traced_server(collector: &TraceCollector, ratio: f64) -> TestServer {
    let headers = "authorization=Bearer%20collector-secret";
    let mut options =
        ServerOptions::default().with_env_variable("OTEL_EXPORTER_OTLP_HEADERS", headers);
    for (name, value) in collector.trace_settings(ratio) {
        options = options.with_setting(&name, value);
    }
    options.start_server().await
}

#[tokio::test(flavor = "multi_thread")]
async fn trace_follows_a_message_from_sender_to_recipient() {
    let collector = TraceCollector::start();
    let mut server = start_traced_server(&collector, 1.0).await;
    let transport = Transport::WebSocketProtobuf;
    let token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(transport, &token).await;
    let mut agent = server.connect_online_agent(transport, 0).await;
    let id = visitor.start_conversation("Hello").await.conversation_id;
    agent.wait_for_offer_and_accept(&id).await;
    agent.send_message(&id, "a traced word").await;
    visitor.wait_for_message("a traced word").await;
    // This is the only message with a file and the visitor's only message.
    let file = server.caller(&token).upload_file(&id, "a.txt", b"a").await;
    let file: Attachment = file.expect_ok().parse_json_body();
    visitor
        .request_or_panic(SendMessage {
            attachment_ids: vec![file.id],
            ..new_message(&id, "my file")
        })
        .await;
    agent.wait_for_message("my file").await;

    let output = server.process().output_lines().concat();
    assert!(!output.contains("collector-secret"), "{output}");

    // Waiting spans are sent when the server stops, and none is lost.
    drop((visitor, agent));
    assert!(server.terminate().success());
    let spans = collector.received_spans();
    let find_trace = |reader| {
        find_message_trace(&spans, reader)
            .unwrap_or_else(|| panic!("there is no complete trace to the {reader} in {spans:#?}"))
    };
    for trace in [find_trace("visitor"), find_trace("agent")] {
        for (parent, child) in trace.iter().zip(&trace[1..]) {
            let parent_started = parent.span.start_time_unix_nano;
            let child_started = child.span.start_time_unix_nano;
            assert!(
                parent_started <= child_started,
                "the span {} began before its parent {}",
                child.span.name,
                parent.span.name
            );
        }
        assert_eq!(
            trace[2].span_attribute("frontdesk.conversation.id").as_deref(),
            Some(id.as_str())
        );

        let mut journal_groups =
            spans.iter().filter(|received| received.span.name == "journal.group_commit");
        assert!(
            journal_groups.any(|group| group.is_child_of(&trace[3])),
            "the trace lacks the span of the commit"
        );
    }
    let routes: Vec<_> =
        spans.iter().filter_map(|received| received.span_attribute("http.route")).collect();
    assert!(routes.iter().any(|route| route == "/v1/conversations/{id}/attachments"), "{routes:?}");
    let spans_text = format!("{spans:?}");
    for word in ["a traced word", "my file", "a.txt", &token] {
        assert!(!spans_text.contains(word), "a span contains personal data: {word}");
    }

    // Each role is a service of its own, although all share this process.
    let offer = find_offer_in_trace_of_start(&spans).unwrap_or_else(|| panic!("{spans:#?}"));
    assert_eq!(offer.process_attribute("service.instance.id").as_deref(), Some("dev"));
    assert_eq!(offer.authorization.as_deref(), Some("Bearer collector-secret"));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_rejected_requests_are_traced_without_sampling() {
    let collector = TraceCollector::start();
    let mut server = start_traced_server(&collector, 0.0).await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    visitor.send_message(&id, "not recorded").await;
    // Client errors are not marked as errors of the server.
    let missing = server.http_client().get("/v1/attachments/none").await;
    assert!(missing.status.is_client_error(), "{missing:?}");

    visitor.request_rejection(new_message(&new_uuid(), "to nobody")).await;
    let select_spans = |spans: &[_]| (!spans.is_empty()).then(|| spans.to_vec());
    let rejected_spans =
        collector.wait_for_spans("the span of the refused request", select_spans).await;
    drop(visitor);
    assert!(server.terminate().success());
    assert_eq!(rejected_spans, collector.received_spans(), "no other request may be traced");

    let [rejected_span] = &rejected_spans[..] else {
        panic!("expected one span, got {rejected_spans:#?}")
    };
    assert_eq!(rejected_span.span.name, MESSAGE_SPAN_NAMES[0]);
    let status = rejected_span.span.status.clone().unwrap_or_default();
    assert_eq!((status.code(), status.message.as_str()), (StatusCode::Error, "not_found"));
}

/// A connection that sends a trace context.
struct TracedWebSocket(WebSocketStream<MaybeTlsStream<TcpStream>>);

impl TracedWebSocket {
    async fn connect(server: &TestServer, token: &str, traceparent: &str) -> Self {
        let uri = format!("ws://{}/v1/ws", server.listen_address()).parse().expect("invalid URL");
        let mut builder = ClientBuilder::from_uri(uri);
        for (name, value) in
            [("sec-websocket-protocol", "frontdesk.v1.proto"), ("traceparent", traceparent)]
        {
            let value = HeaderValue::from_str(value).expect("invalid header value");
            builder = builder.add_header(HeaderName::from_static(name), value).expect(name);
        }
        let (socket, _) = builder.connect().await.expect("the WebSocket handshake failed");
        let mut connection = Self(socket);
        let hello = Hello { token: token.to_owned(), ..Hello::default() };
        connection.send_requests_and_wait(vec![Request::Hello(hello)]).await;
        connection
    }

    /// Sends requests together and waits for all answers.
    async fn send_requests_and_wait(&mut self, requests: Vec<Request>) {
        let build_frame = |(id, request)| ClientFrame { id, request: Some(request) };
        let frames: Vec<_> = (1..).zip(requests).map(build_frame).collect();
        let mut unanswered = frames.len();
        let batch = ClientBatch { frames }.encode_to_vec();
        self.0.send(Message::binary(batch)).await.expect("the server does not accept data");
        while unanswered > 0 {
            let received = with_step_timeout("the answers to all requests", self.0.next())
                .await
                .expect("the connection ended");
            let received = received.expect("the connection ended").into_payload();
            let received =
                ServerBatch::decode(&received[..]).expect("cannot decode the ServerBatch");
            unanswered -= received.frames.iter().filter(|frame| frame.id != 0).count();
        }
    }
}

/// Number of frames that should have been traced but were not.
async fn count_untraced_frames(server: &TestServer) -> usize {
    let series = r#"frontdesk_traces_dropped_spans_total{reason="too_many_incoming"} "#;
    let page = server.operator_http_client().get("/metrics").await.expect_ok().body_text();
    let value = page.lines().find_map(|line| line.strip_prefix(series));
    value.expect("the metrics page lacks the series").parse().expect("the metric is not a number")
}

#[tokio::test(flavor = "multi_thread")]
async fn traces_requested_by_clients_are_limited() {
    const BATCH_SIZE: usize = 50;
    let collector = TraceCollector::start();
    let mut server = start_traced_server(&collector, 0.0).await;
    let (visitor, id, token) =
        server.start_chat_with_token(Transport::WebSocketProtobuf, "Hello").await;
    drop(visitor);
    let traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    let mut traced_connection = TracedWebSocket::connect(&server, &token, traceparent).await;
    let new_send_request = || Request::Send(new_message(&id, "recorded?"));
    traced_connection.send_requests_and_wait(vec![new_send_request()]).await;
    assert_eq!(count_untraced_frames(&server).await, 0, "a single request must be traced");

    let mut sent_count = 1;
    // Repeats until there are too many in one second, which may take a while on a slow machine.
    while count_untraced_frames(&server).await == 0 {
        traced_connection
            .send_requests_and_wait((0..BATCH_SIZE).map(|_| new_send_request()).collect())
            .await;
        sent_count += BATCH_SIZE;
        assert!(sent_count < 20_000, "the limit for requested traces has no effect");
    }

    let untraced_count = count_untraced_frames(&server).await;
    drop(traced_connection);
    assert!(server.terminate().success());

    let is_client_trace = |received: &&ReceivedSpan| {
        let hex = |bytes: &[u8]| bytes.iter().map(|b| format!("{b:02x}")).collect::<String>();
        let trace = hex(&received.span.trace_id);
        let parent = hex(&received.span.parent_span_id);
        received.span.name == MESSAGE_SPAN_NAMES[0]
            && traceparent == format!("00-{trace}-{parent}-01")
    };

    let spans = collector.received_spans();
    let frame_count = spans.iter().filter(is_client_trace).count();
    assert_eq!(
        frame_count,
        sent_count - untraced_count,
        "each frame must be traced or counted as untraced"
    );
    let forward_count =
        spans.iter().filter(|received| received.span.name == MESSAGE_SPAN_NAMES[1]).count();
    assert_eq!(forward_count, frame_count, "each traced frame must have the span of its command");
}
