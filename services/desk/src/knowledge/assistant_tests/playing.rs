//! Lets the courier play a test, and compares each reply with the team's expectation.

use crate::shared::api::CallTo;
use crate::shared::error::DeskError;
use crate::sites::configuration::SiteDocuments;
use crate::sites::configuration::api::invalid_document_error;
use crate::sites::configuration::outcome::ApplyOptions;
use frontdesk_core::principal::UserRole;
use frontdesk_core::problem;
use frontdesk_desk_core::knowledge::articles::Article;
use frontdesk_desk_core::knowledge::assistant_trial::{
    MAX_TRIAL_MESSAGES, QuotedPassages, TrialOutcome, TrialReply, TrialScript,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::{Value, json};
use std::sync::Arc;

const MAX_TEST_BYTES: usize = 30_000;

pub(super) fn check_test(test: &v1::AssistantTest) -> Result<(), ApiError> {
    if json!(test).to_string().len() > MAX_TEST_BYTES {
        return Err(ApiError::field_problem("test", &problem::long_text(MAX_TEST_BYTES)));
    }
    if !(1..=MAX_TRIAL_MESSAGES).contains(&test.turns.len()) {
        let reason = format!("must have 1 to {MAX_TRIAL_MESSAGES} messages");
        return Err(ApiError::invalid_field("turns", reason));
    }

    for turn in &test.turns {
        if turn.customer.trim().is_empty() {
            return Err(ApiError::invalid_field("customer", "must not be empty"));
        }
        let outcome = turn.expect.as_ref().map_or("", |expected| &expected.outcome);
        if !outcome.is_empty() {
            serde_json::from_value::<TrialOutcome>(outcome.into())
                .map_err(|error| ApiError::invalid_field("outcome", error.to_string()))?;
        }
    }

    for answer in &test.shop_answers {
        serde_json::from_str::<Value>(&answer.json).map_err(|error| {
            ApiError::invalid_field("shop_answers", format!("must be JSON: {error}"))
        })?;
    }
    Ok(())
}

pub(super) async fn try_assistant(
    call: CallTo<SiteDocuments>,
    request: v1::TryAssistantRequest,
) -> Result<v1::TryAssistantResponse, DeskError> {
    let site = load_tried_site(&call, &request).await?;
    let test = request.test.unwrap_or_default();
    check_test(&test)?;

    let script = TrialScript {
        language: test.language,
        is_signed_in: test.signed_in,
        messages: test.turns.iter().map(|turn| turn.customer.clone()).collect(),
        shop_answers: test.shop_answers.into_iter().map(|one| (one.action, one.json)).collect(),
    };
    let played = call.courier.trials.play_trial(site, script).await?;

    let mut replies = Vec::new();
    for (turn, reply) in test.turns.into_iter().zip(played) {
        let mut articles = Vec::new();
        for id in &reply.articles {
            articles.extend(call.desk.store.find_article(call.site(), *id).await?);
        }

        let quoted = QuotedPassages::of_messages(&articles, &reply.messages);
        let mut reply = reply_to_proto(reply, &articles, &quoted);
        reply.unmet = list_unmet_fields(&turn.expect.unwrap_or_default(), &reply, &quoted);
        replies.push(reply);
    }
    let passed = replies.iter().all(|reply| reply.unmet.is_empty());
    Ok(v1::TryAssistantResponse { replies, passed })
}

async fn load_tried_site(
    call: &CallTo<SiteDocuments>,
    request: &v1::TryAssistantRequest,
) -> Result<Arc<SiteConfig>, DeskError> {
    if request.document.is_empty() {
        return call.desk.find_site_config(call.site()).await?.ok_or(DeskError::NotFound("site"));
    }
    if call.caller.role != UserRole::Administrator && !call.caller.is_bot {
        return Err(DeskError::Forbidden("only administrators try unsaved settings".into()));
    }

    let options = ApplyOptions { prune: request.prune, ..Default::default() };
    let draft = call.feature.check_draft_site(call.site(), &request.document, options).await?;
    Ok(Arc::new(draft.map_err(invalid_document_error)?))
}

/// Names articles by their slugs or addresses, so that a file also works on another site.
fn reply_to_proto(
    reply: TrialReply,
    articles: &[Article],
    quoted: &QuotedPassages<'_>,
) -> v1::TriedReply {
    let name = |article: &Article| article.source_url.as_ref().unwrap_or(&article.slug).clone();
    let steps = reply.steps.into_iter();
    v1::TriedReply {
        outcome: <&str>::from(reply.outcome).into(),
        articles: articles.iter().map(name).collect(),
        messages: reply.messages,
        buttons: reply.buttons,
        steps: steps.map(|data| v1::TriedStep { data: data.into_iter().collect() }).collect(),
        unmet: Vec::new(),
        passages: quoted.list_beginnings(),
    }
}

fn list_unmet_fields(
    expected: &v1::ExpectedReply,
    reply: &v1::TriedReply,
    quoted: &QuotedPassages<'_>,
) -> Vec<String> {
    // Markdown escapes punctuation, which a reader does not see.
    let fold = |text: &str| text.replace('\\', "").to_lowercase();
    let text = fold(&[reply.messages.join("\n"), reply.buttons.join("\n")].join("\n"));
    let is_said = |words: &String| text.contains(&fold(words));
    let is_cited = |slug: &String| slug.is_empty() || reply.articles.contains(slug);
    // Own words and a rewritten passage cannot be compared, so the expected articles must do.
    let has_fallback = reply.outcome == "answer" && !expected.articles.is_empty();
    let is_sent = |text: &String| text.is_empty() || quoted.include(text).unwrap_or(has_fallback);
    // A model's step has no state, and may have been rejected.
    let calls = reply.steps.iter().filter(|step| step.data.contains_key("state"));
    let mut actions = calls.filter_map(|step| step.data.get("action"));

    let checks = [
        ("outcome", expected.outcome.is_empty() || expected.outcome == reply.outcome),
        ("articles", expected.articles.iter().all(is_cited)),
        ("passages", expected.passages.iter().all(is_sent)),
        ("action", expected.action.is_empty() || actions.any(|name| *name == expected.action)),
        ("contains", expected.contains.iter().all(is_said)),
        ("excludes", !expected.excludes.iter().filter(|words| !words.is_empty()).any(is_said)),
    ];
    checks.into_iter().filter(|(_, is_met)| !is_met).map(|(field, _)| field.into()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_core::ids::ArticleId;
    use frontdesk_desk_core::knowledge::articles::ArticleText;
    use serde_json::from_value;

    #[test]
    fn each_condition_can_hold_and_fail() {
        let reply = json!({
            "outcome": "answer",
            "articles": ["parcel"],
            "messages": ["Order A\\_1 has Left.", "It takes two days."],
            "steps": [
                { "data": { "action": "cancel", "step": "act" } },
                { "data": { "action": "track", "state": "done" } },
            ],
        });
        let reply: v1::TriedReply = from_value(reply).unwrap();
        let body = "It takes two days.\n# Lost\nWrite to us.";
        let text = ArticleText::new("en".parse().unwrap(), "Parcel", body);
        let articles =
            [Article::new(ArticleId::from_uuid(uuid::Uuid::nil()), "parcel", vec![text])];
        let quoted = QuotedPassages::of_messages(&articles, &reply.messages);

        for (field, right, wrong) in [
            ("outcome", json!("answer"), json!("offer")),
            ("articles", json!(["parcel"]), json!(["parcel", "refund"])),
            ("passages", json!(["It takes three days."]), json!(["Write to us."])),
            ("action", json!("track"), json!("cancel")),
            ("contains", json!(["a_1", "left"]), json!(["left", "refund"])),
            ("excludes", json!(["refund"]), json!(["refund", "LEFT"])),
        ] {
            let list_unmet = |value: Value| {
                list_unmet_fields(&from_value(json!({ field: value })).unwrap(), &reply, &quoted)
            };
            assert!(list_unmet(right).is_empty(), "{field}");
            assert_eq!(list_unmet(wrong), [field]);
        }
    }

    #[test]
    fn malformed_tests_are_rejected() {
        let turn = json!({ "customer": "Hello" });
        let check = |test: Value| check_test(&from_value(test).unwrap());

        assert_eq!(check(json!({ "turns": [turn] })), Ok(()));
        for test in [
            json!({}),
            json!({ "turns": vec![&turn; MAX_TRIAL_MESSAGES + 1] }),
            json!({ "turns": [{ "customer": " " }] }),
            json!({ "turns": [{ "customer": "a".repeat(MAX_TEST_BYTES) }] }),
            json!({ "turns": [{ "customer": "Hello", "expect": { "outcome": "anser" } }] }),
            json!({ "turns": [turn], "shopAnswers": [{ "action": "track", "json": "{" }] }),
        ] {
            assert!(check(test.clone()).is_err(), "{test}");
        }
    }
}
