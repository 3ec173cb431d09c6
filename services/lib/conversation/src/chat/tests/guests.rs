//! Invitations, mentions, guests and warm transfers.

use super::*;

/// An open conversation that Ann has, with Bob as a guest.
fn conversation_with_guest_bob() -> Conversation {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&agent_origin(ANN), &invite_command(BOB), 120);
    conversation.run_command(&agent_origin(BOB), &Command::Join, 121);
    conversation
}

fn warm_transfer() -> Command {
    warm_transfer_command(TransferTarget::Queue(queue_id("support")))
}

#[test]
fn invited_agent_may_read_join_write_and_leave() {
    let mut conversation = conversation_with_ann();
    assert_eq!(
        conversation.try_command(&agent_origin(BOB), &Command::Join, 119),
        Err(CommandError::NotFound)
    );
    let invited =
        EventBody::AgentInvited { agent: agent_participant(BOB), note: Arc::from("help me") };
    assert_eq!(conversation.run_command(&agent_origin(ANN), &invite_command(BOB), 120), [invited]);
    assert_eq!(conversation.run_command(&agent_origin(ANN), &invite_command(BOB), 120), []);
    assert!(conversation.may_read_conversation(&principal_with_id(SITE, UserRole::Agent, BOB)));

    let early = conversation.try_command(&agent_origin(BOB), &send_command("b0", "hello"), 121);
    assert!(matches!(early, Err(CommandError::Forbidden(_))), "a reader is not a guest yet");
    assert_eq!(
        conversation.run_command(&agent_origin(BOB), &Command::Join, 122),
        [EventBody::GuestJoined { agent: agent_participant(BOB) }]
    );
    assert_eq!(conversation.run_command(&agent_origin(BOB), &Command::Join, 122), []);
    assert_eq!(guest_ids(&conversation), [BOB]);

    for command in [
        send_command("b1", "hello"),
        note_command("b2"),
        Command::Typing { typing: true, text: None },
    ] {
        conversation.run_command(&agent_origin(BOB), &command, 123);
    }
    assert_assigned_to(&conversation, ANN);

    let left = EventBody::GuestLeft { agent: agent_participant(BOB), dismissed: false };
    assert_eq!(conversation.run_command(&agent_origin(BOB), &leave_command(None), 124), [left]);
    assert_eq!(conversation.run_command(&agent_origin(BOB), &leave_command(None), 124), []);
    assert!(
        conversation.try_command(&agent_origin(BOB), &send_command("b3", "more"), 125).is_err()
    );
    assert!(
        conversation.may_read_conversation(&principal_with_id(SITE, UserRole::Agent, BOB)),
        "a guest who left may join again"
    );
}

#[test]
fn guest_lacks_rights_of_assigned_agent() {
    let mut conversation = conversation_with_guest_bob();
    let to_sales = transfer_to_queue("sales");
    for command in [to_sales, Command::RESOLVE, invite_command(SUE), leave_command(Some(ANN))] {
        let rejected = conversation.try_command(&agent_origin(BOB), &command, 130);
        assert!(matches!(rejected, Err(CommandError::Forbidden(_))), "{command:?}: {rejected:?}");
    }
}

#[test]
fn removed_guest_cannot_read_until_invited_again() {
    for by in [agent_origin(ANN), supervisor_origin()] {
        let mut conversation = conversation_with_guest_bob();
        let left = EventBody::GuestLeft { agent: agent_participant(BOB), dismissed: true };
        assert_eq!(conversation.run_command(&by, &leave_command(Some(BOB)), 130), [left]);
        assert_eq!(conversation.run_command(&by, &leave_command(Some(BOB)), 130), []);
        assert_eq!(
            conversation.try_command(&agent_origin(BOB), &Command::Join, 131),
            Err(CommandError::NotFound)
        );
        assert_eq!(conversation.run_command(&by, &invite_command(BOB), 132).len(), 1);
        conversation.run_command(&agent_origin(BOB), &Command::Join, 133);
    }
}

