//! Tests the channel and the additional priority of a new conversation.

use super::*;
use crate::principal::Audience;

fn start_with(
    channel: Option<&str>,
    extra_priority_minutes: i32,
) -> Result<(Conversation, AppliedCommand), CommandError> {
    let channel = channel.map(Arc::from);
    let command = Command::Start(Box::new(StartRequest {
        channel,
        extra_priority_minutes,
        ..start_request()
    }));
    try_start(&visitor_origin(), &command, 100)
}

#[test]
fn initial_priority_is_internal_and_precedes_queueing() {
    let (conversation, step) = start_with(Some("web"), 10).unwrap();
    let [started, changed, queued] = &step.events[..] else { panic!("{:?}", step.events) };
    assert!(matches!(&started.body, EventBody::Started { channel, .. } if &**channel == "web"));
    assert_eq!(changed.body, EventBody::PriorityChanged { extra_priority_minutes: 10 });
    assert_eq!(
        (changed.body.audience(), changed.by.clone()),
        (Audience::Internal, Participant::system_participant())
    );
    assert_eq!((queued.previous_public_seq, &queued.by), (started.seq, &started.by));

    let summary = conversation.summary();
    assert_eq!((summary.extra_priority_minutes, summary.channel.as_deref()), (10, Some("web")));
    assert_eq!(
        replay_events(&step.events),
        conversation,
        "replaying the events gives the same state"
    );
}

#[test]
fn start_without_extras_creates_two_events() {
    let (conversation, step) = start_with(None, 0).unwrap();
    assert_eq!(step.events.len(), 2);
    assert_eq!(
        (conversation.summary().extra_priority_minutes, conversation.summary().channel),
        (0, None)
    );
}

#[test]
fn invalid_channels_and_priorities_are_rejected() {
    for invalid_channel in ["", "Web", "a b", "ä", &"x".repeat(33)] {
        assert_rejected!(start_with(Some(invalid_channel), 0), Invalid);
    }
    assert_rejected!(start_with(None, 1_441), Invalid);
    assert!(start_with(Some(&"x".repeat(32)), -1_440).is_ok());
}
