//! A client for the calls that every process answers.

use crate::calls::{
    CallRoute, CallSender, EncodedAnswerFuture, JsonCallSender, ProcessChannel, RpcMethod,
    ToProcess, call_once, decode_json,
};
use bytes::Bytes;
use frontdesk_proto::ApiError;
use serde::de::DeserializeOwned;

/// Calls one process, without repeating failed calls.
pub struct ProcessClient(ProcessChannel);

impl ProcessClient {
    pub fn new(channel: impl Into<ProcessChannel>) -> Self {
        Self(channel.into())
    }
}

impl JsonCallSender<ToProcess> for ProcessClient {
    async fn send_json_call<T: DeserializeOwned>(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<T, ApiError> {
        decode_json(&self.send_encoded_call(route, method, request).await?)
    }
}

impl CallSender for ProcessClient {
    fn send_encoded_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> EncodedAnswerFuture<'_> {
        Box::pin(call_once(self.0.clone(), method, request, route.deadline))
    }
}
