//! The commands for accounts, credentials and the audit log.

pub(crate) mod accounts;
pub(crate) mod audit_log;
pub(crate) mod credentials;
