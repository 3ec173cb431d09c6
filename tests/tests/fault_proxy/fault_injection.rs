//! Tests how each fault changes a connection's batches.

use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AgentState, Assigned, Audience, ClientBatch, ClientFrame, Event, EventPush, Message, Offered,
    Participant, ParticipantKind, SendMessage, Sent, ServerBatch, ServerFrame, Welcome,
};
use frontdesk_tests::fault_proxy::{AppliedFault, FaultInjector, PlannedProxyFault, ProxyFault};
use std::sync::Arc;

fn participant(kind: ParticipantKind) -> Option<Participant> {
    Some(Participant { kind: kind.into(), ..Participant::default() })
}

fn message_push(seq: u32, previous_seq: u32, sender: ParticipantKind, text: &str) -> EventPush {
    let body = Message { text: text.to_owned(), ..Message::default() };
    event_push("c", seq, previous_seq, sender, Body::Message(body))
}

fn event_push(
    conversation: &str,
    seq: u32,
    previous_seq: u32,
    sender: ParticipantKind,
    body: Body,
) -> EventPush {
    let event = Event {
        conversation_id: conversation.to_owned(),
        seq,
        audience: Audience::Public.into(),
        by: participant(sender),
        body: Some(body),
        ..Event::default()
    };
    EventPush { event: Some(event), previous_seq }
}

fn event_frame(push: EventPush) -> ServerFrame {
    ServerFrame { id: 0, frame: Some(Frame::Event(push)) }
}

/// A connection of `participant_here` that has received Welcome, and the fault planned for it.
fn new_injector_and_fault(
    fault: ProxyFault,
    affected_sender: ParticipantKind,
    participant_here: ParticipantKind,
) -> (FaultInjector, Arc<PlannedProxyFault>) {
    let planned_fault = Arc::new(PlannedProxyFault::new(fault, affected_sender, 2));
    let mut injector = FaultInjector::new(planned_fault.clone());
    let welcome = Welcome { participant: participant(participant_here), ..Welcome::default() };
    let frames = vec![ServerFrame { id: 1, frame: Some(Frame::Welcome(Box::new(welcome))) }];
    injector.change_batch_to_client(ServerBatch { frames });
    (injector, planned_fault)
}

/// The resulting events as (conversation, seq, previous_seq, text).
fn pass_to_client(
    injector: &mut FaultInjector,
    pushes: Vec<EventPush>,
) -> Vec<(String, u32, u32, String)> {
    let frames = pushes.into_iter().map(event_frame).collect();
    let batch = injector.change_batch_to_client(ServerBatch { frames });
    let describe_frame = |frame: ServerFrame| {
        let Some(Frame::Event(push)) = frame.frame else { panic!("not an event: {frame:?}") };
        let event = push.event.expect("the push has no event");
        let text = match event.body {
            Some(Body::Message(message)) => message.text,
            Some(Body::Note(_)) => "a note".to_owned(),
            Some(Body::Offered(_)) => "an offer".to_owned(),
            other => panic!("{other:?}"),
        };
        (event.conversation_id, event.seq, push.previous_seq, text)
    };
    batch.frames.into_iter().map(describe_frame).collect()
}

/// A visitor sends "one", "two" and "three" to an agent, who sends "so" before the last one.
/// Returns the events that the agent's connection receives instead.
fn events_after_fault(fault: ProxyFault) -> (Vec<(u32, u32, String)>, Option<AppliedFault>) {
    let (mut injector, planned_fault) =
        new_injector_and_fault(fault, ParticipantKind::Visitor, ParticipantKind::Agent);
    let pushes = vec![
        message_push(1, 0, ParticipantKind::Visitor, "one"),
        message_push(2, 1, ParticipantKind::Visitor, "two"),
        message_push(3, 2, ParticipantKind::Agent, "so"),
        message_push(4, 3, ParticipantKind::Visitor, "three"),
    ];
    let received = pass_to_client(&mut injector, pushes);
    (
        received
            .into_iter()
            .map(|(_, seq, previous_seq, text)| (seq, previous_seq, text))
            .collect(),
        planned_fault.applied_fault(),
    )
}

fn assert_events_after_fault(fault: ProxyFault, expected: &[(u32, u32, &str)]) {
    let (received, applied_fault) = events_after_fault(fault);
    let received: Vec<_> = received
        .iter()
        .map(|(seq, previous_seq, text)| (*seq, *previous_seq, text.as_str()))
        .collect();
    assert_eq!(received, expected, "{fault:?}");
    let applied_fault = applied_fault.unwrap_or_else(|| panic!("{fault:?} did not happen"));
    assert_eq!(
        (applied_fault.seq, applied_fault.text.as_str(), applied_fault.sender),
        (2, "two", ParticipantKind::Visitor),
        "{fault:?}"
    );
}

