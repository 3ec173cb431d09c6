//! The room that knows who calls: tokens, keys, sign-in, OpenID and the origins of pages.

pub(crate) mod api_keys;
pub(crate) mod audit;
pub(crate) mod auth;
pub(crate) mod browser_tokens;
pub(crate) mod customers;
pub(crate) mod http_callers;
pub(crate) mod identity_secrets;
pub(crate) mod identity_token;
pub(crate) mod oidc;
pub(crate) mod page_origins;
pub(crate) mod passwords;
pub(crate) mod session_basis;
pub(crate) mod token_lifetimes;
pub(crate) mod tokens;
pub(crate) mod visitor_blocks;
