//! Tests conversations over `POST /v1/frames`, without any WebSocket.

use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AcceptOffer, AgentStatus, Cursor, SetStatus, StartConversation};
use frontdesk_tests::frames_client::{FramesClient, FramesReader};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::{message_text, new_message, new_uuid};

fn cursor_at(conversation_id: &str, seq: u32) -> Vec<Cursor> {
    vec![Cursor { conversation_id: conversation_id.into(), seq, event_at: None }]
}

fn is_message(frame: &Frame, text: &str) -> bool {
    matches!(frame, Frame::Event(push) if push.event.as_ref().and_then(message_text) == Some(text))
}

async fn start_conversation(visitor: &mut FramesClient) -> String {
    let id = new_uuid();
    let start = StartConversation { conversation_id: id.clone(), ..Default::default() };
    let frames = visitor.send_requests(vec![Request::Start(start)]).await;
    assert!(frames.iter().any(|frame| matches!(frame, Frame::Conversation(_))), "{frames:?}");
    id
}

async fn read_until(stream: &mut FramesReader, is_wanted: impl Fn(&Frame) -> bool) {
    while !is_wanted(&stream.next_frame().await.expect("the stream has ended")) {}
}

/// Polls until a frame matches.
async fn poll_until<T>(
    client: &mut FramesClient,
    cursors: Vec<Cursor>,
    select: impl Fn(Frame) -> Option<T>,
) -> T {
    for _ in 0..20 {
        let frames = client.open_poll(cursors.clone()).await.read_to_end().await;
        if let Some(found) = frames.into_iter().find_map(&select) {
            return found;
        }
    }
    panic!("twenty polls did not bring the frame");
}

#[tokio::test(flavor = "multi_thread")]
async fn streaming_visitor_chats_with_polling_agent() {
    let server = TestServer::start().await;
    let address = server.listen_address();
    let token = server.request_visitor_token().await.token;
    let mut visitor = FramesClient::connect(address, &token).await;
    let id = start_conversation(&mut visitor).await;
    let mut listener = FramesClient::connect(address, &token).await;
    let mut stream = listener.open_stream(cursor_at(&id, 0)).await;
    assert_eq!(stream.headers["content-type"], "text/event-stream");
    assert_eq!(stream.headers["x-accel-buffering"], "no");

    let token = server.sign_in(&server.agent_account(0)).await.token;
    let mut agent = FramesClient::connect(address, &token).await;
    let online = SetStatus { status: AgentStatus::Online.into(), reason: String::new() };
    let requests = vec![Request::SetStatus(online)];
    agent.post_frames("?wait=25", "*/*", Vec::new(), requests).await.read_to_end().await;
    let offer = poll_until(&mut agent, Vec::new(), |frame| match frame {
        Frame::Offer(offer) => Some(offer),
        _ => None,
    });
    let accept = AcceptOffer { conversation_id: id.clone(), offer_id: offer.await.offer_id };
    agent.send_requests(vec![Request::AcceptOffer(accept)]).await;
    let texts = ["Hello", "How can I help?"];
    let replies =
        agent.send_requests(texts.map(|t| Request::Send(new_message(&id, t))).into()).await;
    let [Frame::Sent(first), Frame::Sent(second)] = &replies[..] else { panic!("{replies:?}") };
    for text in texts {
        read_until(&mut stream, |frame| is_message(frame, text)).await;
    }

    visitor.send_requests(vec![Request::Send(new_message(&id, "My parcel"))]).await;
    let cursors = cursor_at(&id, first.seq.max(second.seq));
    poll_until(&mut agent, cursors, |frame| is_message(&frame, "My parcel").then_some(())).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopping_server_ends_a_stream_and_a_repeated_message_is_stored_once() {
    let mut server = TestServer::start().await;
    let token = server.request_visitor_token().await.token;
    let mut visitor = FramesClient::connect(server.listen_address(), &token).await;
    let id = start_conversation(&mut visitor).await;
    let message = vec![Request::Send(new_message(&id, "once"))];
    visitor.send_requests(message.clone()).await;
    let mut stream = visitor.open_stream(cursor_at(&id, 0)).await;
    assert!(server.terminate().success());
    read_until(&mut stream, |frame| matches!(frame, Frame::ConnectionClosing(c) if c.code == 4000))
        .await;

    server.start_again().await;
    let mut visitor = FramesClient::connect(server.listen_address(), &token).await;
    let replies = visitor.send_requests(message).await;
    assert!(matches!(&replies[..], [Frame::Sent(sent)] if sent.duplicate), "{replies:?}");
}