#[test]
fn every_fault_changes_the_visitors_second_message() {
    assert_events_after_fault(
        ProxyFault::LoseMessage,
        &[(1, 0, "one"), (3, 1, "so"), (4, 3, "three")],
    );
    assert_events_after_fault(
        ProxyFault::LeaveGap,
        &[(1, 0, "one"), (3, 2, "so"), (4, 3, "three")],
    );
    assert_events_after_fault(
        ProxyFault::RepeatMessage,
        &[(1, 0, "one"), (2, 1, "two"), (2, 1, "two"), (3, 2, "so"), (4, 3, "three")],
    );
    assert_events_after_fault(
        ProxyFault::SwapEvents,
        &[(1, 0, "one"), (3, 2, "so"), (2, 1, "two"), (4, 3, "three")],
    );
    assert_events_after_fault(
        ProxyFault::ExchangeTexts,
        &[(1, 0, "one"), (2, 1, "three"), (3, 2, "so"), (4, 3, "two")],
    );
    assert_events_after_fault(
        ProxyFault::CorruptMessage,
        &[(1, 0, "one"), (2, 1, "twa"), (3, 2, "so"), (4, 3, "three")],
    );
}

#[test]
fn nothing_changes_without_fault_or_for_the_sender() {
    assert_events_after_fault(
        ProxyFault::None,
        &[(1, 0, "one"), (2, 1, "two"), (3, 2, "so"), (4, 3, "three")],
    );
    let (mut injector, planned_fault) = new_injector_and_fault(
        ProxyFault::LoseMessage,
        ParticipantKind::Visitor,
        ParticipantKind::Visitor,
    );
    let pushes =
        (1..=3).map(|n| message_push(n, n - 1, ParticipantKind::Visitor, "mine")).collect();
    assert_eq!(pass_to_client(&mut injector, pushes).len(), 3);
    assert_eq!(planned_fault.applied_fault(), None);
}

#[test]
fn a_fault_happens_once_over_all_connections() {
    let (mut injector, planned_fault) = new_injector_and_fault(
        ProxyFault::LoseMessage,
        ParticipantKind::Visitor,
        ParticipantKind::Agent,
    );
    let count_received = |injector: &mut FaultInjector| {
        let pushes =
            (1..=3).map(|n| message_push(n, n - 1, ParticipantKind::Visitor, "words")).collect();
        pass_to_client(injector, pushes).len()
    };
    assert_eq!(count_received(&mut injector), 2);
    let mut other_injector = FaultInjector::new(planned_fault);
    let welcome =
        Welcome { participant: participant(ParticipantKind::Agent), ..Welcome::default() };
    let frames = vec![ServerFrame { id: 1, frame: Some(Frame::Welcome(Box::new(welcome))) }];
    other_injector.change_batch_to_client(ServerBatch { frames });
    assert_eq!(count_received(&mut other_injector), 3);
}

#[test]
fn lost_event_is_delivered_when_requested_again() {
    let (mut injector, _) = new_injector_and_fault(
        ProxyFault::LoseMessage,
        ParticipantKind::Visitor,
        ParticipantKind::Agent,
    );
    let pushes =
        || (1..=3).map(|n| message_push(n, n - 1, ParticipantKind::Visitor, "words")).collect();
    assert_eq!(pass_to_client(&mut injector, pushes()).len(), 2);
    let received_again: Vec<_> =
        pass_to_client(&mut injector, pushes()).iter().map(|p| (p.1, p.2)).collect();
    assert_eq!(received_again, [(1, 0), (2, 1), (3, 2)]);
}

#[test]
fn misrouted_message_replaces_offer_in_other_conversation() {
    let (mut injector, planned_fault) = new_injector_and_fault(
        ProxyFault::MisrouteMessage,
        ParticipantKind::Visitor,
        ParticipantKind::Agent,
    );
    let offer = |conversation, seq| {
        event_push(
            conversation,
            seq,
            seq - 1,
            ParticipantKind::System,
            Body::Offered(Offered::default()),
        )
    };
    let pushes = vec![
        message_push(1, 0, ParticipantKind::Visitor, "one"),
        message_push(2, 1, ParticipantKind::Visitor, "two"),
        offer("c", 3),
        offer("other", 3),
        offer("third", 3),
    ];
    let received = pass_to_client(&mut injector, pushes);
    let received: Vec<_> = received
        .iter()
        .map(|(id, seq, previous_seq, text)| (id.as_str(), *seq, *previous_seq, text.as_str()))
        .collect();
    assert_eq!(
        received,
        [
            ("c", 1, 0, "one"),
            ("c", 3, 1, "an offer"),
            ("other", 3, 2, "two"),
            ("third", 3, 2, "an offer")
        ]
    );
    let applied_fault = planned_fault.applied_fault().expect("the proxy applied no fault");
    assert_eq!(
        (applied_fault.conversation.as_str(), applied_fault.misrouted_to.as_deref()),
        ("c", Some("other"))
    );
}