#[test]
fn supervisor_joins_without_invitation() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&supervisor_origin(), &Command::Join, 120);
    conversation.run_command(&supervisor_origin(), &send_command("s1", "May I?"), 121);
    assert_eq!(guest_ids(&conversation), [SUE]);
    assert_assigned_to(&conversation, ANN);
}

#[test]
fn mentioned_agents_may_read_and_join() {
    let mut conversation = conversation_with_ann();
    let step = conversation
        .try_command(&agent_origin(ANN), &mention_command("n1", &[BOB, BOB, SUE]), 120)
        .unwrap();
    let EventBody::Note { mentions, .. } = &step.events[0].body else { panic!("{step:?}") };
    assert_eq!(mentions.iter().map(|agent| agent.id.as_u128()).collect::<Vec<_>>(), [BOB, SUE]);

    conversation.run_command(&agent_origin(BOB), &note_command("n2"), 121);
    conversation.run_command(&agent_origin(BOB), &Command::Join, 122);
    let visitor_mention = Command::Note {
        client_msg_id: "n3".parse().unwrap(),
        text: Arc::from("look"),
        mentions: vec![Participant::visitor_participant(visitor_id(), "me")],
        attachments: vec![],
        translated_seq: None,
        translation_language: None,
        is_draft: false,
    };
    assert_rejected!(conversation.try_command(&agent_origin(ANN), &visitor_mention, 123), Invalid);

    let many: Vec<u128> = (200..=200 + MAX_MENTIONS as u128).collect();
    assert_rejected!(
        conversation.try_command(&agent_origin(ANN), &mention_command("n4", &many), 123),
        TooLarge
    );
}

#[test]
fn own_mention_gives_no_access() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&agent_origin(ANN), &Command::RESOLVE, 120);

    conversation.run_command(&agent_origin(BOB), &mention_command("n1", &[BOB]), 121);

    let summary = conversation.summary();
    assert!(summary.involved_agents().all(|agent| agent.as_uuid().as_u128() != BOB));
}

#[test]
fn guests_and_readers_are_limited() {
    let mut conversation = conversation_with_ann();
    for id in 200..=200 + MAX_GUESTS as u128 {
        conversation.run_command(&agent_origin(ANN), &invite_command(id), 120);
    }

    for id in 200..200 + MAX_GUESTS as u128 {
        conversation.run_command(&agent_origin(id), &Command::Join, 121);
    }
    assert_rejected!(
        conversation.try_command(&agent_origin(200 + MAX_GUESTS as u128), &Command::Join, 122),
        InvalidState
    );

    for id in 300..300 + MAX_STAFF_READERS as u128 {
        conversation.run_command(&agent_origin(ANN), &invite_command(id), 130);
    }
    assert_eq!(conversation.staff_reader_ids().len(), MAX_STAFF_READERS);
    let may_read =
        |id| conversation.may_read_conversation(&principal_with_id(SITE, UserRole::Agent, id));
    assert!(
        may_read(200) && may_read(299 + MAX_STAFF_READERS as u128),
        "guests and the newest readers stay"
    );
    assert!(!may_read(208) && !may_read(300), "the oldest readers were removed");
}

#[test]
fn guests_stay_through_transfer_until_resolve() {
    let mut conversation = conversation_with_guest_bob();
    conversation.run_command(&agent_origin(ANN), &transfer_to_queue("support"), 130);
    conversation.run_command(&agent_origin(BOB), &send_command("b1", "One moment"), 131);
    conversation.offer_and_accept(2, BOB, 133);
    assert_eq!(guest_ids(&conversation), [] as [u128; 0], "the assigned agent is not a guest");
    conversation.run_command(&supervisor_origin(), &Command::Join, 134);
    conversation.run_command(&agent_origin(BOB), &Command::RESOLVE, 140);
    assert_eq!(guest_ids(&conversation), [] as [u128; 0]);
    for command in [Command::Join, invite_command(ANN)] {
        assert_rejected!(
            conversation.try_command(&supervisor_origin(), &command, 141),
            InvalidState
        );
    }
}

