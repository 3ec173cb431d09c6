//! The role's service: it passes each request to the group of its site.

use crate::deps::QueueingDeps;
use crate::error::QueueingError;
use crate::mailboxes::SiteGroupMailboxes;
use crate::reconciler::{QueueingReconciler, ReconcileRequest};
use crate::settings::QueueingSettings;
use crate::site_configs::SiteConfigCache;
use crate::site_group::{MAILBOX_CAPACITY, SiteGroup, SiteGroupMessage};
use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_rpc::api::queueing::{QueueKey, QueuePosition, QueueView, Queueing};
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, SiteId};
use frontdesk_rpc::{AcquireError, ApiError, FairSender, ShardHost, ShardOwnership, fair_channel};
use frontdesk_runtime::Supervisor;
use frontdesk_telemetry::metric_catalog;
use frontdesk_telemetry::traces::{self, TraceSpanKind};
use serde::Serialize;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::{Notify, mpsc, oneshot};

pub struct QueueingService {
    pub(crate) groups: SiteGroupMailboxes,
    site_configs: Arc<SiteConfigCache>,
    owned_shards: ShardOwnership,
    reconcile_sender: mpsc::Sender<ReconcileRequest>,
    gap: Arc<Notify>,
}

/// Starts the role's tasks: the groups and the reconciler. Until the first listing of all
/// conversations is complete, requests are rejected with `Unavailable`.
pub fn start_queueing(
    deps: QueueingDeps,
    settings: &QueueingSettings,
) -> (Arc<QueueingService>, Supervisor) {
    // The reconciler sends each group only changes, so neither can restart without the other.
    let tasks = Supervisor::new();
    let mut mailboxes = Vec::new();
    let mut site_mailboxes = Vec::new();
    for _ in 0..settings.site_groups {
        let (sender, mailbox) = mpsc::channel(MAILBOX_CAPACITY);
        let (site_sender, site_mailbox) = fair_channel(MAILBOX_CAPACITY);
        let group = SiteGroup::new(&deps);
        tasks.spawn_vital("queueing.site_group", group.run_site_group(mailbox, site_mailbox));
        mailboxes.push(sender);
        site_mailboxes.push(site_sender);
    }
    let groups =
        SiteGroupMailboxes { mailboxes: mailboxes.into(), site_mailboxes: site_mailboxes.into() };
    let site_configs = Arc::new(SiteConfigCache::new(deps.sites.clone()));
    let owned_shards = deps.owned_shards.clone();
    let (reconcile_sender, reconcile_requests) = mpsc::channel(1);
    let gap = Arc::new(Notify::new());
    let reconciler = QueueingReconciler::new(
        deps,
        groups.clone(),
        site_configs.clone(),
        settings.audit_interval(),
        reconcile_requests,
        gap.clone(),
    );
    tasks.spawn_vital("queueing.reconciler", reconciler.reconcile_and_follow_agents());

    let service = QueueingService { groups, site_configs, owned_shards, reconcile_sender, gap };
    (Arc::new(service), tasks)
}

async fn ask_group<T>(
    group: &FairSender<SiteGroupMessage>,
    site: Option<&SiteId>,
    build_message: impl FnOnce(oneshot::Sender<Result<T, QueueingError>>) -> SiteGroupMessage,
) -> Result<T, ApiError> {
    let (reply, answer) = oneshot::channel();
    group.try_send(site.cloned(), build_message(reply)).map_err(count_and_convert_send_error)?;
    Ok(answer.await.map_err(|_| QueueingError::Stopping)??)
}

fn count_and_convert_send_error(e: mpsc::error::TrySendError<SiteGroupMessage>) -> QueueingError {
    metric_catalog::QUEUEING_REJECTED.increment(1);
    match e {
        mpsc::error::TrySendError::Full(_) => QueueingError::MailboxFull,
        mpsc::error::TrySendError::Closed(_) => QueueingError::Stopping,
    }
}

/// The state of one group, for operators.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SiteGroupStatus {
    pub group: usize,
    /// Messages that wait in its mailbox.
    pub mailbox_depth: usize,
    pub mailbox_limit: usize,
}

