//! Tests of uploads that are slow, too many, or interrupted.

use crate::admission::peer_address::PeerAddress;
use crate::testing::{Fault, GatewayFixture, test_principal, text_message};
use axum::body::Body;
use axum::http::{Request, StatusCode, request};
use bytes::Bytes;
use frontdesk_conversation::Command;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_desk_core::sites::configuration::AttachmentState;
use frontdesk_proto::v1::{self, client_frame, server_frame::Frame};
use futures::{StreamExt as _, stream};
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::codegen::Service as _;
use uuid::Uuid;

const SECOND: Duration = Duration::from_secs(1);

struct UploadingVisitor<'a> {
    fixture: &'a GatewayFixture,
    principal: Principal,
    conversation: ConversationId,
}

impl<'a> UploadingVisitor<'a> {
    fn start_chat(fixture: &'a GatewayFixture) -> Self {
        let principal = test_principal(UserRole::Visitor, Uuid::now_v7());
        Self { fixture, conversation: fixture.sessions.start_conversation(&principal), principal }
    }

    fn message(&self, id: &str, text: &str, attachment_ids: Vec<String>) -> client_frame::Request {
        let message = text_message(self.conversation, id, text);
        client_frame::Request::Send(v1::SendMessage { attachment_ids, ..message })
    }

    /// Sends one chunk each second, without declaring the size.
    async fn upload(&self, chunk_count: usize, chunk_bytes: usize) -> StatusCode {
        let chunks = stream::iter(0..chunk_count).then(move |_| async move {
            sleep(SECOND).await;
            Ok::<_, std::io::Error>(Bytes::from(vec![b'x'; chunk_bytes]))
        });
        self.send_upload(Request::builder(), Body::from_stream(chunks)).await
    }

    async fn send_upload(&self, request: request::Builder, body: Body) -> StatusCode {
        let token = self.fixture.token_for(UserRole::Visitor, self.principal.id);
        let request = request
            .method("POST")
            .uri(format!("/v1/conversations/{}/attachments", self.conversation))
            .header("authorization", format!("Bearer {token}"))
            .extension(PeerAddress::default())
            .body(body);
        let mut router = self.fixture.http_router();
        router.call(request.unwrap()).await.unwrap().status()
    }
}

/// The states of all records, and the number of files that have bytes.
fn stored_files(fixture: &GatewayFixture) -> (Vec<AttachmentState>, usize) {
    let states = fixture.desk.attachments.lock().values().map(|r| r.state).collect();
    (states, fixture.blobs.0.lock().unwrap().len())
}

#[tokio::test(start_paused = true)]
async fn trickle_ends_and_slow_upload_finishes() {
    let fixture = GatewayFixture::start().await;
    let visitor = UploadingVisitor::start_chat(&fixture);
    assert_eq!(visitor.upload(100, 1).await, StatusCode::REQUEST_TIMEOUT);
    assert_eq!(stored_files(&fixture), (vec![AttachmentState::Pending], 0));
    assert_eq!(visitor.upload(300, 1_000).await, StatusCode::CREATED);
    assert_eq!(visitor.upload(90, 100_000).await, StatusCode::CREATED);
}

#[tokio::test(start_paused = true)]
async fn one_visitor_cannot_take_all_upload_places() {
    let fixture = GatewayFixture::start().await;
    let greedy = UploadingVisitor::start_chat(&fixture);
    let other = UploadingVisitor::start_chat(&fixture);
    let greedy_uploads = futures::future::join_all((0..16).map(|_| greedy.upload(20, 1)));
    let other_upload = async {
        sleep(SECOND).await;
        other.upload(1, 1).await
    };
    let (greedy_statuses, other_status) = tokio::join!(greedy_uploads, other_upload);
    let rejected = greedy_statuses.iter().filter(|s| **s == StatusCode::TOO_MANY_REQUESTS);
    assert_eq!((rejected.count(), other_status), (12, StatusCode::CREATED));
}

#[tokio::test(start_paused = true)]
async fn uploaded_bytes_are_limited_per_person() {
    let fixture = GatewayFixture::start_with_limit("person_upload_bytes_per_hour", 1_000_000).await;
    let visitor = UploadingVisitor::start_chat(&fixture);
    assert_eq!(visitor.upload(6, 100_000).await, StatusCode::CREATED);
    assert_eq!(visitor.upload(6, 100_000).await, StatusCode::TOO_MANY_REQUESTS);
    assert_eq!(stored_files(&fixture).1, 1);
    let other = UploadingVisitor::start_chat(&fixture);
    assert_eq!(other.upload(6, 100_000).await, StatusCode::CREATED);
}

