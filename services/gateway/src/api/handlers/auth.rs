//! The calls that issue tokens to visitors, the staff and bots.

use super::table::GatewayHandlers;
use crate::admission::call_rejection::CallRejection;
use crate::api::calls::PublicCall;
use crate::identity::api_keys::sign_in_with_api_key;
use crate::identity::auth;
use crate::identity::page_origins::check_sign_in_origin;
use crate::identity::proof_of_work::issue_challenge;
use crate::identity::sign_in::{SignInProof, issue_tokens_after_password, verify_password};
use frontdesk_desk_rpc::api_keys::SentApiKey;
use frontdesk_desk_rpc::sign_in::TwoFactorStep;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(issue_visitor_token);
    handlers.public.add(issue_visitor_challenge);
    handlers.public.add(sign_in);
}

async fn issue_visitor_token(
    call: PublicCall,
    request: v1::IssueVisitorTokenRequest,
) -> Result<v1::Token, CallRejection> {
    let site = call.admit_widget(&request.site_key).await?;
    auth::issue_visitor_token(&call, call.peer, &site, call.page.as_ref(), &request).await
}

async fn issue_visitor_challenge(
    call: PublicCall,
    request: v1::IssueVisitorChallengeRequest,
) -> Result<v1::VisitorChallenge, ApiError> {
    let site = call.admit_widget(&request.site_key).await?;
    issue_challenge(&call.token_issuer, &site, call.now())
}

async fn sign_in(call: PublicCall, request: v1::SignInRequest) -> Result<v1::Token, CallRejection> {
    let site = match request.api_key.as_str() {
        "" => request.site.parse().ok(),
        key => SentApiKey::parse(key).map(|key| key.site),
    };
    check_sign_in_origin(&call, site, call.page.as_ref()).await?;
    if !request.api_key.is_empty() {
        return sign_in_with_api_key(&call, call.peer.ip, &request.api_key).await;
    }
    let verified = verify_password(&call, call.peer, &request, TwoFactorStep::Check).await?;
    issue_tokens_after_password(&call, &call.device, &request.site, verified, SignInProof::Password)
        .await
}
