//! Lists of conversations.
//!
//! Lists must stay fast with millions of conversations, and must never show erased or forbidden
//! content. So the courier's subscriber `inbox` keeps one narrow row for each conversation, with
//! only ids, times, and a term for each fact: a hash of its queue, of each tag, and so on. A page
//! finds its ids in these rows, and loads their summaries from `sessions` in one call. An outdated
//! row can therefore misplace a conversation for a moment, but never reveal anything.
//!
//! Unresolved conversations are few and change often, so they are in a `ListIndex` in memory, from
//! which the desk answers counts and first pages. SQL answers later pages, and everything while the
//! index loads or above 200,000 rows. Resolved conversations are many, so they are stored once for
//! each term, ordered by their start, and a list reads only the rows of its rarest term. A page
//! ends after about 80,000 such rows, even if it is not full.
//!
//! Readers keep their index current by asking for the rows that have changed since a time. Each
//! change gets that time from a row of the site which every writer locks, so no change can appear
//! behind a reader's position. Gateways ask only at their start and after a loss, because the
//! courier sends them each write. Their `live/lists` pushes the changes to the workspaces.

mod alerts;
mod changes;
mod lists;
mod push;
mod store;
pub(crate) mod tags;
#[cfg(test)]
mod tests;
mod used_tags;
mod views;

pub(crate) use lists::{load_list_entries, load_summaries};
pub(crate) use push::build_inbox_push;
pub(crate) use views::load_list_views;

use crate::shared::api::FeatureHandlers;
use crate::shared::feature::Feature;
use changes::CachedListIndexes;
use frontdesk_core::format::DataFormat;
use frontdesk_desk_store::desk::{FeatureTables, PersonalData};
use frontdesk_desk_store::searched_texts;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature<CachedListIndexes> = Feature {
    tables: FeatureTables {
        schema: Some(schema!("inbox", "2-add-author.sql" => DataFormat::FIRST)),
        personal_data: PERSONAL_DATA,
    },
    handlers: &[add_handlers],
    jobs: &[changes::create_cleanup_job],
};

const PERSONAL_DATA: &[PersonalData] = &[searched_texts!(
    "view",
    "SELECT v.name || coalesce(' (' || a.email || ')', ''), v.name || query, NULL::uuid, '[]'
    FROM saved_views v LEFT JOIN accounts a ON a.id = v.account WHERE v.site = $1"
)];

fn add_handlers(handlers: &mut FeatureHandlers<CachedListIndexes>) {
    handlers.add(lists::list_conversations);
    handlers.add(alerts::list_alerts);
    handlers.add(used_tags::list_tags);
    views::add_handlers(handlers);
}
