//! Tracks which connections of this gateway follow which conversations, and which belong to which
//! agent. Distributes deliveries to them under short locks. Never waits for a connection.

mod agent_connections;
mod event_delivery;
mod fan_out;
pub(super) mod loss_signals;
mod read_progress;
mod reader_connection;
pub(crate) mod reader_cursor;
#[cfg(test)]
mod tests;

pub(crate) use agent_connections::{AgentConnection, AgentConnections};
pub(crate) use event_delivery::LiveEvent;
pub(crate) use fan_out::FanOutResult;
pub(crate) use read_progress::HistoryReadStep;

use crate::live::frames::codec::SharedEventEncoder;
use crate::live::frames::outbox::{FollowSignal, FrameDurability};
use frontdesk_conversation_rpc::api::sessions::EventPage;
use frontdesk_core::ids::{ConnectionId, ConversationId, Seq};
use frontdesk_core::principal::{Audience, UserRole};
use frontdesk_core::rejection;
use frontdesk_rpc::ApiError;
use parking_lot::{Mutex, MutexGuard};
use read_progress::{LiveEventAction, ReadProgress};
pub(super) use reader_connection::MAX_FOLLOWED_CONVERSATIONS;
pub(crate) use reader_connection::ReaderConnection;
use serde::Serialize;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// The number of locks for the map of conversations. With 16, the dispatcher and the connections
/// rarely wait for each other.
const CONVERSATION_MAP_LOCKS: usize = 16;

struct FollowingReader {
    reader: Arc<ReaderConnection>,
    progress: ReadProgress,
    /// It came with the attach, and waits for the first read of history.
    first_page: Option<Box<EventPage>>,
}

struct FollowedConversation {
    followers: Vec<FollowingReader>,
    /// A lock with one permit. Attaching and detaching take turns, so that a late detach never
    /// undoes a newer attach.
    attach_lock: Arc<Semaphore>,
    /// A recent head, and the public head that belongs to it.
    known_heads: (Seq, Seq),
}

impl FollowedConversation {
    fn has_visitor(&self) -> bool {
        self.followers.iter().any(|s| s.reader.is_visitor())
    }
}

/// The connection follows the maximum number of conversations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FollowLimitReached;

impl From<FollowLimitReached> for ApiError {
    fn from(_: FollowLimitReached) -> Self {
        Self::InvalidState(rejection::TOO_MANY_FOLLOWED.into())
    }
}

/// The followers of each conversation.
#[derive(Default)]
pub(crate) struct ReaderRegistry {
    conversation_maps:
        [Mutex<HashMap<ConversationId, FollowedConversation>>; CONVERSATION_MAP_LOCKS],
    pub(crate) agent_connections: AgentConnections,
}

impl ReaderRegistry {
    /// Adds the reader to the followers of a conversation. It receives events after
    /// `start_delivery_after_attach` is called. Returns the lock to hold while attaching. Does
    /// nothing when the reader follows already.
    pub(crate) fn add_follower(
        &self,
        id: ConversationId,
        reader: &Arc<ReaderConnection>,
        cursor: Seq,
    ) -> Result<Arc<Semaphore>, FollowLimitReached> {
        let mut conversations = self.lock_conversation_map(id);
        let is_following = |t: &FollowedConversation| {
            t.followers.iter().any(|s| s.reader.connection_id == reader.connection_id)
        };
        if let Some(topic) = conversations.get(&id).filter(|t| is_following(t)) {
            return Ok(topic.attach_lock.clone());
        }
        let mut followed_conversations = reader.followed_conversations.lock();
        if followed_conversations.len() >= MAX_FOLLOWED_CONVERSATIONS {
            return Err(FollowLimitReached);
        }

        followed_conversations.push(id);
        let topic = conversations.entry(id).or_insert_with(|| FollowedConversation {
            followers: Vec::with_capacity(2),
            attach_lock: Arc::new(Semaphore::new(1)),
            known_heads: (Seq::ZERO, Seq::ZERO),
        });
        let progress = ReadProgress::starting_after(cursor);
        topic.followers.push(FollowingReader {
            reader: reader.clone(),
            progress,
            first_page: None,
        });
        Ok(topic.attach_lock.clone())
    }

