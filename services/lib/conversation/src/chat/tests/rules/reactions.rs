//! Tests when rules fire and what they do.

use super::*;
use crate::chat::tests::fixtures::reactions::{late_rule, tag_action};

use crate::automation::rules::{AlarmKind, Invitation, PriorityChange, Rule, RuleTrigger};
use frontdesk_core::time::Millis;

/// The alarm that queueing raises for `late_rule`.
fn raise_long_wait(chat: &mut ChatWithRules) -> Vec<String> {
    chat.now_secs += 30;
    chat.run_command(&Origin::System, &Command::CheckTimers)
}

#[test]
fn start_fires_its_rules_and_those_of_the_first_message() {
    let greeting = Rule::new("hello", RuleTrigger::Started, vec![message_action("Hi {name}!")]);
    let mut german = Rule::new("german", RuleTrigger::Started, vec![tag_action("de")]);
    german.conditions.visit.language = vec!["de".into()];
    let disabled = Rule { name: "off".into(), disabled: true, ..greeting.clone() };
    let rules = vec![keyword_rule("refund", vec![tag_action("money")]), greeting, german, disabled];
    let chat = ChatWithRules::start(rules, Some("A REFUND, please"));
    assert_eq!(
        chat.described_events()[2..],
        ["sales: Started", "rule hello", "Hi person 1!", "rule refund", "tags money"]
    );
}

#[test]
fn placeholders_name_the_reference_and_the_author_or_else_the_assignee() {
    let text = "{reference}, {agent_name}, {email}!";
    let rules = vec![keyword_rule("refund", vec![message_action(text)])];
    let mut chat = ChatWithRules::start(rules, None);
    chat.assign_to_agent(ANN);
    let summary = chat.conversation.summary();
    let reference = crate::content::messages::escape_markdown(&summary.reference.to_string());
    let assignee = &summary.assignee.as_ref().unwrap().name;

    let by_rule = chat.send_as_visitor("refund");
    let by_author = summary.fill_placeholders(&text.into(), Some("Kim *K*"));

    assert_eq!(by_rule.last(), Some(&format!("{reference}, {assignee}!")));
    assert_eq!(&*by_author, format!(r"{reference}, Kim \*K\*!"));
}

#[test]
fn rules_react_only_to_the_visitor_and_only_once() {
    let rules = vec![keyword_rule("refund", vec![message_action("A refund takes 3 days.")])];
    let mut chat = ChatWithRules::start(rules, None);
    chat.assign_to_agent(ANN);
    let command = send_command("a", "refund?");
    assert_eq!(chat.run_command(&agent_origin(ANN), &command), ["refund?"]);
    let applied = chat.try_command(&visitor_origin(), &command).unwrap();
    assert_eq!(applied.events.len(), 3);
    assert!(
        matches!(applied.outcome, CommandOutcome::Sent { seq, .. } if seq == applied.events[0].seq)
    );
    assert!(chat.run_command(&visitor_origin(), &command).is_empty());
    assert_eq!(chat.send_as_visitor("refunds"), ["refunds"]);
}

#[test]
fn messages_of_rules_do_not_hide_a_repeated_message() {
    let rules = vec![keyword_rule("a", vec![message_action("b"); MAX_RECENT_MESSAGE_IDS])];
    let mut chat = ChatWithRules::start(rules, None);
    chat.run_command(&visitor_origin(), &send_command("m", "a"));
    assert!(chat.run_command(&visitor_origin(), &send_command("m", "a")).is_empty());
}

#[test]
fn rule_without_an_effect_leaves_no_event() {
    let mut chat = ChatWithRules::start(vec![keyword_rule("tax", vec![tag_action("tax")])], None);
    assert_eq!(chat.send_as_visitor("tax"), ["tax", "rule tax", "tags tax"]);
    assert_eq!(chat.send_as_visitor("tax"), ["tax"]);
}

#[test]
fn moving_an_offered_chat_withdraws_the_offer() {
    let rules = vec![keyword_rule("tax", vec![RuleAction::MoveToQueue(queue_id("support"))])];
    let mut chat = ChatWithRules::start(rules, None);
    chat.run_command(&Origin::System, &offer_command(1, ANN, at_secs(130)));
    assert_eq!(chat.send_as_visitor("tax"), ["tax", "rule tax", "OfferEnded", "support: Rule"]);
}

#[test]
fn notify_flags_the_chat_until_the_staff_writes() {
    let mut chat =
        ChatWithRules::start(vec![keyword_rule("lawyer", vec![RuleAction::Notify])], None);
    chat.assign_to_agent(ANN);
    chat.send_as_visitor("My lawyer!");
    assert!(chat.conversation.is_flagged_by_rule());
    chat.run_command(&agent_origin(ANN), &send_command("a", "Sorry"));
    assert!(!chat.conversation.is_flagged_by_rule());
}

#[test]
fn late_rules_cannot_pass_a_chat_back_and_forth() {
    let moving = |from: &str, to: &str| {
        let mut rule = late_rule(to, vec![RuleAction::MoveToQueue(queue_id(to))]);
        rule.conditions.queue = vec![queue_id(from)];
        rule
    };
    let rules = vec![moving("sales", "support"), moving("support", "sales")];
    let mut chat = ChatWithRules::start(rules, None);
    assert_eq!(raise_long_wait(&mut chat), ["AlarmRaised", "rule support", "support: Rule"]);
    assert_eq!(raise_long_wait(&mut chat), ["AlarmRaised", "rule sales", "sales: Rule"]);
    assert_eq!(raise_long_wait(&mut chat), ["AlarmRaised"]);
}

