//! The reconciler: keeps the groups consistent with the other roles. It passes on the changes of
//! agents and settings, and loads the timers that end soon. It also compares the groups with the
//! open conversations, whenever its `ReconcileSchedule` says so.

use crate::deps::QueueingDeps;
use crate::finished_chats::FinishedChatReader;
use crate::mailboxes::SiteGroupMailboxes;
use crate::site_configs::SiteConfigCache;
use crate::site_group::{SiteGroupMessage, SummariesWithConfigs};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::queue::SNOOZED_TIMER_HORIZON;
use frontdesk_conversation::{ConversationSummary, TimerFilter};
use frontdesk_conversation_rpc::api::paging::OpenConversationPager;
use frontdesk_conversation_rpc::api::reconcile_schedule::{ReconcileCause, ReconcileSchedule};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_presence_core::AgentView;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::PresenceChange;
use frontdesk_telemetry::{WorkCause, metric_catalog};
use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::{Instant, sleep_until};

/// Missing conversations that one comparison looks up. The next one continues with the rest.
const MAX_MISSING_LOOKUPS: usize = 256;
const SNOOZED_PER_PAGE: u32 = 500;
/// Half of `SNOOZED_TIMER_HORIZON`, so that a slow or failed listing makes no timer late.
const TIMER_LISTING_INTERVAL: Duration = Duration::from_secs(30);
const TIMER_LISTING_RETRY_PAUSE: Duration = Duration::from_secs(5);

type KnownOpenConversation = (SiteId, ConversationId, Seq);

/// Requests a comparison now.
pub(crate) struct ReconcileRequest {
    /// The groups have no data about the sites of these shards.
    pub(crate) acquired_shards: Vec<ShardId>,
    /// Receives whether the comparison was complete.
    pub(crate) reply: oneshot::Sender<bool>,
}

pub(crate) struct QueueingReconciler {
    deps: QueueingDeps,
    groups: SiteGroupMailboxes,
    site_configs: Arc<SiteConfigCache>,
    schedule: ReconcileSchedule,
    reconcile_requests: mpsc::Receiver<ReconcileRequest>,
    /// Signals that `sessions` has reported a gap.
    gap: Arc<Notify>,
    next_timer_listing: Instant,
    pager: OpenConversationPager,
    /// Known as open, but not listed. They wait to be looked up.
    missing: Vec<KnownOpenConversation>,
    /// Sites whose finished chats are known or being read.
    sites_with_history: HashSet<SiteId>,
    history_readers: VecDeque<FinishedChatReader>,
}

impl QueueingReconciler {
    pub(crate) fn new(
        deps: QueueingDeps,
        groups: SiteGroupMailboxes,
        site_configs: Arc<SiteConfigCache>,
        audit_interval: Duration,
        reconcile_requests: mpsc::Receiver<ReconcileRequest>,
        gap: Arc<Notify>,
    ) -> Self {
        Self {
            deps,
            groups,
            site_configs,
            schedule: ReconcileSchedule::new(audit_interval),
            reconcile_requests,
            gap,
            next_timer_listing: Instant::now() + TIMER_LISTING_INTERVAL,
            pager: OpenConversationPager::default(),
            missing: Vec::new(),
            sites_with_history: HashSet::new(),
            history_readers: VecDeque::new(),
        }
    }

    /// May be cancelled at any await, so it must not hold anything that has to be kept.
    pub(crate) async fn reconcile_and_follow_agents(mut self) {
        tokio::select! {
            biased;
            () = self.follow_site_configs() => {}
            () = self.run_comparisons() => {}
        }
    }

    /// Runs beside the comparisons, because a saved setting must not wait for them. Never returns.
    fn follow_site_configs(&self) -> impl Future<Output = ()> + use<> {
        let mut loader = self.site_configs.begin_loading();
        let site_configs = self.site_configs.clone();
        let groups = self.groups.clone();
        async move {
            loop {
                for site in site_configs.load_next_configs(&mut loader).await {
                    let mailbox = &groups.mailboxes[groups.group_index(&site.id)];
                    // Fails only when the role stops.
                    let _ = mailbox.send(SiteGroupMessage::UpdateSiteConfig(site)).await;
                }
            }
        }
    }