#[test]
fn leaked_note_takes_a_seq_hidden_from_the_visitor() {
    let (mut injector, planned_fault) = new_injector_and_fault(
        ProxyFault::LeakInternalNote,
        ParticipantKind::Agent,
        ParticipantKind::Visitor,
    );
    let pushes = vec![
        message_push(1, 0, ParticipantKind::Visitor, "one"),
        message_push(4, 1, ParticipantKind::Agent, "two"),
        message_push(6, 4, ParticipantKind::Agent, "three"),
    ];
    let received: Vec<_> =
        pass_to_client(&mut injector, pushes).into_iter().map(|p| (p.1, p.2, p.3)).collect();
    let expected = [(1, 0, "one"), (2, 1, "a note"), (4, 2, "two"), (6, 4, "three")];
    assert_eq!(
        received,
        expected.map(|(seq, previous_seq, text)| (seq, previous_seq, text.to_owned()))
    );
    assert_eq!(planned_fault.applied_fault().map(|fault| fault.seq), Some(2));
}

#[test]
fn falsely_acknowledged_message_is_not_forwarded() {
    let (mut injector, planned_fault) = new_injector_and_fault(
        ProxyFault::AcknowledgeWithoutForwarding,
        ParticipantKind::Visitor,
        ParticipantKind::Visitor,
    );
    pass_to_client(&mut injector, vec![message_push(7, 0, ParticipantKind::Agent, "hello")]);
    let send = |id: u32| {
        let send = SendMessage {
            conversation_id: "c".into(),
            client_msg_id: id.to_string(),
            text: format!("message {id}"),
            attachment_ids: Vec::new(),
            previous_client_msg_id: String::new(),
            answer: None,
        };
        ClientFrame { id, request: Some(Request::Send(send)) }
    };
    let frames = vec![send(11), send(12), send(13)];
    let (forwarded, replies) = injector.change_batch_to_server(ClientBatch { frames });
    assert_eq!(forwarded.frames, [send(11), send(13)]);
    let [ServerFrame { id: 12, frame: Some(Frame::Sent(sent)) }] = replies.as_slice() else {
        panic!("expected one acknowledgement, got {replies:?}");
    };
    assert_eq!((sent.client_msg_id.as_str(), sent.seq), ("12", 8));
    assert_eq!(
        planned_fault.applied_fault().map(|fault| fault.text),
        Some("message 12".to_owned())
    );
}

#[test]
fn second_agent_is_assigned_just_before_the_real_one() {
    let (mut injector, planned_fault) = new_injector_and_fault(
        ProxyFault::AssignSecondAgent,
        ParticipantKind::Agent,
        ParticipantKind::Visitor,
    );
    let assigned = |seq, previous_seq| {
        event_frame(event_push(
            "c",
            seq,
            previous_seq,
            ParticipantKind::System,
            Body::Assigned(Assigned::default()),
        ))
    };
    let frames = vec![
        event_frame(message_push(1, 0, ParticipantKind::Visitor, "one")),
        assigned(3, 1),
        assigned(9, 3),
    ];
    let batch = injector.change_batch_to_client(ServerBatch { frames });
    let positions = batch.frames.iter().map(|frame| match &frame.frame {
        Some(Frame::Event(push)) => (push.previous_seq, push.event.as_ref().map_or(0, |e| e.seq)),
        other => panic!("{other:?}"),
    });
    assert_eq!(positions.collect::<Vec<_>>(), [(0, 1), (1, 2), (2, 3), (3, 9)]);
    assert_eq!(planned_fault.applied_fault().map(|fault| fault.seq), Some(2));
}

#[test]
fn acknowledgements_and_capacities_are_falsified() {
    let change_frame = |injector: &mut FaultInjector, frame: Frame| {
        let frames = vec![ServerFrame { id: 5, frame: Some(frame) }];
        injector.change_batch_to_client(ServerBatch { frames }).frames.remove(0).frame
    };
    let sent_frame =
        |seq| Frame::Sent(Sent { conversation_id: "c".into(), seq, ..Sent::default() });
    let (mut injector, planned_fault) = new_injector_and_fault(
        ProxyFault::AcknowledgeWrongSeq,
        ParticipantKind::Visitor,
        ParticipantKind::Visitor,
    );
    let received = [4, 6, 8].map(|seq| change_frame(&mut injector, sent_frame(seq)));
    assert_eq!(received, [4, 7, 8].map(|seq| Some(sent_frame(seq))));
    assert_eq!(planned_fault.applied_fault().map(|fault| fault.seq), Some(6));

    let state = |capacity| Frame::AgentState(AgentState { capacity, ..AgentState::default() });
    let (mut agent_injector, _) = new_injector_and_fault(
        ProxyFault::UnderstateCapacity,
        ParticipantKind::Agent,
        ParticipantKind::Agent,
    );
    assert_eq!(change_frame(&mut agent_injector, state(9)), Some(state(1)));
    assert_eq!(change_frame(&mut agent_injector, state(8)), Some(state(1)));
    assert_eq!(change_frame(&mut injector, state(9)), Some(state(9)));
}
