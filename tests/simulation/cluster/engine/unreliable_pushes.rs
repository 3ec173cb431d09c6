//! Loses and repeats the pushes from `sessions` to `queueing` and `routing`, while all other calls
//! between these processes work.

use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_rpc::RemoteConversationObserver;
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A repeated push arrives after the later pushes of this time.
const REPEAT_DELAY: Duration = Duration::from_secs(2);

pub(crate) struct UnreliablePushes {
    pub(crate) observer: Arc<RemoteConversationObserver>,
    pub(crate) is_unreliable: Arc<AtomicBool>,
}

impl UnreliablePushes {
    /// True for half of the calls, while the fault lasts.
    fn strikes(&self) -> bool {
        self.is_unreliable.load(Ordering::Relaxed) && rand::random()
    }
}

#[async_trait]
impl ConversationObserver for UnreliablePushes {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        if self.strikes() {
            return Err(ApiError::unavailable("the push was lost"));
        }
        if self.strikes() {
            let observer = self.observer.clone();
            let repeated = changed.clone();
            tokio::spawn(async move {
                tokio::time::sleep(REPEAT_DELAY).await;
                drop(observer.observe_changed_conversations(repeated).await);
            });
        }
        self.observer.observe_changed_conversations(changed).await
    }

    async fn observe_gap(&self) -> Result<(), ApiError> {
        if self.strikes() {
            return Err(ApiError::unavailable("the notice of the gap was lost"));
        }
        self.observer.observe_gap().await
    }
}