    async fn run_comparisons(&mut self) {
        let mut agent_changes = self.deps.presence.subscribe_presence_changes();
        loop {
            tokio::select! {
                () = sleep_until(self.schedule.next_start()) => {
                    self.reconcile_site_groups().await;
                }
                () = self.gap.notified() => self.schedule.request_comparison(ReconcileCause::Gap),
                () = sleep_until(self.next_timer_listing) => self.load_timers_that_end_soon().await,
                Some(request) = self.reconcile_requests.recv() => {
                    // This node may have owned these shards before, and have read their history.
                    let acquired = &request.acquired_shards;
                    self.retain_history(|site| !acquired.contains(&ShardId::of_site(site)));
                    self.schedule.request_comparison(ReconcileCause::Takeover);
                    let is_complete = self.reconcile_site_groups().await;
                    // Fails if the caller has given up, which is fine.
                    let _ = request.reply.send(is_complete);
                }
                () = std::future::ready(()), if !self.history_readers.is_empty() => self.read_page_of_finished_chats().await,
                change = agent_changes.recv() => if !self.forward_agent_change(change).await {
                    tracing::info!("presence has stopped, no longer checking the queues");
                    return;
                }
            }
        }
    }

    /// Passes an agent change to its group. Returns false when presence has stopped.
    async fn forward_agent_change(&mut self, change: Result<PresenceChange, RecvError>) -> bool {
        match change {
            Ok(change) => self.send_agents_to_groups(vec![change.agent]).await,
            Err(RecvError::Lagged(_)) => {
                if let Err(e) = self.send_all_agents_to_groups().await {
                    frontdesk_telemetry::warn_after_start!(
                        event = "queueing.agent_list_failed",
                        error = %e,
                        "failed to list agents, retrying with a comparison of the queues"
                    );
                    self.schedule.request_comparison(ReconcileCause::Gap);
                }
            }
            Err(RecvError::Closed) => return false,
        }
        true
    }

    async fn send_all_agents_to_groups(&self) -> Result<(), ApiError> {
        let agents = self.deps.presence.list_agents(None).await?;
        self.send_agents_to_groups(agents).await;
        Ok(())
    }

    async fn send_agents_to_groups(&self, mut agents: Vec<Arc<AgentView>>) {
        agents.retain(|agent| self.deps.owned_shards.owns_shard(ShardId::of_site(&agent.site)));
        let agents_by_group = self.split_by_group(agents, |view| &view.site);
        for (index, views) in agents_by_group.into_iter().enumerate().filter(|(_, v)| !v.is_empty())
        {
            self.send_to_group(index, SiteGroupMessage::UpdateAgents(views)).await;
        }
    }

    fn split_by_group<T>(&self, items: Vec<T>, site_of: impl Fn(&T) -> &SiteId) -> Vec<Vec<T>> {
        let mut items_by_group: Vec<Vec<T>> =
            self.groups.mailboxes.iter().map(|_| Vec::new()).collect();
        for item in items {
            items_by_group[self.groups.group_index(site_of(&item))].push(item);
        }
        items_by_group
    }

    async fn send_to_group(&self, group_index: usize, message: SiteGroupMessage) {
        // Waits while the mailbox is full. Fails only when the role stops.
        let _ = self.groups.mailboxes[group_index].send(message).await;
    }

