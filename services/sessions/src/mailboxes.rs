//! The mailboxes of a node's shards. Each is bounded and keeps the order of the requests for one
//! conversation. The sites take turns, so the backlog of one does not delay or crowd out another.

use frontdesk_core::cluster::shard::{SHARD_COUNT, ShardId};
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::limits::fair_queue::FairQueue;
use parking_lot::{Mutex, RwLock};
use std::collections::hash_map::{Entry, HashMap};
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Poll, Waker};

/// An empty mailbox keeps room for this many conversations.
const SPARE_BACKLOG_ENTRIES: usize = 32;

/// The data of a request that decides its place in the mailbox.
pub(crate) trait MailboxRequest {
    fn conversation_id(&self) -> ConversationId;

    /// The site of the client who asks. Other roles name no site.
    fn site(&self) -> Option<&SiteId>;
}

/// The mailbox did not accept the request. The request is returned, so that the caller can answer
/// it.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum PostError<M> {
    /// The mailbox is full. Try again later.
    Full(M),
    /// This node does not own the shard, or the shard's task has ended.
    NotOwned(M),
}

type SharedMailbox<M> = Arc<Mutex<MailboxState<M>>>;

struct MailboxState<M> {
    requests: FairQueue<Option<SiteId>, M>,
    /// One entry for each conversation with waiting requests, so that no post reads a backlog.
    backlogs: HashMap<ConversationId, ConversationBacklog>,
    is_closed: bool,
    waiting_receiver: Option<Waker>,
}

struct ConversationBacklog {
    lane: Option<SiteId>,
    request_count: usize,
}

impl<M: MailboxRequest> MailboxState<M> {
    /// The waiting requests for a conversation are all in one lane, which keeps their order. They
    /// are in the lane without a site only as long as no client's request is among them. A client
    /// of another site may name the conversation, so the lane is not always that of the request.
    fn push_request(&mut self, request: M) -> Result<(), M> {
        let id = request.conversation_id();
        let Some(backlog) = self.backlogs.get_mut(&id) else {
            let lane = request.site().cloned();
            self.requests.try_push(lane.clone(), request, 1)?;
            self.backlogs.insert(id, ConversationBacklog { lane, request_count: 1 });
            return Ok(());
        };
        if backlog.lane.is_none() && request.site().is_some() {
            backlog.lane = request.site().cloned();
            self.requests.move_to_lane(&None, &backlog.lane, |other| other.conversation_id() == id);
        }
        self.requests.try_push(backlog.lane.clone(), request, 1)?;
        backlog.request_count += 1;
        Ok(())
    }

    fn pop_request(&mut self, paused_sites: &[SiteId]) -> Option<M> {
        let may_run = |lane: &Option<SiteId>, _: &M| {
            lane.as_ref().is_none_or(|site| !paused_sites.contains(site))
        };
        let request = self.requests.pop_next_if(may_run)?;
        if let Entry::Occupied(mut backlog) = self.backlogs.entry(request.conversation_id()) {
            backlog.get_mut().request_count -= 1;
            if backlog.get().request_count == 0 {
                backlog.remove();
            }
        }
        if self.backlogs.is_empty() {
            self.backlogs.shrink_to(SPARE_BACKLOG_ENTRIES);
        }
        Some(request)
    }
}

pub(crate) struct ShardMailboxes<M> {
    /// Indexed by shard number. Each has its own lock, because many threads post at once.
    mailboxes: Vec<RwLock<Option<SharedMailbox<M>>>>,
}

impl<M> Default for ShardMailboxes<M> {
    fn default() -> Self {
        Self { mailboxes: (0..SHARD_COUNT).map(|_| RwLock::default()).collect() }
    }
}

impl<M: MailboxRequest> ShardMailboxes<M> {
    /// Opens a shard's mailbox, in which one site may have `capacity` requests. Closes its previous
    /// mailbox, if any.
    pub(crate) fn open_mailbox(&self, shard: ShardId, capacity: usize) -> MailboxReceiver<M> {
        let requests = FairQueue::new(capacity);
        let backlogs = HashMap::new();
        let state = MailboxState { requests, backlogs, is_closed: false, waiting_receiver: None };
        let mailbox = Arc::new(Mutex::new(state));
        self.replace_mailbox(shard, Some(mailbox.clone()));
        MailboxReceiver(mailbox)
    }

    /// Appends a request to the mailbox. Never waits.
    pub(crate) fn post_request(&self, shard: ShardId, request: M) -> Result<(), PostError<M>> {
        let mailbox = self.mailboxes[usize::from(shard.get())].read();
        let Some(mut state) = mailbox.as_ref().map(|m| m.lock()).filter(|state| !state.is_closed)
        else {
            return Err(PostError::NotOwned(request));
        };
        state.push_request(request).map_err(PostError::Full)?;
        let receiver = state.waiting_receiver.take();
        drop(state);
        receiver.into_iter().for_each(Waker::wake);
        Ok(())
    }

    /// The shard, the number of waiting requests and the capacity of each open mailbox.
    pub(crate) fn mailbox_depths(&self) -> Vec<(ShardId, usize, usize)> {
        let depth = |shard: ShardId| {
            let mailbox = self.mailboxes[usize::from(shard.get())].read();
            let state = mailbox.as_ref()?.lock();
            Some((shard, state.requests.len(), state.requests.capacity()))
        };
        ShardId::all().filter_map(depth).collect()
    }
}

impl<M> ShardMailboxes<M> {
    /// Closes one mailbox. Requests already in it are still received.
    pub(crate) fn close_mailbox(&self, shard: ShardId) {
        self.replace_mailbox(shard, None);
    }

    pub(crate) fn close_all_mailboxes(&self) {
        ShardId::all().for_each(|shard| self.close_mailbox(shard));
    }

