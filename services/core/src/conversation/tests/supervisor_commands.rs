//! Tests commands of supervisors for conversations of other agents.

use super::*;
use crate::principal::Audience;

#[test]
fn whisper_is_internal_and_stored_once() {
    let mut conversation = conversation_with_ann();
    let step = conversation
        .apply_command(&supervisor_origin(), &whisper_command("w1"), at_secs(120))
        .unwrap();
    assert_eq!(step.events[0].body.audience(), Audience::Internal);
    let again = conversation
        .apply_command(&supervisor_origin(), &whisper_command("w1"), at_secs(121))
        .unwrap();
    assert!(matches!(again.outcome, CommandOutcome::Sent { duplicate: true, .. }));
    for origin in [agent_origin(ANN), visitor_origin()] {
        let refused = conversation.apply_command(&origin, &whisper_command("w2"), at_secs(122));
        assert!(matches!(refused, Err(CommandError::Forbidden(_))), "{refused:?}");
    }
    events_of_command(&mut conversation, &agent_origin(ANN), &Command::Close, 130);
    assert!(matches!(
        conversation.apply_command(&supervisor_origin(), &whisper_command("w3"), at_secs(131)),
        Err(CommandError::InvalidState(_))
    ));
}

#[test]
fn takeover_releases_and_assigns_in_one_step() {
    let mut conversation = conversation_with_ann();
    events_of_command(&mut conversation, &supervisor_origin(), &Command::Join, 119);
    let step =
        conversation.apply_command(&Origin::System, &take_over_command(), at_secs(120)).unwrap();
    let bodies: Vec<EventBody> = step.events.iter().map(|event| event.body.clone()).collect();
    let released = EventBody::Released {
        agent: agent_participant(ANN),
        reason: ReleasedReason::TakenOver,
        next_agent_name: None,
    };
    assert_eq!(bodies, [released, EventBody::Assigned { agent: sue_participant() }]);
    assert!(
        step.events.iter().all(|event| event.by == sue_participant()),
        "the supervisor is the author, not the system"
    );
    assert_eq!(guest_ids(&conversation), [] as [u128; 0]);
    assert_eq!(
        events_of_command(&mut conversation, &Origin::System, &take_over_command(), 121),
        []
    );
    events_of_command(
        &mut conversation,
        &supervisor_origin(),
        &send_command("s1", "I have it now."),
        122,
    );
    assert_eq!(
        conversation.apply_command(&agent_origin(ANN), &send_command("a1", "But"), at_secs(123)),
        Err(CommandError::NotFound)
    );
}

#[test]
fn waiting_and_offered_conversations_can_be_taken_over() {
    let (mut conversation, _) = new_conversation();
    assert_eq!(
        events_of_command(&mut conversation.clone(), &Origin::System, &take_over_command(), 105),
        [EventBody::Assigned { agent: sue_participant() }]
    );
    events_of_command(
        &mut conversation,
        &Origin::System,
        &offer_command(1, ANN, at_secs(130)),
        105,
    );
    let taken = events_of_command(&mut conversation, &Origin::System, &take_over_command(), 106);
    assert!(matches!(
        taken[..],
        [
            EventBody::OfferEnded { outcome: OfferOutcome::Withdrawn, .. },
            EventBody::Assigned { .. }
        ]
    ));
    let late = conversation.apply_command(&Origin::System, &accept_command(1, ANN), at_secs(107));
    assert!(matches!(late, Err(CommandError::InvalidState(_))));
    assert_assigned_to(&conversation, SUE);
}

#[test]
fn clients_cannot_send_takeover_command() {
    let mut conversation = conversation_with_ann();
    let refused =
        conversation.apply_command(&supervisor_origin(), &take_over_command(), at_secs(120));
    assert!(matches!(refused, Err(CommandError::Forbidden(_))));
    events_of_command(&mut conversation, &agent_origin(ANN), &Command::Close, 130);
    assert!(matches!(
        conversation.apply_command(&Origin::System, &take_over_command(), at_secs(131)),
        Err(CommandError::InvalidState(_))
    ));
}

#[test]
fn forced_release_keeps_place_and_excludes_agent() {
    let mut conversation = conversation_with_ann();
    let from_bob = Command::ForceRelease { agent: Some(agent_id(BOB)) };
    assert_eq!(
        events_of_command(&mut conversation, &supervisor_origin(), &from_bob, 119),
        [],
        "another agent has the conversation"
    );
    let put_back = Command::ForceRelease { agent: None };
    let released = EventBody::Released {
        agent: agent_participant(ANN),
        reason: ReleasedReason::Forced,
        next_agent_name: None,
    };
    let queued = EventBody::Queued { queue: queue_id("sales"), reason: QueuedReason::Released };
    assert_eq!(
        events_of_command(&mut conversation, &supervisor_origin(), &put_back, 120),
        [released, queued]
    );
    assert_eq!(events_of_command(&mut conversation, &supervisor_origin(), &put_back, 121), []);
    let summary = conversation.summary();
    assert_eq!((summary.phase, summary.waiting_since), (ConversationPhase::Waiting, at_secs(100)));
    assert_eq!(summary.excluded_agents, [agent_id(ANN)]);
    let by_agent = conversation.apply_command(&agent_origin(ANN), &put_back, at_secs(122));
    assert!(matches!(by_agent, Err(CommandError::Forbidden(_))));
}

#[test]
fn priority_is_limited_to_one_day_and_kept() {
    let (mut conversation, _) = new_conversation();
    let set_priority = |minutes| Command::SetPriority { extra_priority_minutes: minutes };
    assert_eq!(
        events_of_command(&mut conversation, &supervisor_origin(), &set_priority(15), 105),
        [EventBody::PriorityChanged { extra_priority_minutes: 15 }]
    );
    assert_eq!(
        events_of_command(&mut conversation, &supervisor_origin(), &set_priority(15), 106),
        []
    );
    for minutes in [MAX_EXTRA_PRIORITY_MINUTES + 1, -MAX_EXTRA_PRIORITY_MINUTES - 1, i32::MIN] {
        let refused =
            conversation.apply_command(&supervisor_origin(), &set_priority(minutes), at_secs(107));
        assert!(matches!(refused, Err(CommandError::Invalid(_))), "{minutes}");
    }
    assert!(
        conversation.apply_command(&agent_origin(ANN), &set_priority(1), at_secs(108)).is_err()
    );
    events_of_command(
        &mut conversation,
        &Origin::System,
        &offer_command(1, ANN, at_secs(130)),
        109,
    );
    events_of_command(&mut conversation, &Origin::System, &accept_command(1, ANN), 110);
    assert_eq!(conversation.summary().extra_priority_minutes, 15);
}
