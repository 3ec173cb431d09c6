//! The statements of the channel engine.

use crate::shared::store::CourierStore;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::messengers::{CHANNEL_PATIENCE, OptChoice};
use frontdesk_desk_store::desk::{FeatureTables, PersonalData, as_list};
use frontdesk_desk_store::sql;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::changes::ChangeTopic;

pub(crate) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("channels")),
    personal_data: &[
        PersonalData::KeptUntilDeletion {
            tables: &["channel_senders"],
            delete: |site, ids| {
                sql!(
                    "DELETE FROM channel_senders WHERE site || '' = $1 AND conversation = ANY($2)",
                    site,
                    as_list(ids)
                )
            },
        },
        PersonalData::Kept {
            tables: &["channel_opt_outs"],
            reason: "a number that has opted out must get no message after an erasure either",
        },
    ],
};

/// Site, channel and the name of the entry.
pub(crate) type EntryKey<'a> = (&'a SiteId, &'a str, &'a str);

/// Where the messages of one address go. The conversation may not have started yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SenderThread {
    pub(super) visitor: VisitorId,
    pub(super) conversation: ConversationId,
    /// The one before it, or the last other one from which a reply has left.
    pub(super) earlier: Option<ConversationId>,
}

impl CourierStore {
    pub(crate) async fn find_channel_entry(
        &self,
        (site, channel, entry): EntryKey<'_>,
    ) -> Result<Option<(Vec<u8>, Timestamp)>, ApiError> {
        let select = sql!(
            "SELECT sealed, dated_at FROM channel_entries
            WHERE site = $1 AND channel = $2 AND entry = $3",
            site,
            channel,
            entry,
        );
        Ok(self.fetch_optional(select, |row| Ok((row.read()?, row.read()?))).await?)
    }

    pub(crate) async fn put_channel_entry(
        &self,
        (site, channel, entry): EntryKey<'_>,
        sealed: Vec<u8>,
        at: Timestamp,
    ) -> Result<(), ApiError> {
        let upsert = sql!(
            "INSERT INTO channel_entries (site, channel, entry, sealed, dated_at)
            VALUES ($1, $2, $3, $4, $5)
            ON CONFLICT (site, channel, entry) DO UPDATE SET sealed = $4, dated_at = $5",
            site,
            channel,
            entry,
            sealed,
            at,
        );
        Ok(self.execute(upsert).await?)
    }

    pub(crate) async fn delete_channel_entries(
        &self,
        site: &SiteId,
        channel: &str,
    ) -> Result<(), ApiError> {
        let delete =
            sql!("DELETE FROM channel_entries WHERE site = $1 AND channel = $2", site, channel);
        Ok(self.execute(delete).await?)
    }

    pub(super) async fn add_channel_removal(
        &self,
        site: &SiteId,
        message: &str,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        let delete =
            sql!("DELETE FROM channel_removals WHERE site = $1 AND kept_until < $2", site, now);
        let insert = sql!(
            "INSERT INTO channel_removals (site, message, kept_until) VALUES ($1, $2, $3)
            ON CONFLICT DO NOTHING",
            site,
            message,
            now + CHANNEL_PATIENCE,
        );
        self.transaction(vec![delete, insert]).await?;
        Ok(())
    }

    pub(super) async fn has_channel_removal(
        &self,
        site: &SiteId,
        message: String,
    ) -> Result<bool, ApiError> {
        let select = sql!(
            "SELECT true FROM channel_removals WHERE site = $1 AND message = $2",
            site,
            message
        );
        let found = self.fetch_optional(select, |_| Ok(())).await?;
        Ok(found.is_some())
    }

    /// An older choice that arrives late changes nothing.
    pub(crate) async fn put_opt_choice(
        &self,
        site: &SiteId,
        address: [u8; 16],
        choice: OptChoice,
        at: Timestamp,
    ) -> Result<(), ApiError> {
        let is_opted_out = choice == OptChoice::OptOut;
        let upsert = sql!(
            "INSERT INTO channel_opt_outs (site, address, is_opted_out, chosen_at)
            VALUES ($1, $2, $3, $4) ON CONFLICT (site, address)
            DO UPDATE SET is_opted_out = $3, chosen_at = $4 WHERE channel_opt_outs.chosen_at <= $4",
            site,
            address,
            is_opted_out,
            at,
        );
        Ok(self.execute(upsert.changing(site, ChangeTopic::Access)).await?)
    }

    pub(crate) async fn has_opt_out(
        &self,
        site: &SiteId,
        address: [u8; 16],
    ) -> Result<bool, ApiError> {
        let select = sql!(
            "SELECT true FROM channel_opt_outs WHERE site = $1 AND address = $2 AND is_opted_out",
            site,
            address
        );
        let found = self.fetch_optional(select, |_| Ok(())).await?;
        Ok(found.is_some())
    }

