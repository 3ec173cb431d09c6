//! Imports two weeks of the sample shop's conversations with its assistant, and sorts most of them.

use super::sample_import::{DAY_SECONDS, build_import_request, call_desk, set_sample_outcome};
use crate::run::single_server::SingleServer;
use crate::run::single_server::error::SingleServerError;
use crate::shared::operator_identity::current_operator;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::desk::Desk as _;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{self, HelpOutcome};
use serde_json::json;

/// The slug of the article, or the answer of a person; the outcome; the days ago; the question.
type SampleQuestion = (String, String, i64, String);

/// `now` is in seconds since 1970.
pub(crate) async fn import_sample_questions(
    server: &SingleServer,
    site: &SiteId,
    articles: &[v1::Article],
    now: i64,
) -> Result<(), SingleServerError> {
    let mut conversations = Vec::new();
    let mut choices = Vec::new();
    for (number, line) in (0_i64..).zip(include_str!("sample_questions.jsonl").lines()) {
        let (source, outcome, days_ago, question): SampleQuestion = serde_json::from_str(line)?;
        let start = (now / DAY_SECONDS - days_ago) * DAY_SECONDS + 30_000 + number * 7_919 % 36_000;
        let after = |seconds: i64| ProtoTimestamp { seconds: start + seconds, nanos: 0 };
        let article = articles.iter().find(|article| article.slug == source);
        let (agent, answer, wait) = match article.and_then(|article| article.texts.first()) {
            Some(text) => (json!({ "name": "Assistant", "bot": true }), &text.short_answer, 1),
            None => (json!({ "name": "Priya" }), &source, 70),
        };
        conversations.push(serde_json::from_value(json!({
            "externalId": format!("question-{number}"), "live": true, "channel": "web",
            "assignee": agent, "assistantOutcome": outcome, "resolvedAt": after(180),
            "messages": [
                { "at": after(0), "text": question },
                { "at": after(wait), "text": answer, "agent": agent },
            ],
        }))?);
        let article_id = article.map(|article| article.article_id.clone()).unwrap_or_default();
        choices.push((days_ago > 2).then_some(article_id));
    }

    conversations.iter_mut().for_each(set_sample_outcome);
    let imported = call_desk(server, site, build_import_request(&conversations)).await?;
    for (v1::ImportResult { id: conversation_id, .. }, choice) in
        imported.results.into_iter().zip(choices)
    {
        let Some(article_id) = choice else { continue };
        call_desk(
            server,
            site,
            v1::SortQuestionRequest { conversation_id, article_id, ..Default::default() },
        )
        .await?;
    }
    count_sample_readers(server, site).await
}

async fn count_sample_readers(
    server: &SingleServer,
    site: &SiteId,
) -> Result<(), SingleServerError> {
    let now = current_operator().at;
    for (outcome, subject, times) in [
        (HelpOutcome::FoundNothing, "decaf", 4),
        (HelpOutcome::FoundNothing, "matcha", 2),
        (HelpOutcome::Helped, "returns", 5),
        (HelpOutcome::DidNotHelp, "returns", 1),
        (HelpOutcome::DidNotHelp, "missing-parcel", 2),
        (HelpOutcome::WroteAnyway, "missing-parcel", 3),
    ] {
        for _ in 0..times {
            server.roles.desk.count_help_outcome(site, outcome, subject.into(), now).await?;
        }
    }
    Ok(())
}
