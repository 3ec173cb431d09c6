//! Keeps the first records of new conversations for a few seconds, because the visitor and the
//! agent read them at once. It must only hold records that are committed.

use bytes::Bytes;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_store::journal::{Record, RecordPage, RecordPageQuery};
use hashlink::LinkedHashMap;
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// Short, because only a read of the journal shows that it has lost events.
pub(crate) const FIRST_RECORDS_LIFETIME: Duration = Duration::from_secs(3);
/// These three limits allow 32 MiB.
const MAX_CONVERSATIONS: usize = 1_024;
/// After a turn of the assistant, the agent joins at about the tenth event.
const LAST_KEPT_SEQ: Seq = Seq::new(16);
const MAX_KEPT_PAYLOAD_BYTES: usize = 2_048;

/// The start time and the records of each conversation, oldest first. The records have no gaps.
#[derive(Default)]
pub(crate) struct FirstRecords(Mutex<LinkedHashMap<ConversationId, (Instant, Vec<Record>)>>);

impl FirstRecords {
    pub(crate) fn keep_record(&self, id: ConversationId, record: &Record) {
        if record.seq > LAST_KEPT_SEQ || record.payload.len() > MAX_KEPT_PAYLOAD_BYTES {
            return;
        }
        if record.seq.get() == 1 {
            self.forget_old_conversations(Instant::now());
        }

        let mut conversations = self.0.lock();
        if record.seq.get() == 1 && conversations.len() < MAX_CONVERSATIONS {
            conversations.insert(id, (Instant::now(), Vec::new()));
        }
        if let Some((_, records)) = conversations.get_mut(&id)
            && records.len() + 1 == record.seq.get() as usize
        {
            // The original would keep the encoder's whole block in memory.
            let payload = Bytes::copy_from_slice(&record.payload);
            records.push(Record { payload, dedup_key: None, ..*record });
        }
    }

    /// Returns `None` unless the page has records and reaches `head`.
    pub(crate) fn find_page(&self, query: &RecordPageQuery, head: Seq) -> Option<RecordPage> {
        // The sweeps forget too, but all shards may be resting.
        self.forget_old_conversations(Instant::now());

        let conversations = self.0.lock();
        let (_, kept) = conversations.get(&query.conversation).filter(|_| !query.backwards)?;
        let later = kept.get(query.exclusive_start.get() as usize..head.get() as usize)?;
        let is_visible = |record: &&Record| {
            query.audience == Audience::Internal || record.audience == Audience::Public
        };
        let records: Vec<_> = later.iter().filter(is_visible).cloned().collect();
        let fits = (1..=query.limit as usize).contains(&records.len());
        fits.then_some(RecordPage { records, has_more: false })
    }

    pub(crate) fn forget_conversation(&self, id: ConversationId) {
        self.0.lock().remove(&id);
    }

    pub(crate) fn forget_old_conversations(&self, now: Instant) {
        let mut conversations = self.0.lock();
        while conversations.front().is_some_and(|(_, (at, _))| *at + FIRST_RECORDS_LIFETIME <= now)
        {
            conversations.pop_front();
        }
    }
}
