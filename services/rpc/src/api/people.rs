//! Arguments and answers of the desk's calls about people's own accounts.

use super::SignInTimeAndAddress;
use frontdesk_core::identity::password_link::{LinkTokenHash, PasswordLinkRecord};
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::AgentAccount;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The result of a sign-in with a correct password that names no site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SitelessSignIn {
    SignedIn(Box<AgentAccount>),
    /// Address and password fit these sites. The values are their titles.
    SiteRequired(BTreeMap<SiteId, String>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordLinkWithAccount {
    pub link: PasswordLinkRecord,
    pub account: AgentAccount,
}

#[derive(derive_more::Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[debug("PasswordLinkUse {{ origin: {origin:?}, .. }}")]
pub struct PasswordLinkUse {
    pub token_hash: LinkTokenHash,
    /// Must never be logged.
    pub password: String,
    /// `None` keeps the name.
    pub name: Option<String>,
    pub origin: SignInTimeAndAddress,
}
