//! Forwards changed conversations to roles that start later than sessions.

use async_trait::async_trait;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_rpc::{ApiError, ConversationObserver};
use std::sync::{Arc, OnceLock};

/// Changes cannot happen before `set_observers`, because no gateway runs yet.
#[derive(Default)]
pub(super) struct ObserverRelay {
    observers: OnceLock<[Arc<dyn ConversationObserver>; 2]>,
}

impl ObserverRelay {
    /// Sets the observers. Only the first call has an effect.
    pub(super) fn set_observers(&self, observers: [Arc<dyn ConversationObserver>; 2]) {
        let _ = self.observers.set(observers);
    }
}

#[async_trait]
impl ConversationObserver for ObserverRelay {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        for observer in self.observers.get().into_iter().flatten() {
            observer.observe_changed_conversations(changed.clone()).await?;
        }
        Ok(())
    }
}
