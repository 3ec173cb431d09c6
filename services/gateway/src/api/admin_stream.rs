//! Admits and ends the streams of `AdminService`. A stream counts as a connection, and sends
//! nothing after its token has expired or was revoked.

use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::auth::account_accepts_token;
use crate::identity::tokens::{ClientTokenError, VerifiedToken};
use crate::live::connection::token_expiry_instant;
use frontdesk_core::limits::Resource;
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::tasks;
use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout_at};
use tonic::Status;

/// How often a stream checks its key and its account.
const REVOCATION_CHECK_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) type AdminStream<T> = BoxStream<'static, Result<T, Status>>;

/// The right to one stream. Dropping it frees the stream's place among the connections.
pub(crate) struct AdminStreamPermit {
    shared: Arc<ApiState>,
    token: VerifiedToken,
    _connection: [LimitPermit; 2],
}

impl AdminStreamPermit {
    pub(crate) fn admit_stream(
        shared: &Arc<ApiState>,
        token: &str,
        peer: PeerAddress,
    ) -> Result<Self, ApiError> {
        let token = shared.token_issuer.verify(token, shared.now());
        let token = token.map_err(|e| ApiError::Unauthenticated(e.to_string()))?;
        let requester = peer.signed_in_requester(&token.principal);
        let _connection = [
            shared.limiter.hold(Resource::SignedInConnections, &requester, 1)?,
            shared.limiter.hold(Resource::Connections, &requester, 1)?,
        ];
        Ok(Self { shared: shared.clone(), token, _connection })
    }

    /// Passes messages on while the token is valid. Then it drops the receiver, which ends the task
    /// that produces them.
    pub(crate) fn forward_until_token_ends<T: Send + 'static>(
        self,
        messages: mpsc::Receiver<Result<T, Status>>,
    ) -> AdminStream<T> {
        let expires_at = token_expiry_instant(self.token.expires_at, self.shared.now());
        let (mut end_sender, token_end) = oneshot::channel();
        // A task of its own frees the permit even if the client has stopped reading.
        tasks::spawn_tracked(&self.shared.tasks.clone(), "gateway.admin_stream", async move {
            let revocation = tokio::select! {
                revocation = timeout_at(expires_at, self.wait_for_revocation()) => revocation,
                () = end_sender.closed() => return,
                () = self.shared.stopping.cancelled() => return,
            };
            let reason = revocation.unwrap_or_else(|_| ClientTokenError::Expired.to_string());
            let _ = end_sender.send(ApiError::Unauthenticated(reason));
        });
        let forward_next = |state: Option<(mpsc::Receiver<_>, _)>| async move {
            let (mut messages, mut token_end) = state?;
            tokio::select! {
                biased;
                end = &mut token_end => Some((Err(end_to_status(end)), None)),
                message = messages.recv() => Some((message?, Some((messages, token_end)))),
            }
        };
        stream::unfold(Some((messages, token_end)), forward_next).boxed()
    }

    /// Returns the reason.
    async fn wait_for_revocation(&self) -> String {
        loop {
            sleep(REVOCATION_CHECK_INTERVAL).await;
            if !self.shared.token_issuer.accepts_key(&self.token.kid) {
                return ClientTokenError::UnknownKey.to_string();
            }
            if self.is_account_signed_out().await {
                return "the account has been signed out".to_owned();
            }
        }
    }

    /// While `desk` does not answer, streams continue as chat connections do.
    async fn is_account_signed_out(&self) -> bool {
        let VerifiedToken { principal, generation, .. } = &self.token;
        let Some(agent) = principal.agent_id() else { return false };
        let call = self.shared.deps.desk.find_agent_account(&principal.site, agent);
        with_deadline(CALL_DEADLINE, "desk", call).await.is_ok_and(|account| {
            !account.is_some_and(|account| account_accepts_token(&account, principal, *generation))
        })
    }
}

