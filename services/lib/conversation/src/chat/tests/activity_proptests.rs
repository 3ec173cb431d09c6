//! Shows that an activity is only a line to read: no state and no decision depends on one.

use super::fixtures::random_rules::any_rules;
use super::request_proptests::{QUESTION, customer_message, likely_step};

use super::*;
use proptest::prelude::*;

/// Ids, kinds and data that look like those of real events, so that code which reads them would act.
fn any_activity() -> impl Strategy<Value = Activity> {
    let link_id = format!("link:{}:1", Uuid::from_u128(2));
    let ids = prop_oneof![Just(link_id), Just("of:2:edit".to_owned()), "[a-z]{1,8}"];
    let kinds = "assistant_(asked|replied|handed_over|action)|merged_with|followed|marked_unread|\
        imported|answered_elsewhere|verification|subject_changed|company|delivery|call_started";
    let keys = "needs_no_action|waits_since|pending|subject|address|verification|name|seen_seq";
    let data = prop::collection::btree_map(keys, "true|null|staff|[0-9]{1,6}", 0..4);

    (ids, kinds, data).prop_map(|(id, kind, data)| {
        let data = Vec::from_iter(data.iter().map(|(key, value)| (key.as_str(), value.as_str())));
        Activity::for_staff(id.parse().unwrap(), &kind, &data, "A line")
    })
}

/// Records the activity, and checks that it has only taken its place in the journal.
fn record_and_check(chat: &mut ChatWithRules, origin: &Origin, activity: Activity) {
    let before = chat.conversation.clone();

    let events =
        chat.try_command(origin, &Command::RecordActivity(activity.clone().into())).unwrap().events;

    assert_eq!(
        Vec::from_iter(events.into_iter().map(|event| event.body)),
        [EventBody::Activity(activity.into())]
    );
    let after = &chat.conversation;
    assert_eq!(after.head.public_head_seq(), before.head.public_head_seq());
    assert_eq!(after.head.recent_messages(), before.head.recent_messages());
    assert_eq!(after.summary().next_timer_at(), before.summary().next_timer_at());
    assert_eq!(Conversation { head: before.head.clone(), ..after.clone() }, before);
}

proptest! {
    /// Two conversations get the same commands. An event's `seq` is part of later decisions, so one
    /// gets an empty activity of the system wherever the other gets a random one.
    #[test]
    fn activities_change_no_state_and_no_decision(
        rules in any_rules(),
        channel in prop::sample::select(vec!["web", "email", "sms"]),
        steps in prop::collection::vec((0..24_usize, prop::option::of((any::<bool>(), any_activity()))), 0..30),
        commands in any_command_sequence(),
    ) {
        let first_message = Some(("first".parse().unwrap(), QUESTION.into()));
        let start = match channel {
            "web" => Command::Start(Box::new(StartRequest { first_message, ..start_request() })),
            _ => customer_message(channel, "first", QUESTION),
        };
        let start_chat = || ChatWithRules::start_with_command(engine_with_assistant(rules.clone()), &start);
        let mut plain = start_chat();
        let mut crowded = start_chat();
        let mut commands = commands.into_iter();

        for (kind, inserted) in steps {
            plain.now_secs += 7;
            crowded.now_secs += 7;
            if let Some((is_by_staff, activity)) = inserted {
                let origin = if is_by_staff { supervisor_origin() } else { Origin::System };
                record_and_check(&mut crowded, &origin, activity);
                let empty = Activity::for_staff("empty".parse().unwrap(), "", &[], "");
                record_and_check(&mut plain, &Origin::System, empty);
            }

            let (origin, command) = match commands.next().filter(|_| kind >= 18) {
                Some((origin, command, _)) => (origin, command),
                None if kind >= 17 => (Origin::System, Command::CheckTimers),
                None => likely_step(&plain, channel, kind),
            };
            prop_assert_eq!(crowded.try_command(&origin, &command), plain.try_command(&origin, &command));
            prop_assert_eq!(&crowded.conversation, &plain.conversation);
        }
    }
}
