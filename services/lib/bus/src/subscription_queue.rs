//! The queue of one subscription. It never holds more than its limits, and never loses a batch
//! without reporting `Lagged`.

use crate::{MAX_WAITING_BATCHES, MAX_WAITING_BYTES, SubscriptionItem};
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::VecDeque;
use tokio::sync::Notify;

#[derive(Debug, Default)]
pub(crate) struct SubscriptionQueue {
    backlog: Mutex<SubscriptionBacklog>,
    item_added: Notify,
}

#[derive(Debug, Default)]
struct SubscriptionBacklog {
    batches: VecDeque<Bytes>,
    total_bytes: usize,
    lagged: bool,
    ended: bool,
}

impl SubscriptionBacklog {
    fn lacks_room_for(&self, batch_bytes: usize) -> bool {
        self.batches.len() >= MAX_WAITING_BATCHES
            || self.total_bytes + batch_bytes > MAX_WAITING_BYTES
    }

    /// Returns `Err` when the queue is empty, and `Ok(None)` after the last item of an ended queue.
    fn take_next_item(&mut self) -> Result<Option<SubscriptionItem>, ()> {
        if std::mem::take(&mut self.lagged) {
            // The waiting batches were published before the loss. The check that `Lagged` asks for
            // covers them.
            self.batches.clear();
            self.total_bytes = 0;
            return Ok(Some(SubscriptionItem::Lagged));
        }
        match self.batches.pop_front() {
            Some(batch) => {
                self.total_bytes -= batch.len();
                Ok(Some(SubscriptionItem::Batch(batch)))
            }
            None if self.ended => Ok(None),
            None => Err(()),
        }
    }
}

impl SubscriptionQueue {
    /// Queues a batch. Returns `false` when there was no room; the receiver then gets `Lagged`
    /// next.
    pub(crate) fn push_batch(&self, payload: Bytes) -> bool {
        let mut waiting = self.backlog.lock();
        if waiting.lacks_room_for(payload.len()) {
            waiting.lagged = true;
            return false;
        }
        waiting.total_bytes += payload.len();
        waiting.batches.push_back(payload);
        let may_sleep = waiting.batches.len() == 1;
        drop(waiting);
        // Only the first batch needs to wake the receiver, which then empties the queue.
        if may_sleep {
            self.item_added.notify_one();
        }
        true
    }

    /// The number of waiting batches and their total bytes.
    pub(crate) fn backlog_size(&self) -> (usize, usize) {
        let waiting = self.backlog.lock();
        (waiting.batches.len(), waiting.total_bytes)
    }

    /// Reports a loss: the receiver gets `Lagged` before any later batch.
    pub(crate) fn report_loss(&self) {
        self.backlog.lock().lagged = true;
        self.item_added.notify_one();
    }

    /// Ends the queue. Nothing may be pushed afterwards.
    pub(crate) fn end_queue(&self) {
        self.backlog.lock().ended = true;
        self.item_added.notify_one();
    }

    /// Receives the next item; `None` at the end. Safe to cancel. Only one receiver may call it.
    pub(crate) async fn recv(&self) -> Option<SubscriptionItem> {
        loop {
            let next_item = self.backlog.lock().take_next_item();
            if let Ok(item) = next_item {
                return item;
            }
            self.item_added.notified().await;
            // One commit wakes many shards. They run first, so the receiver wakes only once.
            tokio::task::yield_now().await;
        }
    }
}
