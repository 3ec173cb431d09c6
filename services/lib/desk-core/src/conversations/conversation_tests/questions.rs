//! Tests quick replies, surveys and the other questions.

use super::fixtures::questions::chat_in_quick_replies;
use super::*;
use frontdesk_conversation::automation::rules::RuleTrigger;

#[test]
fn only_the_chosen_button_is_searchable() {
    let mut chat = chat_in_quick_replies();
    chat.send_as_visitor("HOÙRS");
    let texts = chat.events.iter().filter_map(crate::conversations::search::searchable_text);
    assert_eq!(texts.collect::<Vec<_>>(), ["hours", "9 to 5"]);
}

#[test]
fn each_survey_belongs_to_its_episode_and_agent() {
    let mut chat = ChatWithRules::start(vec![asking_rule(RuleTrigger::Resolved, "stars")], None);
    for (agent, score) in [(ANN, "9"), (BOB, "3")] {
        chat.run_command(&visitor_origin(), &Command::Reopen);
        chat.assign_to_agent(agent);
        chat.run_command(&agent_origin(agent), &Command::RESOLVE);
        assert_eq!(chat.answer_question("4"), ["4/5", "Rated", "score?"]);
        chat.answer_question(score);
        assert!(chat.conversation.is_resolved());
    }

    let results = |agent| {
        ["rating_sum", "promoters", "detractors"].map(|name| chat.reported_count(Some(agent), name))
    };
    assert_eq!([ANN, BOB].map(results), [[4, 1, 0], [4, 0, 1]]);
}

#[test]
fn rating_stays_with_its_agent_after_a_transfer() {
    let mut chat = ChatWithRules::start(vec![], None);
    chat.assign_to_agent(ANN);
    chat.run_command(&visitor_origin(), &Command::Rate { score: 1, comment: "".into() });
    chat.run_command(&agent_origin(ANN), &transfer_to_queue("support"));
    chat.assign_to_agent(BOB);
    assert_eq!(chat.reported_count(Some(ANN), "rated"), 1);
}

#[test]
fn erasure_removes_answers_and_keeps_scores() {
    let rules = vec![
        asking_rule(RuleTrigger::Started, "email"),
        asking_rule(RuleTrigger::Resolved, "score"),
    ];
    let mut chat = ChatWithRules::start(rules, None);
    chat.answer_question("secret@b.example");
    chat.assign_to_agent(ANN);
    chat.run_command(&agent_origin(ANN), &send_command("a", "How can I help?"));
    chat.run_command(&visitor_origin(), &Command::RESOLVE);
    chat.run_command(&visitor_origin(), &chat.answer_for_open_question("7", "secret"));
    chat.run_command(&Origin::System, &Command::Erase { reason: ErasedReason::Request });
    chat.events = chat.events.iter().cloned().map(Event::with_content_erased).collect();
    let remains = format!("{:?} {:?}", chat.events, chat.conversation);
    assert!(!remains.contains("secret") && !remains.contains("email?"), "{remains}");
    assert_eq!(
        ["nps_answers", "promoters", "detractors"].map(|name| chat.reported_count(Some(ANN), name)),
        [1, 0, 0]
    );
}
