//! The methods that the gateway answers itself: those that need its keys, its settings or its
//! counters, the streams, and those about live chats, which must work while no desk answers. All
//! other methods go to the desk.

mod action_approval;
mod auth;
mod calls;
mod conversation_changes;
mod conversation_links;
mod conversations;
mod help;
mod identity_secrets;
mod passwords;
mod reply_readers;
mod routing;
mod rule_counts;
mod scheduled_replies;
mod setup;
mod visitor_export;
pub(super) mod widget;

use super::calls::{Call, PublicCall};
use super::streams::AnswerStream;
use crate::admission::call_rejection::CallRejection;
use frontdesk_desk_rpc::api_methods::{ApiMethod, SchemaError};
use frontdesk_desk_rpc::desk_api::{ApiHandlers, decode_api_request};
use frontdesk_proto::method::StreamRequest;
use frontdesk_proto::v1::Callers;
use frontdesk_rpc::ApiError;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::collections::HashMap;

type StreamHandler =
    dyn Fn(Call, Vec<u8>) -> BoxFuture<'static, Result<AnswerStream, ApiError>> + Send + Sync;

#[derive(Default)]
pub(super) struct Handlers {
    pub(super) public: ApiHandlers<PublicCall, CallRejection>,
    pub(super) signed_in: ApiHandlers<Call, CallRejection>,
    /// By gRPC path.
    pub(super) streams: HashMap<&'static str, Box<StreamHandler>>,
}

impl Handlers {
    /// Fails if a handler does not fit its method's rules, or if the desk would get a method that
    /// it cannot answer.
    pub(super) fn for_methods(methods: &[ApiMethod]) -> Result<Self, SchemaError> {
        let mut handlers = Self::default();
        action_approval::add_handlers(&mut handlers);
        auth::add_handlers(&mut handlers);
        calls::add_handlers(&mut handlers);
        conversation_changes::add_handlers(&mut handlers);
        conversation_links::add_handlers(&mut handlers);
        conversations::add_handlers(&mut handlers);
        help::add_handlers(&mut handlers);
        identity_secrets::add_handlers(&mut handlers);
        passwords::add_handlers(&mut handlers);
        reply_readers::add_handlers(&mut handlers);
        routing::add_handlers(&mut handlers);
        rule_counts::add_handlers(&mut handlers);
        scheduled_replies::add_handlers(&mut handlers);
        setup::add_handlers(&mut handlers);
        visitor_export::add_handlers(&mut handlers);
        widget::add_handlers(&mut handlers);

        for ApiMethod { descriptor, grpc_path: path, rules, .. } in methods {
            if handlers.public.find_handler(path).is_some() != (rules.callers() == Callers::Anybody)
            {
                let problem = "needs both or neither of CALLERS_ANYBODY and a public handler";
                return Err(SchemaError(format!("{path} {problem}")));
            }
            if descriptor.is_server_streaming() && !handlers.streams.contains_key(path.as_str()) {
                return Err(SchemaError(format!(
                    "{path} is a stream, so the gateway must answer it"
                )));
            }
        }
        Ok(handlers)
    }

    fn add_stream<R, F>(&mut self, handler: fn(Call, R) -> F)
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
