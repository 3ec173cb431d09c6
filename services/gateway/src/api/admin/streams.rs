//! The calls of `AdminService` that answer with a stream. Each counts as a connection.

use super::{GrpcAdminService, bearer_token_of_request, parse_conversation_id, peer_of_request};
use crate::admission::file_transfers::DownloadPlace;
use crate::api::admin_stream::{AdminStream, AdminStreamPermit};
use crate::api::recorded_arrivals::stream_recorded_conversations;
use crate::api::statistics_requests::check_period;
use crate::api::visitor_export::export_visitor;
use crate::identity::audit;
use crate::identity::customers::resolve_visitor_selector;
use crate::live::delivery::conversation_follower::start_conversation_follower;
use frontdesk_core::audit::AuditAction;
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::v1;
use frontdesk_telemetry::tasks;
use serde_json::json;
use tokio::sync::mpsc;
use tonic::{Request, Response, Status};

/// Events that may wait for a caller who follows a conversation.
const MAX_QUEUED_EVENTS: usize = 64;
/// Pages of an export that may wait for the caller.
const MAX_QUEUED_EXPORT_PAGES: usize = 4;
/// Pages of recorded conversations that may wait for the caller.
const MAX_QUEUED_RECORDED_CONVERSATION_PAGES: usize = 2;

impl GrpcAdminService {
    fn admit_stream<T>(&self, request: &Request<T>) -> Result<AdminStreamPermit, Status> {
        let (token, peer) = (bearer_token_of_request(request)?, peer_of_request(request));
        AdminStreamPermit::admit_stream(&self.shared, token, peer)
            .map_err(|e| error_to_client_grpc_status(&e))
    }

    pub(super) async fn stream_recorded_arrivals(
        &self,
        request: Request<v1::ListRecordedArrivalsRequest>,
    ) -> Result<Response<AdminStream<v1::RecordedArrivalsPage>>, Status> {
        let (principal, query_permit) =
            self.authenticate_and_begin_expensive_query(&request).await?;
        let permit = self.admit_stream(&request)?;
        let v1::ListRecordedArrivalsRequest { from, to } = request.get_ref();
        check_period(*from, *to)?;
        let (action, details) = (AuditAction::READ_ARRIVALS, json!({ "from": from, "to": to }));
        audit::record_principal_action_if_supervisor(
            &self.shared,
            &principal,
            peer_of_request(&request),
            action,
            principal.site.clone(),
            details,
        )
        .await
        .map_err(|e| error_to_client_grpc_status(&e))?;
        let (pages, stream) = mpsc::channel(MAX_QUEUED_RECORDED_CONVERSATION_PAGES);
        // The task ends when everything is sent, the caller disconnects or the gateway stops.
        let shared = self.shared.clone();
        tasks::spawn_tracked(
            &self.shared.tasks,
            "gateway.recorded_arrivals",
            stream_recorded_conversations(
                shared,
                principal,
                request.into_inner(),
                pages,
                query_permit,
            ),
        );
        Ok(Response::new(permit.forward_until_token_ends(stream)))
    }

    pub(super) async fn stream_conversation_events(
        &self,
        request: Request<v1::FollowConversationRequest>,
    ) -> Result<Response<AdminStream<v1::EventPush>>, Status> {
        let (principal, credentials) =
            self.authenticate_supervisor_returning_credentials(&request).await?;
        let permit = self.admit_stream(&request)?;
        let peer = peer_of_request(&request);
        let cursor = request.into_inner().cursor.unwrap_or_default();
        let id = parse_conversation_id(&cursor.conversation_id)?;
        self.audit_and_load_conversation_summary(&principal, peer, AuditAction::WATCH, id)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        let (events, stream) = mpsc::channel(MAX_QUEUED_EVENTS);
        start_conversation_follower(
            &self.shared.live,
            principal,
            credentials,
            id,
            (&cursor).into(),
            events,
        )
        .await
        .map_err(|e| error_to_client_grpc_status(&e))?;
        Ok(Response::new(permit.forward_until_token_ends(stream)))
    }

    pub(super) async fn stream_visitor_export(
        &self,
        request: Request<v1::ExportVisitorRequest>,
    ) -> Result<Response<AdminStream<v1::ExportVisitorPage>>, Status> {
        let (principal, peer) =
            (self.authenticate_supervisor(&request).await?, peer_of_request(&request));
        let permit = self.admit_stream(&request)?;
        let place = DownloadPlace::reserve(&self.shared, &peer.signed_in_requester(&principal))
            .map_err(|e| error_to_client_grpc_status(&e))?;
        let (pages, stream) = mpsc::channel(MAX_QUEUED_EXPORT_PAGES);
        let visitor = resolve_visitor_selector(&principal.site, &request.get_ref().visitor);
        export_visitor(&self.shared, &principal, peer, &visitor, pages)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        let mut response = Response::new(permit.forward_until_token_ends(stream));
        response.extensions_mut().insert(place);
        Ok(response)
    }
}
