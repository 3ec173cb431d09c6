//! Tells operators where a conversation stands, also when its shard is stuck.

use crate::service::SessionsService;
use crate::shard_requests::ShardRequest;
use crate::shard_statistics::ConversationView;
use frontdesk_conversation::access::SystemRight;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::ConversationId;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use tokio::time::timeout;

/// The time limit for each of up to three steps. `frontdesk ctl` waits 5 s for all of them.
const INSPECTION_STEP_TIMEOUT: Duration = Duration::from_millis(1_500);

impl SessionsService {
    /// Loads the conversation if it is not in memory.
    pub async fn inspect_conversation(
        &self,
        id: ConversationId,
    ) -> Result<ConversationView, ApiError> {
        if let Some(view) = self.inspect_conversation_in_memory(id).await? {
            return Ok(view);
        }
        // After a timeout, the next step reports that the load is still running.
        if let Ok(loaded) = timeout(
            INSPECTION_STEP_TIMEOUT,
            self.read_summary(id, SystemRight::Maintenance.into(), false),
        )
        .await
        {
            loaded?;
        }
        let view = self.inspect_conversation_in_memory(id).await?;
        view.ok_or_else(|| ApiError::NotFound("conversation".into()))
    }

    async fn inspect_conversation_in_memory(
        &self,
        id: ConversationId,
    ) -> Result<Option<ConversationView>, ApiError> {
        let answer = self.ask_shard(|answer| ShardRequest::Inspect(id, answer));
        match timeout(INSPECTION_STEP_TIMEOUT, answer).await {
            Ok(Err(ApiError::Unavailable { .. })) | Err(_) => {
                self.describe_busy_shard(id).map(Some)
            }
            Ok(answer) => answer,
        }
    }

    fn describe_busy_shard(&self, id: ConversationId) -> Result<ConversationView, ApiError> {
        let shard = ShardId::of_conversation(id).get();
        let view = self.shard_views().into_iter().find(|view| view.shard == shard);
        let view = view.ok_or(ApiError::OwnedByOtherNode)?;
        let waits_for = format!(
            "its shard, in which {} requests wait for {} commits and {} loads",
            view.mailbox_depth, view.appends_in_flight, view.loads_in_flight
        );
        Ok(ConversationView { shard, epoch: view.epoch, waits_for, ..ConversationView::default() })
    }
}
