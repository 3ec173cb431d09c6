//! Keeps the articles of a site with their versions, and a copy of the latest ones in memory.

mod api;
mod cache;
mod store;
#[cfg(test)]
mod tests;
mod vectors;
pub(crate) mod withdrawals;

pub(crate) use cache::ArticleCache;
pub(crate) use store::{article_version_statements, raise_revision, raise_revisions};

use crate::shared::feature::Feature;
use frontdesk_core::format::DataFormat;
use frontdesk_desk_store::desk::{FeatureTables, PersonalData};
use frontdesk_desk_store::searched_texts;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature<ArticleCache> = Feature {
    tables: FeatureTables {
        schema: Some(schema!("articles", "2-add-withdrawals.sql" => DataFormat::FIRST)),
        personal_data: PERSONAL_DATA,
    },
    handlers: &[api::add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[searched_texts!(
    "article",
    "SELECT slug, content, NULL::uuid, '[]' FROM articles a
    JOIN article_versions v ON v.site = a.site AND v.article = a.id WHERE a.site = $1"
)];
