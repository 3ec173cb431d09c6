//! Answers a widget before it connects. However many strangers open their home screen, the other
//! roles get only a few calls for each site.

use super::table::GatewayHandlers;
use crate::admission::call_rejection::CallRejection;
use crate::api::calls::PublicCall;
use crate::identity::customers::{SentJwt, admit_customer};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::automation::queue_routes::{VisitContext, choose_route};
use frontdesk_conversation::opening_hours::OpeningState;
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::VisitorId;
use frontdesk_desk_core::conversations::page_input::PageInputCorrector;
use frontdesk_presence_core::AgentStatus;
use frontdesk_proto::convert::{millis_to_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

/// An unseen conversation is searched among this many newest ones.
const MAX_CHECKED_CONVERSATIONS: u32 = 5;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(describe_widget_home);
    handlers.public.add(check_unseen_conversation);
}

async fn describe_widget_home(
    call: PublicCall,
    request: v1::DescribeWidgetHomeRequest,
) -> Result<v1::WidgetHome, ApiError> {
    let site = call.admit_widget(&request.site_key).await?;
    let mut corrector = PageInputCorrector::default();
    let visit = VisitContext {
        page: &corrector.correct_page(&request.page, &site.privacy.page_parameters),
        language: &corrector.correct_language(&request.language),
        attributes: &corrector.correct_attributes(&request.attributes),
        text: "",
        channel: "web",
        now: call.now(),
        calendars: &site.calendars,
    };
    let chosen = corrector
        .correct_queue(&site, &request.queue)
        .or_else(|| choose_route(&site.routes, &visit).route.map(|route| route.queue.clone()));
    let first_queue = site.queue_or_default(chosen.as_ref().unwrap_or(&site.default_queue));
    let first_queue = first_queue.ok_or_else(|| ApiError::NotFound("queue".into()))?;
    let quick_replies = site.list_quick_replies(&visit, &first_queue.id);
    let (queue, hours) = site.find_answering_queue(first_queue, visit.now);
    let (closed, opens_at) = match hours {
        OpeningState::Open { .. } => (false, None),
        OpeningState::Closed { until } => (true, until.map(timestamp_to_proto)),
    };

    let shared_team = call.gateway.site_teams.lock().entry(site.id.clone()).or_default().clone();
    let mut team = shared_team.lock().await;
    team.refresh_team(&call.gateway.live, &site.id).await;
    let reply_time = team.reply_times.value.get(&queue.id).copied();
    let mut online = team.agents.value.iter().filter(|agent| agent.status == AgentStatus::Online);
    Ok(v1::WidgetHome {
        site: site.id.to_string(),
        team: if site.widget.hide_team { Vec::new() } else { team.list_faces(&queue.id) },
        has_agents_online: online.any(|agent| agent.serves_queue(&queue.id)),
        closed,
        opens_at,
        usual_reply_time: reply_time.filter(|_| !site.widget.hide_reply_time).map(millis_to_proto),
        quick_replies,
        has_articles: !team.help.value.languages.is_empty(),
        has_assistant: site.rules.assistant.serves_queue(&first_queue.id),
        messaging: queue.messaging,
    })
}

async fn check_unseen_conversation(
    call: PublicCall,
    request: v1::CheckUnseenConversationRequest,
) -> Result<v1::CheckUnseenConversationResponse, CallRejection> {
    let site = call.admit_widget(&request.site_key).await?;
    let jwt = SentJwt { text: &request.identity_token, page: call.page.as_ref() };
    let (principal, _) = admit_customer(&call, call.peer, &site, jwt).await?;
    let listed = call.deps.sessions.list_conversation_summaries(
        site.id.clone(),
        ConversationFilter::OfVisitor(VisitorId::from_uuid(principal.id)),
        MAX_CHECKED_CONVERSATIONS,
        SystemRight::CheckedCaller,
    );
    let summaries = listed.await?;
    let exists = summaries
        .iter()
        .any(|summary| summary.phase.snooze().is_some() && summary.visitor_read_seq.get() == 0);
    Ok(v1::CheckUnseenConversationResponse { exists })
}
