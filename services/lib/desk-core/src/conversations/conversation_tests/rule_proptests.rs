//! Properties that hold for any rules and any commands, even for rules that a document may not have.

use super::fixtures::assistant::assistant_answer;
use super::fixtures::random_rules::any_rules;
use super::*;
use crate::conversations::rule_replay::RuleReplay;
use frontdesk_conversation::automation::rules::{MAX_RULES_PER_CAUSE, RuleTrigger};
use proptest::prelude::*;

/// A step that fits the state more often than a random command does.
fn likely_step(chat: &ChatWithRules, kind: usize) -> (Origin, Command) {
    let id = format!("x{}", chat.events.len());
    let values = ["hours", "tax", "order", "person", "4", "a@b"];
    match kind {
        0..6 => (visitor_origin(), chat.answer_for_open_question(values[kind], "")),
        6..9 => (visitor_origin(), send_command(&id, ["a", "b a", "2"][kind - 6])),
        9 => (Origin::System, Command::CheckTimers),
        14.. => (Origin::System, assistant_answer(chat)),
        _ => (agent_origin(ANN), macro_command(&id, &format!("r{}", kind - 10))),
    }
}

fn fired_rules(events: &[Event]) -> Vec<&FiredRule> {
    let fired = events.iter().filter_map(|event| match &event.body {
        EventBody::RuleFired(fired) => Some(&**fired),
        _ => None,
    });
    fired.collect()
}

/// Whether an event that is not of a rule or a bot explains the trigger.
fn has_cause(events: &[Event], trigger: RuleTrigger) -> bool {
    events.iter().any(|event| {
        let is_by_person = !matches!(event.by.kind, ParticipantKind::System | ParticipantKind::Bot);
        match (trigger, &event.body) {
            (RuleTrigger::Late | RuleTrigger::Unanswered, EventBody::AlarmRaised(_)) => true,
            (RuleTrigger::Message | RuleTrigger::Answered, EventBody::Message { .. }) => {
                event.by.kind == ParticipantKind::Visitor
            }
            (RuleTrigger::Resolved, EventBody::Resolved { .. })
            | (RuleTrigger::Rated, EventBody::Rated { .. })
            | (RuleTrigger::Started, EventBody::Started { .. } | EventBody::Reopened { .. })
            | (RuleTrigger::Hand, EventBody::RuleFired(_)) => is_by_person,
            _ => false,
        }
    })
}

fn check_append(chat: &ChatWithRules, events: &[Event]) -> Result<(), TestCaseError> {
    let fired = fired_rules(events);
    prop_assert!(fired.len() <= 2 * MAX_RULES_PER_CAUSE);
    for (nth, rule) in fired.iter().enumerate() {
        prop_assert!(fired[..nth].iter().all(|earlier| earlier.rule != rule.rule), "fired twice");
        prop_assert!(has_cause(events, rule.trigger), "{:?} has no cause", rule);
    }

    if chat.conversation.summary().is_in_quick_replies() {
        prop_assert_eq!(chat.conversation.phase(), &ConversationPhase::Waiting);
        let has_timer = chat.conversation.request().automation_deadline().is_some();
        prop_assert!(has_timer || chat.conversation.open_question_seq().is_some(), "no way out");
    } else if chat.conversation.is_with_assistant() {
        // An email has begun a new request.
        prop_assert!(!chat.conversation.phase().is_live(), "the team has the chat as well");
        prop_assert!(chat.conversation.request().automation_deadline().is_some(), "no way out");
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn rules_fire_once_in_the_append_of_their_cause(
        rules in any_rules(),
        commands in any_command_sequence(),
        likely_steps in prop::collection::vec(0..17_usize, 120),
        has_assistant in any::<bool>(),
    ) {
        let start =
            if has_assistant { ChatWithRules::start_with_assistant } else { ChatWithRules::start };
        let mut chat = start(rules.clone(), (likely_steps[0] < 7).then_some("a"));
        check_append(&chat, &chat.events)?;
        for ((origin, command, secs), kind) in commands.into_iter().zip(likely_steps) {
            chat.now_secs = 1_000 + secs;
            // The roles always pass a received message on in its customer's name.
            let origin = match (origin, &command) {
                (Origin::System, Command::ReceiveMessage(_)) => visitor_origin(),
                (origin, _) => origin,
            };
            for (origin, command) in [likely_step(&chat, kind), (origin, command)] {
                let before = chat.conversation.clone();
                let Ok(applied) = chat.try_command(&origin, &command) else {
                    prop_assert_eq!(&chat.conversation, &before);
                    continue;
                };
                check_append(&chat, &applied.events)?;
                if command.client_msg_id().is_some() {
                    let repeated = chat.try_command(&origin, &command).map(|again| again.events);
                    prop_assert_eq!(repeated, Ok(vec![]));
                }
            }
        }

        let mut replayed = replay_events(&chat.events);
        let (visitor_read_seq, agent_read_seq) = chat.conversation.read_cursors();
        replayed.restore_read_cursors(visitor_read_seq, agent_read_seq);
        prop_assert_eq!(&replayed, &chat.conversation);
        let snapshot = serde_json::to_string(&replayed).unwrap();
        prop_assert_eq!(serde_json::from_str::<Conversation>(&snapshot).unwrap(), replayed);

        // Trying the same rules finds at least the firings that events have caused.
        let site = desk_site_with_rules(rules_with_questions(rules));
        let mut replay = RuleReplay::new(&site);
        chat.events.iter().for_each(|event| replay.apply_event(event));
        let mut found = replay.finish(at_secs(2_000)).into_iter();
        for fired in fired_rules(&chat.events) {
            use RuleTrigger::{Hand, Late, Unanswered};
            let is_found = matches!(fired.trigger, Hand | Late | Unanswered)
                || found.any(|firing| firing.rule == fired.rule);
            prop_assert!(is_found, "{:?} is missing", fired);
        }
    }
}
