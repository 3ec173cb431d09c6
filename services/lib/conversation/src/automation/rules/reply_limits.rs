//! The members of the staff who may not send every reply that they have scheduled. Their rights were
//! checked when they wrote it, but a reply may wait for a year.

use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Leaves out everybody without a limit, so most sites have an empty list.
pub type ReplyLimits = BTreeMap<AgentId, ReplyLimit>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReplyLimit {
    Never,
    OnlyAsAssignee,
}

impl ReplyLimit {
    pub fn of_account(role: UserRole, is_disabled: bool) -> Option<Self> {
        if is_disabled || !role.may_reply() {
            Some(Self::Never)
        } else {
            (role == UserRole::RestrictedAgent).then_some(Self::OnlyAsAssignee)
        }
    }
}
