//! Tokens for visitors and agents, over gRPC.

use super::connection::ConnectError;
use super::gateway_address::{GatewayAddress, GatewayAddressError};
use frontdesk_schema::grpc_retry::grpc_retry_delay;
use frontdesk_schema::v1::auth_service_client::AuthServiceClient;
use frontdesk_schema::v1::{IssueVisitorTokenRequest, SignInRequest, Token};
use std::time::Duration;
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

/// The longest one call may take; hashing passwords takes its time.
const CALL_DEADLINE: Duration = Duration::from_secs(15);
/// Tries of one call while the server is away or busy.
const MAX_CALL_ATTEMPTS: u32 = 6;
/// The pause after the first try; doubled after each.
const FIRST_RETRY_PAUSE: Duration = Duration::from_millis(100);
/// A call fails when the server asks for a longer pause, so that the caller can tell the person.
const MAX_REQUESTED_PAUSE: Duration = Duration::from_secs(10);

/// Why there is no token.
#[derive(Debug, thiserror::Error)]
pub enum TokenError {
    /// The target is no address.
    #[error(transparent)]
    Address(#[from] GatewayAddressError),
    /// The server refuses, or was away for too long.
    #[error("cannot sign in: {} ({:?})", .0.message(), .0.code())]
    Refused(#[from] Status),
}

/// Gets tokens. Clones share one connection.
#[derive(Debug, Clone)]
pub struct TokenClient {
    client: AuthServiceClient<Channel>,
}

impl TokenClient {
    /// Connects when it is first used, inside a runtime.
    pub fn new(address: &GatewayAddress) -> Result<Self, TokenError> {
        let channel = address.create_lazy_grpc_channel()?;
        Ok(Self { client: AuthServiceClient::new(channel) })
    }

    /// Connects at once: a server that cannot be reached is an error here.
    pub async fn connect(address: &GatewayAddress) -> Result<Self, ConnectError> {
        Ok(Self { client: AuthServiceClient::new(address.connect_grpc_channel().await?) })
    }

    /// For a new anonymous visitor of the site with this public key.
    pub async fn issue_visitor_token(&self, site_key: &str) -> Result<Token, TokenError> {
        let message =
            IssueVisitorTokenRequest { site_key: site_key.to_owned(), ..Default::default() };
        self.call_with_retries(|mut client| {
            let request = build_request_with_timeout(message.clone());
            async move { client.issue_visitor_token(request).await }
        })
        .await
    }

    /// For an agent or supervisor.
    pub async fn sign_in(
        &self,
        site: &str,
        email: &str,
        password: &str,
    ) -> Result<Token, TokenError> {
        let message = SignInRequest {
            site: site.to_owned(),
            email: email.to_owned(),
            password: password.to_owned(),
            ..SignInRequest::default()
        };
        self.call_with_retries(|mut client| {
            let request = build_request_with_timeout(message.clone());
            async move { client.sign_in(request).await }
        })
        .await
    }

    async fn call_with_retries<CallFuture>(
        &self,
        call: impl Fn(AuthServiceClient<Channel>) -> CallFuture,
    ) -> Result<Token, TokenError>
    where
        CallFuture: Future<Output = Result<Response<Token>, Status>>,
    {
        let mut pause = FIRST_RETRY_PAUSE;
        let mut attempts = 0;
        loop {
            attempts += 1;
            match call(self.client.clone()).await {
                Ok(token) => return Ok(token.into_inner()),
                Err(status)
                    if attempts < MAX_CALL_ATTEMPTS && is_temporary_failure(status.code()) =>
                {
                    let requested = grpc_retry_delay(&status).unwrap_or_default();
                    if requested > MAX_REQUESTED_PAUSE {
                        return Err(status.into());
                    }
                    let jitter = pause.mul_f64(0.5 + rand::random::<f64>());
                    tokio::time::sleep(requested + jitter).await;
                    pause *= 2;
                }
                Err(status) => return Err(status.into()),
            }
        }
    }
}

/// A call that ends after 15 s.
pub fn build_request_with_timeout<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(CALL_DEADLINE);
    request
}

fn is_temporary_failure(code: Code) -> bool {
    matches!(code, Code::Unavailable | Code::ResourceExhausted | Code::DeadlineExceeded)
}
