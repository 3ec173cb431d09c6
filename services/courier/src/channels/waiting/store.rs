//! The table of waiting messages, with its erasure.

use crate::channels::conversations::hash_fields;
use crate::channels::items::IncomingMessage;
use crate::channels::store::SenderThread;
use crate::store::CourierStore;
use frontdesk_core::channels::CHANNEL_PATIENCE;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_store::desk::{
    CustomerExport, DataErasure, DeskDatabase, ErasureTarget, FeatureTables, PersonalData, Row,
    StoreResult, as_json,
};
use frontdesk_store::{schema, sql};

pub(crate) const TABLES: FeatureTables = FeatureTables {
    schema: Some(schema!("channels/waiting")),
    personal_data: &[PersonalData::Erased {
        tables: &["waiting_channel_messages"],
        export: CustomerExport::Omitted { reason: "they join their conversation within minutes" },
        erase: |database, erasure| Box::pin(erase_waiting_messages(database, erasure)),
    }],
};

const SENDERS_PER_ROUND: usize = 10_000;
/// Leaves out the rows that an erasure has cleared.
const OF_SENDER: &str = "waiting_channel_messages WHERE site = $1 AND sender = $2 AND place > 0";
const CLEAR: &str = "UPDATE waiting_channel_messages SET message = '', place = 0 WHERE site = $1";

pub(super) struct WaitingMessage<'a> {
    pub(super) channel: &'a str,
    pub(super) sender: VisitorId,
    pub(super) thread: SenderThread,
    pub(super) message: &'a IncomingMessage,
    pub(super) received_at: Timestamp,
}

impl CourierStore {
    pub(super) async fn count_waiting_messages(
        &self,
        site: &SiteId,
        sender: VisitorId,
    ) -> StoreResult<u32> {
        self.fetch_one(sql!("SELECT count(*) FROM {OF_SENDER}", site, sender), Row::read).await
    }

    /// A repeat keeps its place.
    pub(super) async fn add_waiting_message(
        &self,
        site: &SiteId,
        waiting: WaitingMessage<'_>,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO waiting_channel_messages
                (site, sender, id, channel, visitor, conversation, received_at, message, place)
            VALUES ($1, $2, $3, $4, $5, $6, $7, $8, (SELECT coalesce(max(place), 0) + 1 FROM {OF_SENDER}))
            ON CONFLICT DO NOTHING",
            site,
            waiting.sender,
            row_id(waiting.message),
            waiting.channel,
            waiting.thread.visitor,
            waiting.thread.conversation,
            waiting.received_at,
            as_json(waiting.message),
        );
        self.execute(insert).await
    }

    pub(super) async fn list_waiting_senders(
        &self,
        site: &SiteId,
        channel: &str,
    ) -> StoreResult<Vec<VisitorId>> {
        let select = sql!(
            "SELECT sender FROM waiting_channel_messages WHERE site = $1 AND channel = $2
            GROUP BY sender ORDER BY min(received_at) LIMIT {SENDERS_PER_ROUND}",
            site,
            channel,
        );
        self.fetch_all(select, Row::read).await
    }

    pub(super) async fn find_first_waiting_message(
        &self,
        site: &SiteId,
        sender: VisitorId,
    ) -> StoreResult<Option<IncomingMessage>> {
        let select = sql!("SELECT message FROM {OF_SENDER} ORDER BY place LIMIT 1", site, sender);
        self.fetch_optional(select, Row::read_json).await
    }

    pub(super) async fn remove_waiting_message(
        &self,
        site: &SiteId,
        sender: VisitorId,
        message: &IncomingMessage,
    ) -> StoreResult<()> {
        self.execute(sql!("DELETE FROM {OF_SENDER} AND id = $3", site, sender, row_id(message)))
            .await
    }
}

fn row_id(message: &IncomingMessage) -> String {
    hash_fields(&[message.id.as_bytes()])
}

async fn erase_waiting_messages(
    database: DeskDatabase,
    erasure: DataErasure<'_>,
) -> StoreResult<()> {
    let site = erasure.site;
    let clear = match erasure.target {
        ErasureTarget::Conversation(id, _) => sql!("{CLEAR} AND conversation = $2", site, id),
        ErasureTarget::Visitor(id) => sql!("{CLEAR} AND visitor = $2", site, id),
        ErasureTarget::Expired { now, .. } => {
            sql!("{CLEAR} AND received_at < $2", site, now - CHANNEL_PATIENCE)
        }
        _ => return Ok(()),
    };
    let delete = sql!("DELETE FROM waiting_channel_messages WHERE site = $1 AND place = 0", site);
    database.erase_rows(clear, delete).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::TestStore;
    use frontdesk_store::conformance::desk::{add_sites, site_id};

    frontdesk_store::test_on_both_databases!(crate::COURIER_SCHEMAS; messages_wait_in_order_and_once);

    async fn messages_wait_in_order_and_once(store: &mut TestStore) {
        add_sites(store, &["one"]).await;
        let site = &site_id("one");
        let sender = VisitorId::from_uuid(uuid::Uuid::nil());
        let conversation = frontdesk_fakes::conversation_id(1);
        let thread = SenderThread { visitor: sender, conversation, earlier: None };

        for id in ["c", "a", "c", "b"] {
            let message = &IncomingMessage { id: id.into(), ..IncomingMessage::default() };
            let received_at = Timestamp::ZERO;
            let waiting = WaitingMessage { channel: "sms", sender, thread, message, received_at };
            store.add_waiting_message(site, waiting).await.unwrap();
        }

        assert_eq!(store.list_waiting_senders(site, "sms").await, Ok(vec![sender]));
        for id in ["c", "a", "b"] {
            let first = store.find_first_waiting_message(site, sender).await.unwrap().unwrap();
            assert_eq!(first.id, id);
            store.remove_waiting_message(site, sender, &first).await.unwrap();
        }
        assert_eq!(store.count_waiting_messages(site, sender).await, Ok(0));
    }
}
