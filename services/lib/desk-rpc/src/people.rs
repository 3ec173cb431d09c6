//! Arguments and answers of the desk's calls about people's own accounts.

use crate::sign_in::{SignInTimeAndAddress, TwoFactorProof, TwoFactorRejection};
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::password_link::{LinkTokenHash, PasswordLinkRecord};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Longer passwords would only take more time to check.
pub const MAX_PASSWORD_BYTES: usize = 200;
/// The text of `InvalidArgument` to which gateways add the reason `weak_password`.
pub const WEAK_PASSWORD_PROBLEM: &str =
    "the password is too easy to guess; choose several unrelated words, without your address";

/// The result of a correct password or a usable password link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PasswordOutcome {
    SignedIn(Box<VerifiedAccount>),
    TwoFactorNeeded(TwoFactorRejection),
    /// Frontdesk has generated the password, and nobody has replaced it in time.
    Expired,
    /// Address and password fit these sites. The values are their titles.
    SiteRequired(BTreeMap<SiteId, String>),
}

#[derive(Clone, PartialEq, Eq)]
#[derive(derive_more::Debug, Serialize, Deserialize, schemars::JsonSchema)]
pub struct VerifiedAccount {
    pub account: AgentAccount,
    /// Empty unless this call has set up two-factor authentication.
    #[debug(skip)]
    pub recovery_codes: Vec<String>,
    /// Set if Frontdesk has generated the password.
    pub password_expires_at: Option<Timestamp>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct PasswordLinkWithAccount {
    pub link: PasswordLinkRecord,
    pub account: AgentAccount,
}

#[derive(Clone, PartialEq, Eq)]
#[derive(derive_more::Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[debug("PasswordLinkUse {{ origin: {origin:?}, .. }}")]
pub struct PasswordLinkUse {
    pub token_hash: LinkTokenHash,
    /// Must never be logged.
    pub password: String,
    /// `None` keeps the name.
    pub name: Option<String>,
    pub two_factor: TwoFactorProof,
    pub origin: SignInTimeAndAddress,
}
