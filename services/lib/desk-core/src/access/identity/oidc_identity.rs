//! Decides to which account a person signs in through an OpenID provider.
//!
//! Only the issuer and the subject together identify a person for good (OpenID Connect Core,
//! section 5.7). An email address finds an account only once, and never an account that is linked
//! to somebody else.

use frontdesk_core::ids::AgentId;
use serde::{Deserialize, Serialize};

/// Bytes, by the specification.
pub const MAX_SUBJECT_BYTES: usize = 255;
/// In bytes. Together with a subject it fits into an index.
pub const MAX_ISSUER_BYTES: usize = 1_000;

/// A person as an OpenID provider identifies them. `Debug` does not show who it is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(derive_more::Debug, Serialize, Deserialize, schemars::JsonSchema)]
pub struct OidcIdentity {
    /// The provider's identifier.
    pub issuer: String,
    /// The provider's identifier of the person: any text, case-sensitive.
    #[debug(skip)]
    pub subject: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the issuer must have 1 to 1,000 bytes, the subject 1 to 255, both without control characters"
)]
pub struct InvalidOidcIdentity;

impl OidcIdentity {
    /// The person `subject` at the provider `issuer`.
    ///
    /// # Errors
    /// One of the texts is empty, is too long, or has control characters.
    pub fn new(issuer: &str, subject: &str) -> Result<Self, InvalidOidcIdentity> {
        let is_valid = |text: &str, max_bytes: usize| {
            (1..=max_bytes).contains(&text.len()) && !text.chars().any(char::is_control)
        };
        if !is_valid(issuer, MAX_ISSUER_BYTES) || !is_valid(subject, MAX_SUBJECT_BYTES) {
            return Err(InvalidOidcIdentity);
        }
        Ok(Self { issuer: issuer.to_owned(), subject: subject.to_owned() })
    }
}

/// Shows that a person holds an account's invitation, or has just signed in to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AccountProof {
    pub account: AgentId,
    /// Anything that ends the account's tokens ends the proof too.
    pub token_generation: u32,
    pub kind: AccountProofKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccountProofKind {
    /// It has passed no 2FA, so it does not open an account that has 2FA.
    Invitation,
    SignIn,
}

/// The reason to believe the address that a provider names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ProviderEmailTrust {
    Verified,
    /// The provider says nothing, and the operator trusts it for the domain. People may be able to
    /// edit their address there, so it opens no existing account by itself.
    TrustedDomain(Option<AccountProof>),
}

/// The accounts of a site that may belong to the person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct AccountCandidates {
    /// The account that is linked to this identity.
    pub bound_account: Option<AgentId>,
    /// The account with the same address, and whether it is linked to an identity of this provider.
    pub email_account: Option<(AgentId, bool)>,
}

/// The account to which the person signs in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountMatch {
    /// The account is linked to the identity. Its address does not matter.
    Bound(AgentId),
    /// The account has the person's address and must be linked to the identity now.
    BindNow(AgentId),
    /// No account. The one with this address is linked to another identity of the same provider.
    BoundToOther(AgentId),
    /// No account matches.
    NotFound,
}

/// Chooses the account. A link to the identity comes before the address.
pub fn match_account(candidates: AccountCandidates) -> AccountMatch {
    match (candidates.bound_account, candidates.email_account) {
        (Some(account), _) => AccountMatch::Bound(account),
        (None, Some((account, false))) => AccountMatch::BindNow(account),
        (None, Some((account, true))) => AccountMatch::BoundToOther(account),
        (None, None) => AccountMatch::NotFound,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::agent_id;

    #[test]
    fn invalid_issuer_or_subject_is_rejected() {
        assert!(OidcIdentity::new("https://login.example", "248289761001").is_ok());
        assert!(OidcIdentity::new("https://login.example", &"ä".repeat(127)).is_ok());
        for (issuer, subject) in [
            ("", "a"),
            ("https://login.example", ""),
            ("https://login.example", "a\0b"),
            ("https://login.example", &"x".repeat(256)),
            (&"x".repeat(1_001), "a"),
        ] {
            assert_eq!(OidcIdentity::new(issuer, subject), Err(InvalidOidcIdentity), "{subject:?}");
        }
        let shown = format!("{:?}", OidcIdentity::new("https://login.example", "secret").unwrap());
        assert!(!shown.contains("secret"), "{shown}");
    }

    #[test]
    fn account_keeps_its_first_person() {
        let own = agent_id(1);
        let other = agent_id(2);
        for (email_account, without_link) in [
            (None, AccountMatch::NotFound),
            (Some((other, false)), AccountMatch::BindNow(other)),
            (Some((other, true)), AccountMatch::BoundToOther(other)),
        ] {
            let find =
                |bound_account| match_account(AccountCandidates { bound_account, email_account });
            assert_eq!([Some(own), None].map(find), [AccountMatch::Bound(own), without_link]);
        }
    }
}
