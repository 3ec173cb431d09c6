//! Tests the audit of the load-test program. In each test a proxy causes one fault, and the audit
//! must report exactly that fault with the ids of the message.

use crate::{run_scenario, start_server};
use frontdesk_loadtest::message_payload::MessagePayload;
use frontdesk_loadtest::results::{AuditViolation, RunResult, RunVerdict, ViolationDetails};
use frontdesk_proto::v1::ParticipantKind;
use frontdesk_tests::fault_proxy::{AppliedFault, FaultProxy, PlannedProxyFault, ProxyFault};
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

/// Runs a scenario in which this fault affects the second message of the first conversation.
async fn run_with_fault(fault: ProxyFault, sender: ParticipantKind) -> (AppliedFault, RunResult) {
    let server = start_server().await;
    let planned_fault = PlannedProxyFault::new(fault, sender, 2);
    let proxy = FaultProxy::start_for_server(server.listen_address(), planned_fault).await;
    let result = run_scenario(&server, &proxy.client_address(), THREE_CONVERSATIONS_SCENARIO);
    let applied_fault = proxy.applied_fault();
    assert_eq!(result.exit_status, 4, "{applied_fault:?}: {:?}", result.reasons);
    assert_eq!(result.verdict, RunVerdict::Violated);
    assert!(result.reasons.iter().any(|reason| reason.verdict == RunVerdict::Violated));
    (applied_fault, result)
}

/// Checks that the audit found exactly these violations.
#[track_caller]
fn assert_violations(result: &RunResult, violations: &[(AuditViolation, u64)]) {
    let expected: BTreeMap<_, _> = violations.iter().copied().collect();
    assert_eq!(result.audit.violations, expected, "{:#?}", result.audit.first_violations);
}

/// The violation of this kind in the given conversation.
#[track_caller]
fn find_violation(
    result: &RunResult,
    violation: AuditViolation,
    conversation: &str,
) -> ViolationDetails {
    let mut all = result.audit.first_violations.iter().filter(|o| o.violation == violation);
    let found = all.find(|o| o.conversation_or_agent_id == conversation).cloned();
    found.unwrap_or_else(|| {
        panic!("the audit did not report {violation:?}: {:#?}", result.audit.first_violations)
    })
}

