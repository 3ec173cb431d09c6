//! The role `sessions`: it owns conversations, applies commands to them and stores their
//! events.

use super::command_reply::CommandReplyFuture;
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::access::{ReadAuthority, SystemRight};
use frontdesk_conversation::automation::rules::MAX_COUNTED_CHATS;
use frontdesk_conversation::commit_log::{LogPage, LogPosition};
use frontdesk_conversation::conversation_record::ConversationRecord;
use frontdesk_conversation::customer_inbox::{InboxPosition, InboxWatchList, StoredInbox};
use frontdesk_conversation::erasure::{ErasedDataRemnants, PendingErasure};
use frontdesk_conversation::{
    Command, CommandEnvelope, ConversationOpening, ConversationSummary, Event, TimerFilter,
    TimerPosition, count_chats_up_to,
};
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{AgentId, ConversationId, Epoch, NodeId, Seq, SiteId, VisitorId};
use frontdesk_core::principal::{Audience, Principal};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use tokio::sync::broadcast;

/// A gateway's request to receive a conversation's deliveries for one reader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GatewayAttachRequest {
    pub conversation: ConversationId,
    /// The owner checks that this reader has access.
    pub principal: Principal,
    pub gateway: NodeId,
    /// The last event that the reader has seen. A cursor beyond the head is rejected.
    pub cursor: Seq,
    /// The reader is about to read the conversation from its beginning.
    pub wants_first_page: bool,
}

/// The reply to `GatewayAttachRequest`. Every event after `visible_head` will be published to the
/// gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GatewayAttachReply {
    pub summary: ConversationSummary,
    /// Decides which events the reader may see.
    pub audience: Audience,
    /// The last event that this reader may see. Events between the cursor and the head are fetched
    /// with `read_event_page`.
    pub visible_head: Seq,
    /// Saves the reader of a short conversation that call. It may be absent although it was wanted.
    pub first_page: Option<EventPage>,
}

/// The readers of a conversation who get a hint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HintReaders {
    Everyone,
    /// The staff, except for this agent.
    ColleaguesOf(AgentId),
}

impl HintReaders {
    pub fn excluded_agent(self) -> Option<AgentId> {
        match self {
            Self::Everyone => None,
            Self::ColleaguesOf(agent) => Some(agent),
        }
    }
}

/// Selects a page of a conversation's events for one reader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventPageQuery {
    pub conversation: ConversationId,
    pub authority: ReadAuthority,
    /// Exclusive bound: the lower one, or with `backwards` the upper one (0 = from the end).
    pub exclusive_start: Seq,
    /// Maximum number of events. A page also ends at about 256 KiB.
    pub limit: u32,
    /// Read towards the beginning. The events of the page are still in ascending order.
    pub backwards: bool,
}

impl EventPageQuery {
    /// Selects the events that follow `after`.
    pub fn forwards(
        conversation: ConversationId,
        authority: impl Into<ReadAuthority>,
        after: Seq,
        limit: u32,
    ) -> Self {
        let authority = authority.into();
        Self { conversation, authority, exclusive_start: after, limit, backwards: false }
    }

    /// Selects the event `seq`. If the reader may not see it, the page has a later event or none.
    pub fn single_event(
        conversation: ConversationId,
        authority: impl Into<ReadAuthority>,
        seq: Seq,
    ) -> Self {
        Self::forwards(conversation, authority, Seq::new(seq.get().saturating_sub(1)), 1)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventPageEntry {
    pub seq: Seq,
    /// The previous event that this reader may see.
    pub previous_seq: Seq,
    /// Encoded `frontdesk.v1.Event`.
    pub encoded_event: Bytes,
}

/// A page of events in ascending order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EventPage {
    pub events: Vec<EventPageEntry>,
    /// Whether more events follow in the requested direction.
    pub has_more: bool,
    /// The state after these events or later ones, from `encode_pushed_state`. Empty unless a client
    /// reads forwards.
    pub pushed_state: Bytes,
}

/// Events in ascending order, for an export or a search.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ScannedEventPage {
    pub events: Vec<v1::Event>,
    /// The next page begins after this event. `None` after the last page.
    pub next_page: Option<Seq>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct FollowedEvent {
    pub previous_public_seq: Seq,
    pub event: v1::Event,
}

impl FollowedEvent {
    pub fn into_event(self) -> Result<Event, ApiError> {
        event_from_proto(self.event, self.previous_public_seq)
            .map_err(|error| ApiError::Internal(format!("cannot decode an event: {error}")))
    }
}

/// Events of all audiences in ascending order, for the courier.
#[derive(Debug, Clone, PartialEq)]
pub struct FollowedEventPage {
    /// At least as new as the events. Its read positions may be outdated.
    pub summary: ConversationSummary,
    pub events: Vec<FollowedEvent>,
    pub has_more: bool,
}

/// Selects conversations to list. Unless stated otherwise, those with the newest activity come
/// first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConversationFilter {
    OfVisitor(VisitorId),
    /// Conversations that an agent has or is offered.
    OfAgent {
        agent: AgentId,
        /// Include resolved conversations that this agent had last.
        include_resolved: bool,
    },
    /// Those of these conversations that belong to the site.
    WithIds(Vec<ConversationId>),
    /// All conversations of the site.
    AllOfSite,
}