    fn replace_mailbox(&self, shard: ShardId, new: Option<SharedMailbox<M>>) {
        let old = std::mem::replace(&mut *self.mailboxes[usize::from(shard.get())].write(), new);
        if let Some(old) = old {
            let mut state = old.lock();
            state.is_closed = true;
            state.waiting_receiver.take().into_iter().for_each(Waker::wake);
        }
    }
}

impl<M> Drop for ShardMailboxes<M> {
    fn drop(&mut self) {
        self.close_all_mailboxes();
    }
}

/// The shard's end of its mailbox. Dropping it closes the mailbox and drops the waiting requests.
pub(crate) struct MailboxReceiver<M>(SharedMailbox<M>);

impl<M: MailboxRequest> MailboxReceiver<M> {
    pub(crate) fn depth(&self) -> usize {
        self.0.lock().requests.len()
    }

    /// Waits for requests and moves at most `limit` into `batch`, which must be empty. Requests of
    /// `paused_sites` stay in the mailbox. Returns their number; 0 once the mailbox is closed and
    /// empty. Dropping the future loses nothing.
    pub(crate) async fn receive_batch(
        &self,
        batch: &mut Vec<M>,
        limit: usize,
        paused_sites: &[SiteId],
    ) -> usize {
        // A mailbox that is never empty must not keep other tasks from running.
        tokio::task::consume_budget().await;
        poll_fn(|context| {
            let mut state = self.0.lock();
            batch.extend(std::iter::from_fn(|| state.pop_request(paused_sites)).take(limit));
            if batch.is_empty() && !(state.is_closed && state.requests.is_empty()) {
                state.waiting_receiver = Some(context.waker().clone());
                return Poll::Pending;
            }
            Poll::Ready(batch.len())
        })
        .await
    }
}

impl<M> Drop for MailboxReceiver<M> {
    fn drop(&mut self) {
        let mut state = self.0.lock();
        state.is_closed = true;
        state.requests.take_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;
    use proptest::prelude::*;
    use uuid::Uuid;

    #[derive(Debug, PartialEq, Eq)]
    struct NumberedRequest {
        number: usize,
        conversation: u128,
        site: Option<SiteId>,
    }

    impl MailboxRequest for NumberedRequest {
        fn conversation_id(&self) -> ConversationId {
            ConversationId::from_uuid(Uuid::from_u128(self.conversation))
        }

        fn site(&self) -> Option<&SiteId> {
            self.site.as_ref()
        }
    }

    fn request(number: usize) -> NumberedRequest {
        NumberedRequest { number, conversation: 1, site: None }
    }

    fn shard_id(n: u16) -> ShardId {
        ShardId::new(n).unwrap()
    }

    /// `None` if the receiver would wait.
    fn receive(
        mailbox: &MailboxReceiver<NumberedRequest>,
        limit: usize,
    ) -> Option<Vec<NumberedRequest>> {
        let mut batch = Vec::new();
        mailbox.receive_batch(&mut batch, limit, &[]).now_or_never()?;
        Some(batch)
    }

    #[test]
    fn mailbox_keeps_order_and_rejects_when_full() {
        let mailboxes = ShardMailboxes::default();
        let mailbox = mailboxes.open_mailbox(shard_id(7), 2);
        let post = |shard, n| mailboxes.post_request(shard_id(shard), request(n));
        assert_eq!((post(7, 1), post(7, 2)), (Ok(()), Ok(())));
        assert_eq!(post(7, 3), Err(PostError::Full(request(3))));
        assert_eq!(post(8, 4), Err(PostError::NotOwned(request(4))));
        assert_eq!(mailboxes.mailbox_depths(), [(shard_id(7), 2, 2)]);
        assert_eq!(receive(&mailbox, 9), Some(vec![request(1), request(2)]));
        assert_eq!(receive(&mailbox, 9), None);
        drop(mailbox);
        assert_eq!(post(7, 5), Err(PostError::NotOwned(request(5))));
    }

    #[test]
    fn closed_mailbox_still_delivers_its_requests() {
        let mailboxes = ShardMailboxes::default();
        let mailbox = mailboxes.open_mailbox(shard_id(0), 2);
        let post = |n| mailboxes.post_request(shard_id(0), request(n));
        assert_eq!(post(1), Ok(()));
        mailboxes.close_all_mailboxes();
        assert_eq!(post(2), Err(PostError::NotOwned(request(2))));
        assert_eq!(receive(&mailbox, 9), Some(vec![request(1)]));
        assert_eq!(receive(&mailbox, 9), Some(vec![]));
    }

    proptest! {
        #[test]
        fn requests_of_any_site_and_without_a_site_keep_their_order(
            steps in prop::collection::vec((0..6_u128, prop::option::of(0..3_u8), 0..4_u8), 0..100),
        ) {
            let mailboxes = ShardMailboxes::default();
            let mailbox = mailboxes.open_mailbox(shard_id(0), 100);
            let mut received = Vec::new();
            let count = steps.len();
            for (number, (conversation, site, action)) in steps.into_iter().enumerate() {
                let site = site.map(|site| format!("site{site}").parse().unwrap());
                let request = NumberedRequest { number, conversation, site };
                mailboxes.post_request(shard_id(0), request).unwrap();
                if action == 0 {
                    received.extend(receive(&mailbox, 1).unwrap());
                }
            }
            received.extend(receive(&mailbox, 100).unwrap_or_default());
            prop_assert_eq!(received.len(), count);
            prop_assert!(mailbox.0.lock().backlogs.is_empty());
            for conversation in 0..6 {
                let own = received.iter().filter(|request| request.conversation == conversation);
                prop_assert!(own.map(|request| request.number).is_sorted());
            }
        }
    }
}
