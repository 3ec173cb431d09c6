//! Streams all stored data of a visitor to a supervisor.

use crate::admission::file_transfers::open_attachment;
use crate::admission::peer_address::PeerAddress;
use crate::api::ApiState;
use crate::api::expensive_queries::begin_expensive_query;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::audit;
use frontdesk_core::audit::AuditAction;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::{Audience, Principal};
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::convert::summary_to_conversation_state;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, AttachmentFilter, AttachmentRecord};
use frontdesk_telemetry::tasks;
use futures::TryStreamExt as _;
use serde_json::json;
use std::sync::Arc;
use tokio::sync::mpsc;
use tonic::Status;

/// Events per page, so that a page stays far below the gRPC message limit.
const EVENTS_PER_PAGE: usize = 20;

pub(crate) type ExportPageSender = mpsc::Sender<Result<v1::ExportVisitorPage, Status>>;

/// Finds the visitor, records the export in the audit log, and starts to send pages.
pub(crate) async fn export_visitor(
    shared: &Arc<ApiState>,
    principal: &Principal,
    peer: PeerAddress,
    visitor: &str,
    pages: ExportPageSender,
) -> Result<(), ApiError> {
    let permit = begin_expensive_query(shared, principal, peer)?;
    let found =
        shared.deps.visitor_data.find_visitor_conversations(&principal.site, visitor).await?;
    for (visitor, conversations) in &found {
        let details = json!({ "conversations": conversations.len() });
        audit::record_principal_action_if_supervisor(
            shared,
            principal,
            peer,
            AuditAction::EXPORT_VISITOR,
            visitor,
            details,
        )
        .await?;
    }
    let (state, stopping) = (shared.clone(), shared.stopping.clone());
    // The task ends when the caller disconnects or the gateway stops.
    tasks::spawn_tracked(&shared.tasks, "gateway.export", async move {
        let _permit = permit;
        let send_all = async {
            for summary in found.into_values().flatten() {
                if let Err(error) = send_conversation_pages(&state, &summary, &pages).await {
                    // Sending fails when the caller has disconnected, which is fine here.
                    let _ = pages.send(Err(error_to_client_grpc_status(&error))).await;
                    return;
                }
            }
        };
        tokio::select! {
            () = send_all => {}
            () = pages.closed() => {}
            () = stopping.cancelled() => {
                let _ = pages.send(Err(Status::unavailable("the gateway is stopping"))).await;
            }
        }
    });
    Ok(())
}

async fn send_conversation_pages(
    shared: &ApiState,
    summary: &ConversationSummary,
    pages: &ExportPageSender,
) -> Result<(), ApiError> {
    let send = async |page| pages.send(Ok(page)).await.map_err(|_| caller_disconnected_error());
    // Lists leave the attributes out.
    let complete_summary = shared.deps.sessions.read_conversation_summary(summary.id, None);
    let summary = &with_deadline(CALL_DEADLINE, "sessions", complete_summary).await?;
    // The staff's own notes about a visitor are not part of the visitor's data.
    let state = v1::ConversationState {
        tags: Vec::new(),
        alarms: Vec::new(),
        due_times: Vec::new(),
        extra_priority_minutes: 0,
        ..summary_to_conversation_state(summary, Audience::Internal)
    };
    send(v1::ExportVisitorPage { conversation: Some(state), ..Default::default() }).await?;
    let mut next_page = Some(Seq::ZERO);
    while let Some(after) = next_page {
        let call = shared.deps.sessions.scan_event_page(summary.id, Audience::Public, after);
        let page = with_deadline(CALL_DEADLINE, "sessions", call).await?;
        for events in page.events.chunks(EVENTS_PER_PAGE) {
            send(v1::ExportVisitorPage { events: events.to_vec(), ..Default::default() }).await?;
        }
        next_page = page.next_page;
    }
    let filter = AttachmentFilter::InConversation(summary.id);
    let files = shared.deps.desk.list_attachment_records(&summary.site, filter);
    for file in with_deadline(CALL_DEADLINE, "desk", files).await? {
        if file.state.is_available() {
            send_file_pages(shared, file, pages).await?;
        }
    }
    Ok(())
}

/// Sends a file's description, and then one page for each chunk of the file store.
async fn send_file_pages(
    shared: &ApiState,
    file: AttachmentRecord,
    pages: &ExportPageSender,
) -> Result<(), ApiError> {
    let send = async |page| pages.send(Ok(page)).await.map_err(|_| caller_disconnected_error());
    let chunks = open_attachment(shared, &file).await?;
    let attachment = Some(attachment_to_proto(file));
    send(v1::ExportVisitorPage { attachment, ..Default::default() }).await?;
    let Some(mut chunks) = chunks else { return Ok(()) };
    let unreadable = |_| ApiError::unavailable("the attachment store is unavailable");
    while let Some(chunk) = chunks.try_next().await.map_err(unreadable)? {
        let attachment_content = chunk.to_vec();
        send(v1::ExportVisitorPage { attachment_content, ..Default::default() }).await?;
    }
    Ok(())
}

fn caller_disconnected_error() -> ApiError {
    ApiError::unavailable("the caller has disconnected")
}

fn attachment_to_proto(file: AttachmentRecord) -> v1::Attachment {
    v1::Attachment {
        id: file.id.to_string(),
        name: file.file_name,
        media_type: file.media_type,
        size: file.size_bytes,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{GatewayFixture, end_code, test_principal, test_supervisor_id};
    use frontdesk_core::ids::VisitorId;
    use frontdesk_core::principal::UserRole;
    use frontdesk_rpc::Sessions as _;
    use std::time::Duration;
    use tokio::time::sleep;
    use tonic::Code;
    use uuid::Uuid;

    #[tokio::test(start_paused = true)]
    async fn slow_caller_learns_that_the_export_is_incomplete() {
        let fixture = GatewayFixture::start().await;
        let visitor = test_principal(UserRole::Visitor, Uuid::now_v7());
        let id = fixture.sessions.start_conversation(&visitor);
        let summary = fixture.sessions.read_conversation_summary(id, None).await.unwrap();
        let found = [(VisitorId::from_uuid(visitor.id), vec![summary])].into();
        *fixture.desk.visitor_conversations.lock() = found;
        let supervisor = test_principal(UserRole::Supervisor, test_supervisor_id().as_uuid());
        let (shared, peer) = (&fixture.gateway.shared, PeerAddress::default());
        let (pages, stream) = mpsc::channel(1);
        export_visitor(shared, &supervisor, peer, "", pages).await.unwrap();
        sleep(Duration::from_millis(1)).await;
        assert_eq!(stream.len(), 1, "the second page has no room");
        shared.stopping.cancel();
        sleep(Duration::from_millis(1)).await;
        assert_eq!(end_code(stream).await, Some(Code::Unavailable));
    }
}