#[test]
fn queue_gets_one_alarm_for_each_time_of_its_rules() {
    let mut elsewhere = Rule::new("other", RuleTrigger::Late, vec![RuleAction::Notify]);
    elsewhere.conditions.queue = vec![queue_id("support")];
    let rules = vec![late_rule("a", vec![]), late_rule("b", vec![]), elsewhere];
    let site = site_with_rules(rules_with_questions(rules));
    let alarms = site.rules.alarm_times(&queue_id("sales"), Some(Millis::from_secs(9)));
    let kinds: Vec<_> = alarms.iter().map(|alarm| alarm.kind).collect();
    assert_eq!(kinds, [AlarmKind::LongWait]);
}

#[test]
fn resolving_by_a_bot_or_a_rule_fires_nothing() {
    let rules = vec![
        keyword_rule("bye", vec![RuleAction::Discard]),
        asking_rule(RuleTrigger::Resolved, "stars"),
    ];
    let mut chat = ChatWithRules::start(rules.clone(), None);
    assert_eq!(chat.send_as_visitor("bye"), ["bye", "rule bye", "resolved Discarded"]);
    let mut chat = ChatWithRules::start(rules, None);
    chat.assign_to_agent(ANN);
    let bot = Principal { is_bot: true, ..principal_with_id(SITE, UserRole::Agent, ANN) };
    assert_eq!(
        chat.run_command(&Origin::Client(bot), &Command::RESOLVE),
        ["resolved ClosedWithoutReply"]
    );
}

#[test]
fn accepted_invitation_is_the_first_message() {
    let invitation = Invitation { b: Some(english("Need help?")), ..Invitation::default() };
    let rule = Rule::new("help", RuleTrigger::Visit, vec![RuleAction::Invite(invitation.into())]);
    let events_after = |variant: &str| {
        let accepted = AcceptedInvitation { rule: "help".into(), variant: variant.into() };
        let start = StartRequest { invitation: Some(Box::new(accepted)), ..start_request() };
        ChatWithRules::start_with_request(vec![rule.clone()], start).described_events()
    };
    assert_eq!(events_after("b"), ["Started", "rule help", "Need help?", "sales: Started"]);
    assert_eq!(events_after("a"), ["Started", "sales: Started"]);
}

#[test]
fn variants_are_spread_evenly_and_tag_the_conversation() {
    let mut count_of_b = 0;
    for name in (0..200).map(|number| format!("r{number}")) {
        let rule = Rule::new(&name, RuleTrigger::Started, vec![message_action("a")]);
        let chat = ChatWithRules::start(vec![Rule { variants: vec![english("b")], ..rule }], None);
        let events = chat.described_events();
        assert_eq!(events[4], format!("tags {name} ({})", events[3]));
        count_of_b += u32::from(events[3] == "b");
    }
    assert!((75..125).contains(&count_of_b), "{count_of_b}");
}

#[test]
fn repeating_a_word_raises_the_priority_only_once() {
    let rules =
        vec![keyword_rule("urgent", vec![RuleAction::Priority(PriorityChange::AddMinutes(5))])];
    let mut chat = ChatWithRules::start(rules, None);
    assert_eq!(chat.send_as_visitor("urgent"), ["urgent", "rule urgent", "PriorityChanged"]);
    assert_eq!(chat.send_as_visitor("urgent"), ["urgent"]);
    assert_eq!(chat.conversation.summary().extra_priority_minutes, 5);
}

#[test]
fn late_rule_does_not_end_a_request_for_a_callback() {
    let rules = vec![
        asking_rule(RuleTrigger::Started, "email"),
        late_rule("give up", vec![RuleAction::Resolve]),
    ];
    let mut chat = ChatWithRules::start(rules.clone(), None);
    assert_eq!(raise_long_wait(&mut chat), ["AlarmRaised", "rule give up", "resolved ByRule"]);
    let mut chat = ChatWithRules::start(rules, None);
    chat.answer_question("a@b.example");
    assert_eq!(raise_long_wait(&mut chat), ["AlarmRaised"]);
}

#[test]
fn message_of_a_macro_does_not_undo_its_notify() {
    let actions = vec![message_action("I will ask my lead."), RuleAction::Notify];
    let rules = vec![
        Rule::new("escalate", RuleTrigger::Hand, actions),
        Rule::new("resolved", RuleTrigger::Hand, vec![message_action("Done.")]),
    ];
    let mut chat = ChatWithRules::start(rules, None);
    chat.assign_to_agent(ANN);
    chat.run_command(&agent_origin(ANN), &macro_command("a", "escalate"));
    assert!(chat.conversation.is_flagged_by_rule());
    chat.run_command(&agent_origin(ANN), &macro_command("b", "resolved"));
    assert!(!chat.conversation.is_flagged_by_rule());
}

#[test]
fn visitor_cannot_repeat_a_message_under_the_id_of_a_rule() {
    let mut chat = ChatWithRules::start(vec![], None);
    let command = send_command(&format!("~rule:{}", chat.conversation.head_seq().next()), "a");
    assert_eq!(chat.run_command(&visitor_origin(), &command), ["a"]);
    assert!(chat.run_command(&visitor_origin(), &command).is_empty());
}