fn end_to_status(end: Result<ApiError, oneshot::error::RecvError>) -> Status {
    end.map_or_else(
        |_| Status::unavailable("the gateway is stopping"),
        |error| error_to_client_grpc_status(&error),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::admin::GrpcAdminService;
    use crate::testing::{GatewayFixture, test_principal, test_supervisor_id};
    use frontdesk_core::principal::UserRole;
    use frontdesk_core::time::Millis;
    use frontdesk_proto::v1::{self, admin_service_server::AdminService as _};
    use tokio::time::timeout;
    use tonic::{Code, Request};
    use uuid::Uuid;

    async fn follow_new_conversation(
        fixture: &GatewayFixture,
        token: &str,
    ) -> Result<AdminStream<v1::EventPush>, Code> {
        let visitor = test_principal(UserRole::Visitor, Uuid::now_v7());
        let conversation_id = fixture.sessions.start_conversation(&visitor).to_string();
        let cursor = Some(v1::Cursor { conversation_id, seq: 0, event_at: None });
        let mut request = Request::new(v1::FollowConversationRequest { cursor });
        request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().unwrap());
        let service = GrpcAdminService::new(fixture.gateway.shared.clone());
        let response = service.follow_conversation(request).await;
        response.map(tonic::Response::into_inner).map_err(|status| status.code())
    }

    #[tokio::test(start_paused = true)]
    async fn stream_ends_when_its_token_expires() {
        let fixture = GatewayFixture::start().await;
        let (id, lifetime) = (test_supervisor_id().as_uuid(), Millis::from_secs(60));
        let token = fixture.token_with_lifetime(UserRole::Supervisor, id, lifetime);
        let stream = follow_new_conversation(&fixture, &token).await.unwrap();
        let codes = stream.map(|message| message.err().map(|status| status.code()));
        let codes = timeout(Duration::from_secs(61), codes.collect::<Vec<_>>()).await.unwrap();
        assert_eq!(codes, [None, None, Some(Code::Unauthenticated)]);
    }

    #[tokio::test(start_paused = true)]
    async fn stream_ends_when_its_account_is_signed_out() {
        let fixture = GatewayFixture::start().await;
        let (shared, token) = (&fixture.gateway.shared, fixture.supervisor_token());
        let permit = AdminStreamPermit::admit_stream(shared, &token, PeerAddress::default());
        let (pages, receiver) = mpsc::channel::<Result<(), Status>>(1);
        let mut stream = permit.unwrap().forward_until_token_ends(receiver);
        assert!(timeout(3 * REVOCATION_CHECK_INTERVAL, stream.next()).await.is_err());
        fixture.desk.change_accounts(|account| account.token_generation = 1);
        let last = timeout(2 * REVOCATION_CHECK_INTERVAL, stream.next()).await.unwrap();
        assert_eq!(last.unwrap().unwrap_err().code(), Code::Unauthenticated);
        assert!(pages.is_closed());
    }

    #[tokio::test(start_paused = true)]
    async fn unread_stream_frees_its_place_when_its_token_expires() {
        let fixture = GatewayFixture::start_with_limit("person_connections", 1).await;
        let (id, lifetime) = (test_supervisor_id().as_uuid(), Millis::from_secs(60));
        let token = fixture.token_with_lifetime(UserRole::Supervisor, id, lifetime);
        let _unread = follow_new_conversation(&fixture, &token).await.unwrap();
        sleep(Duration::from_secs(61)).await;
        assert!(follow_new_conversation(&fixture, &fixture.supervisor_token()).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn streams_count_as_connections() {
        for limit in ["person_connections", "network_connections"] {
            let fixture = GatewayFixture::start_with_limit(limit, 1).await;
            let token = fixture.supervisor_token();
            let first = follow_new_conversation(&fixture, &token).await.unwrap();
            let second = follow_new_conversation(&fixture, &token).await;
            assert_eq!(second.err(), Some(Code::ResourceExhausted), "{limit}");
            drop(first);
            sleep(Duration::from_millis(1)).await;
            assert!(follow_new_conversation(&fixture, &token).await.is_ok(), "{limit}");
        }
    }
}
