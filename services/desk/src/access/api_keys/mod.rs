//! The API keys of bots, and the operator's keys. A key must never sign in to the account of a person.

pub(crate) mod access_kind;
mod api;
mod first_operator_key;
mod key_check;
pub(crate) mod last_use;

pub(crate) use key_check::{ApiKeys, FirstOperatorKey, unknown_key_error};

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature<ApiKeys> = Feature {
    tables: FeatureTables { schema: Some(schema!("api_keys")), personal_data: &[] },
    handlers: &[api::add_handlers],
    jobs: &[first_operator_key::first_key_job],
};
