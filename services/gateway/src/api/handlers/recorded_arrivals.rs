//! Streams recorded conversations, page by page as `desk` reads them.

use super::Handlers;
use crate::admission::file_transfers::PROGRESS_DEADLINE;
use crate::api::calls::Call;
use crate::api::streams::{AnswerStream, stopping_error};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::tasks;
use std::collections::HashSet;
use tokio::sync::mpsc;

/// Maximum number of conversations per answer. Their ids are kept in memory during the stream.
const MAX_STREAMED_CONVERSATIONS: usize = 200_000;
/// Pages that may wait for the caller.
const MAX_QUEUED_PAGES: usize = 2;

pub(super) fn add_handlers(handlers: &mut Handlers) {
    handlers.add_stream(list_recorded_arrivals);
}

async fn list_recorded_arrivals(
    call: Call,
    request: v1::ListRecordedArrivalsRequest,
) -> Result<AnswerStream<v1::RecordedArrivalsPage>, ApiError> {
    let (pages, stream) = mpsc::channel(MAX_QUEUED_PAGES);
    // The task ends when everything is sent, the caller disconnects or the gateway stops.
    tasks::spawn_tracked(&call.tasks.clone(), "gateway.recorded_arrivals", async move {
        let result = tokio::select! {
            result = send_pages(&call, &request, &pages) => result,
            () = pages.closed() => return,
            () = call.stopping.cancelled() => Err(stopping_error()),
        };
        // Frees the budget, because a slow caller may read the error much later.
        drop(call);
        if let Err(error) = result {
            // Sending fails when the caller has disconnected, which is fine here.
            let _ = pages.send(Err(error)).await;
        }
    });
    Ok(AnswerStream::new(stream))
}

async fn send_pages(
    call: &Call,
    request: &v1::ListRecordedArrivalsRequest,
    pages: &mpsc::Sender<Result<v1::RecordedArrivalsPage, ApiError>>,
) -> Result<(), ApiError> {
    let (mut cursor, mut sent_ids) = (None, HashSet::new());
    loop {
        let arrivals =
            call.deps.statistics.list_recorded_conversations(call.site(), request, cursor).await?;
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
