//! Tests accounts, sign-in, API keys, identity secrets, blocks and the audit log.

mod audit_log;
mod bots;
pub(crate) mod customer_sign_in;
mod loopholes;
mod others_conversations;
mod session_revocation;
pub(crate) mod staff_accounts;
mod visitor_blocks;
