//! How people, pages and programs prove who they are.

pub mod conversation_link;
pub mod oidc_identity;
pub mod open_sign_ins;
pub mod page_origins;
pub mod password_link;
pub mod sign_in_settings;
pub mod two_factor;
