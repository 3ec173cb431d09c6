//! Tests of the gRPC transport with a tonic client.

use crate::testing::{GatewayFixture, agent_sign_in_request, hello_request, with_token};
use frontdesk_desk_fakes::SITE_KEY;
use frontdesk_proto::v1::auth_service_client::AuthServiceClient;
use frontdesk_proto::v1::chat_service_client::ChatServiceClient;
use frontdesk_proto::v1::client_frame::Request as Ask;
use frontdesk_proto::v1::conversation_service_client::ConversationServiceClient;
use frontdesk_proto::v1::{self, server_frame::Frame};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Streaming};

fn client_batch(requests: Vec<Ask>) -> v1::ClientBatch {
    let frame = |(i, r)| v1::ClientFrame { id: i as u32 + 1, request: Some(r) };
    v1::ClientBatch { frames: requests.into_iter().enumerate().map(frame).collect() }
}

async fn open_chat_stream(
    fixture: &GatewayFixture,
) -> (mpsc::Sender<v1::ClientBatch>, Streaming<v1::ServerBatch>) {
    let (out, requests) = mpsc::channel(4);
    let mut client = ChatServiceClient::new(fixture.connect_grpc().await);
    let stream = client.chat(ReceiverStream::new(requests)).await.unwrap().into_inner();
    (out, stream)
}

async fn remaining_frames(stream: &mut Streaming<v1::ServerBatch>) -> Vec<Frame> {
    let mut frames = Vec::new();
    while let Ok(Some(batch)) = stream.message().await {
        frames.extend(batch.frames.into_iter().filter_map(|f| f.frame));
    }
    frames
}

#[tokio::test]
async fn half_closed_client_receives_all_answers() {
    let fixture = GatewayFixture::start().await;
    let mut auth = AuthServiceClient::new(fixture.connect_grpc().await);
    let request = v1::IssueVisitorTokenRequest { site_key: SITE_KEY.into(), ..Default::default() };
    let token = auth.issue_visitor_token(request).await.unwrap().into_inner().token;
    let (out, mut stream) = open_chat_stream(&fixture).await;
    let start = Ask::Start(v1::StartConversation::default());
    out.send(client_batch(vec![hello_request(token), start])).await.unwrap();
    drop(out);
    let frames = remaining_frames(&mut stream).await;
    assert!(matches!(frames[0], Frame::Welcome(_)));
    assert!(frames.iter().any(|f| matches!(f, Frame::Conversation(_))));
    let events = frames.iter().filter(|f| matches!(f, Frame::Event(_))).count();
    assert_eq!(events, 2, "started and queued");
}

#[tokio::test]
async fn only_supervisors_may_follow_any_conversation() {
    let fixture = GatewayFixture::start().await;
    let mut visitor = fixture.connect(fixture.new_visitor_token()).await;
    let id = visitor.start_conversation().await;
    let mut admin = ConversationServiceClient::new(fixture.connect_grpc().await);
    let request =
        v1::FollowConversationRequest { conversation_id: id.clone(), seq: 0, event_at: None };
    let follow_request = |token: &str| with_token(token, request.clone());
    let rejected =
        admin.follow_conversation(follow_request(&fixture.agent_token())).await.unwrap_err();
    assert_eq!(rejected.code(), Code::PermissionDenied);
    let rejected = admin.follow_conversation(follow_request("garbage")).await.unwrap_err();
    assert_eq!(rejected.code(), Code::Unauthenticated);

    let following = admin.follow_conversation(follow_request(&fixture.supervisor_token()));
    let mut events = following.await.unwrap().into_inner();
    let resolve =
        Ask::Resolve(v1::ResolveConversation { conversation_id: id.clone(), seen_seq: 0 });
    visitor.send_and_wait(resolve).await;
    for seq in 1..=3 {
        let push = events.message().await.unwrap().unwrap();
        assert_eq!((push.event.unwrap().seq, push.previous_seq), (seq, seq - 1));
    }
}

#[tokio::test]
async fn agent_signs_in_over_grpc() {
    let fixture = GatewayFixture::start().await;
    let mut auth = AuthServiceClient::new(fixture.connect_grpc().await);
    let mut request = agent_sign_in_request();
    assert_eq!(auth.sign_in(request.clone()).await.unwrap().into_inner().site, "demo");
    request.password = "wrong".into();
    let rejected = auth.sign_in(request).await.unwrap_err();
    assert_eq!(rejected.code(), Code::Unauthenticated);
}