    /// Call it before `start_delivery_after_attach`.
    pub(crate) fn keep_first_page(
        &self,
        id: ConversationId,
        reader: &ReaderConnection,
        page: EventPage,
    ) {
        // The page is older than the read that it answers, so it must not prove that history ends.
        let page = Box::new(EventPage { has_more: true, ..page });
        self.run_on_follower(id, reader.connection_id, |s| s.first_page = Some(page));
    }

    /// `None` also if a loss or another attach may have outdated the page.
    pub(crate) fn take_first_page(
        &self,
        id: ConversationId,
        reader: &ReaderConnection,
    ) -> Option<EventPage> {
        let take = |s: &mut FollowingReader| {
            let page = s.first_page.take()?;
            s.progress.is_at_first_read().then_some(*page)
        };
        self.run_on_follower(id, reader.connection_id, take)?
    }

    /// The owner publishes everything after `head` from now on. Sends the reader all events after
    /// `cursor`.
    pub(crate) fn start_delivery_after_attach(
        &self,
        id: ConversationId,
        reader: &ReaderConnection,
        cursor: Seq,
        head: Seq,
    ) {
        let restart = |s: &mut FollowingReader| s.progress.restart_after_cursor(cursor, head);
        if self.run_on_follower(id, reader.connection_id, restart).is_some() {
            reader.forget_unresumed_cursor(id);
            reader.outbox.signal_connection_task(FollowSignal::CatchUp(id));
        }
    }

    /// The owner has allowed a follower again at `head`. False if it has stopped following meanwhile.
    pub(crate) fn confirm_access(
        &self,
        id: ConversationId,
        reader: &ReaderConnection,
        head: Seq,
    ) -> bool {
        self.run_on_follower(id, reader.connection_id, |s| s.progress.authorize_at(head)).is_some()
    }

    /// Whether the connection follows the conversation.
    pub(crate) fn is_following(&self, id: ConversationId, reader: &ReaderConnection) -> bool {
        self.run_on_follower(id, reader.connection_id, |_| ()).is_some()
    }

    pub(crate) fn describe_readers(&self, id: ConversationId) -> Vec<ConversationReader> {
        let describe =
            |FollowingReader { reader, progress, .. }: &FollowingReader| ConversationReader {
                connection: reader.connection_id.to_string(),
                role: reader.principal.role,
                person: reader.principal.id.to_string(),
                cursor: progress.cursor().get(),
                state: if progress.is_live() { "live" } else { "catching_up" },
                waiting_bytes: reader.outbox.waiting_frames_and_bytes().1,
            };
        let conversations = self.lock_conversation_map(id);
        conversations.get(&id).into_iter().flat_map(|t| &t.followers).map(describe).collect()
    }

    /// The next step of reading history for this reader. `None` when it does not follow.
    pub(crate) fn next_history_step(
        &self,
        id: ConversationId,
        reader: &ReaderConnection,
    ) -> Option<HistoryReadStep> {
        let step = |s: &mut FollowingReader| {
            s.progress.is_authorized().then(|| s.progress.next_history_step())
        };
        let next = self.run_on_follower(id, reader.connection_id, step)??;
        if next == HistoryReadStep::AccessEnded {
            self.remove_follower(id, reader);
        }
        Some(next)
    }

