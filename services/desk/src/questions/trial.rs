//! Tells what the assistant would do, and how often it is right. Nothing reaches a customer.

use crate::api::Call;
use crate::error::DeskError;
use frontdesk_core::matcher::{ArticleMatch, MIN_OFFER_CONFIDENCE, cut_matched_text};
use frontdesk_core::sorted_questions::Accuracy;
use frontdesk_proto::v1;

/// Also returns the precision that the site asks for.
pub(super) async fn measure_accuracy(call: &Call) -> Result<(Accuracy, u8), DeskError> {
    let wanted_percent = 95;
    Ok((call.assistant.measure_accuracy(call.site(), wanted_percent).await?, wanted_percent))
}

pub(super) fn describe_matches(
    text: String,
    matches: &[ArticleMatch],
    accuracy: Option<Accuracy>,
) -> v1::CustomerQuestion {
    let reaches = |least: f32| matches.first().is_some_and(|best| best.confidence >= least);
    let outcome = match accuracy {
        None => "",
        Some(accuracy) if accuracy.threshold.is_some_and(reaches) => "answer",
        Some(_) if reaches(MIN_OFFER_CONFIDENCE) => "offer",
        Some(_) => "hand_over",
    };
    let matched_article_ids = matches.iter().map(|found| found.article.to_string()).collect();
    v1::CustomerQuestion {
        text,
        matched_article_ids,
        outcome: outcome.into(),
        ..Default::default()
    }
}

pub(super) async fn get_assistant_accuracy(
    call: Call,
    _: v1::GetAssistantAccuracyRequest,
) -> Result<v1::AssistantAccuracy, DeskError> {
    let (accuracy, wanted_percent) = measure_accuracy(&call).await?;
    let Accuracy { tested, answerable, offered_right, answered, answered_right, .. } = accuracy;
    let wanted_percent = wanted_percent.into();
    Ok(v1::AssistantAccuracy {
        tested,
        answerable,
        offered_right,
        answered,
        answered_right,
        wanted_percent,
    })
}

pub(super) async fn try_assistant(
    call: Call,
    request: v1::TryAssistantRequest,
) -> Result<v1::CustomerQuestion, DeskError> {
    let (site, text) = (call.site(), cut_matched_text(&request.text).to_owned());
    let matches = call.assistant.match_questions(site, vec![text.clone()]).await?.concat();
    let mut question = describe_matches(text, &matches, Some(measure_accuracy(&call).await?.0));
    if let Some(best) = matches.first().filter(|_| question.outcome != "hand_over")
        && let Some(article) = call.desk.store.find_article(site, best.article).await?
        && let Some(source) = article.public_text(&request.language)
    {
        question.answer = source.chat_answer().into();
    }
    Ok(question)
}