    /// Reads a page of finished chats of one site.
    async fn read_page_of_finished_chats(&mut self) {
        let Some(mut reader) = self.history_readers.pop_front() else { return };
        match reader.collect_next_page(self.deps.sessions.as_ref()).await {
            Ok(None) => self.history_readers.push_back(reader),
            Ok(Some(finished_chats)) => {
                let message =
                    SiteGroupMessage::AddFinishedChats(reader.site.clone(), finished_chats);
                self.send_to_group(self.groups.group_index(&reader.site), message).await;
            }
            Err(e) => {
                // The next comparison starts again.
                tracing::debug!(
                    site = %reader.site,
                    error = %e,
                    "failed to read finished chats for wait estimates, retrying"
                );
                self.sites_with_history.remove(&reader.site);
                self.schedule.request_comparison(ReconcileCause::Doubt);
            }
        }
    }

    /// Forgets that the history of all other sites was read, or is being read.
    fn retain_history(&mut self, is_kept: impl Fn(&SiteId) -> bool) {
        self.sites_with_history.retain(&is_kept);
        self.history_readers.retain(|reader| is_kept(&reader.site));
    }

    /// Starts to read the history of owned sites for which it is unknown.
    fn start_history_readers(&mut self) {
        let owned = self.deps.owned_shards.clone();
        let is_owned = |site: &SiteId| owned.owns_shard(ShardId::of_site(site));
        self.retain_history(is_owned);
        let now = self.deps.clock.now();
        for site in self.site_configs.cached_sites().into_iter().filter(is_owned) {
            if self.sites_with_history.insert(site.clone()) {
                self.history_readers.push_back(FinishedChatReader::new(site, now));
            }
        }
    }

    /// Compares the groups with the conversations. Returns whether all open conversations are
    /// known.
    async fn reconcile_site_groups(&mut self) -> bool {
        let cause = self.schedule.begin_comparison();
        if cause.needs_whole_list() {
            self.pager = OpenConversationPager::default();
        }
        if let Err(e) = cause.to_work_cause().apply_to(self.sync_queues_with_conversations()).await
        {
            self.schedule.retry_comparison();
            metric_catalog::QUEUEING_RECONCILE_FAILURES.increment(1);
            frontdesk_telemetry::warn_after_start!(
                event = "queueing.reconcile_failed",
                error = %e,
                "failed to compare the queues with the open conversations, retrying"
            );
            return false;
        }

        self.schedule.finish_comparison(self.pager.has_ended_pass() && self.missing.is_empty());
        self.start_history_readers();
        for index in 0..self.groups.mailboxes.len() {
            self.send_to_group(index, SiteGroupMessage::ListingComplete).await;
        }

        // A lost push may also have set a timer.
        self.load_timers_that_end_soon().await;
        true
    }

    async fn load_timers_that_end_soon(&mut self) {
        self.next_timer_listing = Instant::now() + TIMER_LISTING_INTERVAL;
        let listing = self.schedule_timers_of_snoozed_conversations();
        if let Err(e) = WorkCause::Periodic.apply_to(listing).await {
            self.next_timer_listing = Instant::now() + TIMER_LISTING_RETRY_PAUSE;
            metric_catalog::QUEUEING_RECONCILE_FAILURES.increment(1);
            frontdesk_telemetry::warn_after_start!(
                event = "queueing.snoozed_list_failed",
                error = %e,
                "failed to list the snoozed conversations that wake soon, retrying"
            );
        }
    }

    /// The groups keep no other snoozed conversations, so their number costs nothing.
    async fn schedule_timers_of_snoozed_conversations(&self) -> Result<(), ApiError> {
        let timer_before = self.deps.clock.now() + SNOOZED_TIMER_HORIZON;
        let filter = TimerFilter { timer_before, retained_by: None };
        let mut after = None;
        loop {
            let page = self.deps.sessions.list_timers(&filter, after, SNOOZED_PER_PAGE).await?;
            self.send_summaries_as(page.summaries, SiteGroupMessage::CompareWithJournal).await?;
            after = page.next_page;
            if after.is_none() {
                return Ok(());
            }
        }
    }

