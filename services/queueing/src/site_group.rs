//! A group owns the queues of some sites. `group_loop.rs` runs it as one task.

use crate::check_intervals::{
    CHECK_DELAY, CHECK_PAUSE_FACTOR, MAX_CHECK_INTERVAL, UNSERVED_RECHECK_DELAY,
};
use crate::deps::QueueingDeps;
use crate::due_actions::DueActionRunner;
use crate::error::QueueingError;
use crate::finished_chats::FinishedChat;
use crate::overflow::UnservedCommandSender;
use crate::site_state::SiteState;
use crate::{metrics, position_updates};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::queue::{OfferState, SiteQueues};
use frontdesk_conversation_rpc::api::queueing::{QueueKey, QueuePosition, QueueView};
use frontdesk_conversation_rpc::api::reconcile_schedule::is_push_overdue;
use frontdesk_conversation_rpc::api::sessions::{HintReaders, Sessions};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, QueueId, Seq, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::AgentView;
use frontdesk_rpc::ShardOwnership;
use frontdesk_runtime::clock::Clock;
use frontdesk_telemetry::metric_catalog;
use frontdesk_telemetry::traces::Span;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// Messages of one site that may wait for a group. A batch of conversation updates counts as one message. At
/// about 10 µs each, a full mailbox is 10 ms of work.
pub(crate) const MAILBOX_CAPACITY: usize = 1_024;
/// Shortest time between two position updates for a waiting visitor.
const MIN_POSITION_UPDATE_INTERVAL: Duration = Duration::from_secs(1);

type SiteGroupReplySender<T> = oneshot::Sender<Result<T, QueueingError>>;

pub(crate) type SummariesWithConfigs = Vec<(Arc<ConversationSummary>, Arc<EngineConfig>)>;

pub(crate) enum SiteGroupMessage {
    UpdateConversations(SummariesWithConfigs),
    /// The span ends when the queues are up to date.
    UpdateTracedConversations(SummariesWithConfigs, Span),
    /// Another node owns the sites of these shards now.
    ReleaseShards(Vec<ShardId>),
    /// Open conversations from a list of the journal.
    CompareWithJournal(SummariesWithConfigs),
    /// A listing is complete. After the first one, requests are answered.
    ListingComplete,
    RemoveConversation(SiteId, ConversationId, Seq),
    UpdateSiteConfig(Arc<EngineConfig>),
    UpdateAgents(Vec<Arc<AgentView>>),
    /// Finished chats of a site, oldest first.
    AddFinishedChats(SiteId, Vec<FinishedChat>),
    ListActiveQueues(SiteGroupReplySender<Vec<QueueKey>>),
    ListSiteQueues(Arc<EngineConfig>, SiteGroupReplySender<Vec<QueueView>>),
    FindQueuePosition(SiteId, ConversationId, SiteGroupReplySender<Option<QueuePosition>>),
    /// Asks for all conversations that the group considers open.
    ListKnownOpenConversations(oneshot::Sender<Vec<(SiteId, ConversationId, Seq)>>),
    /// Lets a test look at the group's state.
    #[cfg(test)]
    Inspect(Box<dyn FnOnce(&SiteGroup) + Send>),
}

pub(crate) struct SiteGroup {
    pub(crate) sites: HashMap<SiteId, SiteState>,
    /// Sites where a visitor's position may have changed since the last update.
    sites_with_stale_positions: BTreeSet<SiteId>,
    is_ready: bool,
    sessions: Arc<dyn Sessions>,
    pub(crate) unserved_commands: UnservedCommandSender,
    pub(crate) due_actions: DueActionRunner,
    owned_shards: ShardOwnership,
    pub(crate) clock: Arc<dyn Clock>,
}

impl SiteGroup {
    pub(crate) fn new(deps: &QueueingDeps) -> Self {
        Self {
            sites: HashMap::new(),
            sites_with_stale_positions: BTreeSet::new(),
            is_ready: false,
            unserved_commands: UnservedCommandSender::new(deps.sessions.clone()),
            due_actions: DueActionRunner::new(deps.sessions.clone()),
            sessions: deps.sessions.clone(),
            owned_shards: deps.owned_shards.clone(),
            clock: deps.clock.clone(),
        }
    }

