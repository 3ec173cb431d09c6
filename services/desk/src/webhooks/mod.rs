//! A site's webhooks. The role `courier` calls them.

pub(crate) mod api;
mod recovery;
