//! Gets a token for a session, before its first connection and when its token has become stale.

use crate::codec::Transport;
use crate::gateway_address::GatewayAddress;
use crate::login::Login;
use crate::token_client::{TokenClient, TokenError};
use frontdesk_schema::v1::Token;

/// Signs in over gRPC only if the session uses it, because many proxies do not pass it.
pub(super) async fn fetch_token(
    address: &GatewayAddress,
    transport: Transport,
    login: &Login,
    previous_token: &str,
) -> Result<Token, TokenError> {
    let tokens = match transport {
        Transport::Grpc => TokenClient::new(address)?,
        Transport::WebSocketJson | Transport::WebSocketProtobuf => TokenClient::over_http(address),
    };
    login.fetch_token(&tokens, previous_token).await
}
