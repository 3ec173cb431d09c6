//! Imports the samples of `frontdesk dev`: articles, and conversations moved into the last seven days.

use super::sample_emails::receive_sample_emails;
use super::sample_questions::import_sample_questions;
use super::sample_routine::generate_routine_conversations;
use super::{SingleServer, SingleServerError};
use crate::operator_identity::current_operator;
use frontdesk_core::conversation::MAX_IMPORTS_PER_REQUEST;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::Principal;
use frontdesk_desk::DevSite;
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_desk_rpc::desk_api::ForwardedCall;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{
    ApplyConfigurationRequest, CreateArticleRequest, EnsureRoomRequest, ImportRecord,
    ImportRecordsRequest, ImportResult, ImportedConversation, Outcome, PostToRoomRequest,
    ReviewComment, SetReviewRequest, UpdateCustomerRequest,
};
use frontdesk_rpc::ApiError;

/// The present in the file: 2026-01-08T00:00:00Z.
const FILE_END_SECONDS: i64 = 1_767_830_400;
pub(super) const DAY_SECONDS: i64 = 86_400;

pub(super) async fn import_sample_week(
    server: &SingleServer,
    demo: &DevSite,
) -> Result<(), SingleServerError> {
    let site = &demo.site.id;
    let document = "
queues: [{ name: general, title: Support }, { name: sales, title: Sales }]
priorities: [{ name: urgent, minutes: 240 }, { name: high, minutes: 60 }, { name: low, minutes: -60 }]
widget: { goals: [purchase], show_visited_pages: true }
scorecards:
  - { name: Support, categories: [{ name: Solution, weight: 2, critical: true }, { name: Tone }] }
page_parameters: [checkout]";
    let titles = ApplyConfigurationRequest { document: document.into(), ..Default::default() };
    call_desk(server, site, titles).await?;

    let mut articles = Vec::new();
    for line in include_str!("sample_articles.jsonl").lines() {
        let article = Some(serde_json::from_str(line)?);
        let request = CreateArticleRequest { article, ..Default::default() };
        articles.push(call_desk(server, site, request).await?);
    }

    let now = timestamp_to_proto(current_operator().at).seconds;
    let mut conversations = Vec::new();
    for line in include_str!("sample_week.jsonl").lines() {
        let mut sample: ImportedConversation = serde_json::from_str(line)?;
        let times = sample.messages.iter_mut().flat_map(|message| &mut message.at);
        let times = times.chain(&mut sample.accepted_at).chain(&mut sample.answer_due_at);
        for time in times.chain(&mut sample.resolved_at).chain(&mut sample.snoozed_until) {
            // The last hours lead up to now. Earlier days keep their hours, so the nights are quiet.
            let is_recent = time.seconds > FILE_END_SECONDS - DAY_SECONDS / 4;
            let shift = now - FILE_END_SECONDS;
            time.seconds += if is_recent { shift } else { shift - shift.rem_euclid(DAY_SECONDS) };
        }
        conversations.push(sample);
    }

    conversations.extend(generate_routine_conversations(now)?);
    conversations.iter_mut().for_each(set_sample_outcome);
    for batch in conversations.chunks(MAX_IMPORTS_PER_REQUEST) {
        let results = call_desk(server, site, build_import_request(batch)).await?.results;
        for review in batch.iter().zip(results).step_by(5).filter_map(review_by_rating) {
            call_desk(server, site, review).await?;
        }
    }

    receive_sample_emails(server, demo).await?;
    for line in include_str!("sample_customers.jsonl").lines() {
        let details: UpdateCustomerRequest = serde_json::from_str(line)?;
        call_desk(server, site, details).await?;
    }

    let room = EnsureRoomRequest { name: "General".into(), ..Default::default() };
    let room_id = call_desk(server, site, room).await?.room_id;
    let text = "Good news for everybody who is asked: the decaf is back on **Thursday**.".into();
    call_desk(server, site, PostToRoomRequest { room_id, text, ..Default::default() }).await?;
    import_sample_questions(server, site, &articles, now).await?;

    // Last, so that the sample emails wait for the team.
    let document = "assistant: { enabled: true }".into();
    let switch = ApplyConfigurationRequest { document, ..Default::default() };
    call_desk(server, site, switch).await.map(drop)
}

pub(super) fn set_sample_outcome(sample: &mut ImportedConversation) {
    let has_reply = sample.messages.iter().any(|message| message.agent.is_some() && !message.note);
    let outcome = match sample.assistant_outcome.as_str() {
        _ if sample.resolved_at.is_none() => return,
        "confirmed" => Outcome::Confirmed,
        _ if has_reply => Outcome::Answered,
        _ if sample.assignee.is_some() => Outcome::ClosedWithoutReply,
        _ if sample.customer.is_some() => Outcome::Withdrawn,
        _ => Outcome::Missed,
    };
    sample.set_outcome(outcome);
}

fn review_by_rating(
    (sample, result): (&ImportedConversation, ImportResult),
) -> Option<SetReviewRequest> {
    let text = match sample.rating {
        5 => "Clear and complete. Thank you!",
        4 => "Correct. A warmer last line would round it off.",
        _ => "Ask whether the answer helps before you resolve.",
    };
    (sample.rating > 0 && sample.external_id.starts_with("routine")).then(|| SetReviewRequest {
        conversation_id: result.id,
        scorecard: "Support".into(),
        ratings: [("Solution".into(), sample.rating), ("Tone".into(), 4)].into(),
        comments: vec![ReviewComment { seq: 0, text: text.into() }],
        ..Default::default()
    })
}

pub(super) async fn call_desk<R: UnaryRequest>(
    server: &SingleServer,
    site: &SiteId,
    request: R,
) -> Result<R::Answer, SingleServerError> {
    let author = current_operator();
    let id = author.id.as_uuid();
    let role = author.role;
    let name = author.name.clone();
    let path = R::PATH;
    let method = api_methods().into_iter().flatten().find(|method| method.grpc_path == path);
    let call = ForwardedCall {
        method: path.into(),
        request: request.encode_to_vec(),
        caller: Principal { site: site.clone(), role, id, name, is_bot: false },
        sign_in: None,
        author,
        audit_action: method.and_then(|method| method.audit_action.clone()),
        random_bytes: rand::random(),
        timeout: std::time::Duration::from_secs(30),
    };
    let desk = &server.gateway_deps.desk_api;
    let answer = desk.answer_forwarded_call(call).await?.into_result()?;
    Ok(prost::Message::decode(answer.as_slice()).map_err(|e| ApiError::Internal(e.to_string()))?)
}

pub(super) fn build_import_request(conversations: &[ImportedConversation]) -> ImportRecordsRequest {
    let records = conversations.iter().cloned().map(Record::Conversation);
    ImportRecordsRequest {
        records: records.map(|one| ImportRecord { record: Some(one) }).collect(),
    }
}
