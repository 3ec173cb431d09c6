//! Keeps the pictures that pages have asked for.

use bytes::Bytes;
use frontdesk_core::ids::AgentId;
use frontdesk_desk_core::sites::images::ImageId;
use frontdesk_runtime::ExpiringCache;
use frontdesk_runtime::changes::{ChangeCache, ChangeFeed, ChangeTopic};
use std::time::Duration;

/// At most 16 MiB for each of the two kinds, or 128 MiB of imported pictures.
const MAX_CACHED_IMAGES: u64 = 64;

/// A removed image is served for at most this time.
const MAX_CACHED_IMAGE_AGE: Duration = Duration::from_secs(600);

/// Keeps the requests of visitors away from the desk.
pub(crate) struct ImageCache {
    pub(super) uploads: ExpiringCache<ImageId, Bytes>,
    pub(super) agent_pictures: ChangeCache<AgentId, Option<Bytes>>,
}

impl ImageCache {
    pub(super) fn new(feed: &ChangeFeed) -> Self {
        Self {
            uploads: ExpiringCache::new(MAX_CACHED_IMAGES, MAX_CACHED_IMAGE_AGE),
            agent_pictures: ChangeCache::new(feed, &[ChangeTopic::Accounts], MAX_CACHED_IMAGES),
        }
    }
}