    pub(crate) fn handle_group_message(&mut self, message: SiteGroupMessage) {
        match message {
            SiteGroupMessage::UpdateConversations(updates) => {
                self.apply_conversation_updates(&updates)
            }
            SiteGroupMessage::UpdateTracedConversations(updates, span) => {
                self.apply_conversation_updates(&updates);
                span.end();
            }
            SiteGroupMessage::ReleaseShards(shards) => self.remove_sites_of_shards(&shards),
            SiteGroupMessage::CompareWithJournal(listed) => self.compare_with_journal(&listed),
            SiteGroupMessage::ListingComplete => {
                self.is_ready = true;
                self.restart_waits_from_the_future();
            }
            SiteGroupMessage::RemoveConversation(site, conversation, version) => {
                self.remove_conversation(&site, conversation, version);
            }
            SiteGroupMessage::UpdateSiteConfig(config) => self.apply_site_config(&config),
            SiteGroupMessage::UpdateAgents(views) => self.update_agents(views),
            SiteGroupMessage::AddFinishedChats(site, chats) => {
                self.add_finished_chats(&site, &chats)
            }
            // Sending a reply fails if the caller has given up, which is fine.
            SiteGroupMessage::ListActiveQueues(reply) => {
                let _ = reply.send(self.answer_if_ready(Self::list_active_queues));
            }
            SiteGroupMessage::ListSiteQueues(config, reply) => {
                let _ = reply.send(self.answer_if_ready(|g| g.list_queue_views(&config)));
            }
            SiteGroupMessage::FindQueuePosition(site, conversation, reply) => {
                let _ = reply
                    .send(self.answer_if_ready(|g| g.find_queue_position(&site, conversation)));
            }
            SiteGroupMessage::ListKnownOpenConversations(reply) => {
                let _ = reply.send(self.list_known_open_conversations());
            }
            #[cfg(test)]
            SiteGroupMessage::Inspect(inspect) => inspect(self),
        }
    }

    fn remove_sites_of_shards(&mut self, shards: &[ShardId]) {
        let is_released = |site: &SiteId| shards.contains(&ShardId::of_site(site));
        self.sites_with_stale_positions.retain(|site| !is_released(site));
        let released: Vec<SiteId> =
            self.sites.keys().filter(|site| is_released(site)).cloned().collect();
        for site in released {
            let Some(site_state) = self.sites.remove(&site) else { continue };
            for (conversation, _) in site_state.queues.unresolved_conversations() {
                let (waiting, offered) =
                    gauge_contribution_of_conversation(&site_state.queues, conversation);
                metrics::adjust_queue_gauges(-waiting, -offered);
            }
        }
    }

    /// An update that was sent before a site's release may arrive after it. It must not create the
    /// site again.
    fn owns_site(&self, site: &SiteId) -> bool {
        self.owned_shards.owns_shard(ShardId::of_site(site))
    }

    fn answer_if_ready<T>(&self, answer: impl FnOnce(&Self) -> T) -> Result<T, QueueingError> {
        if self.is_ready { Ok(answer(self)) } else { Err(QueueingError::Rebuilding) }
    }

    fn apply_conversation_updates(
        &mut self,
        updates: &[(Arc<ConversationSummary>, Arc<EngineConfig>)],
    ) {
        metric_catalog::QUEUEING_CONVERSATION_UPDATES.increment(updates.len() as u64);
        for (summary, config) in updates {
            if !self.owns_site(&summary.site) {
                continue;
            }

            let site = self.sites.entry(summary.site.clone()).or_default();
            site.set_config(config.clone());
            let previous_counts = gauge_contribution_of_conversation(&site.queues, summary.id);
            let change = site
                .queues
                .apply_summary(summary, config.priority_and_weight_of_queue(&summary.queue));
            if let Some((queue, waited)) = change.finished_wait {
                let first_estimate = site.position_updates.first_sent_estimate(summary.id);
                metrics::record_finished_wait(waited, first_estimate);
                if let Some(first_estimate) = first_estimate {
                    site.queues.adjust_estimates_to_actual_wait(&queue, first_estimate, waited);
                }
            }
            if site.queues.known_version(summary.id) == Some(summary.head_seq) {
                site.alarm_schedule.apply_summary(summary, self.clock.now());
                site.schedule_alarm_check(CHECK_DELAY);
            }

            let current_counts = gauge_contribution_of_conversation(&site.queues, summary.id);
            metrics::adjust_queue_gauges(
                current_counts.0 - previous_counts.0,
                current_counts.1 - previous_counts.1,
            );
            self.handle_changed_queues(&summary.site, &change.changed_queues);
        }
    }

