//! Forwards changed conversations to roles that start later than sessions, and stop earlier.

use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_rpc::calls::trace_direct_call;
use frontdesk_rpc::{ApiError, TracedMethod, call_meters};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// The methods that carry the changes in a cluster, in the order of the observers.
const TRACED_PATHS: [&str; 2] = [
    "/frontdesk.internal.v1.QueueingService/QueueChangedConversations",
    "/frontdesk.internal.v1.RoutingService/RouteChangedConversations",
];

/// Changes cannot happen before `set_observers`, because no gateway runs yet.
#[derive(Default)]
pub(crate) struct ObserverRelay {
    observers: OnceLock<[Arc<dyn ConversationObserver>; 2]>,
    are_observers_stopping: AtomicBool,
}

impl ObserverRelay {
    /// Sets `queueing` and `routing`, in this order. Only the first call has an effect.
    pub(crate) fn set_observers(&self, observers: [Arc<dyn ConversationObserver>; 2]) {
        let _ = self.observers.set(observers);
    }

    /// From now on a rejected change is no failure: the next start reads all live conversations.
    pub(crate) fn expect_observers_to_stop(&self) {
        self.are_observers_stopping.store(true, Ordering::SeqCst);
    }
}

#[async_trait]
impl ConversationObserver for ObserverRelay {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        let Some(observers) = self.observers.get() else { return Ok(()) };
        for (index, observer) in observers.iter().enumerate() {
            let call = observer.observe_changed_conversations(changed.clone());
            let call = trace_direct_call(TracedMethod::Path(TRACED_PATHS[index]), call);
            let meters = call_meters!("ConversationObserver.observe_changed_conversations");
            let observed = meters.measure_call(call).await;
            if !self.are_observers_stopping.load(Ordering::SeqCst) {
                observed?;
            }
        }
        Ok(())
    }

    async fn observe_gap(&self) -> Result<(), ApiError> {
        for observer in self.observers.get().into_iter().flatten() {
            call_meters!("ConversationObserver.observe_gap")
                .measure_call(observer.observe_gap())
                .await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct StoppedObserver;

    #[async_trait]
    impl ConversationObserver for StoppedObserver {
        async fn observe_changed_conversations(
            &self,
            _: Vec<Arc<ConversationSummary>>,
        ) -> Result<(), ApiError> {
            Err(ApiError::unavailable("stopped"))
        }

        async fn observe_gap(&self) -> Result<(), ApiError> {
            Err(ApiError::unavailable("stopped"))
        }
    }

    #[tokio::test]
    async fn rejection_is_a_failure_only_before_the_stop() {
        let relay = ObserverRelay::default();
        relay.set_observers([Arc::new(StoppedObserver), Arc::new(StoppedObserver)]);
        assert!(relay.observe_changed_conversations(Vec::new()).await.is_err());
        relay.expect_observers_to_stop();
        assert!(relay.observe_changed_conversations(Vec::new()).await.is_ok());
    }
}
