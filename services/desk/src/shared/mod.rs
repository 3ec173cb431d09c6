//! The parts that the other folders have in common.

pub(crate) mod api;
pub(crate) mod error;
pub(crate) mod expected_version;
pub(crate) mod feature;
pub(crate) mod feature_deps;
pub(crate) mod feature_revisions;
pub(crate) mod metrics;
pub(crate) mod readable_slug;
pub(crate) mod request_ids;
pub(crate) mod site_records;
pub(crate) mod store;
pub(crate) mod task_queue;
#[cfg(test)]
pub(crate) mod test_api;
#[cfg(test)]
pub(crate) mod test_chats;
pub(crate) mod validate;