/// Panics when the violation does not name the changed message.
#[track_caller]
fn assert_violation_names_message(details: &ViolationDetails, applied_fault: &AppliedFault) {
    let payload = MessagePayload::decode_text(&applied_fault.text)
        .expect("the message has no payload of the load test");
    assert_eq!(details.sender.as_deref(), Some(payload.sender.side.as_str()), "{details:?}");
    assert_eq!(details.message_number, Some(payload.message_number), "{details:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_lost_message() {
    for sender in [ParticipantKind::Visitor, ParticipantKind::Agent] {
        let (applied_fault, result) = run_with_fault(ProxyFault::LoseMessage, sender).await;
        assert_violations(&result, &[(AuditViolation::Lost, 1)]);
        let details = find_violation(&result, AuditViolation::Lost, &applied_fault.conversation);
        assert_violation_names_message(&details, &applied_fault);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_acknowledged_message_that_was_not_stored() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::AcknowledgeWithoutForwarding, ParticipantKind::Visitor).await;
    let violations = &result.audit.first_violations;
    assert!(
        violations.iter().all(|details| details.violation == AuditViolation::Lost),
        "{violations:#?}"
    );
    // Reported twice: the agent did not receive the message, and it was missing when the
    // conversation was read back.
    assert_violations(&result, &[(AuditViolation::Lost, 2)]);
    for details in violations {
        assert_eq!(details.conversation_or_agent_id, applied_fault.conversation);
        assert_violation_names_message(details, &applied_fault);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_message_stored_at_other_position() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::AcknowledgeWrongSeq, ParticipantKind::Visitor).await;
    assert_violations(&result, &[(AuditViolation::WrongSeq, 1)]);
    let wrong_seq = find_violation(&result, AuditViolation::WrongSeq, &applied_fault.conversation);
    assert_eq!(wrong_seq.sender.as_deref(), Some("visitor"), "{wrong_seq:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_second_agent() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::AssignSecondAgent, ParticipantKind::Agent).await;
    assert_violations(&result, &[(AuditViolation::TwoAgents, 1)]);
    let details = find_violation(&result, AuditViolation::TwoAgents, &applied_fault.conversation);
    assert_eq!(details.seq, Some(applied_fault.seq + 1), "{details:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_agent_over_capacity() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::UnderstateCapacity, ParticipantKind::Agent).await;
    // Reported for the second and the third conversation.
    assert_violations(&result, &[(AuditViolation::OverCapacity, 2)]);
    find_violation(&result, AuditViolation::OverCapacity, &applied_fault.conversation);
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_gap_in_events() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::LeaveGap, ParticipantKind::Visitor).await;
    assert_violations(&result, &[(AuditViolation::Gap, 1)]);
    let gap = find_violation(&result, AuditViolation::Gap, &applied_fault.conversation);
    assert_eq!(
        gap.seq,
        Some(applied_fault.seq + 1),
        "the violation must name the event after the gap: {gap:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_duplicated_message() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::RepeatMessage, ParticipantKind::Visitor).await;
    assert_violations(&result, &[(AuditViolation::Duplicated, 1)]);
    let duplicate =
        find_violation(&result, AuditViolation::Duplicated, &applied_fault.conversation);
    assert_eq!(duplicate.seq, Some(applied_fault.seq), "{duplicate:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_reordered_events() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::SwapEvents, ParticipantKind::Visitor).await;
    assert_violations(&result, &[(AuditViolation::Gap, 1), (AuditViolation::Reordered, 1)]);
    let reordered = find_violation(&result, AuditViolation::Reordered, &applied_fault.conversation);
    assert_eq!(reordered.seq, Some(applied_fault.seq), "{reordered:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_messages_with_exchanged_texts() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::ExchangeTexts, ParticipantKind::Visitor).await;
    assert_violations(&result, &[(AuditViolation::Reordered, 1)]);
    let details = find_violation(&result, AuditViolation::Reordered, &applied_fault.conversation);
    assert_violation_names_message(&details, &applied_fault);
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_misrouted_message() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::MisrouteMessage, ParticipantKind::Visitor).await;
    assert_violations(&result, &[(AuditViolation::Lost, 1), (AuditViolation::Misrouted, 1)]);
    let misrouted_to =
        applied_fault.misrouted_to.as_deref().expect("the misrouted message was not delivered");
    let details = find_violation(&result, AuditViolation::Misrouted, misrouted_to);
    assert_violation_names_message(&details, &applied_fault);
    let details = find_violation(&result, AuditViolation::Lost, &applied_fault.conversation);
    assert_violation_names_message(&details, &applied_fault);
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_corrupted_message() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::CorruptMessage, ParticipantKind::Visitor).await;
    assert_violations(&result, &[(AuditViolation::Lost, 1), (AuditViolation::UnknownMessage, 1)]);
    let unknown_message =
        find_violation(&result, AuditViolation::UnknownMessage, &applied_fault.conversation);
    assert_eq!(unknown_message.seq, Some(applied_fault.seq), "{unknown_message:?}");
    let details = find_violation(&result, AuditViolation::Lost, &applied_fault.conversation);
    assert_violation_names_message(&details, &applied_fault);
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_names_note_leaked_to_visitor() {
    let (applied_fault, result) =
        run_with_fault(ProxyFault::LeakInternalNote, ParticipantKind::Agent).await;
    assert_violations(&result, &[(AuditViolation::Leaked, 1)]);
    let leak = find_violation(&result, AuditViolation::Leaked, &applied_fault.conversation);
    assert_eq!(leak.seq, Some(applied_fault.seq), "{leak:?}");
}
