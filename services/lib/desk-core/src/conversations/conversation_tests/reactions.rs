//! Tests when rules fire and what they do.

use super::fixtures::reactions::{late_rule, tag_action};
use super::*;
use crate::conversations::rule_replay::RuleReplay;
use frontdesk_conversation::automation::rules::{NumberRange, ResolvingSide, Rule, RuleTrigger};

#[test]
fn macro_runs_once_in_the_name_of_the_agent() {
    let actions = vec![message_action("Refunded."), tag_action("refund"), RuleAction::Resolve];
    let mut survey = asking_rule(RuleTrigger::Resolved, "stars");
    survey.conditions.by = Some(ResolvingSide::Agent);
    let mut chat =
        ChatWithRules::start(vec![Rule::new("refund", RuleTrigger::Hand, actions), survey], None);
    chat.assign_to_agent(ANN);

    let command = macro_command("a", "refund");
    for stranger in [visitor_origin(), supervisor_origin()] {
        assert_rejected!(chat.try_command(&stranger, &command), Forbidden);
    }
    assert!(chat.try_command(&agent_origin(ANN), &macro_command("a", "stars")).is_err());
    assert_eq!(
        chat.run_command(&agent_origin(ANN), &command),
        ["rule refund", "Refunded.", "tags refund", "resolved Answered", "rule stars", "stars?"]
    );
    assert!(chat.run_command(&agent_origin(ANN), &command).is_empty());
    assert!(chat.reported_secs(ANN, "first_response").is_some());
}

#[test]
fn replay_finds_when_new_rules_would_have_fired() {
    let mut chat = ChatWithRules::start(vec![], Some("refund"));
    chat.now_secs = 200;
    chat.assign_to_agent(ANN);
    chat.now_secs = 210;
    chat.run_command(&agent_origin(ANN), &send_command("a", "refund"));
    chat.run_command(&visitor_origin(), &Command::Rate { score: 2, comment: "".into() });

    let rated = |name: &str, min, max| {
        let mut rule = Rule::new(name, RuleTrigger::Rated, vec![]);
        rule.conditions.rating = Some(NumberRange { min, max });
        rule
    };
    let site = desk_site_with_rules(rules_with_questions(vec![
        keyword_rule("refund", vec![]),
        late_rule("late", vec![]),
        Rule { trigger: RuleTrigger::Unanswered, ..late_rule("unanswered", vec![]) },
        rated("bad", None, Some(2)),
        rated("good", Some(4), None),
    ]));

    let mut replay = RuleReplay::new(&site);
    chat.events.iter().for_each(|event| replay.apply_event(event));
    let firings = replay.finish(at_secs(1_000));
    let firings: Vec<_> = firings.iter().map(|firing| (&*firing.rule, firing.at)).collect();
    assert_eq!(firings, [("refund", at_secs(100)), ("late", at_secs(130)), ("bad", at_secs(210))]);
}
