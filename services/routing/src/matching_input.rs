//! Reads the waiting conversations of a site for a matching round.

use crate::saga::SagaRunner;
use frontdesk_core::engine_config::EngineConfig;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::queue::WaitingConversation;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::queueing::QueueKey;
use futures::stream::{StreamExt as _, TryStreamExt as _, iter};
use std::sync::Arc;

/// Maximum number of conversations that a round reads from each queue. It is much larger than the
/// number of agents who become free at once, so that conversations which cannot be matched now do
/// not block later ones.
pub(crate) const MAX_READ_PER_QUEUE: u32 = 256;
/// Queues that are read at the same time.
const MAX_CONCURRENT_READS: usize = 8;

pub(crate) struct MatchingInput {
    pub(crate) config: Arc<EngineConfig>,
    pub(crate) waiting: Vec<(QueueId, WaitingConversation)>,
    /// Some queue has more waiting conversations than were read, and the round read fewer than
    /// `MAX_READ_PER_QUEUE`.
    pub(crate) is_truncated: bool,
}

/// Reads the first `max_per_queue` waiting conversations of each queue of a site.
pub(crate) async fn read_matching_input(
    saga: &SagaRunner,
    site: &SiteId,
    max_per_queue: u32,
) -> Result<MatchingInput, ApiError> {
    let config = saga.fetch_site_config(site).await?;
    let keys = list_active_queues(saga, Some(site.clone())).await?;
    let reads = iter(keys).map(|key| async move {
        let waiting = saga.deps().queueing.list_waiting_conversations(&key, max_per_queue);
        let entries = waiting.await?;
        Ok::<_, ApiError>((key.queue, entries))
    });
    let mut reads = reads.buffered(MAX_CONCURRENT_READS);
    let mut waiting = Vec::new();
    let mut is_truncated = false;
    while let Some((queue, entries)) = reads.try_next().await? {
        is_truncated |=
            max_per_queue < MAX_READ_PER_QUEUE && entries.len() >= max_per_queue as usize;
        waiting.extend(entries.into_iter().map(|entry| (queue.clone(), entry)));
    }
    Ok(MatchingInput { config, waiting, is_truncated })
}

/// Queues with waiting conversations, of one site or of all.
pub(crate) async fn list_active_queues(
    saga: &SagaRunner,
    site: Option<SiteId>,
) -> Result<Vec<QueueKey>, ApiError> {
    saga.deps().queueing.list_active_queues(site).await
}
