//! One shard: a task that owns its conversations.
//!
//! In each turn it takes a batch of requests, runs them, and submits one append per conversation.
//! It goes on with other requests while commits are in flight. Never answers or publishes anything
//! that is not on stable storage.

mod active_conversation;
mod commit;
mod head_beacons;
mod inspect;
mod journal_loss;
mod load;
#[cfg(feature = "next-format")]
mod next_format;
mod outgoing;
mod reload;
mod replies;
mod restart;
mod run_requests;
mod submit;
mod sweep;
mod trace_spans;
mod visitor_presence;

use crate::actor_map::ActorMap;
use crate::bug_reports::BugReports;
use crate::change_notifier::ChangeNotifier;
use crate::courier_notifier::CourierNotifier;
use crate::first_records::FirstRecords;
use crate::load_turns::LoadTurns;
use crate::mailboxes::MailboxReceiver;
use crate::metrics::SessionsMetrics;
use crate::settings::SessionsSettings;
use crate::shard_requests::ShardRequest;
use crate::shard_statistics::ShardStatistics;
use crate::site_rules::SiteRulesReader;
use active_conversation::{
    ActiveConversation, EventEncoder, MAX_WAITING_REQUESTS, UncommittedPool,
};
use frontdesk_bus::Bus;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, NodeId, Seq, SiteId};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::Quarantine;
use frontdesk_runtime::clock::Clock;
use frontdesk_store::journal::{Journal, ReadCursors};
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
pub(crate) use load::{decode_record, encode_snapshot, replay_conversation};
use outgoing::OutgoingBatches;
pub(crate) use run_requests::reader_audience;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use submit::AppendInFlight;
use tokio::sync::watch;
use tokio::time::Instant;
use visitor_presence::VisitorPresence;

/// The maximum number of requests per turn.
const MAX_REQUESTS_PER_TURN: usize = 128;
/// When so many loads are in flight, busy sites must wait.
const MAX_LOADS_IN_FLIGHT: usize = 256;
/// When a limit of appends or loads in flight is reached, a site with this fraction of them is busy.
const BUSY_SITE_SHARES: usize = 8;
/// Beyond such a limit, the other sites may add the appends or loads of a few more turns.
const EXTRA_CALLS_IN_FLIGHT: usize = 4 * MAX_REQUESTS_PER_TURN;
/// Optional background writes are skipped while this many are in flight.
const MAX_BACKGROUND_TASKS: usize = 256;
/// The number of given-up appends whose late answers are still handled.
const MAX_LATE_APPENDS: usize = 256;
/// The time limit for a journal operation, and for retries of a command.
const JOURNAL_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Default)]
pub(crate) struct RemovedGateways(pub(crate) Arc<BTreeSet<NodeId>>);

/// Dependencies of a shard, shared by all shards of a node.
#[derive(Clone)]
pub(crate) struct ShardDeps {
    pub(crate) settings: Arc<SessionsSettings>,
    pub(crate) journal: Arc<dyn Journal>,
    pub(crate) bus: Arc<dyn Bus>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) notifier: ChangeNotifier,
    pub(crate) courier_notifier: Arc<CourierNotifier>,
    pub(crate) bug_reports: BugReports,
    pub(crate) first_records: Arc<FirstRecords>,
    pub(crate) load_turns: Arc<LoadTurns>,
    pub(crate) metrics: SessionsMetrics,
    pub(crate) removed_gateways: watch::Receiver<RemovedGateways>,
    pub(crate) site_rules: SiteRulesReader,
    /// The sweeps of all shards count their times from this one.
    pub(crate) sweep_origin: Instant,
}

