//! Requests and results of signing in, which gateways send to the desk.

use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::oidc_identity::{OidcIdentity, ProviderEmailTrust};
use frontdesk_desk_core::access::identity::open_sign_ins::OpenSignIns;
use serde::{Deserialize, Serialize};

/// The text of the `Forbidden` by which a gateway recognises the reason `recent_sign_in_required`.
pub const RECENT_SIGN_IN_PROBLEM: &str =
    "this needs a recent sign-in; sign in again, and repeat it";

/// Time and origin of a sign-in, for the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct SignInTimeAndAddress {
    pub at: Timestamp,
    /// The client's network address.
    pub client_address: String,
}

/// A sign-in with a password. The texts are as the person typed them.
#[derive(Clone, PartialEq, Eq)]
#[derive(derive_more::Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[debug("PasswordSignIn {{ origin: {origin:?}, .. }}")]
pub struct PasswordSignIn {
    pub site: String,
    pub email: String,
    /// Must never be logged.
    pub password: String,
    /// The gateway has verified that this client has signed in to the account before.
    pub is_known_browser: bool,
    pub two_factor: TwoFactorProof,
    pub origin: SignInTimeAndAddress,
}

/// It has no `Debug`, because it contains secrets.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct TwoFactorProof {
    pub step: TwoFactorStep,
    /// May be empty.
    pub code: String,
    /// The same in each attempt of a call, so that a repetition gets the same answer.
    pub random_bytes: [u8; 32],
}

impl TwoFactorProof {
    pub fn new(step: TwoFactorStep, code: &str) -> Self {
        Self { step, code: code.into(), random_bytes: rand::random() }
    }
}

/// The step for two-factor authentication after a correct password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TwoFactorStep {
    /// Also sets it up if the site requires one.
    Check,
    SetUp,
    Remove,
    /// Only for a person who is signed in, and whose session gets no longer.
    Skip,
}

#[derive(Clone, PartialEq, Eq)]
#[derive(derive_more::Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TwoFactorRejection {
    Missing,
    Wrong,
    Unreadable,
    #[debug("Setup")]
    Setup {
        secret: String,
        uri: String,
    },
}

/// A sign-in for which a gateway is about to issue the first token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct NewSignIn {
    pub site: SiteId,
    pub account: AgentId,
    pub token_generation: u32,
    pub with_provider: bool,
    pub origin: SignInTimeAndAddress,
    pub user_agent: String,
    pub expires_at: Timestamp,
}

/// The fields of an account that end its tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct TokenRevocations {
    pub generation: u32,
    pub sign_ins: OpenSignIns,
}

/// A person verified by an identity provider, with the result of the operator's sign-in rules.
#[derive(Clone, PartialEq, Eq)]
#[derive(derive_more::Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[debug("ProviderSignIn {{ site: {site:?}, .. }}")]
pub struct ProviderSignIn {
    pub site: SiteId,
    /// Identifies the person even if the email address changes.
    pub identity: OidcIdentity,
    pub email: String,
    pub email_trust: ProviderEmailTrust,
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
