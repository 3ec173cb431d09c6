//! Tests the audit of the load-test program. In each test a proxy causes one fault, and the audit
//! must report exactly that fault with the ids of the message.

use crate::server::harness::fault_injector::{FaultVictim, ProxyFault};
use crate::server::harness::fault_proxy::FaultProxy;
use crate::server::harness::{assert_verdict, run_scenario, start_server};
use frontdesk_loadtest::message_payload::MessagePayload;
use frontdesk_loadtest::results::AuditViolation::{self, *};
use frontdesk_loadtest::results::{RunVerdict, ViolationDetails};
use frontdesk_proto::v1::ParticipantKind;
use std::collections::BTreeMap;

/// Three conversations with one agent, which start two seconds apart.
const THREE_CONVERSATIONS_SCENARIO: &str = r#"
    name = "one-fault"
    seed = 7
    arrivals = "even"
    new_connections_per_second = 0.5
    [agents]
    count = 1
    [conversation]
    messages_per_second = 6
    message_bytes = 96
    [[phases]]
    kind = "steady"
    seconds = 6
    conversations = 3
"#;

/// The report of a violation must contain this detail, besides the conversation or agent.
enum Named {
    Nothing,
    Visitor,
    Message,
    /// The event at this distance from the victim.
    Seq(i32),
}

impl Named {
    fn is_in(&self, details: &ViolationDetails, victim: &FaultVictim) -> bool {
        match self {
            Self::Nothing => true,
            Self::Visitor => details.sender.as_deref() == Some("visitor"),
            Self::Seq(distance) => details.seq == Some(victim.seq.saturating_add_signed(*distance)),
            Self::Message => {
                let payload = MessagePayload::decode_text(&victim.text).expect("no payload");
                details.sender.as_deref() == Some(payload.sender.side.as_str())
                    && details.message_number == Some(payload.message_number)
            }
        }
    }
}

/// The audit must report exactly these violations, each so many times.
async fn check_audit(fault: ProxyFault, expected: &[(AuditViolation, u64, Named)]) {
    let server = start_server().await;
    let proxy = FaultProxy::start(server.listen_address(), fault).await;
    let result = run_scenario(&server, &proxy.address, THREE_CONVERSATIONS_SCENARIO);
    let injector = proxy.injector.lock();
    let victim = injector.victim.as_ref().expect("the fault did not happen");
    println!("{victim:?}\n{:#?}", result.audit.first_violations);
    assert_verdict(&result, RunVerdict::Violated);
    assert_eq!(result.exit_status, 4);
    let counts = BTreeMap::from_iter(expected.iter().map(|(kind, count, _)| (*kind, *count)));
    assert_eq!(result.audit.violations, counts);

    for (kind, count, named) in expected {
        let misrouted_to = injector.misrouted_to.as_ref().filter(|_| *kind == Misrouted);
        let id = misrouted_to.unwrap_or(&victim.conversation_or_agent_id);
        let reports = result.audit.first_violations.iter().filter(|v| v.violation == *kind);
        let right = reports.filter(|v| v.conversation_or_agent_id == *id && named.is_in(v, victim));
        assert_eq!(right.count() as u64, *count, "{kind:?} does not name the victim");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_undelivered_message_of_a_visitor() {
    let expected = [(Undelivered, 1, Named::Message)];
    check_audit(ProxyFault::LoseMessageOf(ParticipantKind::Visitor), &expected).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_undelivered_message_of_an_agent() {
    let expected = [(Undelivered, 1, Named::Message)];
    check_audit(ProxyFault::LoseMessageOf(ParticipantKind::Agent), &expected).await;
}

/// The agent does not receive the message, and it is missing when the audit reads the conversation.
#[tokio::test(flavor = "multi_thread")]
async fn audit_names_acknowledged_message_that_was_not_stored() {
    let expected = [(Lost, 1, Named::Message), (Undelivered, 1, Named::Message)];
    check_audit(ProxyFault::AcknowledgeWithoutForwarding, &expected).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_message_stored_at_other_position() {
    check_audit(ProxyFault::AcknowledgeWrongSeq, &[(WrongSeq, 1, Named::Visitor)]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_second_agent() {
    check_audit(ProxyFault::AssignSecondAgent, &[(TwoAgents, 1, Named::Seq(0))]).await;
}

/// The second and the third conversation exceed the capacity.
#[tokio::test(flavor = "multi_thread")]
async fn audit_names_agent_over_capacity() {
    check_audit(ProxyFault::UnderstateCapacity, &[(OverCapacity, 2, Named::Nothing)]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_gap_in_events() {
    check_audit(ProxyFault::LeaveGap, &[(Gap, 1, Named::Seq(1))]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_duplicated_message() {
    check_audit(ProxyFault::RepeatMessage, &[(Duplicated, 1, Named::Seq(0))]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_reordered_events() {
    let expected = [(Gap, 1, Named::Seq(1)), (Reordered, 1, Named::Seq(0))];
    check_audit(ProxyFault::SwapEvents, &expected).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_messages_with_exchanged_texts() {
    check_audit(ProxyFault::ExchangeTexts, &[(Reordered, 1, Named::Message)]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_misrouted_message() {
    let expected = [(Undelivered, 1, Named::Message), (Misrouted, 1, Named::Message)];
    check_audit(ProxyFault::MisrouteMessage, &expected).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_corrupted_message() {
    let expected = [(Undelivered, 1, Named::Message), (UnknownMessage, 1, Named::Seq(0))];
    check_audit(ProxyFault::CorruptMessage, &expected).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_note_leaked_to_visitor() {
    check_audit(ProxyFault::LeakInternalNote, &[(Leaked, 1, Named::Seq(-1))]).await;
}
