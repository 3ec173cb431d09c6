//! Decides whether a sign-in of an account has ended.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Counts the sign-ins of one account, from 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct SignInId(pub u32);

/// The parts of a staff token that a sign-out makes invalid.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct TokenOrigin {
    pub generation: u32,
    /// `None` for an API key.
    pub sign_in: Option<SignInId>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct OpenSignIns {
    /// The newest sign-in, even if it has ended.
    pub last_id: SignInId,
    pub open_ids: BTreeSet<SignInId>,
}

impl OpenSignIns {
    /// A cached value does not reject a sign-in that is newer than itself.
    pub fn has_ended(&self, id: SignInId) -> bool {
        id <= self.last_id && !self.open_ids.contains(&id)
    }
}
