//! The table in which each feature registers the methods that the gateway answers itself.

use crate::admission::call_rejection::CallRejection;
use crate::api::calls::{Call, PublicCall};
use crate::api::streams::AnswerStream;
use frontdesk_desk_rpc::desk_api::{ApiHandlers, decode_api_request};
use frontdesk_proto::method::StreamRequest;
use frontdesk_rpc::ApiError;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::collections::HashMap;

type StreamHandler =
    dyn Fn(Call, Vec<u8>) -> BoxFuture<'static, Result<AnswerStream, ApiError>> + Send + Sync;

#[derive(Default)]
pub(in crate::api) struct GatewayHandlers {
    pub(in crate::api) public: ApiHandlers<PublicCall, CallRejection>,
    pub(in crate::api) signed_in: ApiHandlers<Call, CallRejection>,
    /// By gRPC path.
    pub(in crate::api) streams: HashMap<&'static str, Box<StreamHandler>>,
}

impl GatewayHandlers {
    pub(super) fn add_stream<R, F>(&mut self, handler: fn(Call, R) -> F)
    where
        R: StreamRequest,
        F: Future<Output = Result<AnswerStream<R::Answer>, ApiError>> + Send + 'static,
    {
        let answer = move |call, request: Vec<u8>| {
            async move { Ok(handler(call, decode_api_request(&request)?).await?.encode_messages()) }
                .boxed()
        };
        self.streams.insert(R::PATH, Box::new(answer));
    }
}
