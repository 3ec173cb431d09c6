//! Tests conversations that take long: snoozing and waking, fields, priorities and targets.

use frontdesk_client::Transport;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{
    AgentStatus, ConversationState, CustomerState, ErrorCode, Event, QueuedReason,
    ResolveConversation, SetFields, SetPriority, SnoozeConversation, Target, WakeConversation,
    WakesOn,
};
use frontdesk_tests::ready_message::StaffAccount;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::TestConnection;
use serde_json::{Value, json};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const TICKET_CONFIGURATION: &str = "
priorities: [{ name: urgent, minutes: 240 }, { name: low, minutes: -60 }]
fields:
  - { name: order, kind: number, required: true }
queues:
  - name: general
    wrap_up: 0s
    reply_within: 1h
    resolve_within: 3d
agents:
  - { email: agent@demo.example, name: Alex, capacity: 1 }
";

/// Timers are read from the store every ten seconds. An absence may be detected some seconds late.
const TIMER_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) async fn start_server_with(document: &str) -> TestServer {
    let server = TestServer::start().await;
    server.replace_document(document);
    server
}

async fn connect(server: &TestServer, account: &StaffAccount) -> TestConnection {
    let mut staff = server.connect_staff(Transport::WebSocketJson, account).await;
    staff.set_timeout(TIMER_TIMEOUT);
    staff
}

async fn connect_online_agent(server: &TestServer) -> TestConnection {
    let mut agent = connect(server, &server.agent_account(0)).await;
    agent.set_status(AgentStatus::Online).await;
    agent
}

fn snooze_request(
    id: &str,
    wakes_on: WakesOn,
    until: Option<ProtoTimestamp>,
) -> SnoozeConversation {
    SnoozeConversation {
        conversation_id: id.into(),
        wakes_on: wakes_on.into(),
        until,
        ..Default::default()
    }
}

async fn find_only_listed(server: &TestServer, request: Value) -> ConversationState {
    server.supervisor().await.wait_for_list(request, 1).await.conversations.remove(0)
}

async fn read_bodies(reader: &mut TestConnection, id: &str) -> Vec<Body> {
    reader.read_history(id).await.into_iter().filter_map(|push| push.event?.body).collect()
}

fn is_queued_for(body: &Body, reason: QueuedReason) -> bool {
    matches!(body, Body::Queued(queued) | Body::MovedToInbox(queued) if queued.reason() == reason)
}

