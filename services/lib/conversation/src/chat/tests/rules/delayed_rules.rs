//! Rules that fire some time after the end, and the actions that the courier carries out.

use super::*;
use crate::chat::tests::fixtures::delayed_rules::{
    DAY_SECS, NEXT_DAY, delayed_rule, email_action, fire_command, last_fired_rule, propose_at,
    resolved_chat,
};
use crate::count_chats_up_to;

use crate::automation::rules::{
    DelayState, NumberRange, ResolvingSide, Rule, RuleTrigger, SiteRules,
};

fn follow_up_rule() -> Rule {
    delayed_rule("later", DAY_SECS, vec![email_action("come-back")])
}

#[test]
fn survey_that_waits_in_an_email_is_not_sent_again() {
    let rules = ["first", "later"].map(|name| delayed_rule(name, 60, vec![ask_action("stars")]));
    let mut chat = ChatWithRules::start(rules.into(), None);
    chat.run_command(&visitor_origin(), &fixtures::channels::email_command("m1"));
    chat.run_command(&supervisor_origin(), &Command::RESOLVE);
    chat.now_secs = 160;

    chat.run_command(&Origin::System, &fire_command("first", 1));

    assert!(chat.conversation.automation.open_question().is_some());
    assert!(propose_at(&mut chat, 160).is_empty());
}

#[test]
fn delayed_rule_fires_once_when_it_is_due() {
    let mut chat = resolved_chat(vec![follow_up_rule()]);
    assert_eq!(chat.described_events().last().unwrap(), "resolved ClosedWithoutReply");
    chat.now_secs = NEXT_DAY - 1;
    assert!(chat.try_command(&Origin::System, &fire_command("later", 1)).is_err());
    chat.now_secs = NEXT_DAY;
    assert!(chat.try_command(&Origin::System, &fire_command("unknown", 1)).is_err());
    assert!(chat.try_command(&supervisor_origin(), &fire_command("later", 1)).is_err());

    assert_eq!(propose_at(&mut chat, NEXT_DAY), ["rule later"]);
    let fired = last_fired_rule(&chat);
    assert_eq!(fired.email_template.as_deref(), Some("come-back"));
    assert_eq!(fired.resolved_at, Some(at_secs(100)));
    assert_eq!(chat.conversation.phase(), &ConversationPhase::Resolved { at: at_secs(100) });
    assert!(propose_at(&mut chat, NEXT_DAY).is_empty());

    chat.run_command(&visitor_origin(), &Command::Reopen);
    chat.run_command(&visitor_origin(), &Command::RESOLVE);
    assert!(propose_at(&mut chat, NEXT_DAY + DAY_SECS).is_empty());
}

#[test]
fn delay_counts_from_the_last_end() {
    let mut chat = resolved_chat(vec![follow_up_rule()]);
    chat.now_secs = 500;
    chat.run_command(&visitor_origin(), &Command::Reopen);
    assert!(propose_at(&mut chat, NEXT_DAY).is_empty());
    chat.run_command(&visitor_origin(), &Command::RESOLVE);
    assert!(chat.try_command(&Origin::System, &fire_command("later", 1)).is_err());
    assert_eq!(propose_at(&mut chat, NEXT_DAY + DAY_SECS), ["rule later"]);
}

#[test]
fn erased_blocked_old_and_outdated_chats_get_no_follow_up() {
    let mut erased = resolved_chat(vec![follow_up_rule()]);
    erased.run_command(&Origin::System, &Command::Erase { reason: ErasedReason::Request });
    let mut blocked = ChatWithRules::start(vec![follow_up_rule()], None);
    blocked.run_command(&Origin::System, &Command::ResolveBlocked);
    let old = resolved_chat(vec![Rule { in_force_since: at_secs(101), ..follow_up_rule() }]);
    for mut chat in [erased, blocked, old] {
        assert!(propose_at(&mut chat, NEXT_DAY).is_empty());
    }
    let mut outdated = resolved_chat(vec![follow_up_rule()]);
    assert!(propose_at(&mut outdated, NEXT_DAY + DAY_SECS + 1).is_empty());
}

#[test]
fn lateness_is_between_an_hour_and_a_day() {
    for (after, lateness) in [(60, 3_600), (7_200, 7_200), (14 * DAY_SECS, DAY_SECS)] {
        let rule = delayed_rule("later", after, vec![]);
        let state_at = |secs| rule.delay_state(at_secs(0), at_secs(secs));
        assert_eq!(state_at(after - 1), DelayState::Waiting(at_secs(after)));
        assert_eq!(state_at(after + lateness), DelayState::Due(at_secs(after)));
        assert_eq!(state_at(after + lateness + 1), DelayState::Never);
    }
}

