//! The layer that knows who calls: tokens, keys, sign-in, OpenID and the origins of pages.

pub(crate) mod api_keys;
pub(crate) mod audit;
pub(crate) mod auth;
mod block_checks;
pub(crate) mod browser_tokens;
pub(crate) mod conversation_links;
pub(crate) mod customers;
pub(crate) mod fuzzing_keys;
pub(crate) mod http_callers;
pub(crate) mod identity_secrets;
pub(crate) mod identity_token;
pub(crate) mod jwt_signatures;
pub(crate) mod load_test_passes;
pub(crate) mod oidc;
mod oidc_account_proof;
pub(crate) mod oidc_routes;
pub(crate) mod page_origins;
pub(crate) mod proof_of_work;
pub(crate) mod queue_limit;
mod rejected_pages;
mod security_log;
pub(crate) mod session_basis;
pub(crate) mod sign_in;
mod site_admission;
mod state;
pub(super) mod token_issuing;
pub(crate) mod token_lifetimes;
pub(crate) mod tokens;
pub(crate) mod visitor_blocks;

use crate::admission::route_list::RouteList;
pub(crate) use site_admission::postpone_if_suspended;
pub(crate) use state::IdentityState;
use std::sync::Arc;

pub(crate) fn routes(shared: Arc<IdentityState>) -> RouteList {
    RouteList::traced()
        .add_get_route("/auth/methods", oidc_routes::serve_sign_in_methods)
        .add_get_route("/auth/oidc/start", oidc_routes::serve_sign_in_start)
        .add_post_route("/auth/oidc/link", oidc_routes::serve_link_start)
        .add_get_route("/auth/oidc/callback", oidc_routes::serve_provider_callback)
        .add_post_route("/auth/oidc/token", oidc_routes::serve_staff_token)
        .with_state(shared)
}