#[tokio::test(start_paused = true)]
async fn declared_bytes_that_never_arrive_use_no_budget() {
    let fixture = GatewayFixture::start_with_limit("site_upload_bytes_per_hour", 1_000_000).await;
    let visitor = UploadingVisitor::start_chat(&fixture);
    let request = Request::builder().header("content-length", 900_000);
    assert_eq!(visitor.send_upload(request, Body::empty()).await, StatusCode::REQUEST_TIMEOUT);
    assert_eq!(visitor.upload(6, 100_000).await, StatusCode::CREATED);
}

#[tokio::test(start_paused = true)]
async fn upload_of_dropped_request_has_a_record_from_its_start() {
    let fixture = GatewayFixture::start().await;
    let visitor = UploadingVisitor::start_chat(&fixture);
    assert!(timeout(2 * SECOND, visitor.upload(5, 1)).await.is_err());
    assert_eq!(stored_files(&fixture), (vec![AttachmentState::Pending], 1));
    sleep(5 * SECOND).await;
    assert_eq!(stored_files(&fixture), (vec![AttachmentState::Uploaded], 1));
}

#[tokio::test(start_paused = true)]
async fn upload_is_removed_when_its_chat_ends_meanwhile() {
    let fixture = GatewayFixture::start().await;
    let visitor = UploadingVisitor::start_chat(&fixture);
    let resolving = async {
        sleep(2 * SECOND).await;
        let origin = Origin::Client(visitor.principal.clone());
        fixture.sessions.apply_command(visitor.conversation, &origin, &Command::RESOLVE).unwrap();
    };
    assert_eq!(tokio::join!(visitor.upload(5, 1), resolving).0, StatusCode::CONFLICT);
    assert_eq!(stored_files(&fixture), (vec![AttachmentState::Pending], 0));
}

#[tokio::test(start_paused = true)]
async fn unanswered_desk_leaves_no_record_without_bytes() {
    let fixture = GatewayFixture::start().await;
    fixture.calls.inject("advance_attachment_record", Fault::LoseAnswer);
    let status = UploadingVisitor::start_chat(&fixture).upload(1, 1).await;
    assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(stored_files(&fixture), (vec![], 0));
}

#[tokio::test(start_paused = true)]
async fn message_marks_only_complete_files_as_sent() {
    let fixture = GatewayFixture::start().await;
    let visitor = UploadingVisitor::start_chat(&fixture);
    visitor.upload(100, 1).await;
    visitor.upload(1, 1).await;
    tokio::time::resume();

    let token = fixture.token_for(UserRole::Visitor, visitor.principal.id);
    let mut client = fixture.connect_with_json(token).await;
    let files = fixture.desk.attachments.lock().clone();
    for file in files.values() {
        let message = visitor.message(&file.id.to_string(), "", vec![file.id.to_string()]);
        let answer = client.send_and_wait(message).await;
        assert_eq!(matches!(answer, Frame::Sent(_)), file.state.is_available(), "{answer:?}");
    }
    let (states, _) = stored_files(&fixture);
    assert!(states.contains(&AttachmentState::Sent) && states.contains(&AttachmentState::Pending));
}

#[tokio::test(start_paused = true)]
async fn rejected_message_leaves_only_unsent_files_to_the_sweep() {
    let fixture = GatewayFixture::start().await;
    let visitor = UploadingVisitor::start_chat(&fixture);
    visitor.upload(1, 1).await;
    tokio::time::resume();
    let token = fixture.token_for(UserRole::Visitor, visitor.principal.id);
    let mut client = fixture.connect_with_json(token).await;
    let file = fixture.desk.attachments.lock().keys().next().unwrap().to_string();
    let too_long = "x".repeat(frontdesk_conversation::MAX_TEXT_BYTES + 1);
    for (client_msg_id, text, second_file, expected) in [
        ("a", too_long.as_str(), None, AttachmentState::Uploaded),
        ("", "", None, AttachmentState::Uploaded),
        ("b", "", Some(Uuid::now_v7().to_string()), AttachmentState::Uploaded),
        ("c", "", None, AttachmentState::Sent),
        ("d", too_long.as_str(), None, AttachmentState::Sent),
    ] {
        let files = [file.clone()].into_iter().chain(second_file).collect();
        let message = visitor.message(client_msg_id, text, files);
        client.send_and_wait(message).await;
        assert_eq!(stored_files(&fixture).0, [expected], "message {client_msg_id:?}");
    }

    // A message must not rely on the mark of another, whose refusal would remove it.
    fixture.desk.attachments.lock().values_mut().for_each(|r| r.state = AttachmentState::Sending);
    fixture.calls.inject("advance_attachment_record", Fault::Unavailable);
    let second = visitor.message("e", "", vec![file]);
    assert_eq!(client.rejection_of(second).await, v1::ErrorCode::Unavailable);
}