pub(crate) struct Shard {
    id: ShardId,
    epoch: Epoch,
    deps: ShardDeps,
    mailbox: MailboxReceiver<ShardRequest>,
    actors: ActorMap<ConversationId, Box<ActiveConversation>, ShardRequest>,
    /// The gateways that follow each conversation. They are stored apart from the conversations, so
    /// that they remain when a conversation is removed from memory.
    attached_gateways: HashMap<ConversationId, Vec<NodeId>>,
    visitor_presence: VisitorPresence,
    appends_in_flight: FuturesUnordered<AppendInFlight>,
    /// Appends that were given up. The journal may still apply them.
    late_appends: FuturesUnordered<AppendInFlight>,
    loads_in_flight: FuturesUnordered<BoxFuture<'static, load::LoadResult>>,
    /// The site of the client whose request has started a load in flight.
    sites_of_loads: HashMap<ConversationId, SiteId>,
    /// Background reads and writes that no conversation waits for.
    background_tasks: FuturesUnordered<BoxFuture<'static, ()>>,
    /// Conversations whose events are submitted at the end of this turn.
    unsubmitted_conversations: Vec<ConversationId>,
    spare_boxes: UncommittedPool,
    event_encoder: EventEncoder,
    /// Read cursors that were sent to gateways but are not stored yet.
    unsaved_cursors: HashMap<ConversationId, ReadCursors>,
    cursor_saves: FuturesUnordered<BoxFuture<'static, sweep::CursorSaveResult>>,
    /// Whether the last save of cursors failed. That is logged once.
    cursor_failure_logged: bool,
    /// The last published event of conversations whose later events may be durable but not in
    /// memory. This happens after a failed load or a late append.
    unpublished_after: HashMap<ConversationId, Seq>,
    /// The same for loads in flight, which a restart drops.
    unpublished_in_loads: HashMap<ConversationId, Seq>,
    /// The last durable event of conversations that are being loaded again, or that have left memory
    /// while gateways follow them.
    durable_heads: HashMap<ConversationId, Seq>,
    /// Whether the last load failed because the journal could not be read. That is logged once.
    load_failure_logged: bool,
    outgoing_batches: OutgoingBatches,
    /// The number of sweeps that still send the latest sequence numbers of a conversation.
    remaining_beacons: HashMap<ConversationId, u8>,
    next_append_number: u64,
    turn_started_at: Instant,
    /// When idle conversations were last removed.
    last_eviction_at: Instant,
    /// The mailbox depth that the gauge shows.
    reported_mailbox_depth: usize,
    /// Whether another node owns the shard under a higher epoch. Then nothing may be answered from
    /// memory any more.
    fenced: bool,
    /// Statistics for operators.
    statistics: Arc<ShardStatistics>,
    quarantine: Quarantine<ConversationId>,
}

impl Shard {
    pub(crate) fn new(
        id: ShardId,
        epoch: Epoch,
        deps: ShardDeps,
        (mailbox, statistics): (MailboxReceiver<ShardRequest>, Arc<ShardStatistics>),
    ) -> Self {
        deps.metrics.mailbox_limit.increment(deps.settings.mailbox_commands.get() as f64);
        let now = Instant::now();
        let visitor_presence = VisitorPresence::new(deps.clock.now());
        Self {
            id,
            epoch,
            deps,
            mailbox,
            actors: ActorMap::new(MAX_WAITING_REQUESTS),
            attached_gateways: HashMap::new(),
            visitor_presence,
            appends_in_flight: FuturesUnordered::new(),
            late_appends: FuturesUnordered::new(),
            loads_in_flight: FuturesUnordered::new(),
            sites_of_loads: HashMap::new(),
            background_tasks: FuturesUnordered::new(),
            unsubmitted_conversations: Vec::new(),
            spare_boxes: UncommittedPool::default(),
            event_encoder: EventEncoder::default(),
            unsaved_cursors: HashMap::new(),
            cursor_saves: FuturesUnordered::new(),
            cursor_failure_logged: false,
            unpublished_after: HashMap::new(),
            unpublished_in_loads: HashMap::new(),
            durable_heads: HashMap::new(),
            load_failure_logged: false,
            outgoing_batches: OutgoingBatches::default(),
            remaining_beacons: HashMap::new(),
            next_append_number: 0,
            turn_started_at: now,
            last_eviction_at: now,
            reported_mailbox_depth: 0,
            fenced: false,
            statistics,
            quarantine: Quarantine::default(),
        }
    }

    /// Runs until the mailbox is closed and empty, then finishes the work in progress.
    async fn run_shard(&mut self) {
        let mut batch = Vec::new();
        // One timer for the life of the shard. Registering a timer per turn would cost more than
        // the turn itself.
        let mut timer = pin!(tokio::time::sleep_until(self.turn_started_at));
        let mut timer_runs = self.needs_sweep();
        loop {
            let can_accept = self.can_accept_requests();
            let busy_sites = self.find_busy_sites();
            tokio::select! {
                biased;
                Some(finished_append) = self.appends_in_flight.next(), if !self.appends_in_flight.is_empty() => {
                    self.turn_started_at = Instant::now();
                    self.handle_finished_appends(finished_append);
                }
                Some(finished_append) = self.late_appends.next(), if !self.late_appends.is_empty() => {
                    self.turn_started_at = Instant::now();
                    self.handle_late_append(finished_append);
                }
                Some(load_result) = self.loads_in_flight.next(), if !self.loads_in_flight.is_empty() => {
                    self.turn_started_at = Instant::now();
                    self.handle_load_result(load_result);
                }
                Some(()) = self.background_tasks.next(), if !self.background_tasks.is_empty() => continue,
                Some(save_result) = self.cursor_saves.next(), if !self.cursor_saves.is_empty() => {
                    self.handle_saved_cursors(save_result);
                    continue;
                }
                () = &mut timer, if timer_runs => {
                    self.turn_started_at = Instant::now();
                    timer_runs = false;
                    // Frees the buffers that a burst has needed.
                    batch = Vec::new();
                    self.spare_boxes = UncommittedPool::default();
                    self.event_encoder = EventEncoder::default();
                    self.outgoing_batches = OutgoingBatches::default();
                    self.run_periodic_sweep();
                }
                request_count = self.mailbox.receive_batch(&mut batch, MAX_REQUESTS_PER_TURN, &busy_sites), if can_accept => {
                    if request_count == 0 {
                        break;
                    }
                    self.turn_started_at = Instant::now();
                    self.handle_request_batch(&mut batch);
                }
            }

            self.submit_events_and_publish();
            if !timer_runs && self.needs_sweep() {
                timer_runs = true;
                timer.as_mut().reset(self.next_sweep_time());
            }
        }
        self.finish_pending_work().await;
    }

