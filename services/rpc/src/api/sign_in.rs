//! Requests and results of signing in, which gateways send to the desk.

use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Time and origin of a sign-in, for the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInTimeAndAddress {
    pub at: Timestamp,
    /// The client's network address.
    pub client_address: String,
}

/// A sign-in with a password. The texts are as the person typed them.
#[derive(derive_more::Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[debug("PasswordSignIn {{ origin: {origin:?}, .. }}")]
pub struct PasswordSignIn {
    pub site: String,
    pub email: String,
    /// Must never be logged.
    pub password: String,
    /// The gateway has verified that this client has signed in to the account before.
    pub is_known_browser: bool,
    pub origin: SignInTimeAndAddress,
}

/// A person verified by an identity provider, with the result of the operator's sign-in rules.
#[derive(derive_more::Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[debug("ProviderSignIn {{ site: {site:?}, .. }}")]
pub struct ProviderSignIn {
    pub site: SiteId,
    /// Identifies the person even if the e-mail address changes.
    pub identity: OidcIdentity,
    /// Verified by the provider.
    pub email: String,
    /// Used only for a new account.
    pub name: String,
    /// The account gets this role, `Agent` or `Supervisor`. `None` keeps its role.
    pub role: Option<UserRole>,
    /// Create an account if there is none.
    pub create_account: bool,
    pub at: Timestamp,
    /// The client's network address.
    pub client_address: String,
}
