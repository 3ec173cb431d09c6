//! Access: identities and the audit log.

pub mod audit;
pub mod identity;
