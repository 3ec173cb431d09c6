//! Streams recorded conversations to a supervisor, page by page as `desk` reads them.

use crate::admission::file_transfers::PROGRESS_DEADLINE;
use crate::admission::limiter::LimitPermit;
use crate::api::ApiState;
use frontdesk_core::principal::Principal;
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::collections::HashSet;
use std::sync::Arc;
use tokio::sync::mpsc;
use tonic::Status;

/// Maximum number of conversations per answer. Their ids are kept in memory during the stream.
const MAX_STREAMED_CONVERSATIONS: usize = 200_000;

pub(crate) type RecordedConversationPageSender =
    mpsc::Sender<Result<v1::RecordedArrivalsPage, Status>>;

/// Sends all pages until the caller disconnects or the gateway stops.
pub(crate) async fn stream_recorded_conversations(
    shared: Arc<ApiState>,
    principal: Principal,
    request: v1::ListRecordedArrivalsRequest,
    pages: RecordedConversationPageSender,
    query_permit: LimitPermit,
) {
    let result = tokio::select! {
        result = send_recorded_conversation_pages(&shared, &principal, &request, &pages) => result,
        () = pages.closed() => return,
        () = shared.stopping.cancelled() => Err(ApiError::unavailable("the gateway is stopping")),
    };
    if let Err(error) = result {
        drop(query_permit);
        // Sending fails when the caller has disconnected, which is fine here.
        let _ = pages.send(Err(error_to_client_grpc_status(&error))).await;
    }
}

async fn send_recorded_conversation_pages(
    shared: &ApiState,
    principal: &Principal,
    request: &v1::ListRecordedArrivalsRequest,
    pages: &RecordedConversationPageSender,
) -> Result<(), ApiError> {
    let (mut cursor, mut sent_ids) = (None, HashSet::new());
    loop {
        let arrivals = shared
            .deps
            .statistics
            .list_recorded_conversations(&principal.site, request, cursor)
            .await?;
        let mut page = arrivals.page;
        page.conversations
            .retain(|conversation| sent_ids.insert(conversation.conversation_id.clone()));
        if sent_ids.len() > MAX_STREAMED_CONVERSATIONS {
            return Err(ApiError::InvalidArgument(
                "the period has more than 200,000 conversations, choose a shorter one".into(),
            ));
        }
        cursor = arrivals.next_page;
        // A caller who stops reading must not keep the site's permit for expensive queries.
        if pages.send_timeout(Ok(page), PROGRESS_DEADLINE).await.is_err() {
            return Err(ApiError::unavailable("the client did not read the answer"));
        }
        if cursor.is_none() {
            return Ok(());
        }
    }
}
