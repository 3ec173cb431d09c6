//! Tests rules with short time limits: for long waiting times, missing replies and absent visitors
//! or agents.

use crate::server::conversations::wait_until_queued;
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{AlarmKind, ConversationPhase, Event, QueuedReason};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::message_texts;
use serde_json::json;
use std::time::Duration;

const ALARM_CONFIGURATION: &str = "
queues:
  - name: general
    answer_within: 1s
    wrap_up: 0s
    visitor_gone_after: 5s
  - name: sales
rules:
  - name: sorry
    on: late
    do: [{ priority: 10m }, notify, { message: { en: 'Sorry for the wait.', de: 'Gleich!' } }]
  - { name: move, on: late, after: 3s, when: { queue: [general] }, do: [{ queue: sales }] }
  - { name: slow, on: unanswered, after: 1s, do: [notify] }
agents:
  - { email: agent@demo.example, name: Alex, queues: [general] }
";

/// An absence may be detected some seconds late.
const ALARM_TIMEOUT: Duration = Duration::from_secs(40);

async fn start_server_with_alarms() -> TestServer {
    let server = TestServer::start().await;
    server.replace_document(ALARM_CONFIGURATION);
    server
}

fn is_alarm_event(event: &Event, kind: AlarmKind) -> bool {
    matches!(&event.body, Some(Body::AlarmRaised(raised)) if raised.kind() == kind)
}

#[tokio::test(flavor = "multi_thread")]
async fn long_wait_triggers_each_alarm_action_once() {
    let server = start_server_with_alarms().await;
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    visitor.set_timeout(ALARM_TIMEOUT);
    let id = visitor.start_conversation("Anybody?").await.conversation_id;
    visitor.wait_for_message("Sorry for the wait.").await;
    assert_eq!(wait_until_queued(&mut visitor, QueuedReason::Rule).await, "sales");
    let mut supervisor = server.connect_supervisor(Transport::WebSocketJson).await;
    supervisor.set_timeout(ALARM_TIMEOUT);
    let state = supervisor.subscribe_to_conversation(&id).await;
    assert_eq!((state.phase(), &*state.queue), (ConversationPhase::Waiting, "sales"));
    assert_eq!(state.flagged_by_rule, "sorry");
    let history = supervisor.read_history(&id).await;
    let events = || history.iter().filter_map(|push| push.event.as_ref());
    assert_eq!(events().filter(|e| is_alarm_event(e, AlarmKind::AnswerOverdue)).count(), 1);
    assert_eq!(events().filter(|e| is_alarm_event(e, AlarmKind::LongWait)).count(), 1);
    let is_priority_raised = |e: &&Event| match &e.body {
        Some(Body::PriorityChanged(change)) => change.extra_priority_minutes == 10,
        _ => false,
    };
    assert_eq!(events().filter(is_priority_raised).count(), 1);
    let visitor_history = visitor.read_history(&id).await;
    let is_internal =
        |e: &Event| matches!(e.body, Some(Body::AlarmRaised(_) | Body::PriorityChanged(_)));
    assert!(!visitor_history.iter().filter_map(|push| push.event.as_ref()).any(is_internal));
    assert_eq!(message_texts(&visitor_history), ["Anybody?", "Sorry for the wait."]);
}

#[tokio::test(flavor = "multi_thread")]
async fn conversation_of_absent_visitor_is_snoozed_until_a_return() {
    let server = start_server_with_alarms().await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    agent.set_timeout(ALARM_TIMEOUT);
    let (mut visitor, id, token) =
        server.start_chat_with_token(Transport::WebSocketJson, "One moment").await;
    agent.wait_for_offer_and_accept(&id).await;
    let is_unanswered_alarm = |e: &Event| is_alarm_event(e, AlarmKind::Unanswered);
    agent.wait_for_event("the alarm about the unanswered message", is_unanswered_alarm).await;
    agent.send_message(&id, "I am here.").await;

    // A later chat is snoozed for its visitor's absence. The first has been quiet for even longer.
    let (leaving_visitor, later_id) = server.start_chat(Transport::WebSocketJson, "Bye").await;
    agent.wait_for_offer_and_accept(&later_id).await;
    agent.send_message(&later_id, "Anything else?").await;
    drop(leaving_visitor);
    visitor.read_frames_until(agent.wait_for_event_type("snoozed")).await;
    let answer = server.run_ctl_call("GetConversation", json!({ "conversationId": id }));
    assert_eq!(answer["conversation"]["phase"], "CONVERSATION_PHASE_ASSIGNED");

    drop(visitor);
    agent.wait_for_event_type("snoozed").await;

    let mut returned_visitor = server.connect_with_token(Transport::Grpc, &token).await;
    assert_eq!(
        returned_visitor.subscribe_to_conversation(&id).await.phase(),
        ConversationPhase::Snoozed
    );
    returned_visitor.send_message(&id, "Where is my parcel?").await;
    let history_texts = message_texts(&returned_visitor.read_history(&id).await);
    assert!(history_texts.iter().any(|text| text == "I am here."), "{history_texts:?}");
    assert_eq!(agent.wait_for_offer_and_accept(&id).await.phase(), ConversationPhase::Assigned);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_rule_reaches_a_form_that_waits_already() {
    let server = TestServer::start().await;
    let customer = json!({ "email": "ada@customer.example" });
    let form =
        json!({ "kind": "FIRST_MESSAGE_KIND_FORM", "customer": customer, "text": "My parcel?" });
    let supervisor = server.supervisor().await;
    supervisor.call_json("CreateConversation", form).await;
    supervisor.wait_for_list(json!({}), 1).await;

    server.apply_document("rules: [{ name: slow, on: late, after: 1s, do: [{ tag: slow }] }]");

    supervisor.wait_for_list(json!({ "tags": ["slow"] }), 1).await;
}