    async fn sync_queues_with_conversations(&mut self) -> Result<(), ApiError> {
        self.site_configs.wait_for_first_load().await?;
        let is_owned = |site: &SiteId| self.deps.owned_shards.owns_shard(ShardId::of_site(site));
        if !self.site_configs.may_have_site(is_owned) {
            return Ok(());
        }

        // A failed check must not advance the pass.
        let mut pager = self.pager.clone();
        if pager.begin_check(self.deps.clock.now()) {
            self.send_all_agents_to_groups().await?;
        }

        // Read before the listing, so that conversations that open during the listing do not count
        // as missing.
        let known_open = self.list_known_open_conversations().await;
        while let Some(page) = pager.fetch_next_conversations(self.deps.sessions.as_ref()).await? {
            self.send_summaries_as(page, SiteGroupMessage::CompareWithJournal).await?;
        }

        let missing = known_open.into_iter().filter(|known| pager.is_missing(known.1));
        let missing: HashSet<_> = missing.chain(self.missing.drain(..)).collect();
        self.pager = pager;
        if !missing.is_empty() {
            // Excludes conversations that have changed in the meantime.
            let still_known = self.list_known_open_conversations().await;
            self.missing.extend(still_known.into_iter().filter(|known| missing.contains(known)));
        }
        let next = self.missing.split_off(self.missing.len().saturating_sub(MAX_MISSING_LOOKUPS));
        self.refresh_conversations_missing_from_list(next).await
    }

    async fn list_known_open_conversations(&self) -> Vec<KnownOpenConversation> {
        let mut conversations = Vec::new();
        for index in 0..self.groups.mailboxes.len() {
            let (reply, answer) = oneshot::channel();
            self.send_to_group(index, SiteGroupMessage::ListKnownOpenConversations(reply)).await;
            conversations.extend(answer.await.unwrap_or_default());
        }
        conversations
    }

    async fn refresh_conversations_missing_from_list(
        &self,
        missing: Vec<KnownOpenConversation>,
    ) -> Result<(), ApiError> {
        for (site, conversation, version) in missing {
            // The updates of a deleted site are dropped on purpose, so they do not count as lost.
            let summary = async {
                self.site_configs.get_or_fetch_config(&site).await?;
                metric_catalog::QUEUEING_STALE_CONVERSATIONS.increment(1);
                self.deps
                    .sessions
                    .read_conversation_summary(conversation, SystemRight::Routing.into())
                    .await
            };
            let summary = summary.await;
            match summary {
                Ok(summary) => self.send_conversations_to_groups(vec![summary]).await?,
                Err(ApiError::NotFound(_)) => {
                    let index = self.groups.group_index(&site);
                    let message = SiteGroupMessage::RemoveConversation(site, conversation, version);
                    self.send_to_group(index, message).await;
                }
                Err(e) => return Err(e),
            }
        }
        Ok(())
    }

    async fn send_conversations_to_groups(
        &self,
        summaries: Vec<ConversationSummary>,
    ) -> Result<(), ApiError> {
        self.send_summaries_as(summaries, SiteGroupMessage::UpdateConversations).await
    }

    async fn send_summaries_as(
        &self,
        summaries: Vec<ConversationSummary>,
        build_message: fn(SummariesWithConfigs) -> SiteGroupMessage,
    ) -> Result<(), ApiError> {
        let mut updates = Vec::with_capacity(summaries.len());
        for summary in summaries {
            if !self.deps.owned_shards.owns_shard(ShardId::of_site(&summary.site)) {
                continue;
            }
            match self.site_configs.get_or_fetch_config(&summary.site).await {
                Ok(config) => updates.push((Arc::new(summary), config)),
                Err(ApiError::NotFound(_)) => {}
                Err(e) => return Err(e),
            }
        }

        let updates_by_group = self.split_by_group(updates, |(summary, _)| &summary.site);
        for (index, group_updates) in
            updates_by_group.into_iter().enumerate().filter(|(_, p)| !p.is_empty())
        {
            self.send_to_group(index, build_message(group_updates)).await;
        }
        Ok(())
    }
}
