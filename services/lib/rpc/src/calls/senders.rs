//! The traits of the clients that send RPCs. They let a role's trait get its remote implementation
//! without knowing the client.

use super::{CallRoute, RpcMethod};
use crate::wire::{Wire, decoding_error};
use bytes::Bytes;
use frontdesk_proto::{ApiError, RoleRequest};
use futures::future::BoxFuture;
use prost::Message as _;
use serde::de::DeserializeOwned;

/// The path of a call is a deeply nested future. The box hides it from the function of each RPC,
/// where the compiler would otherwise prove once more that all of it is `Send`.
pub type EncodedAnswerFuture<'a> = BoxFuture<'a, Result<Bytes, ApiError>>;

pub trait CallSender {
    /// Sends a request to the processes that its route selects.
    fn send_encoded_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> EncodedAnswerFuture<'_>;
}

pub async fn send_protobuf_call<R: RoleRequest, O, A: Wire<R::Response, O>>(
    sender: &impl CallSender,
    route: CallRoute,
    request: R,
) -> Result<A, ApiError> {
    let request = request.encode_to_vec().into();
    let response = sender.send_encoded_call(route, RpcMethod::of_request::<R>(), request).await?;
    A::from_wire(R::Response::decode(response).map_err(decoding_error)?).map_err(decoding_error)
}

/// Gives a client all traits whose `role_calls!` names `Destination`.
pub trait JsonCallSender<Destination>: Send + Sync + 'static {
    fn send_json_call<T: DeserializeOwned + Clone + Send + Sync + 'static>(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> impl Future<Output = Result<T, ApiError>> + Send;
}

/// `ClusterClient` sends these RPCs.
pub enum ToCluster {}

/// `ProcessClient` sends these RPCs.
pub enum ToProcess {}
