//! A subscriber of one site, as one courier knows it. It outlasts changes of the site's settings.

use super::subscriber::{Subscriber, SubscriberProfile, WorkPlace};
use crate::cursors::records::CursorKey;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::Semaphore;

static NEXT_NUMBER: AtomicU64 = AtomicU64::new(0);

/// Unique in the process. A subscriber that is removed and added again gets a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SubscriptionId(u64);

pub(super) type CurrentSubscriber = (Arc<dyn Subscriber>, Arc<SiteConfig>);

pub(super) struct Subscription {
    pub(super) id: SubscriptionId,
    pub(super) site: SiteId,
    pub(super) profile: SubscriberProfile,
    /// Earlier events are left out, unless they are replayed.
    pub(super) starts_at: Timestamp,
    pub(super) call_permits: Semaphore,
    /// Shared by the subscribers of the site.
    pub(super) read_permits: Arc<Semaphore>,
    /// `None` after its removal.
    current: Mutex<Option<CurrentSubscriber>>,
}

impl Subscription {
    pub(super) fn new(
        (subscriber, config): CurrentSubscriber,
        starts_at: Timestamp,
        read_permits: Arc<Semaphore>,
    ) -> Self {
        let profile = subscriber.profile();
        Self {
            id: SubscriptionId(NEXT_NUMBER.fetch_add(1, Ordering::Relaxed)),
            site: config.id.clone(),
            call_permits: Semaphore::new(profile.max_concurrency.max(1)),
            profile,
            starts_at,
            read_permits,
            current: Mutex::new(Some((subscriber, config))),
        }
    }

    pub(super) fn current_subscriber(&self) -> Option<CurrentSubscriber> {
        self.current.lock().clone()
    }

    /// Running calls finish with the previous subscriber.
    pub(super) fn replace_subscriber(&self, current: Option<CurrentSubscriber>) {
        *self.current.lock() = current;
    }

    pub(super) fn is_removed(&self) -> bool {
        self.current.lock().is_none()
    }

    /// `None` if each cursor is in the shard of its conversation.
    pub(super) fn shard_of_all_cursors(&self) -> Option<ShardId> {
        match self.profile.runs_in {
            WorkPlace::ConversationOwner => None,
            WorkPlace::SiteOwner => Some(ShardId::of_site(&self.site)),
            WorkPlace::Platform => Some(ShardId::of_site(&SiteId::platform())),
        }
    }

    pub(super) fn shard_of_cursor(&self, conversation: ConversationId) -> ShardId {
        self.shard_of_all_cursors().unwrap_or_else(|| ShardId::of_conversation(conversation))
    }

    pub(super) fn cursor_key(&self, conversation: ConversationId) -> CursorKey<'_> {
        let shard = self.shard_of_cursor(conversation);
        CursorKey { site: &self.site, subscriber: &self.profile.name, conversation, shard }
    }
}