#[test]
fn lost_guest_may_rejoin() {
    let mut conversation = conversation_with_guest_bob();
    let lost = Command::AgentLost { agent: agent_id(BOB) };
    let left = EventBody::GuestLeft { agent: agent_participant(BOB), dismissed: false };
    assert_eq!(conversation.run_command(&Origin::System, &lost, 130), [left]);
    assert_eq!(conversation.run_command(&Origin::System, &lost, 131), []);
    conversation.run_command(&agent_origin(BOB), &Command::Join, 132);
    assert_eq!(guest_ids(&conversation), [BOB]);
    // Bob has an open offer as well. When he is lost, both end at once.
    conversation.run_command(&agent_origin(ANN), &transfer_to_queue("support"), 133);
    conversation.offer_to_agent(2, BOB, 134);
    assert_eq!(conversation.run_command(&Origin::System, &lost, 135).len(), 2);
    assert_eq!(conversation.run_command(&Origin::System, &lost, 136), []);
}

#[test]
fn warm_transfer_keeps_previous_agent_as_guest() {
    let mut conversation = conversation_with_ann();
    assert_eq!(conversation.run_command(&agent_origin(ANN), &warm_transfer(), 120).len(), 3);
    assert_eq!(conversation.run_command(&agent_origin(ANN), &warm_transfer(), 121), []);
    assert_eq!(guest_ids(&conversation), [] as [u128; 0], "no agent has taken the transfer yet");
    let taken = conversation.offer_and_accept(2, BOB, 123);
    let bob = EventBody::Assigned { agent: agent_participant(BOB) };
    assert_eq!(taken, [bob, EventBody::GuestJoined { agent: agent_participant(ANN) }]);
    conversation.run_command(&agent_origin(ANN), &send_command("a1", "This is Bob."), 124);
    conversation.run_command(&agent_origin(BOB), &send_command("b1", "Hello!"), 125);
    conversation.run_command(&agent_origin(ANN), &leave_command(None), 126);
    assert_assigned_to(&conversation, BOB);
    assert_eq!(conversation.summary().waiting_since, at_secs(100), "the waiting time continues");
}

#[test]
fn later_cold_transfer_adds_no_guest() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&agent_origin(ANN), &warm_transfer(), 120);
    let taken = conversation.offer_and_accept(2, ANN, 123);
    assert_eq!(
        taken,
        [EventBody::Assigned { agent: agent_participant(ANN) }],
        "the assigned agent does not become a guest"
    );
    conversation.run_command(&agent_origin(ANN), &transfer_to_queue("sales"), 130);
    assert_eq!(conversation.offer_and_accept(3, BOB, 132).len(), 1);
}

#[test]
fn system_never_becomes_guest() {
    let mut conversation = conversation_with_ann();
    assert_rejected!(conversation.try_command(&Origin::System, &Command::Join, 119), Invalid);
    conversation.run_command(&Origin::System, &warm_transfer(), 120);
    assert_eq!(conversation.offer_and_accept(2, BOB, 122).len(), 1);
}