    /// Sends a page of history, and its state with the first event. `None` when the reader no longer follows.
    pub(crate) fn deliver_history_page(
        &self,
        id: ConversationId,
        reader: &ReaderConnection,
        read_number: u32,
        page: &EventPage,
    ) -> Option<HistoryReadStep> {
        let format = reader.outbox.format();
        let mut scratch = Vec::new();
        let next = self.run_on_follower(id, reader.connection_id, |s| {
            if !s.progress.needs_history_page(read_number) {
                return s.progress.next_history_step();
            }

            let mut had_new_events = false;
            for event in &page.events {
                if s.progress.accept_page_event(event.seq) {
                    let state: &[u8] = if had_new_events { &[] } else { &page.pushed_state };
                    had_new_events = true;
                    let mut shared = SharedEventEncoder::new(&event.encoded_event, &mut scratch);
                    // An event that cannot be decoded leaves a gap in `previous_seq`, which clients
                    // notice.
                    if let Some(encoded_frame) =
                        shared.get_or_encode_event(format, event.previous_seq.get(), state)
                    {
                        s.reader.outbox.push_frame(encoded_frame, FrameDurability::Durable);
                    }
                }
            }
            s.progress.finish_history_page(page.has_more, had_new_events)
        })?;

        if next == HistoryReadStep::AccessEnded {
            self.remove_follower(id, reader);
        }
        Some(next)
    }

    /// Removes a follower. Returns `true` when it was the last one, or the last connection of the
    /// visitor. The owner must then be notified.
    pub(crate) fn remove_follower(&self, id: ConversationId, reader: &ReaderConnection) -> bool {
        reader.followed_conversations.lock().retain(|f| *f != id);
        let mut conversations = self.lock_conversation_map(id);
        let Some(topic) = conversations.get_mut(&id) else {
            return false;
        };
        topic.followers.retain(|s| s.reader.connection_id != reader.connection_id);
        topic.followers.is_empty() || reader.is_visitor() && !topic.has_visitor()
    }

    /// Removes a connection that has ended. Returns the conversations whose owners must be
    /// notified.
    pub(crate) fn remove_reader(&self, reader: &ReaderConnection) -> Vec<ConversationId> {
        let followed = std::mem::take(&mut *reader.followed_conversations.lock());
        followed.into_iter().filter(|id| self.remove_follower(*id, reader)).collect()
    }

    /// The lock of a conversation without followers. `None` when somebody follows.
    pub(crate) fn attach_lock_if_unfollowed(&self, id: ConversationId) -> Option<Arc<Semaphore>> {
        let conversations = self.lock_conversation_map(id);
        conversations.get(&id).filter(|t| t.followers.is_empty()).map(|t| t.attach_lock.clone())
    }

    /// The lock of a conversation that its visitor does not follow here.
    pub(crate) fn attach_lock_if_visitor_absent(
        &self,
        id: ConversationId,
    ) -> Option<Arc<Semaphore>> {
        let conversations = self.lock_conversation_map(id);
        conversations.get(&id).filter(|t| !t.has_visitor()).map(|t| t.attach_lock.clone())
    }

    /// Removes a conversation without followers.
    pub(crate) fn remove_unfollowed_conversation(&self, id: ConversationId) {
        let mut conversations = self.lock_conversation_map(id);
        if conversations.get(&id).is_some_and(|t| t.followers.is_empty()) {
            conversations.remove(&id);
        }
    }

    /// Conversations with at least one follower.
    pub(crate) fn followed_conversations(
        &self,
        is_wanted: impl Fn(ConversationId) -> bool,
    ) -> Vec<ConversationId> {
        let mut followed = Vec::new();
        for conversation_map in &self.conversation_maps {
            let conversations = conversation_map.lock();
            let ids = conversations.iter().filter(|(_, topic)| !topic.followers.is_empty());
            followed.extend(ids.map(|(id, _)| *id).filter(|id| is_wanted(*id)));
        }
        followed
    }

    /// The followers of a conversation, its visitor first.
    pub(crate) fn readers_of_conversation(&self, id: ConversationId) -> Vec<Arc<ReaderConnection>> {
        let conversations = self.lock_conversation_map(id);
        let topic = conversations.get(&id);
        let readers =
            |t: &FollowedConversation| t.followers.iter().map(|s| s.reader.clone()).collect();
        let mut readers: Vec<Arc<ReaderConnection>> = topic.map_or_else(Vec::new, readers);
        readers.sort_by_key(|reader| !reader.is_visitor());
        readers
    }

