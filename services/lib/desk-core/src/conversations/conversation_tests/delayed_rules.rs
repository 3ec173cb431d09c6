//! Rules that fire some time after the end, and the actions that the courier carries out.

use super::fixtures::delayed_rules::{
    DAY_SECS, NEXT_DAY, delayed_rule, email_action, fire_command, last_fired_rule, propose_at,
    resolved_chat,
};
use super::*;
use crate::conversations::rule_replay::RuleReplay;
use proptest::prelude::*;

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

        let site = desk_site_with_rules(rules_with_questions(rules));
        let mut replay = RuleReplay::new(&site);
        chat.events.iter().for_each(|event| replay.apply_event(event));
        let firings = replay.finish(at_secs(chat.now_secs));
        let mut predicted: Vec<_> = firings.into_iter().map(|firing| firing.rule).collect();
        predicted.sort();
        fired.sort();
        prop_assert_eq!(predicted, fired);
    }
}