impl QueueingService {
    /// The state of all groups in this process.
    pub fn group_statuses(&self) -> Vec<SiteGroupStatus> {
        let mailboxes = self.groups.site_mailboxes.iter().enumerate();
        let status_of = |(group, mailbox): (usize, &FairSender<SiteGroupMessage>)| {
            let mailbox_depth = mailbox.waiting_message_count();
            SiteGroupStatus { group, mailbox_depth, mailbox_limit: MAILBOX_CAPACITY }
        };
        mailboxes.map(status_of).collect()
    }

    /// Rejects requests about sites that another node owns.
    fn check_site_ownership(&self, site: &SiteId) -> Result<(), ApiError> {
        if self.owned_shards.is_shard_ready(ShardId::of_site(site)) {
            Ok(())
        } else {
            Err(ApiError::OwnedByOtherNode)
        }
    }
}

#[async_trait]
impl ShardHost for QueueingService {
    async fn acquire_shards(&self, shards: &[(ShardId, Epoch)]) -> Result<(), AcquireError> {
        let shards: Vec<ShardId> = shards.iter().map(|(shard, _)| *shard).collect();
        // Notifications are processed from here on. The comparison finds everything earlier.
        self.owned_shards.add_owned_shards(shards.iter().copied());
        let (reply, answer) = oneshot::channel();
        let request = ReconcileRequest { acquired_shards: shards.clone(), reply };
        let sent = self.reconcile_sender.send(request).await;
        let is_complete = sent.is_ok() && answer.await.unwrap_or(false);
        if is_complete {
            self.owned_shards.mark_shards_ready(shards);
            return Ok(());
        }
        self.release_shards(&shards).await;
        Err(AcquireError::Unavailable("cannot list the open conversations".into()))
    }

    async fn release_shards(&self, shards: &[ShardId]) {
        self.owned_shards.remove_shards(shards);
        for group in &*self.groups.mailboxes {
            // Fails only when the role stops.
            let _ = group.send(SiteGroupMessage::ReleaseShards(shards.to_vec())).await;
        }
    }
}

#[async_trait]
impl ConversationObserver for QueueingService {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        let mut updates_by_site = BTreeMap::<SiteId, Vec<_>>::new();
        for summary in changed {
            if !self.owned_shards.owns_shard(ShardId::of_site(&summary.site)) {
                return Err(ApiError::OwnedByOtherNode);
            }
            let config = match self.site_configs.get_or_fetch_config(&summary.site).await {
                Ok(config) => config,
                // A deleted site has no waiting conversations.
                Err(ApiError::NotFound(_)) => continue,
                Err(e) => return Err(e),
            };
            updates_by_site.entry(summary.site.clone()).or_default().push((summary, config));
        }

        // The rejection of one site's updates must not drop those of the others.
        let mut result = Ok(());
        for (site, updates) in updates_by_site {
            let message = match traces::begin_child_span("queueing.update", TraceSpanKind::Internal)
            {
                None => SiteGroupMessage::UpdateConversations(updates),
                Some(span) => SiteGroupMessage::UpdateTracedConversations(updates, span),
            };
            let sent = self.groups.mailbox_of_site(&site).try_send(Some(site), message);
            result = result.and(sent.map_err(count_and_convert_send_error));
        }
        Ok(result?)
    }

    async fn observe_gap(&self) -> Result<(), ApiError> {
        self.gap.notify_one();
        Ok(())
    }
}

#[async_trait]
impl Queueing for QueueingService {
    async fn list_active_queues(&self) -> Result<Vec<QueueKey>, ApiError> {
        let mut all = Vec::new();
        for group in &*self.groups.site_mailboxes {
            all.extend(ask_group(group, None, SiteGroupMessage::ListActiveQueues).await?);
        }
        Ok(all)
    }

    async fn list_site_queues(&self, site: &SiteId) -> Result<Vec<QueueView>, ApiError> {
        self.check_site_ownership(site)?;
        let config = self.site_configs.get_or_fetch_config(site).await?;
        ask_group(self.groups.mailbox_of_site(site), Some(site), |reply| {
            SiteGroupMessage::ListSiteQueues(config, reply)
        })
        .await
    }

    async fn find_queue_position(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<Option<QueuePosition>, ApiError> {
        self.check_site_ownership(site)?;
        let build_message =
            |reply| SiteGroupMessage::FindQueuePosition(site.clone(), conversation, reply);
        ask_group(self.groups.mailbox_of_site(site), Some(site), build_message).await
    }
}
