//! `AuthService`: issues tokens over gRPC. It checks no `Origin`, because its callers are programs,
//! not web pages.

use crate::admission::peer_address::PeerAddress;
use crate::api::ApiState;
use crate::identity::auth;
use crate::identity::proof_of_work::issue_challenge;
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::v1;
use frontdesk_proto::v1::auth_service_server::AuthService;
use std::sync::Arc;
use tonic::{Request, Response, Status};

pub(crate) struct GrpcAuthService {
    shared: Arc<ApiState>,
}

impl GrpcAuthService {
    pub(crate) fn new(shared: Arc<ApiState>) -> Self {
        Self { shared }
    }
}

#[tonic::async_trait]
impl AuthService for GrpcAuthService {
    async fn issue_visitor_token(
        &self,
        request: Request<v1::IssueVisitorTokenRequest>,
    ) -> Result<Response<v1::Token>, Status> {
        let peer = request.extensions().get::<PeerAddress>().copied().unwrap_or_default();
        let request = request.into_inner();
        let site = auth::find_widget_site_checking_origin(&self.shared, &request.site_key, None)
            .await
            .map_err(|e| error_to_client_grpc_status(&e))?;
        auth::issue_visitor_token(&self.shared, peer, &site, &request)
            .await
            .map(Response::new)
            .map_err(Status::from)
    }

    async fn issue_visitor_challenge(
        &self,
        request: Request<v1::IssueVisitorChallengeRequest>,
    ) -> Result<Response<v1::VisitorChallenge>, Status> {
        auth::find_widget_site_checking_origin(&self.shared, &request.get_ref().site_key, None)
            .await
            .and_then(|site| issue_challenge(&self.shared.token_issuer, &site, self.shared.now()))
            .map(Response::new)
            .map_err(|e| error_to_client_grpc_status(&e))
    }

    async fn sign_in(
        &self,
        request: Request<v1::SignInRequest>,
    ) -> Result<Response<v1::Token>, Status> {
        let peer = request.extensions().get::<PeerAddress>().copied().unwrap_or_default();
        auth::sign_in_to_account(&self.shared, peer.0, request.get_ref())
            .await
            .map(Response::new)
            .map_err(Status::from)
    }
}