/// A position in the list of a site's conversations, ordered by their last change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConversationPageStart {
    /// Skip conversations changed before this time.
    pub changed_since: Timestamp,
    /// Among conversations changed exactly at `changed_since`, skip ids up to this one.
    pub after_id: Option<ConversationId>,
}

/// Records of some conversations, for statistics.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StatisticsRecordPage {
    pub records: Vec<ConversationRecord>,
    /// `None` after the last page.
    pub next_page: Option<ConversationPageStart>,
}

/// Conversations ordered by their last change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConversationSummaryPage {
    /// Head, last event and read positions may be outdated. A page also ends at `MAX_LIST_BYTES`,
    /// so a short page need not be the last.
    pub summaries: Vec<ConversationSummary>,
    /// `None` after the last page.
    pub next_page: Option<ConversationPageStart>,
}

/// A part of the list of timers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TimerPage {
    /// Without attributes. Read positions may be outdated, and so may head and last event of a
    /// conversation that is not snoozed.
    pub summaries: Vec<ConversationSummary>,
    /// `None` after the last page.
    pub next_page: Option<TimerPosition>,
}

/// The frequent calls of `Sessions`. Between processes all but `read_event_page` use an ordered
/// stream.
#[async_trait]
pub trait ConversationOwner: Send + Sync + 'static {
    /// Puts a command into its shard's mailbox before returning, so commands keep the order of the
    /// calls. A full mailbox answers `Unavailable`.
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture;

    /// Like `submit_command`, for a command that is part of a recorded trace.
    fn submit_traced_command(
        &self,
        envelope: CommandEnvelope,
        _: TraceContext,
    ) -> CommandReplyFuture {
        self.submit_command(envelope)
    }

    /// Attaches a gateway. A gateway calls this once for each of its readers, also at a new owner,
    /// because it gets only the hints that one of these readers may see.
    async fn attach_gateway(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError>;

    /// Detaches a gateway that has no readers of the conversation any more.
    async fn detach_gateway(&self, gateway: &NodeId, conversation: ConversationId);

    /// Reports that the visitor's last connection at the gateway has closed. The gateway still has
    /// other readers.
    async fn notify_visitor_left(&self, gateway: &NodeId, conversation: ConversationId);

    async fn read_event_page(&self, query: EventPageQuery) -> Result<EventPage, ApiError>;

    /// Sends an encoded `ServerFrame` push to the gateways attached to a conversation. It may be
    /// lost.
    fn send_hint_to_gateways(
        &self,
        conversation: ConversationId,
        readers: HintReaders,
        encoded_frame: Bytes,
    );

    /// Whether this site's commands may wait for its webhook `before_send`. Their delay then says
    /// nothing about the load of Frontdesk.
    fn waits_for_receiver(&self, _: &SiteId) -> bool {
        false
    }

    /// The epoch under which this process owns a shard. `None` if it does not own the shard, or if
    /// no other process could.
    fn owned_shard_epoch(&self, _: ShardId) -> Option<Epoch> {
        None
    }

    /// Shards that get a new owner from now on. Gateways must attach to their conversations again;
    /// a receiver that lags must do so for all shards. Within a single process ownership never
    /// changes, and the channel is closed.
    fn subscribe_shard_owner_changes(&self) -> broadcast::Receiver<ShardId> {
        broadcast::channel(1).1
    }
}