#[tokio::test(flavor = "multi_thread")]
async fn snoozed_chat_frees_its_slot_and_returns_with_the_visitors_answer() {
    let server = start_server_with(TICKET_CONFIGURATION).await;
    let mut agent = connect_online_agent(&server).await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketProtobuf, "Hello").await;
    let reference = agent.wait_for_offer_and_accept(&id).await.reference;
    let (mut next_visitor, next_id) =
        server.start_chat(Transport::WebSocketProtobuf, "Hello").await;

    agent.send_message(&id, "Which order is it?").await;
    let snooze = snooze_request(&id, WakesOn::Reply, None);
    assert_eq!(visitor.request_rejection(snooze.clone()).await, ErrorCode::PermissionDenied);
    agent.request_or_panic(snooze).await;
    agent.wait_for_offer_and_accept(&next_id).await;
    visitor.wait_for_event_type("snoozed").await;
    let snoozed = find_only_listed(&server, json!({ "state": "LISTED_STATE_SNOOZED" })).await;
    assert_eq!(
        (&snoozed.reference, snoozed.customer_state()),
        (&reference, CustomerState::YourTurn)
    );
    assert_eq!(snoozed.due_times, [], "the targets stand still");
    next_visitor.resolve_conversation(&next_id).await;

    visitor.send_message(&id, "It is 4711.").await;
    let woken = agent.wait_for_offer_and_accept(&id).await;
    let targets: Vec<_> = woken.due_times.iter().map(|due| due.target()).collect();
    assert_eq!(targets, [Target::Reply, Target::Resolve]);
    let running = json!({ "sla": "SLA_STATE_RUNNING", "order": "LIST_ORDER_DUE" });
    find_only_listed(&server, running).await;

    agent.request_or_panic(snooze_request(&id, WakesOn::Reply, None)).await;
    agent.request_or_panic(WakeConversation { conversation_id: id.clone() }).await;
    let bodies = read_bodies(&mut visitor, &id).await;
    for reason in [QueuedReason::VisitorReplied, QueuedReason::WokenByStaff] {
        assert!(bodies.iter().any(|body| is_queued_for(body, reason)), "{bodies:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn wake_time_survives_a_kill_of_the_server() {
    let mut server = TestServer::start().await;
    let mut agent = connect_online_agent(&server).await;
    let (_visitor, id) = server.start_chat(Transport::WebSocketProtobuf, "Hello").await;
    agent.wait_for_offer_and_accept(&id).await;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    let until = ProtoTimestamp { seconds: now.as_secs().cast_signed() + 6, nanos: 0 };
    agent.request_or_panic(snooze_request(&id, WakesOn::Time, Some(until))).await;
    server.kill_and_restart().await;

    let mut agent = connect_online_agent(&server).await;
    agent.subscribe_to_conversation(&id).await;
    let is_woken = |event: &Event| {
        event.body.as_ref().is_some_and(|body| is_queued_for(body, QueuedReason::WakeTime))
    };
    let woken = agent.wait_for_event("the chat has woken", is_woken).await.event.unwrap();
    assert!(woken.at.unwrap().seconds >= until.seconds, "{woken:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn assignee_fills_in_the_required_field_before_resolving_a_snoozed_chat() {
    let server = start_server_with(TICKET_CONFIGURATION).await;
    let token = server.sign_in(&server.agent_account(0)).await.token;
    let (mut agent, welcome) = server.connect_and_resume(Transport::Grpc, &token, Vec::new()).await;
    assert_eq!((&*welcome.priorities[0].name, &*welcome.fields[0].name), ("urgent", "order"));
    agent.set_status(AgentStatus::Online).await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketProtobuf, "Hello").await;
    agent.wait_for_offer_and_accept(&id).await;
    agent.request_or_panic(snooze_request(&id, WakesOn::Reply, None)).await;

    let priority = |minutes| SetPriority {
        conversation_id: id.clone(),
        extra_priority_minutes: minutes,
        seen_seq: 0,
    };
    assert_eq!(agent.request_rejection(priority(241)).await, ErrorCode::PermissionDenied);
    agent.request_or_panic(priority(240)).await;
    let resolve = ResolveConversation { conversation_id: id.clone(), ..Default::default() };
    assert_eq!(agent.request_rejection(resolve).await, ErrorCode::FailedPrecondition);
    let order = |value: &str| SetFields {
        conversation_id: id.clone(),
        values: [("order".to_owned(), value.to_owned())].into(),
        seen_seq: 0,
    };
    assert_eq!(agent.request_rejection(order("soon")).await, ErrorCode::InvalidArgument);
    agent.request_or_panic(order("4711")).await;
    agent.resolve_conversation(&id).await;

    let resolved = agent.subscribe_to_conversation(&id).await;
    assert_eq!((&*resolved.fields["order"], resolved.extra_priority_minutes), ("4711", 240));
    let public = visitor.subscribe_to_conversation(&id).await;
    assert_eq!(public.customer_state(), CustomerState::Resolved);
    assert!(public.fields.is_empty() && public.reference == resolved.reference, "{public:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn missed_target_escalates_once() {
    let server = start_server_with(
        "
priorities: [{ name: urgent, minutes: 240 }]
queues: [{ name: general, answer_within: 1s, resolve_within: 3d }]
rules: [{ name: escalate, on: due, when: { target: [answer] }, do: [{ priority: urgent }] }]
",
    )
    .await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketProtobuf, "Hello").await;
    let mut supervisor = connect(&server, &server.supervisor_account()).await;
    supervisor.subscribe_to_conversation(&id).await;
    let is_escalated = |event: &Event| matches!(event.body, Some(Body::PriorityChanged(_)));
    supervisor.wait_for_event("the rule raises the priority", is_escalated).await;
    visitor.send_message(&id, "Anybody?").await;

    let due = find_only_listed(&server, json!({ "sla": "SLA_STATE_MISSED" })).await;
    assert_eq!((due.due_times[0].target(), due.extra_priority_minutes), (Target::Answer, 240));
    let bodies = read_bodies(&mut supervisor, &id).await;
    assert_eq!(bodies.iter().filter(|body| matches!(body, Body::TargetMissed(_))).count(), 1);
    assert_eq!(visitor.subscribe_to_conversation(&id).await.due_times, []);
}
