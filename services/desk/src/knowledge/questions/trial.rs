//! Tells what the assistant would do, and how often it is right. Nothing reaches a customer.

use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_desk_core::knowledge::article_matcher::ArticleMatch;
use frontdesk_desk_core::knowledge::assistant::{AnswerPolicy, AssistantOutcome, close_matches};
use frontdesk_proto::v1;

pub(super) async fn find_answer_policy(call: &ApiCall) -> Result<AnswerPolicy, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let settings = &site.rules.assistant;
    let accuracy = call.assistant.measure_accuracy(call.site(), settings.precision).await?;
    Ok(AnswerPolicy {
        threshold: accuracy.threshold,
        answers_without_proof: settings.answers_without_proof,
    })
}

/// The outcome's name, and the matches that the customer would get. Only a replay has a policy,
/// and other lists show all matches.
pub(super) fn replay_matches(
    matches: &[ArticleMatch],
    policy: Option<AnswerPolicy>,
) -> (&'static str, &[ArticleMatch]) {
    let Some(policy) = policy else { return ("", matches) };
    let outcome = AssistantOutcome::of_matches(matches, policy);
    let count = match outcome {
        AssistantOutcome::Answer => 1,
        AssistantOutcome::Offer => close_matches(matches).len(),
        AssistantOutcome::HandOver => 0,
    };
    (outcome.into(), &matches[..count])
}

pub(super) async fn get_assistant_accuracy(
    call: ApiCall,
    _: v1::GetAssistantAccuracyRequest,
) -> Result<v1::AssistantAccuracy, DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let settings = &site.rules.assistant;
    let wanted_percent = settings.precision;
    let accuracy = call.assistant.measure_accuracy(call.site(), wanted_percent).await?;
    let threshold_change = accuracy.threshold_change(settings.answers_without_proof);

    Ok(v1::AssistantAccuracy {
        tested: accuracy.tested,
        answerable: accuracy.answerable,
        fitting_menus: accuracy.fitting_menus,
        answered: accuracy.answered,
        answered_right: accuracy.answered_right,
        wanted_percent: wanted_percent.into(),
        wrong: accuracy.wrong,
        handed_over: accuracy.handed_over,
        threshold_change: <&str>::from(threshold_change).into(),
        proven: accuracy.threshold.is_some(),
        questions_to_sort: accuracy.count_questions_to_sort(wanted_percent),
    })
}
