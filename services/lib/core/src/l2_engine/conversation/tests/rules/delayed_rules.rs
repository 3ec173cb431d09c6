//! Rules that fire some time after the end, and the actions that the courier carries out.

use super::random_commands::any_command_sequence;
use super::rule_fixture::*;
use super::*;
use crate::conversation::count_chats_up_to;
use crate::rule_replay::RuleReplay;
use crate::rules::{DelayState, NumberRange, ResolvingSide, Rule, RuleTrigger, SiteRules};
use crate::time::Millis;
use proptest::prelude::*;

const DAY_SECS: u64 = 24 * 60 * 60;
const NEXT_DAY: u64 = 100 + DAY_SECS;

fn email_action(template: &str) -> RuleAction {
    RuleAction::Email(template.into())
}

fn delayed_rule(name: &str, after_secs: u64, actions: Vec<RuleAction>) -> Rule {
    let after = Some(Millis::from_secs(after_secs));
    Rule { after, ..Rule::new(name, RuleTrigger::Resolved, actions) }
}

fn follow_up_rule() -> Rule {
    delayed_rule("later", DAY_SECS, vec![email_action("come-back")])
}

fn fire_command(name: &str, chat_count: u32) -> Command {
    Command::FireDelayedRule { name: name.into(), chat_count }
}

/// Ann has ended it at 100 s.
fn resolved_chat(rules: Vec<Rule>) -> ChatWithRules {
    let mut chat = ChatWithRules::start(rules, None);
    chat.assign_to_agent(ANN);
    chat.run_command(&agent_origin(ANN), &Command::RESOLVE);
    chat
}

fn propose_at(chat: &mut ChatWithRules, secs: u64) -> Vec<String> {
    chat.now_secs = secs;
    chat.run_command(&Origin::System, &fire_command("later", 1))
}

fn last_fired_rule(chat: &ChatWithRules) -> &FiredRule {
    let fired = chat.events.iter().rev().find_map(|event| match &event.body {
        EventBody::RuleFired(fired) => Some(&**fired),
        _ => None,
    });
    fired.unwrap()
}

#[test]
fn survey_that_waits_in_an_email_is_not_sent_again() {
    let rules = ["first", "later"].map(|name| delayed_rule(name, 60, vec![ask_action("stars")]));
    let mut chat = ChatWithRules::start(rules.into(), None);
    chat.run_command(&visitor_origin(), &channels::email_command("m1"));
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
fn rating_on_the_next_day_belongs_to_the_last_episode_and_its_agent() {
    let mut rule = delayed_rule("later", DAY_SECS, vec![ask_action("stars"), email_action("rate")]);
    rule.conditions.rated = Some(false);
    let mut chat = resolved_chat(vec![rule]);
    chat.run_command(&visitor_origin(), &Command::Rate { score: 1, comment: "".into() });
    chat.now_secs += DAY_SECS;
    chat.run_command(&visitor_origin(), &Command::Reopen);
    chat.assign_to_agent(BOB);
    chat.run_command(&agent_origin(BOB), &Command::RESOLVE);
    let episodes = chat.episodes();
    assert_eq!(propose_at(&mut chat, NEXT_DAY + DAY_SECS), ["rule later", "stars?"]);
    assert_eq!(chat.episodes(), episodes);

    chat.answer_question("5");
    assert!(chat.conversation.is_resolved());
    assert_eq!([ANN, BOB].map(|agent| chat.reported_count(Some(agent), "rating_sum")), [1, 5]);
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

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// The courier proposes every rule before every command, and once more at the end.
    #[test]
    fn delayed_rules_fire_at_most_once_and_as_a_trial_predicts(
        afters in prop::collection::vec(1..20_u64, 1..4),
        commands in any_command_sequence(),
        pauses in prop::collection::vec(0..8_u64, 120),
    ) {
        let to_rule = |(n, after): (usize, &u64)| {
            // A trial does not know that a second rule with the same survey is skipped.
            let question = ["stars", "score", "text"][n];
            delayed_rule(&format!("r{n}"), *after, vec![ask_action(question), email_action("m")])
        };
        let rules: Vec<_> = afters.iter().enumerate().map(to_rule).collect();
        let mut chat = ChatWithRules::start(rules.clone(), None);
        let steps = commands.into_iter().map(|(origin, command, _)| (origin, command));
        let steps = steps.zip(pauses).chain([((visitor_origin(), Command::RESOLVE), 30)]);
        let mut fired = Vec::new();
        for ((origin, command), pause) in steps {
            chat.now_secs += pause;
            for rule in &rules {
                let phase = chat.conversation.phase().clone();
                let episodes = chat.episodes();
                let proposal = chat.try_command(&Origin::System, &fire_command(&rule.name, 1));
                if proposal.is_ok_and(|applied| !applied.events.is_empty()) {
                    prop_assert!(!fired.contains(&rule.name) && !chat.conversation.is_erased());
                    let resolved_at = last_fired_rule(&chat).resolved_at.unwrap();
                    prop_assert_eq!(&phase, &ConversationPhase::Resolved { at: resolved_at });
                    prop_assert!(resolved_at + rule.after.unwrap() <= at_secs(chat.now_secs));
                    fired.push(rule.name.clone());
                }
                prop_assert_eq!((chat.conversation.phase(), chat.episodes()), (&phase, episodes));
            }
            drop(chat.try_command(&origin, &command));
        }

        let site = site_with_rules(rules_with_questions(rules));
        let mut replay = RuleReplay::new(&site);
        chat.events.iter().for_each(|event| replay.apply_event(event));
        let firings = replay.finish(at_secs(chat.now_secs));
        let mut predicted: Vec<_> = firings.into_iter().map(|firing| firing.rule).collect();
        predicted.sort();
        fired.sort();
        prop_assert_eq!(predicted, fired);
    }
}
