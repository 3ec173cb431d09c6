//! Tests of the trace spans of a command, including failed commits.

use crate::testing::{
    AppendFault, SessionsFixture, message_command, run_ready_tasks, test_visitor,
};
use frontdesk_conversation::{CommandEnvelope, CommandOutcome};
use frontdesk_conversation_rpc::api::sessions::ConversationOwner as _;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Origin;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::traces::{
    EndedSpan, TraceScope, TracedRole, capture_spans, run_sync_in_trace_scope,
};

/// Sends a message in its own trace while the journal has this fault. Returns the answer and the
/// spans.
async fn send_traced_message(
    trace: u128,
    fault: AppendFault,
) -> (Result<CommandOutcome, ApiError>, Vec<EndedSpan>) {
    let captured = capture_spans();
    let trace = TraceContext::new(trace, 1, true).unwrap();
    let fixture = SessionsFixture::start().await;
    let conversation = fixture.start_assigned_conversation(1).await;
    let principal = test_visitor(1);
    fixture.attach_reader(conversation, &principal, 0).await.unwrap();
    fixture.journal.lock_state().faults = [fault].into();
    let origin = Origin::Client(principal);
    let envelope = CommandEnvelope { conversation, origin, command: message_command("m1") };
    // The trace context is passed implicitly, not as an argument.
    let scope = TraceScope { role: TracedRole::Gateway, context: trace };
    let reply =
        run_sync_in_trace_scope(Some(scope), || fixture.sessions.submit_command(envelope)).await;
    run_ready_tasks().await;
    (reply, captured.ended_spans_of(trace))
}

fn commit_failures(spans: &[EndedSpan]) -> Vec<Option<&str>> {
    let commits = spans.iter().filter(|span| span.name == "journal.commit");
    commits.map(|span| span.failure.as_deref()).collect()
}

#[tokio::test(start_paused = true)]
async fn trace_spans_are_nested_in_order() {
    let (reply, spans) = send_traced_message(1 << 70, AppendFault::None).await;
    assert!(
        matches!(reply, Ok(CommandOutcome::Sent { seq, .. }) if seq == Seq::new(5)),
        "{reply:?}"
    );
    let names: Vec<&str> = spans.iter().map(|span| span.name.as_str()).collect();
    assert_eq!(names, ["sessions.mailbox", "journal.commit", "bus.publish"]);
    assert_eq!(spans[0].parent_span_id, 1);
    assert_eq!(
        (spans[1].parent_span_id, spans[2].parent_span_id),
        (spans[0].span_id, spans[1].span_id)
    );
    assert!(spans.iter().all(|span| span.failure.is_none()), "{spans:?}");
}

#[tokio::test(start_paused = true)]
async fn failed_commit_span_is_followed_by_new_one() {
    let kinds = [
        (AppendFault::Conflict, "seq_conflict"),
        (AppendFault::Unavailable, "unavailable"),
        (AppendFault::UnknownNotStored, "unknown"),
    ];
    for (n, (fault, failure)) in (2..).zip(kinds) {
        let (reply, spans) = send_traced_message(n << 70, fault).await;
        assert!(reply.is_ok(), "{fault:?}: {reply:?}");
        assert_eq!(commit_failures(&spans), [Some(failure), None], "{fault:?}");
    }
    let (reply, spans) = send_traced_message(7 << 70, AppendFault::NewOwner).await;
    assert_eq!(reply, Err(ApiError::OwnedByOtherNode));
    assert_eq!(commit_failures(&spans), [Some("fenced")]);

    // The events were appended, so nothing is committed again.
    let (reply, spans) = send_traced_message(8 << 70, AppendFault::NoAnswer).await;
    assert!(reply.is_ok(), "{reply:?}");
    assert_eq!(commit_failures(&spans), [Some("unknown")]);
    assert_eq!(spans.iter().filter(|span| span.name == "bus.publish").count(), 0);
}
