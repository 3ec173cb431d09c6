//! Keeps a visitor who waits for a start from costing the overloaded cluster anything. A start that is
//! turned away may repeat one that has succeeded, so the gateway looks for its chat in the journal.
//! But the visitor asks again every few seconds, and the answer stays the same.

use frontdesk_core::ids::ConversationId;
use parking_lot::Mutex;
use std::time::Duration;
use tokio::time::Instant;

/// Another tab of the visitor may start the same chat meanwhile.
const TRUSTED_TIME: Duration = Duration::from_secs(60);

/// The chat that this connection has last looked for in vain.
#[derive(Default)]
pub(crate) struct MissingChat(Mutex<Option<(ConversationId, Instant)>>);

impl MissingChat {
    pub(crate) fn remember(&self, id: ConversationId) {
        *self.0.lock() = Some((id, Instant::now()));
    }

    pub(crate) fn forget(&self) {
        *self.0.lock() = None;
    }

    pub(crate) fn was_missing_lately(&self, id: ConversationId) -> bool {
        self.0.lock().is_some_and(|(missing, at)| missing == id && at.elapsed() < TRUSTED_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    #[tokio::test(start_paused = true)]
    async fn only_the_same_chat_counts_as_missing_and_only_for_a_minute() {
        let [id, other] = [1, 2].map(|n| ConversationId::from_uuid(Uuid::from_u128(n)));
        let missing = MissingChat::default();
        missing.remember(id);
        assert!(missing.was_missing_lately(id) && !missing.was_missing_lately(other));

        tokio::time::sleep(TRUSTED_TIME).await;
        assert!(!missing.was_missing_lately(id));
    }
}
