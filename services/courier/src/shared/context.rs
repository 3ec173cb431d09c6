//! The dependencies of the role, and the part of them that its jobs share.

use crate::conversations::list_signals::ListSignals;
use crate::cursors::Cursors;
use crate::settings::CourierSettings;
use crate::shared::budgets::CourierBudgets;
use crate::shared::site_wakeups::SiteWakeups;
use crate::shared::store::CourierStore;
use bytes::Bytes;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::assistant::Assistant;
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_desk_rpc::written_rows::InboxNotices;
use frontdesk_desk_store::attachments::AttachmentStore;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_rpc::{ApiError, ShardOwnership};
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;

/// Sends an encoded `DeliveryBatch` to every gateway. It never blocks.
pub type PublishToGatewaysFn = Arc<dyn Fn(Bytes) + Send + Sync>;

pub struct CourierDeps {
    pub sessions: Arc<dyn Sessions>,
    pub presence: Arc<dyn Presence>,
    pub desk: Arc<dyn Desk>,
    pub visitor_data: Arc<dyn VisitorData>,
    pub assistant: Arc<dyn Assistant>,
    /// Reaches the couriers of the cluster. `None` on one machine, where this is the only one.
    pub all_couriers: Option<CourierCalls>,
    pub publish_to_gateways: PublishToGatewaysFn,
    /// The desk's database, which also has the courier's tables.
    pub store: DeskDatabase,
    pub files: Arc<dyn AttachmentStore>,
    pub clock: Arc<dyn Clock>,
    pub owned_shards: ShardOwnership,
}

#[derive(Clone)]
pub(crate) struct CourierContext {
    pub(crate) sessions: Arc<dyn Sessions>,
    pub(crate) presence: Arc<dyn Presence>,
    pub(crate) desk: Arc<dyn Desk>,
    pub(crate) visitor_data: Arc<dyn VisitorData>,
    pub(crate) assistant: Arc<dyn Assistant>,
    pub(crate) store: CourierStore,
    pub(crate) files: Arc<dyn AttachmentStore>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) settings: Arc<CourierSettings>,
    pub(crate) budgets: Arc<CourierBudgets>,
    pub(crate) cursors: Cursors,
    pub(crate) wakeups: Arc<SiteWakeups>,
    pub(crate) list_signals: Arc<ListSignals>,
    pub(crate) inbox_notices: Arc<dyn InboxNotices>,
    pub(crate) all_couriers: Option<Arc<CourierCalls>>,
    pub(crate) publish_to_gateways: PublishToGatewaysFn,
}

impl CourierContext {
    pub(crate) fn new(deps: CourierDeps, settings: CourierSettings) -> Self {
        let CourierDeps { sessions, presence, desk, assistant, store, files, clock, .. } = deps;
        let store = CourierStore::from(store);
        let wakeups = Arc::new(SiteWakeups::default());
        let cursors = Cursors::new(store.clone(), clock.clone(), wakeups.clone());
        let list_signals = Arc::new(ListSignals::new(wakeups.clone()));
        let own_notices: Arc<dyn InboxNotices> = list_signals.clone();
        Self {
            sessions,
            presence,
            desk,
            visitor_data: deps.visitor_data,
            assistant,
            store,
            files,
            clock,
            budgets: Arc::new(CourierBudgets::new(&settings.limits)),
            settings: Arc::new(settings),
            cursors,
            wakeups,
            list_signals,
            inbox_notices: deps.all_couriers.as_ref().map_or(own_notices, |all| all.inbox.clone()),
            all_couriers: deps.all_couriers.map(Arc::new),
            publish_to_gateways: deps.publish_to_gateways,
        }
    }

    /// Whether an agent who does not see all customers may read the conversation.
    pub(crate) async fn may_have_limited_reader(
        &self,
        site: &SiteConfig,
        summary: &ConversationSummary,
    ) -> Result<bool, ApiError> {
        if site.privacy.limit_agents_to_own_queues {
            return Ok(true);
        }

        for agent in Vec::from_iter(summary.current_agents()) {
            let account = self.desk.find_agent_account(&site.id, agent).await?;
            if account.is_some_and(|account| account.role == UserRole::RestrictedAgent) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
