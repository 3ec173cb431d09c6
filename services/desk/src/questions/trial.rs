//! Tells what the assistant would do, and how often it is right. Nothing reaches a customer.

use crate::api::ApiCall;
use crate::error::DeskError;
use frontdesk_desk_core::article_matcher::ArticleMatch;
use frontdesk_desk_core::assistant::AssistantOutcome;
use frontdesk_desk_core::sorted_questions::Accuracy;
use frontdesk_proto::v1;

/// Also returns the precision that the site asks for.
pub(super) async fn measure_accuracy(call: &ApiCall) -> Result<(Accuracy, u8), DeskError> {
    let site = call.desk.load_site_config(call.site()).await?;
    let wanted_percent = site.rules.assistant.precision;
    Ok((call.assistant.measure_accuracy(call.site(), wanted_percent).await?, wanted_percent))
}

pub(super) fn describe_matches(
    text: String,
    matches: &[ArticleMatch],
    accuracy: Option<Accuracy>,
) -> v1::CustomerQuestion {
    let outcome = accuracy.map(|known| AssistantOutcome::of_matches(matches, known.threshold));
    let outcome = outcome.map_or("", Into::into);
    let matched_article_ids = matches.iter().map(|found| found.article.to_string()).collect();
    v1::CustomerQuestion {
        text,
        matched_article_ids,
        outcome: outcome.into(),
        ..Default::default()
    }
}

pub(super) async fn get_assistant_accuracy(
    call: ApiCall,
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