    fn can_accept_requests(&self) -> bool {
        let max_appends = self.deps.settings.appends_in_flight.get();
        self.appends_in_flight.len() < max_appends.saturating_add(EXTRA_CALLS_IN_FLIGHT)
            && self.loads_in_flight.len() < MAX_LOADS_IN_FLIGHT + EXTRA_CALLS_IN_FLIGHT
    }

    /// The sites whose requests must wait until the journal has answered more of their calls.
    fn find_busy_sites(&self) -> Vec<SiteId> {
        let max_appends = self.deps.settings.appends_in_flight.get();
        let mut busy_sites = Vec::new();
        if self.appends_in_flight.len() >= max_appends {
            let sites = self.appends_in_flight.iter().map(|append| &append.site);
            busy_sites.extend(sites_with_large_share(sites, max_appends));
        }
        if self.loads_in_flight.len() >= MAX_LOADS_IN_FLIGHT {
            let sites = self.sites_of_loads.values();
            busy_sites.extend(sites_with_large_share(sites, MAX_LOADS_IN_FLIGHT));
        }
        busy_sites
    }

    fn handle_request_batch(&mut self, batch: &mut Vec<ShardRequest>) {
        let now = self.deps.clock.now();
        for request in batch.drain(..) {
            self.run_or_queue_request(request, now);
        }
    }

    /// Ends a turn: submits the appends of all changed conversations, then publishes once per
    /// gateway.
    fn submit_events_and_publish(&mut self) {
        let mut changed_conversations = std::mem::take(&mut self.unsubmitted_conversations);
        for conversation in changed_conversations.drain(..) {
            self.quarantine.begin_work(conversation);
            self.submit_new_events(conversation);
        }
        self.unsubmitted_conversations = changed_conversations;
        self.quarantine.end_work();

        self.outgoing_batches.publish_batches(&self.deps);
        self.statistics.conversations_in_memory.store(self.actors.len(), Relaxed);
        self.statistics.appends_in_flight.store(self.appends_in_flight.len(), Relaxed);
        self.statistics.loads_in_flight.store(self.loads_in_flight.len(), Relaxed);
        self.statistics.fenced.store(self.fenced, Relaxed);
    }

    /// Waits for appends in flight, stores cursors and snapshots, and rejects all other requests.
    async fn finish_pending_work(&mut self) {
        // Requests that are still waiting after the time limit are rejected below.
        let _ = tokio::time::timeout(JOURNAL_TIMEOUT, self.wait_for_appends_and_loads()).await;
        self.save_read_cursors();
        let (conversations, waiting_requests) = self.actors.remove_all_actors();
        for conversation in conversations {
            if self.background_tasks.len() >= MAX_BACKGROUND_TASKS {
                self.background_tasks.next().await;
            }
            self.finish_eviction(*conversation);
        }

        for request in waiting_requests {
            self.reject_request(request, ApiError::OwnedByOtherNode);
        }

        loop {
            tokio::select! {
                Some(()) = self.background_tasks.next() => {}
                Some(save_result) = self.cursor_saves.next() => {
                    self.handle_saved_cursors(save_result);
                }
                else => break,
            }
        }

        self.report_mailbox_depth(0);
        let capacity = self.deps.settings.mailbox_commands.get();
        self.deps.metrics.mailbox_limit.decrement(capacity as f64);
    }

    async fn wait_for_appends_and_loads(&mut self) {
        loop {
            tokio::select! {
                Some(finished_append) = self.appends_in_flight.next() => self.handle_finished_appends(finished_append),
                Some(load_result) = self.loads_in_flight.next() => self.handle_load_result(load_result),
                else => return,
            }
            self.turn_started_at = Instant::now();
            self.submit_events_and_publish();
        }
    }
}

/// `sites` has the site of each call in flight.
fn sites_with_large_share<'a>(
    sites: impl Iterator<Item = &'a SiteId>,
    limit: usize,
) -> Vec<SiteId> {
    let mut calls_by_site = BTreeMap::<&SiteId, usize>::new();
    sites.for_each(|site| *calls_by_site.entry(site).or_default() += 1);
    calls_by_site.retain(|_, calls| *calls >= limit / BUSY_SITE_SHARES);
    calls_by_site.into_keys().cloned().collect()
}
