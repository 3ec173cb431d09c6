//! Lists a site's conversations for `AdminService`.

use super::CallingSupervisor;
use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::live::requests::common::resolve_page_limit;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::principal::Audience;
use frontdesk_core::tickets::TicketFilter;
use frontdesk_proto::convert::{phase_to_client_phase, summary_to_conversation_state};
use frontdesk_proto::v1;
use frontdesk_proto::v1::ConversationPhase;
use frontdesk_rpc::{ApiError, ConversationFilter};
use std::cmp::Reverse;
use std::collections::HashSet;

const DEFAULT_LIST_LIMIT: u32 = 100;
const MAX_LIST_LIMIT: u32 = 500;

pub(super) async fn list_conversations(
    shared: &ApiState,
    caller: &CallingSupervisor,
    request: v1::AdminListConversationsRequest,
) -> Result<v1::ConversationList, ApiError> {
    let limit = resolve_page_limit(request.limit, DEFAULT_LIST_LIMIT, MAX_LIST_LIMIT)?;
    let site = &caller.principal.site;
    let selected = list_conversations_in_phases(shared, site, &request.phases).await?;
    let listed = selected.iter().take(limit as usize);
    let conversations = listed.map(|s| summary_to_conversation_state(s, Audience::Internal));
    Ok(v1::ConversationList { conversations: conversations.collect() })
}

/// Conversations of a site in these phases, newest first. No phases select all.
async fn list_conversations_in_phases(
    shared: &ApiState,
    site: &SiteId,
    phases: &[i32],
) -> Result<Vec<ConversationSummary>, ApiError> {
    let list = |filter| {
        let sessions = &shared.deps.sessions;
        let call = sessions.list_conversation_summaries(Some(site.clone()), filter, MAX_LIST_LIMIT);
        with_deadline(CALL_DEADLINE, "sessions", call)
    };
    let mut summaries = list(ConversationFilter::AllOfSite).await?;
    // Older open conversations are missing from a full list if many newer ones are closed.
    if !phases.is_empty() && summaries.len() >= MAX_LIST_LIMIT as usize {
        let mut listed: HashSet<ConversationId> = summaries.iter().map(|s| s.id).collect();
        for filter in [ConversationFilter::InAnyQueue, ConversationFilter::AllAssigned] {
            let open = list(filter).await?;
            summaries.extend(open.into_iter().filter(|s| listed.insert(s.id)));
        }
        let parked = TicketFilter::Parked { site: site.clone(), owner: None };
        if phases.contains(&ConversationPhase::Parked.into()) {
            let call = shared.deps.sessions.list_tickets(&parked, None, MAX_LIST_LIMIT);
            let page = with_deadline(CALL_DEADLINE, "sessions", call).await?;
            summaries.extend(page.summaries.into_iter().filter(|s| listed.insert(s.id)));
        }
        summaries.sort_by_key(|s| Reverse(s.last_event_at));
    }
    let is_selected = |s: &ConversationSummary| {
        phases.is_empty() || phases.contains(&i32::from(phase_to_client_phase(&s.phase)))
    };
    summaries.retain(is_selected);
    Ok(summaries)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::admin::GrpcAdminService;
    use crate::testing::{GatewayFixture, test_principal};
    use frontdesk_core::conversation::Command;
    use frontdesk_core::principal::{Origin, UserRole};
    use frontdesk_proto::v1::admin_service_server::AdminService as _;
    use tonic::Request;
    use uuid::Uuid;

    #[tokio::test]
    async fn open_conversation_is_listed_after_many_closed_ones() {
        let fixture = GatewayFixture::start().await;
        let (sessions, visitor) =
            (&fixture.sessions, test_principal(UserRole::Visitor, Uuid::now_v7()));
        let waiting = sessions.start_conversation(&visitor);
        for _ in 0..MAX_LIST_LIMIT {
            let closed = sessions.start_conversation(&visitor);
            let origin = Origin::Client(visitor.clone());
            sessions.apply_command(closed, &origin, &Command::Close).unwrap();
        }
        let phases = vec![v1::ConversationPhase::Waiting.into()];
        let mut request = Request::new(v1::AdminListConversationsRequest { limit: 0, phases });
        let token = format!("Bearer {}", fixture.supervisor_token()).parse().unwrap();
        request.metadata_mut().insert("authorization", token);
        let service = GrpcAdminService::new(fixture.gateway.shared.clone());
        let answer = service.list_conversations(request).await.unwrap().into_inner();
        let listed: Vec<_> = answer.conversations.iter().map(|c| &c.conversation_id).collect();
        assert_eq!(listed, [&waiting.to_string()]);
    }
}
