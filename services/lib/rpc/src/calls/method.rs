//! Names a gRPC method, and says how its messages travel.

use crate::wire::decoding_error;
use bytes::{Bytes, BytesMut};
use frontdesk_proto::internal::RoleCall;
use frontdesk_proto::{ApiError, RoleRequest};
use futures::future::BoxFuture;
use prost::encoding;
use tonic::codegen::http::uri::PathAndQuery;

/// Answers one call, given its method name and encoded request.
pub(super) type AnswerCallFn =
    dyn Fn(String, Bytes) -> BoxFuture<'static, Result<Bytes, ApiError>> + Send + Sync;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct RpcMethod {
    /// Example: `frontdesk.internal.v1.Desk`.
    pub service: &'static str,
    pub name: &'static str,
    pub encoding: CallEncoding,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum CallEncoding {
    Json,
    Protobuf { path: &'static str, batch_field: Option<u32> },
}

impl RpcMethod {
    pub const fn json(service: &'static str, name: &'static str) -> Self {
        Self { service, name, encoding: CallEncoding::Json }
    }

    pub const fn of_request<R: RoleRequest>() -> Self {
        let encoding = CallEncoding::Protobuf { path: R::PATH, batch_field: R::BATCH_FIELD };
        Self { service: R::SERVICE, name: R::NAME, encoding }
    }

    pub(super) fn uri_path(self) -> Result<PathAndQuery, ApiError> {
        if let CallEncoding::Protobuf { path, .. } = self.encoding {
            return Ok(PathAndQuery::from_static(path));
        }
        let path = PathAndQuery::try_from(format!("/{}/{}", self.service, self.name));
        path.map_err(|e| ApiError::Internal(format!("{self:?}: {e}")))
    }

    /// A typed batch names the method by a case of a `oneof`. `None` if it has no such case.
    pub(super) fn to_batched_call(self, request: &Bytes) -> Option<RoleCall> {
        let mut call = RoleCall::default();
        match self.encoding {
            CallEncoding::Json => {
                call.name = self.name.into();
                call.request = request.clone();
            }
            CallEncoding::Protobuf { batch_field, .. } => {
                let field = batch_field?;
                let mut case =
                    BytesMut::with_capacity(encoding::bytes::encoded_len(field, request));
                encoding::bytes::encode(field, request, &mut case);
                call.request = case.freeze();
            }
        }
        Some(call)
    }

    /// Takes the response out of the `oneof` of a typed batch.
    pub(crate) fn unwrap_batched_answer(self, mut answer: Bytes) -> Result<Bytes, ApiError> {
        if self.encoding != CallEncoding::Json {
            encoding::decode_key(&mut answer).map_err(decoding_error)?;
            prost::decode_length_delimiter(&mut answer).map_err(decoding_error)?;
        }
        Ok(answer)
    }
}
