//! Signs staff in, with a password or through an identity provider.

pub(crate) mod access_kinds;
mod known_networks;
mod open_sign_ins;
mod rejection_log;
mod rejections;
mod sign_ins;
mod store;
#[cfg(test)]
mod store_tests;
mod throttle;
mod two_factor;
mod with_link;
mod with_password;
mod with_provider;
pub(crate) mod without_site;

pub use sign_ins::SignIns;

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature<SignIns> = Feature {
    tables: FeatureTables { schema: Some(schema!("sign_in")), personal_data: &[] },
    handlers: &[open_sign_ins::add_handlers, two_factor::add_handlers],
    jobs: &[],
};
