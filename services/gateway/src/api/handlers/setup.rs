//! Passes the set-up link's form to the desk, and shows how far a site's setup is. It also lets the
//! holder of a load test's pass create and delete the site of that pass.

use super::table::GatewayHandlers;
use crate::api::calls::{Call, PublicCall};
use crate::identity::auth::admit_password_check;
use crate::identity::page_origins::is_origin_allowed;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::AgentId;
use frontdesk_core::limits::{LoadTestPass, Resource};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::identity::page_origins::PageOrigin;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

/// An origin that has not loaded the widget for this long is no longer listed.
const SEEN_ORIGIN_LIFETIME: Millis = Millis::from_mins(7 * 24 * 60);

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(set_up_site);
    handlers.public.add(create_load_test_site);
    handlers.public.add(delete_load_test_site);
    handlers.signed_in.add(get_setup_status);
}

/// Counts like a sign-in, because it hashes a password.
async fn set_up_site(
    call: PublicCall,
    request: v1::SetUpSiteRequest,
) -> Result<v1::SetUpSiteResponse, ApiError> {
    let address = call.peer.ip;
    let _check_permit = admit_password_check(&call, &call.peer.anonymous_requester())?;
    // Nobody can guess the token, so a rejection need not delay the network's sign-ins.
    call.login_throttle.forgive_attempt(address);
    let origin = SignInTimeAndAddress { at: call.now(), client_address: address.to_string() };
    let administrator = AgentId::from_uuid(uuid::Uuid::now_v7());
    call.deps.desk.set_up_site(request, administrator, origin).await
}

async fn create_load_test_site(
    call: PublicCall,
    request: v1::CreateLoadTestSiteRequest,
) -> Result<v1::CreateLoadTestSiteResponse, ApiError> {
    let (pass, origin) = admit_holder_of_pass(&call)?;
    call.deps.desk.create_load_test_site(pass, request, origin).await
}

async fn delete_load_test_site(
    call: PublicCall,
    _: v1::DeleteLoadTestSiteRequest,
) -> Result<v1::DeleteLoadTestSiteResponse, ApiError> {
    let (pass, origin) = admit_holder_of_pass(&call)?;
    call.deps.desk.delete_load_test_site(pass, origin).await?;
    Ok(v1::DeleteLoadTestSiteResponse {})
}

fn admit_holder_of_pass(
    call: &PublicCall,
) -> Result<(LoadTestPass, SignInTimeAndAddress), ApiError> {
    call.limiter.spend(Resource::Requests, &call.peer.anonymous_requester(), 1)?;
    let problem =
        "the load test's pass is missing, has expired, or was signed with other token keys";
    let pass = call.peer.pass.ok_or_else(|| ApiError::InvalidState(problem.into()))?;
    Ok((pass, SignInTimeAndAddress { at: call.now(), client_address: call.peer.ip.to_string() }))
}

/// Whether an origin is allowed depends on the gateway's settings.
async fn get_setup_status(
    call: Call,
    _: v1::GetSetupStatusRequest,
) -> Result<v1::SetupStatus, ApiError> {
    let id = call.site();
    let desk = &call.deps.desk;
    let sessions = &call.deps.sessions;
    let site = call.deps.load_site(id).await?;
    let mut origins = desk.list_seen_origins(id).await?;
    origins.retain(|(_, seen_at)| call.now().since(*seen_at) < SEEN_ORIGIN_LIFETIME);

    let to_seen_origin = |(origin, seen_at): (String, Timestamp)| v1::SeenOrigin {
        allowed: is_origin_allowed(&call, &site, &PageOrigin::from_header(&origin)),
        last_seen_at: Some(timestamp_to_proto(seen_at)),
        origin,
    };
    let seen_origins = origins.into_iter().map(to_seen_origin).collect();
    let asked = sessions.list_conversation_summaries(
        id.clone(),
        ConversationFilter::AllOfSite,
        1,
        SystemRight::Maintenance,
    );
    let conversations = asked.await?;
    Ok(v1::SetupStatus {
        site: id.to_string(),
        widget_key: site.widget_key.clone(),
        seen_origins,
        has_conversations: !conversations.is_empty(),
    })
}
