//! The settings and the circumstances of a channel, as its adapter sees them.

use frontdesk_core::time::Timestamp;
use std::collections::BTreeMap;

/// A channel at one moment. It has no `Debug`, because it contains secrets.
#[derive(Clone, Default)]
pub(crate) struct ChannelSetup {
    /// Settings and secrets, with their defaults.
    pub(crate) values: BTreeMap<String, String>,
    /// The public address of the channel, without a query.
    pub(crate) url: String,
    /// A BCP 47 tag, or empty.
    pub(crate) language: String,
    /// By the opening hours of the channel's queue.
    pub(crate) is_open: bool,
    pub(crate) created_at: Timestamp,
    pub(crate) now: Timestamp,
}

impl ChannelSetup {
    pub(crate) fn setting(&self, name: &str) -> &str {
        self.values.get(name).map_or("", String::as_str)
    }

    pub(crate) fn is_on(&self, switch: &str) -> bool {
        self.setting(switch) == "true"
    }
}
