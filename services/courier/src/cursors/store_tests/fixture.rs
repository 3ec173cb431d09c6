//! A database with two sites and their subscribers, and short ways to write and read its cursors.

use crate::cursors::positions::ShardClaim;
use crate::cursors::records::{CursorKey, SubscriberCursor, UnfinishedReplay};
use crate::shared::store::CourierStore;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_fakes::conversation_id;
use frontdesk_store::conformance::sample_data::site_id;

pub(super) const NAME: &str = "webhook:crm";

pub(super) fn time(millis: u64) -> Timestamp {
    Timestamp::from_millis(millis)
}

/// The subscriber `NAME` of the site "one", which also has the subscriber "search". The site "two"
/// has a subscriber `NAME` too.
pub(super) struct CursorTable {
    pub(super) store: CourierStore,
    pub(super) site: SiteId,
    claim: ShardClaim,
}

impl CursorTable {
    pub(super) async fn create(store: &CourierStore) -> Self {
        add_sites(store, &["one", "two"]).await;
        let site = site_id("one");
        store.add_subscriptions(&site, &[(NAME, time(5)), ("search", time(0))]).await.unwrap();
        store.add_subscriptions(&site_id("two"), &[(NAME, time(5))]).await.unwrap();

        let shards = ShardId::all().map(|shard| (shard, Default::default())).collect();
        let (claim, _) = store.claim_shards(&shards, None).await.unwrap();
        Self { store: store.clone(), site, claim }
    }

    pub(super) fn key(&self, conversation: ConversationId) -> CursorKey<'_> {
        let shard = ShardId::of_conversation(conversation);
        CursorKey { site: &self.site, subscriber: NAME, conversation, shard }
    }

    pub(super) async fn save(&self, cursors: &[SubscriberCursor]) {
        self.save_for(&self.site, NAME, cursors).await;
    }

    pub(super) async fn save_for(
        &self,
        site: &SiteId,
        subscriber: &str,
        cursors: &[SubscriberCursor],
    ) {
        let key_of = |id| CursorKey { site, subscriber, ..self.key(id) };
        let changes = Vec::from_iter(cursors.iter().map(|one| (key_of(one.conversation), one)));
        self.store.save_progress(self.claim, None, changes).await.unwrap();
    }

    pub(super) async fn rewind(&self, number: u128, from: u64, now: u64) {
        let rewinds = vec![(self.key(conversation_id(number)), time(from))];
        self.store.rewind_cursors(rewinds, time(now)).await.unwrap();
    }

    /// The rows of the conversations 1 to 9, in this order.
    pub(super) async fn list_rows(&self) -> Vec<SubscriberCursor> {
        let keys = Vec::from_iter((1..=9).map(|number| self.key(conversation_id(number))));
        self.store.find_cursors(&keys).await.unwrap().into_values().collect()
    }

    pub(super) async fn find_replay(&self, site: &str, name: &str) -> Option<UnfinishedReplay> {
        let all = self.store.list_subscriptions(&site_id(site)).await.unwrap();
        all.into_iter().find(|one| one.name == name).unwrap().replay
    }
}

pub(super) fn finished_cursor(number: u128) -> SubscriberCursor {
    SubscriberCursor::finished_at(conversation_id(number), Seq::new(6))
}

/// It has handled 3 of 6 events.
pub(super) fn due_cursor(number: u128, due_at: u64) -> SubscriberCursor {
    SubscriberCursor { seq: Seq::new(3), due_at: Some(time(due_at)), ..finished_cursor(number) }
}

/// Without a retry it is stuck.
pub(super) fn failed_cursor(number: u128, since: u64, retry_at: Option<u64>) -> SubscriberCursor {
    SubscriberCursor {
        due_at: retry_at.map(time),
        attempts: 2,
        failing_since: Some(time(since)),
        last_error: Some("status 500".into()),
        ..due_cursor(number, 0)
    }
}
