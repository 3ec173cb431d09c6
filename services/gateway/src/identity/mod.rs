//! The layer that knows who calls: tokens, keys, sign-in, OpenID and the origins of pages.

pub(crate) mod api_keys;
pub(crate) mod audit;
pub(crate) mod auth;
pub(crate) mod browser_tokens;
pub(crate) mod conversation_links;
pub(crate) mod customers;
pub(crate) mod fuzzing_keys;
pub(crate) mod http_callers;
pub(crate) mod identity_secrets;
pub(crate) mod identity_token;
pub(crate) mod jwt_signatures;
pub(crate) mod oidc;
pub(crate) mod page_origins;
pub(crate) mod proof_of_work;
pub(crate) mod queue_limit;
pub(crate) mod session_basis;
pub(crate) mod sign_in;
pub(crate) mod token_lifetimes;
pub(crate) mod tokens;
pub(crate) mod visitor_blocks;

use crate::admission::AdmissionState;
use crate::admission::route_list::RouteList;
use derive_more::Deref;
use oidc::OidcClient;
use page_origins::RejectedPages;
use std::sync::Arc;
use tokens::TokenIssuer;

#[derive(Deref)]
pub(crate) struct IdentityState {
    #[deref(forward)]
    pub(crate) admission: Arc<AdmissionState>,
    pub(crate) token_issuer: TokenIssuer,
    /// Signs staff in with an OpenID provider, if one is set.
    pub(crate) oidc: Option<Arc<OidcClient>>,
    pub(crate) rejected_pages: RejectedPages,
    block_checks: visitor_blocks::BlockChecks,
}

impl IdentityState {
    pub(crate) fn new(
        admission: Arc<AdmissionState>,
        token_issuer: TokenIssuer,
        oidc: Option<Arc<OidcClient>>,
    ) -> Arc<Self> {
        let block_checks = visitor_blocks::start_block_checks(admission.clone());
        let rejected_pages = RejectedPages::default();
        Arc::new(Self { admission, token_issuer, oidc, rejected_pages, block_checks })
    }
}

pub(crate) fn routes(shared: Arc<IdentityState>) -> RouteList {
    RouteList::traced()
        .add_get_route("/auth/methods", oidc::routes::serve_sign_in_methods)
        .add_get_route("/auth/oidc/start", oidc::routes::serve_sign_in_start)
        .add_post_route("/auth/oidc/link", oidc::routes::serve_link_start)
        .add_get_route("/auth/oidc/callback", oidc::routes::serve_provider_callback)
        .add_post_route("/auth/oidc/token", oidc::routes::serve_staff_token)
        .with_state(shared)
}
