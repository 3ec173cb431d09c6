//! Tests the channel and the additional priority of a new conversation.

use super::*;
use frontdesk_core::principal::Audience;

fn start_with(channel: Option<&str>) -> Result<(Conversation, AppliedCommand), CommandError> {
    let channel = channel.map(Arc::from);
    let command = Command::Start(Box::new(StartRequest { channel, ..start_request() }));
    try_start(&visitor_origin(), &command, 100)
}

#[test]
fn initial_priority_is_internal_and_precedes_queueing() {
    let route = serde_json::json!({ "name": "all", "queue": "sales", "priority": "10m" });
    let mut site = site_with_rules(rules_with_questions(vec![]));
    site.routes = vec![serde_json::from_value(route).unwrap()];
    let start =
        StartRequest { channel: Some("web".into()), is_queue_named: false, ..start_request() };
    let step = ChatWithRules::start_with_engine(site.build_rule_engine(), start);

    let conversation = step.conversation;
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
    let (conversation, step) = start_with(None).unwrap();
    assert_eq!(step.events.len(), 2);
    assert_eq!(
        (conversation.summary().extra_priority_minutes, conversation.summary().channel),
        (0, None)
    );
}

#[test]
fn invalid_channels_are_rejected() {
    for invalid_channel in ["", "Web", "a b", "ä", &"x".repeat(33)] {
        assert_rejected!(start_with(Some(invalid_channel)), Invalid);
    }
    assert!(start_with(Some(&"x".repeat(32))).is_ok());
}
