//! A site's webhooks. The role `courier` calls them.

mod api;
pub(crate) mod recovery;

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[api::add_handlers], jobs: &[] };
