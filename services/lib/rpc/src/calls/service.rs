//! Receives calls from other processes: one gRPC service for each role.

use super::answer_parts::{AnswerAssembler, split_into_parts};
use super::client::RpcMethod;
use super::shared_stream::{SHARED_STREAM_METHOD, answer_shared_stream};
use super::trace::{CallTraceLabels, answer_traced_call};
use super::{MAX_MESSAGE_BYTES, codec};
use bytes::Bytes;
use frontdesk_proto::ApiError;
use frontdesk_proto::convert::{error_from_rpc_status, error_to_rpc_status};
use frontdesk_proto::raw_codec::RawCodec;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::body::Body;
use tonic::codegen::{Body as HttpBody, StdError, http};
use tonic::server::Grpc;
use tonic::service::Routes;
use tonic::transport::Channel;
use tonic::{Request, Response, Status, Streaming};
use tower::{Service, service_fn};

/// The method that answers with a stream of updates, in services that have one.
const FOLLOW_METHOD: &str = "follow";

/// Answers one call, given its method name and encoded request.
pub(super) type AnswerCallFn =
    dyn Fn(String, Bytes) -> BoxFuture<'static, Result<Bytes, ApiError>> + Send + Sync;
/// Starts a stream of encoded updates, given the subscriber's request.
type OpenUpdateStreamFn = dyn Fn(Bytes) -> BoxStream<'static, Result<Bytes, Status>> + Send + Sync;

#[derive(Clone)]
pub(crate) struct RoleService {
    service_name: &'static str,
    answer_call: Arc<AnswerCallFn>,
    open_update_stream: Option<Arc<OpenUpdateStreamFn>>,
}

impl RoleService {
    pub(crate) fn new<F>(
        name: &'static str,
        answer: impl Fn(String, Bytes) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<Bytes, ApiError>> + Send + 'static,
    {
        let answer = Arc::new(move |call, request| Box::pin(answer(call, request)) as BoxFuture<_>);
        Self { service_name: name, answer_call: answer, open_update_stream: None }
    }

    /// Adds a stream of changes for subscribers.
    pub(crate) fn with_update_stream<T: Serialize + Send + 'static>(
        self,
        open_stream: impl Fn(Bytes) -> mpsc::Receiver<Result<T, ApiError>> + Send + Sync + 'static,
    ) -> Self {
        let encode = |update: Result<T, ApiError>| match update
            .and_then(|update| codec::encode_json(&update))
        {
            Ok(update) => stream_parts(update),
            Err(error) => tokio_stream::once(Err(error_to_rpc_status(&error))).boxed(),
        };
        let open_stream =
            move |request| ReceiverStream::new(open_stream(request)).flat_map(encode).boxed();
        Self { open_update_stream: Some(Arc::new(open_stream)), ..self }
    }

    pub(crate) fn add_to_routes(self, routes: Routes) -> Routes {
        let path = format!("/{}/{{*call}}", self.service_name);
        Routes::from(routes.into_axum_router().route_service(&path, self))
    }

    async fn serve_request<B>(self, request: http::Request<B>) -> http::Response<Body>
    where
        B: HttpBody + Send + 'static,
        B::Error: Into<StdError> + Send,
    {
        let call = request.uri().path().rsplit('/').next().unwrap_or_default().to_owned();
        let mut grpc = Grpc::new(RawCodec::default())
            .apply_max_message_size_config(Some(MAX_MESSAGE_BYTES), None);
        if let Some(open_stream) =
            self.open_update_stream.as_ref().filter(|_| call == FOLLOW_METHOD)
        {
            let streaming = service_fn(|request: Request<Bytes>| {
                std::future::ready(Ok::<_, Status>(Response::new(open_stream(
                    request.into_inner(),
                ))))
            });
            return grpc.server_streaming(streaming, request).await;
        }
        if call == SHARED_STREAM_METHOD {
            let streaming = service_fn(|calls: Request<Streaming<Bytes>>| {
                let answers = answer_shared_stream(self.answer_call.clone(), calls.into_inner());
                std::future::ready(Ok::<_, Status>(Response::new(answers)))
            });
            return grpc.streaming(streaming, request).await;
        }
        let answer = service_fn(|request: Request<Bytes>| {
            let (service, call) = (&self, call.clone());
            async move {
                let (metadata, _, request) = request.into_parts();
                let name = CallTraceLabels {
                    span_name: "role.call",
                    role: service.service_name,
                    call: &call,
                };
                let answered = (service.answer_call)(call.clone(), request);
                let answered = async { answered.await.map_err(|e| error_to_rpc_status(&e)) };
                let answered = answer_traced_call(&metadata, name, answered).await;
                answered.map(|response| response.map(stream_parts))
            }
        });
        grpc.server_streaming(answer, request).await
    }
}

fn stream_parts(answer: Bytes) -> BoxStream<'static, Result<Bytes, Status>> {
    futures::stream::iter(split_into_parts(answer).map(Ok)).boxed()
}

impl<B> Service<http::Request<B>> for RoleService
where
    B: HttpBody + Send + 'static,
    B::Error: Into<StdError> + Send,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        let service = self.clone();
        Box::pin(async move { Ok(service.serve_request(request).await) })
    }
}

/// Receives updates of a service until the stream ends or is silent for `silence_timeout`.
pub(crate) async fn receive_updates<T: DeserializeOwned>(
    channel: Channel,
    service: &'static str,
    request: &'static str,
    silence_timeout: Duration,
    mut handle_update: impl FnMut(T),
) -> Result<(), ApiError> {
    let silent = || ApiError::unavailable("the other process sent nothing in time");
    let path = RpcMethod { service, name: FOLLOW_METHOD }.uri_path()?;
    let mut client = tonic::client::Grpc::new(channel);
    let opened = async {
        client.ready().await.map_err(|e| Status::unavailable(e.to_string()))?;
        client.server_streaming(Request::new(Bytes::from(request)), path, RawCodec::default()).await
    };
    let opened = timeout(silence_timeout, opened).await.map_err(|_| silent())?;
    let mut stream: Streaming<Bytes> = opened.map_err(|s| error_from_rpc_status(&s))?.into_inner();
    let mut assembler = AnswerAssembler::default();
    loop {
        let message = timeout(silence_timeout, stream.message()).await.map_err(|_| silent())?;
        let Some(part) = message.map_err(|s| error_from_rpc_status(&s))? else { return Ok(()) };
        if let Some(update) = assembler.add_part(part) {
            handle_update(codec::decode_json(&update)?);
        }
    }
}
