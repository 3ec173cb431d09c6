//! The dependencies that the handlers and jobs of all features share.

use crate::shared::site_records::SiteRecords;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_desk_rpc::assistant::Assistant;
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_desk_store::attachments::AttachmentStore;
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;
use tokio::sync::Notify;

#[derive(Clone)]
pub(crate) struct FeatureDeps {
    pub(crate) desk: Arc<SiteRecords>,
    pub(crate) sessions: Arc<dyn Sessions>,
    pub(crate) courier: CourierCalls,
    pub(crate) assistant: Arc<dyn Assistant>,
    pub(crate) files: Arc<dyn AttachmentStore>,
    pub(crate) clock: Arc<dyn Clock>,
    /// The workers of `task_queue` wait for it.
    pub(crate) task_changes: Arc<Notify>,
}

impl FeatureDeps {
    /// Lets this process begin a task that was just scheduled, without waiting for the next poll.
    pub(crate) fn wake_task_workers(&self) {
        self.task_changes.notify_waiters();
    }
}