#[async_trait]
pub trait Sessions: ConversationOwner + Send + Sync + 'static {
    /// Applies a command on behalf of the system, and returns the conversation after its commit.
    /// Unlike `submit_command`, it keeps no order between commands.
    async fn apply_system_command(
        &self,
        conversation: ConversationId,
        command: &Command,
    ) -> Result<ConversationSummary, ApiError>;

    /// Returns a conversation, or `NotFound` if the reader may not know of it.
    async fn read_conversation_summary(
        &self,
        conversation: ConversationId,
        authority: ReadAuthority,
    ) -> Result<ConversationSummary, ApiError>;

    /// Lists conversations of a site. The list ends at `limit` or at `MAX_LIST_BYTES`. Only an
    /// agent's list contains attributes.
    async fn list_conversation_summaries(
        &self,
        site: SiteId,
        filter: ConversationFilter,
        limit: u32,
        right: SystemRight,
    ) -> Result<Vec<ConversationSummary>, ApiError>;

    /// At most `limit` conversations of a site, longest unchanged first, starting at `from`.
    /// Without a site: all open, unsnoozed conversations of all sites, without attributes. A
    /// conversation that changes in the meantime appears again.
    async fn list_changed_conversation_summaries(
        &self,
        site: Option<SiteId>,
        from: ConversationPageStart,
        limit: u32,
        right: SystemRight,
    ) -> Result<ConversationSummaryPage, ApiError>;

    /// Like `list_changed_conversation_summaries`, for one visitor and without attributes.
    async fn list_visitor_conversation_summaries(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        from: ConversationPageStart,
        limit: u32,
        right: SystemRight,
    ) -> Result<ConversationSummaryPage, ApiError>;

    /// Callers use `load_customer_inbox`, which also asks the owners of the unsettled conversations.
    async fn read_stored_inbox(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        after: Option<InboxPosition>,
        limit: u32,
    ) -> Result<StoredInbox, ApiError>;

    /// Tells every process of the role to publish the changed rows of these inboxes to the gateway.
    /// A process forgets that when it ends, so the gateway repeats its list whenever a shard moves.
    async fn watch_customer_inboxes(&self, list: &InboxWatchList) -> Result<(), ApiError>;

    /// At most `limit` conversations whose timer is due before a time, after a position.
    async fn list_timers(
        &self,
        filter: &TimerFilter,
        after: Option<TimerPosition>,
        limit: u32,
    ) -> Result<TimerPage, ApiError>;

    /// Must be called before a conversation is started or reopened. The conversation counts as
    /// open until `end_conversation_opening`, or for 30 s. `InvalidState` when the visitor has
    /// too many open conversations.
    async fn begin_conversation_opening(
        &self,
        opening: &ConversationOpening,
    ) -> Result<(), ApiError>;

    /// Reports that the command of an opening was committed or rejected.
    async fn end_conversation_opening(&self, opening: &ConversationOpening)
    -> Result<(), ApiError>;

    /// Records of at most `limit` conversations of a site, starting at `from`. A page has fewer
    /// if they are long. A conversation that changes in the meantime may appear twice.
    /// `skips_new_chats` leaves out live chats that have entered a queue only at their start.
    async fn list_statistics_records(
        &self,
        site: &SiteId,
        from: ConversationPageStart,
        limit: u32,
        skips_new_chats: bool,
    ) -> Result<StatisticsRecordPage, ApiError>;

    /// Reads the events after `after` as a part of a long query. It checks no permissions and
    /// does not load the conversation into memory.
    async fn scan_event_page(
        &self,
        conversation: ConversationId,
        audience: Audience,
        after: Seq,
        right: SystemRight,
    ) -> Result<ScannedEventPage, ApiError>;

    /// Like `scan_event_page`, with the events of all audiences and the summary.
    async fn follow_event_page(
        &self,
        conversation: ConversationId,
        after: Seq,
        right: SystemRight,
    ) -> Result<FollowedEventPage, ApiError>;

    /// Like `follow_event_page`, in the same order. `None`: the page needs a call of its own.
    async fn follow_event_pages(
        &self,
        starts: Vec<(ConversationId, Seq)>,
        right: SystemRight,
    ) -> Result<Vec<Option<FollowedEventPage>>, ApiError>;

    /// The stored heads of at most 1,000 conversations, in the same order.
    async fn read_stored_heads(
        &self,
        conversations: Vec<ConversationId>,
    ) -> Result<Vec<Seq>, ApiError>;

    /// The conversations that have got events since a position in the commit log.
    async fn read_commit_log(&self, after: &LogPosition) -> Result<LogPage, ApiError>;

    /// Stores that these erasures must be done. They stay pending until `finish_erasures`.
    async fn add_pending_erasures(&self, erasures: Vec<PendingErasure>) -> Result<(), ApiError>;

    /// At most `limit` pending erasures of all sites, in the order of their conversations' ids.
    async fn list_pending_erasures(
        &self,
        after: Option<ConversationId>,
        limit: u32,
    ) -> Result<Vec<PendingErasure>, ApiError>;

    /// Removes the content of a few stored events after `after`. The conversation must have
    /// accepted `Command::Erase`. Returns `after` for the next call; `None` if nothing is left.
    async fn erase_next_events(
        &self,
        conversation: ConversationId,
        after: Seq,
    ) -> Result<Option<Seq>, ApiError>;

    /// Replaces a stored message with its marker, after `Command::RemoveMessage`.
    async fn erase_removed_message(
        &self,
        conversation: ConversationId,
        seq: Seq,
    ) -> Result<(), ApiError>;

    /// Removes all erased bytes from the journal's files, then removes these pending erasures.
    /// Returns where the bytes may still be: the files of a database server are out of reach.
    async fn finish_erasures(
        &self,
        conversations: Vec<ConversationId>,
    ) -> Result<ErasedDataRemnants, ApiError>;

    /// Deletes all rows of those conversations whose erasure is finished. Returns the others that
    /// exist. It delays appends, so the caller passes only a few.
    async fn delete_erased_conversations(
        &self,
        conversations: Vec<ConversationId>,
    ) -> Result<Vec<ConversationId>, ApiError>;
}

/// The value of the rule condition `chats` for this conversation.
pub async fn count_visitor_chats(
    sessions: &dyn Sessions,
    conversation: &ConversationSummary,
) -> Result<u32, ApiError> {
    let site = &conversation.site;
    let visitor = VisitorId::from_uuid(conversation.visitor.id);
    let first_page = ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };
    let page = sessions.list_visitor_conversation_summaries(
        site,
        visitor,
        first_page,
        MAX_COUNTED_CHATS,
        SystemRight::Routing,
    );
    Ok(count_chats_up_to(conversation, &page.await?.summaries))
}