    pub(super) async fn find_sender_thread(
        &self,
        site: &SiteId,
        sender: VisitorId,
    ) -> Result<Option<SenderThread>, ApiError> {
        let select = sql!(
            "SELECT visitor, conversation, earlier_conversation FROM channel_senders
            WHERE site = $1 AND sender = $2",
            site,
            sender,
        );
        let found = self.fetch_optional(select, |row| {
            Ok(SenderThread {
                visitor: row.read()?,
                conversation: row.read()?,
                earlier: row.read()?,
            })
        });
        Ok(found.await?)
    }

    pub(super) async fn set_earlier_conversation(
        &self,
        site: &SiteId,
        sender: VisitorId,
        earlier: ConversationId,
    ) -> Result<(), ApiError> {
        let update = sql!(
            "UPDATE channel_senders SET earlier_conversation = $3 WHERE site = $1 AND sender = $2",
            site,
            sender,
            earlier,
        );
        Ok(self.execute(update).await?)
    }

    /// Replaces only the thread `earlier`, so two messages at once choose the same conversation.
    /// Returns the thread in force.
    pub(super) async fn advance_sender_thread(
        &self,
        site: &SiteId,
        sender: VisitorId,
        thread: SenderThread,
    ) -> Result<SenderThread, ApiError> {
        let upsert = sql!(
            "INSERT INTO channel_senders (site, sender, visitor, conversation, earlier_conversation)
            VALUES ($1, $2, $3, $4, $5) ON CONFLICT (site, sender)
            DO UPDATE SET visitor = $3, conversation = $4, earlier_conversation = $5
            WHERE channel_senders.conversation = $5",
            site, sender, thread.visitor, thread.conversation, thread.earlier,
        );
        match self.count_changed_rows(upsert).await? {
            0 => Ok(self.find_sender_thread(site, sender).await?.unwrap_or(thread)),
            _ => Ok(thread),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::CourierTestStore;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_store::conformance::sample_data::site_id;
    use uuid::Uuid;

    frontdesk_desk_store::test_on_both_databases!(crate::COURIER_SCHEMAS;
        first_of_two_new_threads_wins, entry_is_replaced_and_deleted, removal_expires,
        latest_opt_choice_holds);

    async fn latest_opt_choice_holds(store: &mut CourierTestStore) {
        use OptChoice::{OptIn, OptOut};
        add_sites(store, &["one"]).await;
        let site = site_id("one");

        for (choice, millis, expected) in [(OptOut, 5, true), (OptIn, 4, true), (OptIn, 6, false)] {
            let at = Timestamp::from_millis(millis);
            store.put_opt_choice(&site, [1; 16], choice, at).await.unwrap();
            assert_eq!(store.has_opt_out(&site, [1; 16]).await, Ok(expected));
        }
    }

    async fn first_of_two_new_threads_wins(store: &mut CourierTestStore) {
        add_sites(store, &["one"]).await;
        let site = site_id("one");
        let visitor = VisitorId::from_uuid(Uuid::nil());
        let mut earlier = None;
        for _ in 0..2 {
            let ids = [(); 2].map(|()| ConversationId::from_uuid(Uuid::now_v7()));
            let threads = ids.map(|conversation| SenderThread { visitor, conversation, earlier });
            for thread in threads {
                assert_eq!(
                    store.advance_sender_thread(&site, visitor, thread).await,
                    Ok(threads[0])
                );
            }
            earlier = Some(ids[0]);
        }
    }

    async fn removal_expires(store: &mut CourierTestStore) {
        add_sites(store, &["one"]).await;
        for (message, millis, is_kept) in [("a", 0, true), ("a", 1, true), ("b", 1 << 30, false)] {
            let site = site_id("one");
            let now = Timestamp::from_millis(millis);
            store.add_channel_removal(&site, message, now).await.unwrap();
            assert_eq!(store.has_channel_removal(&site, "a".into()).await, Ok(is_kept));
        }
    }

    async fn entry_is_replaced_and_deleted(store: &mut CourierTestStore) {
        add_sites(store, &["one"]).await;
        let key = (&site_id("one"), "sms", "cursor");
        let at = Timestamp::ZERO;
        for sealed in [vec![1], vec![2]] {
            store.put_channel_entry(key, sealed.clone(), at).await.unwrap();
            assert_eq!(store.find_channel_entry(key).await, Ok(Some((sealed, at))));
        }
        store.delete_channel_entries(key.0, key.1).await.unwrap();
        assert_eq!(store.find_channel_entry(key).await, Ok(None));
    }
}
