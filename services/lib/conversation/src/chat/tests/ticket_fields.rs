//! Fields and named priorities.

use super::*;
use crate::automation::rules::{PriorityChange, Rule, RuleEngine, RuleTrigger};
use crate::tickets::{FieldDefinition, FieldKind, NamedPriority, TicketPolicy, TicketSettings};

/// Ann has it. The site requires the number `order`, and has the priority `urgent`.
fn chat_with_fields() -> ChatWithRules {
    let field = |name: &str, kind, required| {
        let name = name.parse().unwrap();
        FieldDefinition { required, ..FieldDefinition::of_kind(name, kind, vec![]) }
    };
    let settings = Arc::new(TicketSettings {
        priorities: vec![NamedPriority::without_targets("urgent".parse().unwrap(), 90)],
        fields: vec![
            field("order", FieldKind::Number, true),
            field("memo", FieldKind::Text, false),
        ],
    });

    let rules = vec![
        Rule::new("done", RuleTrigger::Hand, vec![message_action("Bye"), RuleAction::Resolve]),
        keyword_rule(
            "fire",
            vec![RuleAction::Priority(PriorityChange::Named("urgent".parse().unwrap()))],
        ),
    ];

    let engine = RuleEngine::new(rules_with_questions(rules), BTreeMap::new())
        .with_ticket_policy(TicketPolicy { settings, ..TicketPolicy::default() });
    let mut chat = ChatWithRules::start_with_engine(engine, start_request());
    chat.assign_to_agent(ANN);
    chat
}

fn fields_command(values: &[(&str, &str)]) -> Command {
    let values = values.iter().map(|(name, value)| (name.parse().unwrap(), Arc::from(*value)));
    Command::SetFields { values: values.collect(), seen_seq: None }
}

fn stored_fields(chat: &ChatWithRules) -> Vec<String> {
    let fields = chat.conversation.summary().ticket.fields;
    fields.iter().map(|(name, value)| format!("{name}={value}")).collect()
}

#[test]
fn fields_are_checked_merged_and_cleared() {
    let mut chat = chat_with_fields();
    let ann = agent_origin(ANN);
    for wrong in [("order", "many"), ("colour", "red")] {
        assert_rejected!(chat.try_command(&ann, &fields_command(&[("memo", "a"), wrong])), Invalid);
    }
    chat.run_command(&ann, &fields_command(&[("memo", " call back ")]));
    chat.run_command(&ann, &fields_command(&[("order", "17")]));
    assert_eq!(stored_fields(&chat), ["memo=call back", "order=17"]);
    assert!(chat.run_command(&ann, &fields_command(&[("order", "17")])).is_empty());
    chat.run_command(&ann, &fields_command(&[("memo", "")]));
    assert_eq!(stored_fields(&chat), ["order=17"]);
}

#[test]
fn required_field_stops_only_the_staff_from_resolving() {
    let mut chat = chat_with_fields();
    for (origin, command) in [
        (agent_origin(ANN), Command::RESOLVE),
        (agent_origin(ANN), macro_command("m", "done")),
        (supervisor_origin(), Command::RESOLVE),
    ] {
        let result = chat.try_command(&origin, &command);
        assert_eq!(result, Err(CommandError::InvalidState("a required field is empty")));
    }
    chat.run_command(&agent_origin(ANN), &fields_command(&[("order", "17")]));
    assert_eq!(
        chat.run_command(&agent_origin(ANN), &Command::RESOLVE),
        ["resolved ClosedWithoutReply"]
    );
    let by_visitor = chat_with_fields().run_command(&visitor_origin(), &Command::RESOLVE);
    assert_eq!(by_visitor, ["resolved Withdrawn"]);
}

#[test]
fn erasure_removes_fields_from_state_and_events() {
    let mut chat = chat_with_fields();
    chat.run_command(&agent_origin(ANN), &fields_command(&[("memo", "lives in Ulm")]));
    chat.run_command(&Origin::System, &Command::Erase { reason: ErasedReason::Request });
    assert!(stored_fields(&chat).is_empty());
    let erased: Vec<_> = chat.events.into_iter().map(Event::with_content_erased).collect();
    assert!(!format!("{erased:?}").contains("Ulm"));
}

#[test]
fn agents_and_rules_set_named_priorities() {
    let mut chat = chat_with_fields();
    let ann = agent_origin(ANN);
    let priority =
        |extra_priority_minutes| Command::SetPriority { extra_priority_minutes, seen_seq: None };
    assert_rejected!(chat.try_command(&ann, &priority(89)), Forbidden);
    for (origin, minutes) in [(&ann, 90), (&ann, 0), (&supervisor_origin(), 200)] {
        assert_eq!(chat.run_command(origin, &priority(minutes)), ["PriorityChanged"]);
    }
    assert_eq!(chat.send_as_visitor("fire"), ["fire", "rule fire", "PriorityChanged"]);
    assert_eq!(chat.conversation.summary().extra_priority_minutes, 90);
}
