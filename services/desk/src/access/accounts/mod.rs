//! Creates and changes accounts, for operators' commands and for tests.

pub(crate) mod access_kinds;
mod api;
pub(crate) mod own_account;
pub(crate) mod password_links;
mod staff_accounts;
#[cfg(test)]
pub(crate) mod store_tests;

pub(crate) use staff_accounts::is_last_administrator;
pub use staff_accounts::{Accounts, CreatedAgentWithPassword, NewAgent};

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature<Accounts> = Feature {
    tables: FeatureTables { schema: Some(schema!("accounts")), personal_data: &[] },
    handlers: &[api::add_handlers],
    jobs: &[],
};