    /// Handles a possible loss in one conversation.
    pub(crate) fn mark_conversation_behind(&self, id: ConversationId) {
        let mut conversations = self.lock_conversation_map(id);
        for s in conversations.get_mut(&id).into_iter().flat_map(|topic| &mut topic.followers) {
            s.progress.mark_behind();
            s.reader.outbox.signal_connection_task(FollowSignal::CatchUp(id));
        }
    }

    /// The journal has lost the events of a conversation after `head`.
    pub(crate) fn handle_journal_loss(&self, id: ConversationId, head: Seq) {
        let mut conversations = self.lock_conversation_map(id);
        for s in conversations.get_mut(&id).into_iter().flat_map(|topic| &mut topic.followers) {
            s.progress.handle_journal_loss(head);
            s.reader.outbox.signal_connection_task(FollowSignal::CatchUp(id));
        }
    }

    pub(crate) fn remember_heads(&self, id: ConversationId, internal_head: Seq, public_head: Seq) {
        if let Some(topic) = self.lock_conversation_map(id).get_mut(&id) {
            topic.known_heads = (internal_head, public_head);
        }
    }

    /// The last event up to `internal_head` that the visitor may see. `None` unless `internal_head`
    /// is the head that this gateway has last heard of.
    pub(crate) fn find_public_head(&self, id: ConversationId, internal_head: Seq) -> Option<Seq> {
        let (known_head, public_head) = self.lock_conversation_map(id).get(&id)?.known_heads;
        (known_head == internal_head).then_some(public_head)
    }

    /// Handles the latest sequence numbers of a conversation. Returns the number of readers who
    /// have missed events.
    pub(crate) fn detect_missed_events(
        &self,
        id: ConversationId,
        internal_head: Seq,
        public_head: Seq,
    ) -> u64 {
        let mut conversations = self.lock_conversation_map(id);
        let Some(topic) = conversations.get_mut(&id) else { return 0 };
        topic.known_heads = (internal_head, public_head);

        let mut behind_count = 0;
        for s in &mut topic.followers {
            let visible_head = match s.reader.audience() {
                Audience::Public => public_head,
                Audience::Internal => internal_head,
            };
            if s.progress.is_ahead_of(visible_head) {
                // Usually the head is just old. The read fails if the journal has lost events.
                s.progress.mark_behind();
                s.reader.outbox.signal_connection_task(FollowSignal::CatchUp(id));
            } else if s.progress.decide_live_event_action(visible_head, visible_head, false)
                == LiveEventAction::StartCatchUp
            {
                s.reader.outbox.signal_connection_task(FollowSignal::CatchUp(id));
                behind_count += 1;
            }
        }
        behind_count
    }

    fn run_on_follower<T>(
        &self,
        id: ConversationId,
        connection: ConnectionId,
        action: impl FnOnce(&mut FollowingReader) -> T,
    ) -> Option<T> {
        let mut conversations = self.lock_conversation_map(id);
        let topic = conversations.get_mut(&id)?;
        topic.followers.iter_mut().find(|s| s.reader.connection_id == connection).map(action)
    }

    fn lock_conversation_map(
        &self,
        id: ConversationId,
    ) -> MutexGuard<'_, HashMap<ConversationId, FollowedConversation>> {
        // The last byte of a UUIDv7 is random.
        let i = usize::from(id.as_bytes()[15]) % CONVERSATION_MAP_LOCKS;
        self.conversation_maps[i].lock()
    }
}

/// A connection that follows a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ConversationReader {
    pub connection: String,
    pub role: UserRole,
    pub person: String,
    /// The last event that the gateway has queued for this reader.
    pub cursor: u32,
    /// `live`, or `catching_up` while the gateway reads missed events from the journal.
    pub state: &'static str,
    /// For all conversations of this connection.
    pub waiting_bytes: usize,
}
