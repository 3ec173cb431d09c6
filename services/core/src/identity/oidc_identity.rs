//! Decides to which account a person signs in through an OpenID provider.
//!
//! Only the issuer and the subject together identify a person for good (OpenID Connect Core,
//! section 5.7). An e-mail address finds an account only once, and never an account that is linked
//! to somebody else.

use crate::ids::AgentId;
use serde::{Deserialize, Serialize};

/// Bytes, by the specification.
pub const MAX_SUBJECT_BYTES: usize = 255;
/// In bytes. Together with a subject it fits into an index.
pub const MAX_ISSUER_BYTES: usize = 1_000;

/// A person as an OpenID provider identifies them. `Debug` does not show who it is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct OidcIdentity {
    /// The provider's identifier.
    pub issuer: String,
    /// The provider's identifier of the person: any text, case-sensitive.
    pub subject: String,
}

impl std::fmt::Debug for OidcIdentity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("OidcIdentity").field("issuer", &self.issuer).finish_non_exhaustive()
    }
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
    use proptest::prelude::*;
    use std::collections::BTreeMap;
    use uuid::Uuid;

    #[test]
    fn invalid_issuer_or_subject_is_refused() {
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

    /// Accounts by address, with the identities that they are linked to.
    #[derive(Debug, Clone, Default)]
    struct BoundAccounts(BTreeMap<u8, Option<u8>>);

    impl BoundAccounts {
        fn account_id(address: u8) -> AgentId {
            AgentId::from_uuid(Uuid::from_u128(address.into()))
        }

        /// The result of a sign-in with this subject and address.
        fn sign_in(&mut self, subject: u8, address: u8) -> AccountMatch {
            let bound_account = self.0.iter().find(|(_, to)| **to == Some(subject));
            let email_account = self.0.get(&address);
            let candidates = AccountCandidates {
                bound_account: bound_account.map(|(account, _)| Self::account_id(*account)),
                email_account: email_account.map(|to| (Self::account_id(address), to.is_some())),
            };
            let account = match_account(candidates);
            match account {
                AccountMatch::BindNow(_) => drop(self.0.insert(address, Some(subject))),
                // The operator lets accounts be created.
                AccountMatch::NotFound => drop(self.0.insert(address, Some(subject))),
                AccountMatch::Bound(_) | AccountMatch::BoundToOther(_) => {}
            }
            account
        }
    }

    #[derive(Debug, Clone, Copy)]
    enum AccountOperation {
        SignIn { subject: u8, address: u8 },
        Unbind { address: u8 },
    }

    fn any_operation() -> impl Strategy<Value = AccountOperation> {
        prop_oneof![
            6 => (0..4_u8, 0..4_u8).prop_map(|(subject, address)| AccountOperation::SignIn { subject, address }),
            1 => (0..4_u8).prop_map(|address| AccountOperation::Unbind { address }),
        ]
    }

    proptest! {
        /// An account belongs to its first person until an operator removes the link, and this
        /// person never gets another account. The addresses that a provider reports do not matter.
        #[test]
        fn account_keeps_its_first_person(ops in prop::collection::vec(any_operation(), 1..60)) {
            let mut accounts = BoundAccounts::default();
            let mut owners: BTreeMap<AgentId, u8> = BTreeMap::new();
            for op in ops {
                match op {
                    AccountOperation::Unbind { address } => {
                        if let Some(to) = accounts.0.get_mut(&address) {
                            *to = None;
                            owners.remove(&BoundAccounts::account_id(address));
                        }
                    }
                    AccountOperation::SignIn { subject, address } => {
                        let previous_account = owners.iter().find(|(_, owner)| **owner == subject);
                        let previous_account = previous_account.map(|(account, _)| *account);
                        let signed_in_account = match accounts.sign_in(subject, address) {
                            AccountMatch::Bound(account) | AccountMatch::BindNow(account) => Some(account),
                            AccountMatch::NotFound => Some(BoundAccounts::account_id(address)),
                            AccountMatch::BoundToOther(account) => {
                                prop_assert!(owners[&account] != subject);
                                None
                            }
                        };
                        if let Some(before) = previous_account {
                            prop_assert_eq!(signed_in_account, Some(before));
                        }
                        if let Some(account) = signed_in_account {
                            let owner = *owners.entry(account).or_insert(subject);
                            prop_assert_eq!(owner, subject);
                        }
                    }
                }
            }
        }
    }
}
