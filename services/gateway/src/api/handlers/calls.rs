//! Offers a call as an ordinary reply, so that every channel carries its link. Only an agent who
//! may reply can therefore call.

use super::conversation_changes::{admit_change, send_reply, submit_command};
use super::table::GatewayHandlers;
use crate::api::calls::{Call, PublicCall};
use frontdesk_conversation::Disclosure;
use frontdesk_core::limits::Resource;
use frontdesk_core::{problem, rejection};
use frontdesk_desk_core::access::identity::open_sign_ins::TokenOrigin;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.signed_in.add(offer_call);
    handlers.public.add(sync_call);
}

async fn offer_call(
    call: Call,
    request: v1::OfferCallRequest,
) -> Result<v1::OfferCallResponse, ApiError> {
    let v1::OfferCallRequest { conversation_id, text } = request;
    let id = conversation_id.parse()?;
    let desk = &call.deps.desk_api;
    admit_change(&call, id).await?;
    if !text.is_empty() {
        let summary = call.as_editor().load_summary_of_site(id).await?;
        // The reply itself rejects an erased conversation, with the right reason.
        if !summary.erased && !summary.may_disclose(Disclosure::CallLink) {
            return Err(ApiError::Conflict(problem::call_with_copies().into()));
        }
    }

    let generation = call.token.generation;
    let sign_in = call.token.basis.sign_in_id();
    let new_agent =
        (!text.is_empty()).then_some((call.author.id, TokenOrigin { generation, sign_in }));
    let state = desk.open_call(call.site(), id, new_agent, call.now()).await?;
    if state.agent_id != call.author.id {
        return Err(ApiError::InvalidState(rejection::CALL_IN_PROGRESS.into()));
    }

    if new_agent.is_some() {
        let text = append_secret(&text, &state.customer.secret);
        let message = v1::CreateMessageRequest { conversation_id, text, ..Default::default() };
        let sent = send_reply(&call, message, state.event_id("call_link"), None).await;
        if sent.as_ref().is_err_and(|error| !error.is_retryable()) {
            desk.withdraw_call(&state.agent.secret).await?;
        }
        sent?;
        submit_command(&call, id, state.command_for_offer()).await?;
    }
    Ok(v1::OfferCallResponse { secret: state.agent.secret })
}

/// The text ends with a link or with a bare address.
fn append_secret(text: &str, secret: &str) -> String {
    if let Some(start) = text.strip_suffix(')') {
        return format!("{start}#{secret})");
    }

    // Without the angle brackets, an email shows the address as plain text.
    let (words, page) = text.split_at(text.rfind([' ', '\n']).map_or(0, |space| space + 1));
    format!("{words}<{page}#{secret}>")
}

async fn sync_call(
    call: PublicCall,
    request: v1::SyncCallRequest,
) -> Result<v1::SyncCallResponse, ApiError> {
    call.limiter.spend(Resource::Requests, &call.peer.anonymous_requester(), 1)?;
    call.deps.desk_api.sync_call(request, call.now()).await
}
