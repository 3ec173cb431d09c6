//! Tests commands of supervisors for conversations of other agents.

use super::*;
use frontdesk_core::principal::Audience;

#[test]
fn whisper_is_internal_and_stored_once() {
    let mut conversation = conversation_with_ann();
    let step = conversation.try_command(&supervisor_origin(), &whisper_command("w1"), 120).unwrap();
    assert_eq!(step.events[0].body.audience(), Audience::Internal);
    let again =
        conversation.try_command(&supervisor_origin(), &whisper_command("w1"), 121).unwrap();
    assert!(matches!(again.outcome, CommandOutcome::Sent { duplicate: true, .. }));
    for origin in [agent_origin(ANN), visitor_origin()] {
        assert_rejected!(conversation.try_command(&origin, &whisper_command("w2"), 122), Forbidden);
    }
    conversation.run_command(&agent_origin(ANN), &Command::RESOLVE, 130);
    assert_rejected!(
        conversation.try_command(&supervisor_origin(), &whisper_command("w3"), 131),
        InvalidState
    );
}

#[test]
fn takeover_releases_and_assigns_in_one_step() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&supervisor_origin(), &Command::Join, 119);
    let step = conversation.try_command(&Origin::System, &take_over_command(), 120).unwrap();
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
    assert_eq!(conversation.run_command(&Origin::System, &take_over_command(), 121), []);

    conversation.run_command(&supervisor_origin(), &send_command("s1", "I have it now."), 122);
    assert_eq!(
        conversation.try_command(&agent_origin(ANN), &send_command("a1", "But"), 123),
        Err(CommandError::NotFound)
    );
}

#[test]
fn waiting_and_offered_conversations_can_be_taken_over() {
    let (mut conversation, _) = new_conversation();
    assert_eq!(
        conversation.clone().run_command(&Origin::System, &take_over_command(), 105),
        [EventBody::Assigned { agent: sue_participant() }]
    );

    conversation.offer_to_agent(1, ANN, 105);
    let taken = conversation.run_command(&Origin::System, &take_over_command(), 106);
    assert!(matches!(
        taken[..],
        [
            EventBody::OfferEnded { outcome: OfferOutcome::Withdrawn, .. },
            EventBody::Assigned { .. }
        ]
    ));
    assert_rejected!(
        conversation.try_command(&Origin::System, &accept_command(1, ANN), 107),
        InvalidState
    );
    assert_assigned_to(&conversation, SUE);
}

#[test]
fn forced_release_keeps_place_and_excludes_agent() {
    let mut conversation = conversation_with_ann();
    let from_bob = Command::Unassign { agent: Some(agent_id(BOB)) };
    assert_eq!(
        conversation.run_command(&supervisor_origin(), &from_bob, 119),
        [],
        "another agent has the conversation"
    );

    let put_back = Command::Unassign { agent: None };
    let released = EventBody::Released {
        agent: agent_participant(ANN),
        reason: ReleasedReason::Forced,
        next_agent_name: None,
    };
    let queued = EventBody::Queued { queue: queue_id("sales"), reason: QueuedReason::Released };
    assert_eq!(conversation.run_command(&supervisor_origin(), &put_back, 120), [released, queued]);
    assert_eq!(conversation.run_command(&supervisor_origin(), &put_back, 121), []);
    let summary = conversation.summary();
    assert_eq!((summary.phase, summary.waiting_since), (ConversationPhase::Waiting, at_secs(100)));
    assert_eq!(summary.excluded_agents, [agent_id(ANN)]);
    assert_rejected!(conversation.try_command(&visitor_origin(), &put_back, 122), Forbidden);
}

#[test]
fn priority_is_limited_to_one_day_and_kept() {
    let (mut conversation, _) = new_conversation();
    let set_priority =
        |minutes| Command::SetPriority { extra_priority_minutes: minutes, seen_seq: None };
    assert_eq!(
        conversation.run_command(&supervisor_origin(), &set_priority(15), 105),
        [EventBody::PriorityChanged { extra_priority_minutes: 15 }]
    );
    assert_eq!(conversation.run_command(&supervisor_origin(), &set_priority(15), 106), []);
    for minutes in [MAX_EXTRA_PRIORITY_MINUTES + 1, -MAX_EXTRA_PRIORITY_MINUTES - 1, i32::MIN] {
        let rejected = conversation.try_command(&supervisor_origin(), &set_priority(minutes), 107);
        assert!(matches!(rejected, Err(CommandError::Invalid(_))), "{minutes}");
    }
    assert!(conversation.try_command(&agent_origin(ANN), &set_priority(1), 108).is_err());
    conversation.offer_and_accept(1, ANN, 110);
    assert_eq!(conversation.summary().extra_priority_minutes, 15);
}
