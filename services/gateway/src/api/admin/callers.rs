//! Decides who may call `AdminService`: supervisors, and for some calls bots with the scope
//! `configure`.

use super::{GrpcAdminService, bearer_token_of_request, peer_of_request};
use crate::identity::session_basis::ConnectionCredentials;
use crate::identity::{audit, auth};
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use tonic::{Request, Status};

impl GrpcAdminService {
    /// An API key without the scope `configure` may use no call of this service.
    async fn authenticate_caller<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Principal, ConnectionCredentials), Status> {
        let (token, peer) = (bearer_token_of_request(request)?, peer_of_request(request));
        let caller = auth::authenticate_token(&self.shared, peer, token, ApiKeyScope::Configure);
        caller.await.map_err(|e| error_to_client_grpc_status(&e))
    }

    pub(super) async fn authenticate_supervisor_or_bot<T>(
        &self,
        request: &Request<T>,
    ) -> Result<Principal, Status> {
        let (principal, credentials) = self.authenticate_caller(request).await?;
        let is_allowed = principal.role == UserRole::Supervisor || credentials.api_key.is_some();
        is_allowed.then_some(principal).ok_or_else(not_a_supervisor_status)
    }

    /// The supervisor's site, and the supervisor as the audit log names them.
    pub(super) async fn authenticate_audit_author<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(SiteId, AuditAuthor), Status> {
        let principal = self.authenticate_supervisor(request).await?;
        let author = audit::audit_author(&self.shared, &principal, peer_of_request(request));
        Ok((principal.site, author.ok_or_else(not_a_supervisor_status)?))
    }

    pub(super) async fn authenticate_supervisor<T>(
        &self,
        request: &Request<T>,
    ) -> Result<Principal, Status> {
        Ok(self.authenticate_supervisor_returning_credentials(request).await?.0)
    }

    pub(super) async fn authenticate_supervisor_returning_credentials<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Principal, ConnectionCredentials), Status> {
        let caller = self.authenticate_caller(request).await?;
        match caller.0.role {
            UserRole::Supervisor => Ok(caller),
            _ => Err(not_a_supervisor_status()),
        }
    }
}

fn not_a_supervisor_status() -> Status {
    Status::permission_denied("only a supervisor may do this")
}
