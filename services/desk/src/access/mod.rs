//! Access: accounts, sign-in, keys, blocks and the audit log. Removed access stays removed after a
//! restore through `removals`, for the kinds in `access_kinds`.

pub(crate) mod access_kinds;
pub(crate) mod account_store;
pub(crate) mod accounts;
pub(crate) mod api_keys;
pub(crate) mod audit;
pub(crate) mod audit_store;
pub(crate) mod blocks;
pub(crate) mod identity_secrets;
pub(crate) mod passwords;
pub(crate) mod platform_sign_in;
pub(crate) mod removals;
pub(crate) mod sign_in;