    /// Like `apply_conversation_updates`, but first forgets what the journal has lost.
    fn compare_with_journal(&mut self, listed: &[(Arc<ConversationSummary>, Arc<EngineConfig>)]) {
        for (summary, _) in listed {
            if self.has_missed_change(summary) {
                metric_catalog::QUEUEING_STALE_CONVERSATIONS.increment(1);
            }
            let site = self.sites.get_mut(&summary.site);
            if let Some(version) = site.and_then(|site| site.queues.find_lost_version(summary)) {
                self.remove_conversation(&summary.site, summary.id, version);
            }
        }
        self.apply_conversation_updates(listed);
    }

    /// A site that is being taken over has missed nothing, because it knew nothing.
    fn has_missed_change(&self, listed: &ConversationSummary) -> bool {
        let known =
            self.sites.get(&listed.site).and_then(|site| site.queues.known_version(listed.id));
        known < Some(listed.head_seq)
            && is_push_overdue(listed, self.now())
            && self.is_ready
            && self.owned_shards.is_shard_ready(ShardId::of_site(&listed.site))
    }

    fn restart_waits_from_the_future(&mut self) {
        let now = self.now();
        let restart = |(id, site): (&SiteId, &mut SiteState)| {
            (id.clone(), site.queues.restart_waits_from_the_future(now))
        };
        let changes: Vec<_> = self.sites.iter_mut().map(restart).collect();
        for (site, queues) in changes {
            self.handle_changed_queues(&site, &queues);
        }
    }

    pub(crate) fn remove_conversation(
        &mut self,
        site: &SiteId,
        conversation: ConversationId,
        version: Seq,
    ) {
        let Some(site_state) = self.sites.get_mut(site) else {
            return;
        };
        let previous_counts = gauge_contribution_of_conversation(&site_state.queues, conversation);
        let queue = site_state.queues.remove_conversation(conversation, version);
        if site_state.queues.known_version(conversation).is_none() {
            site_state.alarm_schedule.remove_conversation(conversation);
        }
        if queue.is_some() {
            metrics::adjust_queue_gauges(-previous_counts.0, -previous_counts.1);
        }
        self.handle_changed_queues(site, queue.as_slice());
    }

    fn apply_site_config(&mut self, config: &Arc<EngineConfig>) {
        let Some(site) = self.sites.get_mut(&config.id) else {
            return;
        };
        site.set_config(config.clone());
        site.alarm_schedule.recheck_all(self.clock.now());
        site.schedule_alarm_check(CHECK_DELAY);

        for queue in &config.queues {
            let priority_and_weight = config.priority_and_weight_of_queue(&queue.id);
            site.queues.set_priority_and_weight(&queue.id, priority_and_weight);
        }

        self.sites_with_stale_positions.insert(config.id.clone());
        self.schedule_unserved_check(&config.id, CHECK_DELAY);
    }

    fn update_agents(&mut self, views: Vec<Arc<AgentView>>) {
        for view in views {
            let id = view.site.clone();
            if self.owns_site(&id) && self.sites.entry(id.clone()).or_default().update_agent(view) {
                self.sites_with_stale_positions.insert(id);
            }
        }
    }

    fn add_finished_chats(&mut self, site: &SiteId, chats: &[FinishedChat]) {
        if !self.owns_site(site) {
            return;
        }
        let site_state = self.sites.entry(site.clone()).or_default();
        for chat in chats {
            site_state.queues.record_handling_time(&chat.queue, chat.ended_at, chat.handling_time);
        }
        if site_state.queues.non_empty_queues().next().is_some() {
            self.sites_with_stale_positions.insert(site.clone());
        }
    }

    fn handle_changed_queues(&mut self, site: &SiteId, queues: &[QueueId]) {
        if !queues.is_empty() {
            self.schedule_unserved_check(site, CHECK_DELAY);
            self.sites_with_stale_positions.insert(site.clone());
        }
    }

    fn list_active_queues(&self) -> Vec<QueueKey> {
        let queues_of_site = |(id, site): (&SiteId, &SiteState)| {
            let key = |queue: &QueueId| QueueKey { site: id.clone(), queue: queue.clone() };
            site.queues.non_empty_queues().map(key).collect::<Vec<_>>()
        };
        self.sites.iter().flat_map(queues_of_site).collect()
    }

