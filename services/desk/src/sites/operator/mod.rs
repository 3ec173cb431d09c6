//! The operator's API, with which a platform runs a site for each of its sellers.
//!
//! Sites are isolated because every caller belongs to exactly one of them, and that must stay true for
//! the operator. So the operator has a record of its own, the platform, which is stored like a site
//! with the id `_platform`. Its API keys are the operator's keys, its audit log records their calls, and
//! its webhooks, checks and identity secrets apply to all sites. Caches, encryption, backups and the
//! erasure log therefore need no second form. The platform has no conversations, so its keys can
//! read none.
//!
//! The methods here name their site in the request. For the methods that a site has anyway, such as
//! applying a document, the gateway lets the key act as that site's administrator, if the schema says so.
//!
//! Each change is one transaction, so a call that is killed at any step can be repeated.

pub(crate) mod access_kind;
mod sites_api;
mod terms;

use crate::shared::feature::Feature;
use crate::sites::setup::SiteSetup;
use frontdesk_desk_store::desk::FeatureTables;

pub(crate) const FEATURE: Feature<SiteSetup> = Feature {
    tables: FeatureTables::NONE,
    handlers: &[sites_api::add_handlers, terms::add_handlers],
    jobs: &[],
};
