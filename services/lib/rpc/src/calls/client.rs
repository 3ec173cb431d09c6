//! Sends a call to another process.

use super::answer_parts::AnswerAssembler;
use super::trace::{CallTraceLabels, send_traced_call};
use bytes::Bytes;
use frontdesk_proto::ApiError;
use frontdesk_proto::convert::error_from_rpc_status;
use frontdesk_proto::raw_codec::RawCodec;
use std::time::Duration;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Response, Status, Streaming};

/// The name of a gRPC method.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct RpcMethod {
    /// Example: `frontdesk.internal.v1.Desk`.
    pub(crate) service: &'static str,
    pub(crate) name: &'static str,
}

impl RpcMethod {
    pub(super) fn uri_path(self) -> Result<PathAndQuery, ApiError> {
        let path = PathAndQuery::try_from(format!("/{}/{}", self.service, self.name));
        path.map_err(|e| ApiError::Internal(format!("{self:?}: {e}")))
    }
}

/// Sends a call over one channel, without repeating it.
pub(crate) async fn call_once(
    channel: Channel,
    method: RpcMethod,
    request: Bytes,
    deadline: Duration,
) -> Result<Bytes, ApiError> {
    let path = method.uri_path()?;
    let name = CallTraceLabels { span_name: "role.call", role: method.service, call: method.name };
    let send = |request| async move {
        let mut client = Grpc::new(channel);
        client.ready().await.map_err(|e| Status::unavailable(e.to_string()))?;
        let parts = client.server_streaming(request, path, RawCodec::default()).await?;
        receive_answer(parts.into_inner()).await.map(Response::new)
    };
    send_traced_call(name, request, deadline, send)
        .await
        .map_err(|status| error_from_rpc_status(&status))
}

/// Reads the stream to its end, because dropping it earlier would reset it.
async fn receive_answer(mut parts: Streaming<Bytes>) -> Result<Bytes, Status> {
    let (mut assembler, mut answer) = (AnswerAssembler::default(), None);
    while let Some(part) = parts.message().await? {
        answer = assembler.add_part(part);
    }
    answer.ok_or_else(|| Status::unavailable("the other process sent an incomplete answer"))
}