    fn list_queue_views(&self, config: &EngineConfig) -> Vec<QueueView> {
        let empty_site = SiteState::default();
        let site = self.sites.get(&config.id).unwrap_or(&empty_site);
        site.build_queue_views(config, self.now())
    }

    fn find_queue_position(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Option<QueuePosition> {
        self.sites.get(site)?.compute_queue_position(conversation, self.now())
    }

    fn list_known_open_conversations(&self) -> Vec<(SiteId, ConversationId, Seq)> {
        let conversations_of_site = |(id, site): (&SiteId, &SiteState)| {
            site.queues
                .unresolved_conversations()
                .map(|(c, version)| (id.clone(), c, version))
                .collect::<Vec<_>>()
        };
        self.sites.iter().flat_map(conversations_of_site).collect()
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Schedules a check for conversations that the site's queues do not serve, at the latest after
    /// `delay` or the site's current pause.
    pub(crate) fn schedule_unserved_check(&mut self, site: &SiteId, delay: Duration) {
        let Some(site) = self.sites.get_mut(site) else {
            return;
        };
        let at = Instant::now() + delay.max(site.min_unserved_check_interval);
        site.next_unserved_check =
            Some(site.next_unserved_check.map_or(at, |scheduled| scheduled.min(at)));
    }

    pub(crate) fn run_due_unserved_checks(&mut self) {
        let now = Instant::now();
        let timestamp = self.now();
        let reachability = self.clock.reachability_at(timestamp);
        let is_due = |site: &SiteState| site.next_unserved_check.is_some_and(|at| at <= now);
        for (id, site) in self.sites.iter_mut().filter(|(_, site)| is_due(site)) {
            let started_at = Instant::now();
            let unserved = site.find_unserved_conversations(reachability, timestamp);
            site.min_unserved_check_interval = started_at.elapsed() * CHECK_PAUSE_FACTOR;
            site.next_unserved_check = unserved.next_check_at.map(|due| {
                let wait = due.since(timestamp).to_duration();
                now + wait
                    .clamp(CHECK_DELAY, MAX_CHECK_INTERVAL)
                    .max(site.min_unserved_check_interval)
            });

            for (queue, conversation) in unserved.conversations {
                if !self.unserved_commands.send_unserved_command(id, &queue, conversation) {
                    let retry_at =
                        now + UNSERVED_RECHECK_DELAY.max(site.min_unserved_check_interval);
                    site.next_unserved_check =
                        site.next_unserved_check.into_iter().chain([retry_at]).min();
                    break;
                }
            }
            // A queue may have opened or closed.
            self.sites_with_stale_positions.insert(id.clone());
        }
    }

    pub(crate) fn next_position_update_time(&self) -> Option<Instant> {
        let update_time = |site: &SiteId| {
            let site_state = self.sites.get(site)?;
            Some(site_state.next_position_update.unwrap_or_else(Instant::now))
        };
        self.sites_with_stale_positions.iter().filter_map(update_time).min()
    }

    pub(crate) fn send_due_position_updates(&mut self) {
        let now = Instant::now();
        let timestamp = self.now();
        for id in std::mem::take(&mut self.sites_with_stale_positions) {
            let Some(site) = self.sites.get_mut(&id) else {
                continue;
            };
            if site.next_position_update.is_some_and(|at| at > now) {
                self.sites_with_stale_positions.insert(id);
                continue;
            }

            let updates =
                site.position_updates.select_updates(site.compute_all_queue_positions(timestamp));
            let ended_at = Instant::now();
            site.next_position_update =
                Some(now + MIN_POSITION_UPDATE_INTERVAL.max((ended_at - now) * CHECK_PAUSE_FACTOR));
            metric_catalog::QUEUEING_POSITION_UPDATES.increment(updates.len() as u64);
            if updates.len() == position_updates::MAX_UPDATES_AT_ONCE {
                self.sites_with_stale_positions.insert(id);
            }

            for (conversation, position) in updates {
                self.sessions.send_hint_to_gateways(
                    conversation,
                    HintReaders::Everyone,
                    position_updates::encode_position_update(conversation, &position),
                );
            }
        }
    }
}

/// Returns one conversation's share of the waiting and offered counts: 0 or 1 each.
fn gauge_contribution_of_conversation(
    queues: &SiteQueues,
    conversation: ConversationId,
) -> (i64, i64) {
    match queues.offer_state(conversation) {
        Some(OfferState::NotOffered) => (1, 0),
        Some(OfferState::Offered) => (0, 1),
        None => (0, 0),
    }
}
