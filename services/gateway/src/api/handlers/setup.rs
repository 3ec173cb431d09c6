//! Passes the set-up link's form to the desk. It counts like a sign-in, because it hashes a password.

use super::Handlers;
use crate::api::calls::PublicCall;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::auth::admit_password_check;
use frontdesk_core::ids::AgentId;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SignInTimeAndAddress};

pub(super) fn add_handlers(handlers: &mut Handlers) {
    handlers.public.add(set_up_site);
}

async fn set_up_site(
    call: PublicCall,
    request: v1::SetUpSiteRequest,
) -> Result<v1::SetUpSiteResponse, ApiError> {
    let address = call.peer.0;
    let _check_permit = admit_password_check(&call, address)?;
    // Nobody can guess the token, so a refusal need not delay the network's sign-ins.
    call.login_throttle.forgive_attempt(address);
    let origin = SignInTimeAndAddress { at: call.now(), client_address: address.to_string() };
    let administrator = AgentId::from_uuid(uuid::Uuid::now_v7());
    with_deadline(CALL_DEADLINE, "desk", call.deps.desk.set_up_site(request, administrator, origin))
        .await
}
