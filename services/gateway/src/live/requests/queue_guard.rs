//! Keeps an agent from changing conversations outside their own queues. The owner of a conversation
//! does not know `limit_agents_to_own_queues`, and lets the whole team change what is not live.

use super::execution::{RequestExecution, StartedRequest, finished_with_frame};
use super::load_shedding::shed_request;
use super::{execute_request, request_conversation_id};
use crate::identity::queue_limit::check_queue_limit;
use crate::live::client::ConnectedClient;
use frontdesk_core::ids::ConversationId;
use frontdesk_proto::v1::{self, client_frame::Request, server_frame::Frame};
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// `None` if the request needs no check. A connection has passed it for all that it follows.
pub(crate) fn find_unchecked_conversation(
    client: &ConnectedClient,
    request: &Request,
) -> Option<ConversationId> {
    let caller = client.principal();
    // An offer is live, and reading has a check of its own.
    let is_exempt = matches!(
        request,
        Request::AcceptOffer(_)
            | Request::DeclineOffer(_)
            | Request::Subscribe(_)
            | Request::Unsubscribe(_)
            | Request::GetHistory(_)
    );

    if !caller.role.reads_like_agent() || caller.is_bot || is_exempt {
        return None;
    }
    let id = request_conversation_id(request)?.parse().ok()?;
    (!client.shared.registry.is_following(id, &client.reader)).then_some(id)
}

pub(crate) fn handle_request(client: &Arc<ConnectedClient>, request: Request) -> RequestExecution {
    if shed_request(client, &request) {
        return finished_with_frame(Some(Frame::Done(v1::Done {})));
    }

    let Some(id) = find_unchecked_conversation(client, &request) else {
        return execute_request(client, request);
    };
    let client = client.clone();
    RequestExecution::Ordered(Box::pin(async move {
        let checked = check_own_queues(&client, id).await;
        match checked.map(|()| execute_request(&client, request)) {
            Err(error) => StartedRequest::Answered(Box::new(Err(error))),
            Ok(RequestExecution::Finished(answer)) => StartedRequest::Answered(answer),
            Ok(RequestExecution::Concurrent(answer)) => StartedRequest::AnswerPending(answer),
            Ok(RequestExecution::Ordered(start)) => start.await,
        }
    }))
}

async fn check_own_queues(client: &ConnectedClient, id: ConversationId) -> Result<(), ApiError> {
    let deps = &client.shared.deps;
    let caller = client.principal();
    if deps.load_site(&caller.site).await.is_ok_and(|s| !s.privacy.limit_agents_to_own_queues) {
        return Ok(());
    }
    let call = deps.sessions.read_conversation_summary(id, None);
    check_queue_limit(deps, caller, &call.await?).await
}
