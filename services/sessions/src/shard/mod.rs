//! One shard: a task that owns its conversations.
//!
//! In each turn it takes a batch of requests, runs them, and submits one append per conversation.
//! It goes on with other requests while commits are in flight. Never answers or publishes anything
//! that is not on stable storage.
//!
//! This file has the loop. `shard_state.rs` has the fields, and the other files add the steps that
//! the loop calls.

mod active_conversation;
mod append_in_flight;
mod attached_gateways;
mod commit;
mod deps;
mod inbox_rows;
mod inspect;
mod journal_limits;
mod journal_loss;
mod load;
#[cfg(feature = "next-format")]
mod next_format;
mod outgoing;
mod outgoing_batches;
mod read_receipts;
mod reload;
mod removed_gateways;
mod replies;
mod restart;
mod run_requests;
mod shard_state;
mod snapshots;
mod state_push;
mod submit;
mod sweep;
mod trace_spans;
mod visitor_presence;

pub(crate) use deps::{RemovedGateways, ShardDeps};
pub(crate) use load::{decode_record, encode_snapshot, payload_for_readers, replay_conversation};
pub(crate) use read_receipts::publish_remaining_receipts;
pub(crate) use shard_state::Shard;

use crate::shard_requests::ShardRequest;
use active_conversation::{EventEncoder, UncommittedPool};
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use futures::stream::StreamExt as _;
use journal_limits::{JOURNAL_TIMEOUT, MAX_BACKGROUND_TASKS, MAX_LOADS_IN_FLIGHT};
use outgoing_batches::OutgoingBatches;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use tokio::time::Instant;

/// The maximum number of requests per turn.
const MAX_REQUESTS_PER_TURN: usize = 128;

/// When a limit of appends or loads in flight is reached, a site with this fraction of them is busy.
const BUSY_SITE_SHARES: usize = 8;
/// Beyond such a limit, the other sites may add the appends or loads of a few more turns.
const EXTRA_CALLS_IN_FLIGHT: usize = 4 * MAX_REQUESTS_PER_TURN;

impl Shard {
    /// Runs until the mailbox is closed and empty, then finishes the work in progress.
    async fn run_shard(&mut self) {
        let mut batch = Vec::new();
        // One timer for the life of the shard. Registering a timer per turn would cost more than
        // the turn itself.
        let mut timer = pin!(tokio::time::sleep_until(self.turn_started_at));
        let mut is_resting = !self.needs_sweep_soon();
        loop {
            let needs_timer = !is_resting || !self.actors.is_empty();
            let mut has_swept = false;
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
                // A busy shard leaves this to its sweeps, because waiting here takes a shared lock.
                Ok(()) = self.deps.removed_gateways.changed(), if is_resting => {
                    self.turn_started_at = Instant::now();
                    self.detach_removed_gateways();
                }
                () = &mut timer, if needs_timer => {
                    self.turn_started_at = Instant::now();
                    has_swept = true;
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
            if has_swept || is_resting {
                is_resting = has_swept && !self.needs_sweep_soon();
                let next_sweep =
                    if is_resting { self.end_of_rest() } else { self.next_sweep_time() };
                timer.as_mut().reset(next_sweep);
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

        self.queue_changed_inbox_rows();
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