#[test]
fn new_enabled_and_shortened_rules_come_into_force_when_applied() {
    let site_rules = |afters: &[(&str, u64)]| {
        let rules = afters.iter().map(|(name, after)| delayed_rule(name, *after, vec![]));
        SiteRules { rules: rules.collect(), ..SiteRules::default() }
    };
    let mut before = site_rules(&[("same", 9), ("longer", 9), ("shorter", 9), ("enabled", 9)]);
    before.set_in_force_times(&SiteRules::default(), at_secs(1));
    before.rules[3].disabled = true;
    let mut now =
        site_rules(&[("same", 9), ("longer", 10), ("shorter", 8), ("enabled", 9), ("new", 9)]);
    now.set_in_force_times(&before, at_secs(2));
    let times: Vec<_> = now.rules.iter().map(|rule| rule.in_force_since).collect();
    assert_eq!(times, [1, 1, 2, 2, 2].map(at_secs));
}

#[test]
fn renamed_rule_stays_in_force_and_fires_only_once() {
    let mut chat = resolved_chat(vec![follow_up_rule()]);
    let before = chat.engine.site_rules().clone();
    assert!(!propose_at(&mut chat, NEXT_DAY).is_empty());

    let mut now = before.clone();
    now.rules[0].name = "renamed".into();
    now.inherit_former_names(&before);
    now.set_in_force_times(&before, at_secs(NEXT_DAY));

    assert_eq!(now.rules[0].in_force_since, before.rules[0].in_force_since);
    chat.engine = crate::automation::rules::RuleEngine::new(now.into(), Default::default());
    assert!(chat.run_command(&Origin::System, &fire_command("renamed", 1)).is_empty());
}

#[test]
fn discount_needs_stars_agreement_and_an_earlier_chat() {
    let mut discount = follow_up_rule();
    discount.conditions.rating = Some(NumberRange { min: Some(4), max: None });
    discount.conditions.agreed = Some("offers".parse().unwrap());
    discount.conditions.chats = Some(NumberRange { min: Some(2), max: None });
    discount.conditions.by = Some(ResolvingSide::Agent);

    let cases =
        [(4, "yes", 2, true), (3, "yes", 2, false), (4, "no", 2, false), (4, "yes", 1, false)];
    for (score, answer, chat_count, fires) in cases {
        let mut chat =
            resolved_chat(vec![asking_rule(RuleTrigger::Resolved, "offers"), discount.clone()]);
        chat.answer_question(answer);
        chat.run_command(&visitor_origin(), &Command::Rate { score, comment: "".into() });
        chat.now_secs = NEXT_DAY;
        let events = chat.run_command(&Origin::System, &fire_command("later", chat_count));
        assert_eq!(events.len(), usize::from(fires), "{score} {answer} {chat_count}");
    }
}

#[test]
fn rating_after_the_due_time_fires_nothing() {
    let mut thanks = follow_up_rule();
    thanks.conditions.rated = Some(true);
    let mut chat = resolved_chat(vec![thanks]);
    assert!(propose_at(&mut chat, NEXT_DAY).is_empty());
    chat.now_secs += 60;
    chat.run_command(&visitor_origin(), &Command::Rate { score: 5, comment: "".into() });
    assert!(propose_at(&mut chat, NEXT_DAY + 60).is_empty());
}

#[test]
fn only_earlier_chats_that_are_not_erased_count() {
    let started_at =
        |secs| ConversationSummary { started_at: at_secs(secs), ..new_conversation().0.summary() };
    let erased = ConversationSummary { erased: true, ..started_at(2) };
    let all = [started_at(1), erased, started_at(3), started_at(4)];
    assert_eq!(count_chats_up_to(&all[2], &all), 2);
}

#[test]
fn rules_and_macros_name_their_template_and_webhook() {
    let actions = vec![email_action("a"), RuleAction::Transcript, RuleAction::Webhook("b".into())];
    let hand = Rule::new("hand", RuleTrigger::Hand, vec![email_action("c")]);
    let mut chat = ChatWithRules::start(vec![keyword_rule("help", actions), hand], None);
    assert_eq!(chat.send_as_visitor("help"), ["help", "rule help"]);
    let fired = last_fired_rule(&chat);
    assert_eq!((fired.email_template.as_deref(), fired.webhook.as_deref()), (Some("a"), Some("b")));
    assert!(fired.sends_transcript() && fired.resolved_at.is_none());

    chat.assign_to_agent(ANN);
    chat.run_command(&agent_origin(ANN), &macro_command("m", "hand"));
    assert_eq!(last_fired_rule(&chat).email_template.as_deref(), Some("c"));
}

#[test]
fn answers_record_their_actions_for_the_courier() {
    let mut chat = resolved_chat(vec![asking_rule(RuleTrigger::Resolved, "offers")]);
    assert_eq!(chat.answer_question("yes"), ["yes", "rule offers"]);
    assert_eq!(last_fired_rule(&chat).webhook.as_deref(), Some("newsletter"));
}
