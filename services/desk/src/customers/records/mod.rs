//! Finds the records of customers, for the API and for other features. `visitor_data` exports and
//! erases them. The audit log must get only their ids.

mod access;
mod api;
mod edits;
mod imported;
#[cfg(test)]
mod impostor_tests;
mod lookup;
mod membership;
mod names;
mod references;
#[cfg(test)]
mod release_tests;
mod reply_addresses;
#[cfg(test)]
mod tests;

pub(crate) use access::{
    CustomerView, apply_visible_names, load_customer_view, reject_hidden_customer,
    require_right_to_vouch, visitors_of_customer,
};
pub(crate) use api::{DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT};
pub(crate) use edits::apply_attribute_edits;
pub(crate) use imported::ImportedValues;
pub(crate) use lookup::{EMAIL_PREFIX, load_customer, resolve_customer_id};
pub(crate) use membership::{customer_with_company_name, load_visible_company};
pub(crate) use names::pass_on_name;
pub(crate) use references::{
    find_or_create_customer, read_customer_reference, store_referenced_customer,
};

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[api::add_handlers], jobs: &[] };
