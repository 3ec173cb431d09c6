//! The dependencies of the role, and the part of them that its subjects share.

use crate::budgets::CourierBudgets;
use crate::cursors::Cursors;
use crate::list_signals::ListSignals;
use crate::settings::CourierSettings;
use crate::store::CourierStore;
use frontdesk_rpc::{Assistant, Desk, Presence, Sessions, ShardOwnership, VisitorData};
use frontdesk_runtime::clock::Clock;
use frontdesk_store::attachments::AttachmentStore;
use frontdesk_store::desk::DeskDatabase;
use std::sync::Arc;

pub struct CourierDeps {
    pub sessions: Arc<dyn Sessions>,
    pub presence: Arc<dyn Presence>,
    pub desk: Arc<dyn Desk>,
    pub visitor_data: Arc<dyn VisitorData>,
    pub assistant: Arc<dyn Assistant>,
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
    pub(crate) list_signals: Arc<ListSignals>,
}

impl CourierContext {
    pub(crate) fn new(deps: CourierDeps, settings: CourierSettings) -> Self {
        let CourierDeps { sessions, presence, desk, assistant, store, files, clock, .. } = deps;
        let store = CourierStore::from(store);
        let cursors = Cursors::new(store.clone(), clock.clone());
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
            list_signals: Arc::default(),
        }
    }
}
