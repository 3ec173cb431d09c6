//! The admin service, called by a supervisor who has signed in.

use super::connection::ConnectError;
use super::gateway_address::GatewayAddress;
use frontdesk_schema::v1::admin_service_client::AdminServiceClient;
use tonic::metadata::{Ascii, MetadataValue};
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Request, Status};

/// Calls the admin service. Clones share one connection.
pub type AdminClient = AdminServiceClient<InterceptedService<Channel, BearerTokenInterceptor>>;

/// Adds a token to every call.
#[derive(Debug, Clone)]
pub struct BearerTokenInterceptor(MetadataValue<Ascii>);

impl Interceptor for BearerTokenInterceptor {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        request.metadata_mut().insert("authorization", self.0.clone());
        Ok(request)
    }
}

/// Connects, and calls with this token.
pub async fn connect_admin_client(
    address: &GatewayAddress,
    token: &str,
) -> Result<AdminClient, ConnectError> {
    let bearer = format!("Bearer {token}").parse();
    let bearer = bearer.map_err(|_| ConnectError::Refused("not a token".to_owned()))?;
    let channel = address.connect_grpc_channel().await?;
    Ok(AdminServiceClient::with_interceptor(channel, BearerTokenInterceptor(bearer)))
}
