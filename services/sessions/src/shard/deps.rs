//! What all shards of a process share.

use crate::bug_reports::BugReports;
use crate::change_notifier::ChangeNotifier;
use crate::courier_notifier::CourierNotifier;
use crate::first_records::FirstRecords;
use crate::inbox_watchers::InboxWatchers;
use crate::load_turns::LoadTurns;
use crate::metrics::SessionsMetrics;
use crate::settings::SessionsSettings;
use crate::site_rules::SiteRuleEngines;
use frontdesk_bus::GatheringBus;
use frontdesk_core::ids::NodeId;
use frontdesk_runtime::clock::Clock;
use frontdesk_store::journal::Journal;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::Instant;

#[derive(Clone, Default)]
pub(crate) struct RemovedGateways(pub(crate) Arc<BTreeSet<NodeId>>);

/// Dependencies of a shard, shared by all shards of a node.
#[derive(Clone)]
pub(crate) struct ShardDeps {
    pub(crate) settings: Arc<SessionsSettings>,
    pub(crate) journal: Arc<dyn Journal>,
    pub(crate) bus: Arc<GatheringBus>,
    pub(crate) inbox_watchers: Arc<InboxWatchers>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) notifier: ChangeNotifier,
    pub(crate) courier_notifier: Arc<CourierNotifier>,
    pub(crate) bug_reports: BugReports,
    pub(crate) first_records: Arc<FirstRecords>,
    pub(crate) load_turns: Arc<LoadTurns>,
    pub(crate) metrics: SessionsMetrics,
    pub(crate) removed_gateways: watch::Receiver<RemovedGateways>,
    pub(crate) site_rules: SiteRuleEngines,
    /// The sweeps of all shards count their times from this one.
    pub(crate) sweep_origin: Instant,
}
