//! Turns, and the outcomes with which the staff and rules end a request.

use super::fixtures::turns::question_for_ann;
use super::*;
use frontdesk_conversation::automation::rules::RuleTrigger;

#[test]
fn only_a_wish_in_the_comment_of_a_widget_survey_reopens() {
    let comments = [
        ("", false),
        ("Quick and friendly!", false),
        ("Ann was very helpful, thank you!", false),
        ("Great. Cancel order 8", true),
    ];
    for (comment, is_wish) in comments {
        for rules in [vec![], vec![asking_rule(RuleTrigger::Resolved, "stars")]] {
            let has_own_survey = !rules.is_empty();
            let mut chat = question_for_ann(rules);
            chat.run_command(&agent_origin(ANN), &send_command("a", "Sent"));
            chat.run_command(&agent_origin(ANN), &Command::RESOLVE);
            let rating = if has_own_survey {
                chat.answer_for_open_question("5", comment)
            } else {
                Command::Rate { score: 5, comment: comment.into() }
            };

            chat.run_command(&visitor_origin(), &rating);

            assert_eq!(chat.conversation.request().has_open_question(), is_wish, "{comment}");
            assert_eq!(
                chat.conversation.open_question_seq().is_some(),
                has_own_survey,
                "the score follows"
            );
            assert_eq!(chat.reported_count(Some(ANN), "rating_sum"), 5);
            assert!(chat.run_command(&visitor_origin(), &rating).is_empty());
        }
    }
}
