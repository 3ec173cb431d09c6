//! Tests which actions and actors are recorded, and actions that cannot be recorded.

use crate::testing::{GatewayFixture, TestClient, with_token};
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_fakes::test_supervisor_id;
use frontdesk_fakes::test_agent_id;
use frontdesk_proto::v1::conversation_service_client::ConversationServiceClient;
use frontdesk_proto::v1::{self, ErrorCode, client_frame::Request, server_frame::Frame};
use frontdesk_rpc::ApiError;

async fn start_conversation() -> (GatewayFixture, TestClient, String) {
    let fixture = GatewayFixture::start().await;
    let mut visitor = fixture.connect(fixture.new_visitor_token()).await;
    let id = visitor.start_conversation().await;
    (fixture, visitor, id)
}

fn subscribe_request(id: &str) -> Request {
    let cursor = Some(v1::Cursor { conversation_id: id.into(), seq: 0, event_at: None });
    Request::Subscribe(v1::Subscribe { cursor })
}

fn history_request(id: &str) -> Request {
    Request::GetHistory(v1::GetHistory { conversation_id: id.into(), ..v1::GetHistory::default() })
}

#[tokio::test]
async fn supervisor_access_is_recorded_once_per_connection() {
    let (fixture, _visitor, id) = start_conversation().await;
    let mut supervisor = fixture.connect(fixture.supervisor_token()).await;
    for request in
        [subscribe_request(&id), subscribe_request(&id), history_request(&id), history_request(&id)]
    {
        let answer = supervisor.send_and_wait(request).await;
        assert!(matches!(answer, Frame::Conversation(_) | Frame::History(_)), "{answer:?}");
    }
    let log = fixture.desk.audit_entries();
    let acts: Vec<_> = log.iter().map(|e| (e.action.clone(), e.subject.as_str())).collect();
    assert_eq!(acts, [(AuditAction::WATCH, &*id), (AuditAction::READ_CONVERSATION, &*id)]);
    let entry = &log[0];
    assert_eq!(
        (entry.author.id, entry.author.role),
        (test_supervisor_id(), UserRole::Administrator)
    );
    assert_eq!(&*entry.author.network_address, "127.0.0.1");
    assert_eq!(entry.details, r#"{"agent":null,"queue":"sales"}"#);

    // Another connection is recorded again, even if it resumes the first one.
    let resume = vec![v1::Cursor { conversation_id: id.clone(), seq: 0, event_at: None }];
    let (_reconnected, welcome) =
        fixture.send_hello(true, fixture.supervisor_token(), resume).await;
    assert_eq!(welcome.resumed_conversations.len(), 1);
    assert_eq!(fixture.desk.audit_entries().len(), 3);
}

#[tokio::test]
async fn agent_and_visitor_access_is_not_recorded() {
    let (fixture, mut visitor, id) = start_conversation().await;
    let mut agent = fixture.connect(fixture.agent_token()).await;
    fixture.sessions.offer_to_agent(id.parse().unwrap(), test_agent_id());
    for client in [&mut visitor, &mut agent] {
        let answer = client.send_and_wait(subscribe_request(&id)).await;
        assert!(matches!(answer, Frame::Conversation(_)), "{answer:?}");
        assert!(matches!(client.send_and_wait(history_request(&id)).await, Frame::History(_)));
    }
    assert_eq!(fixture.desk.audit_entries(), []);
}

#[tokio::test]
async fn supervisor_access_to_own_conversation_is_not_recorded() {
    let (fixture, _visitor, id) = start_conversation().await;
    fixture.sessions.offer_to_agent(id.parse().unwrap(), test_supervisor_id());
    let mut supervisor = fixture.connect(fixture.supervisor_token()).await;
    let answer = supervisor.send_and_wait(subscribe_request(&id)).await;
    assert!(matches!(answer, Frame::Conversation(_)), "{answer:?}");
    assert_eq!(fixture.desk.audit_entries(), []);
}

#[tokio::test]
async fn requests_fail_while_audit_log_is_unavailable() {
    let (fixture, _visitor, id) = start_conversation().await;
    let mut supervisor = fixture.connect(fixture.supervisor_token()).await;
    fixture.reject_call("record_audit_entry", ApiError::Internal("no log".into()));
    for request in [subscribe_request(&id), history_request(&id)] {
        assert_eq!(supervisor.rejection_of(request).await, ErrorCode::Unavailable);
    }
    assert_eq!(
        fixture.sessions.attached_gateway_count(id.parse().unwrap()),
        1,
        "only the visitor's gateway is attached"
    );
    let token = fixture.supervisor_token();
    let get_request = v1::GetConversationRequest { conversation_id: id.clone() };
    let mut client = ConversationServiceClient::new(fixture.connect_grpc().await);
    let rejected = client.get_conversation(with_token(&token, get_request)).await.unwrap_err();
    assert_eq!(rejected.code(), tonic::Code::Unavailable);

    fixture.calls.heal();
    let answer = supervisor.send_and_wait(subscribe_request(&id)).await;
    assert!(matches!(answer, Frame::Conversation(_)), "{answer:?}");
}