#[test]
fn transfer_skills_are_required_until_assignment() {
    let mut conversation = conversation_with_ann();
    let required_skills = skills(&[("tax", 3)]);
    let skill_transfer = transfer_command(TransferTarget::Skill(required_skills.clone()));
    conversation.run_command(&agent_origin(ANN), &skill_transfer, 120);
    assert_eq!(conversation.run_command(&agent_origin(ANN), &skill_transfer, 121), []);
    let summary = conversation.summary();
    assert_eq!((summary.transfer_skills, summary.queue), (required_skills, queue_id("sales")));
    assert_eq!(summary.excluded_agents, [agent_id(ANN)]);

    let to_queue = transfer_to_queue("sales");
    assert!(
        conversation.try_command(&agent_origin(ANN), &to_queue, 122).is_err(),
        "another transfer is not a repetition"
    );

    conversation.offer_to_agent(2, BOB, 123);
    assert!(!conversation.summary().transfer_skills.is_empty());
    conversation.run_command(&Origin::System, &accept_command(2, BOB), 124);
    assert!(conversation.summary().transfer_skills.is_empty());

    let bad = skills(&[]);
    assert_rejected!(
        conversation.try_command(
            &agent_origin(BOB),
            &transfer_command(TransferTarget::Skill(bad)),
            125
        ),
        Invalid
    );
    let bad = (0..9).map(|n| (format!("s{n}").parse().unwrap(), SkillLevel::LOWEST)).collect();
    assert_rejected!(
        conversation.try_command(
            &agent_origin(BOB),
            &transfer_command(TransferTarget::Skill(bad)),
            125
        ),
        TooLarge
    );
}

#[test]
fn transfer_skills_end_when_queue_changes() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(
        &agent_origin(ANN),
        &transfer_command(TransferTarget::Skill(skills(&[("tax", 3)]))),
        120,
    );
    let elsewhere = Command::HandleUnserved {
        queue: queue_id("sales"),
        reason: UnservedReason::WaitedTooLong,
        action: UnservedAction::MoveToQueue(queue_id("support")),
        opens_at: None,
    };
    conversation.run_command(&Origin::System, &elsewhere, 121);
    assert!(conversation.summary().transfer_skills.is_empty());
}

/// All unanswered requests, with the `seq` of each.
fn attention_requests(conversation: &Conversation) -> Vec<(u128, AttentionRequestKind, u32)> {
    let request_fields = |request: AttentionRequest| {
        (request.agent.as_uuid().as_u128(), request.kind, request.seq.get())
    };
    conversation.summary().attention_requests.into_iter().map(request_fields).collect()
}

#[test]
fn attention_requests_stay_until_answered() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&agent_origin(ANN), &invite_command(BOB), 120);
    let invited = conversation.head_seq().get();
    conversation.run_command(&agent_origin(ANN), &mention_command("n1", &[BOB, SUE]), 121);
    let mentioned = conversation.head_seq().get();
    let all = [
        (BOB, AttentionRequestKind::Invitation, invited),
        (BOB, AttentionRequestKind::Mention, mentioned),
        (SUE, AttentionRequestKind::Mention, mentioned),
    ];
    assert_eq!(attention_requests(&conversation), all);

    // A note answers a mention, but not an invitation.
    conversation.run_command(&agent_origin(BOB), &note_command("n2"), 122);
    assert_eq!(attention_requests(&conversation), [all[0], all[2]]);

    conversation.run_command(&agent_origin(ANN), &mention_command("n3", &[SUE]), 123);
    assert_eq!(
        attention_requests(&conversation),
        [all[0], (SUE, AttentionRequestKind::Mention, conversation.head_seq().get())],
        "only the newest mention counts"
    );

    conversation.run_command(&agent_origin(BOB), &Command::Join, 124);
    assert_eq!(attention_requests(&conversation).len(), 1);
    conversation.run_command(&agent_origin(ANN), &Command::RESOLVE, 125);
    assert_eq!(attention_requests(&conversation), [], "resolving clears all requests");
}

#[test]
fn assignment_clears_attention_requests() {
    let mut conversation = conversation_with_ann();
    conversation.run_command(&agent_origin(ANN), &invite_command(BOB), 120);
    conversation.run_command(&agent_origin(ANN), &transfer_to_queue("support"), 121);
    assert_eq!(attention_requests(&conversation).len(), 1, "the invitation is still unanswered");
    conversation.offer_and_accept(2, BOB, 123);
    assert_eq!(attention_requests(&conversation), []);
}
