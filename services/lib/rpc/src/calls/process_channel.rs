//! The way to one process of a cluster, which may be this process itself.
//!
//! A node that runs all roles owns a part of the shards, so it is the target of many of its own
//! calls. Over the network, each of them would pay for TLS, HTTP/2, system calls and the wake-ups of
//! several tasks. But a call that went straight to the role would skip what the role's gRPC service
//! does first, such as the check of a command's epoch.
//!
//! So the channel to the process's own address hands each request to the same services that the
//! internal listener serves, within the caller's task. For example, a gateway sends a command to the
//! owner that the placement names. If that is this node, and the shard has just moved away, the
//! service answers "owned by another node", and the gateway sends the command again. Callers cannot
//! tell the two ways apart, so deadlines, traces and retries exist only once.
//!
//! A call waits while the process is still starting its roles, as it would wait for a listener.
//! After the roles have stopped, it fails as unavailable.

use super::metering::{CallPath, apart_from_caller};
use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};
use tokio::sync::watch;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::service::Routes;
use tonic::transport::Channel;
use tower::Service;

/// `None` until the roles have started. The reference is weak, because the roles hold channels.
pub(crate) type OwnRoutes = Option<Weak<Routes>>;

/// The process answers its own calls as long as this exists.
#[must_use]
pub struct OwnServices {
    _routes: Arc<Routes>,
}

impl OwnServices {
    pub(crate) fn publish(routes: Routes, own_routes: &watch::Sender<OwnRoutes>) -> Self {
        let routes = Arc::new(routes.prepare());
        own_routes.send_replace(Some(Arc::downgrade(&routes)));
        Self { _routes: routes }
    }
}

/// Carries the requests of any gRPC client.
#[derive(Clone)]
pub struct ProcessChannel(ProcessWay);

#[derive(Clone)]
enum ProcessWay {
    Network(Channel),
    OwnProcess(watch::Receiver<OwnRoutes>),
}

impl ProcessChannel {
    pub(crate) fn within_process(own_routes: watch::Receiver<OwnRoutes>) -> Self {
        Self(ProcessWay::OwnProcess(own_routes))
    }

    pub fn path(&self) -> CallPath {
        match self.0 {
            ProcessWay::Network(_) => CallPath::Network,
            ProcessWay::OwnProcess(_) => CallPath::InProcess,
        }
    }
}

impl From<Channel> for ProcessChannel {
    fn from(channel: Channel) -> Self {
        Self(ProcessWay::Network(channel))
    }
}

impl Service<Request<Body>> for ProcessChannel {
    type Response = Response<Body>;
    type Error = Status;
    type Future = BoxFuture<'static, Result<Response<Body>, Status>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Status>> {
        match &mut self.0 {
            ProcessWay::Network(channel) => channel.poll_ready(context).map_err(to_status),
            ProcessWay::OwnProcess(_) => Poll::Ready(Ok(())),
        }
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match &mut self.0 {
            ProcessWay::Network(channel) => channel.call(request).map_err(to_status).boxed(),
            ProcessWay::OwnProcess(routes) => {
                apart_from_caller(answer_own_request(routes.clone(), request)).boxed()
            }
        }
    }
}

fn to_status(error: tonic::transport::Error) -> Status {
    Status::from_error(Box::new(error))
}

async fn answer_own_request(
    mut own_routes: watch::Receiver<OwnRoutes>,
    request: Request<Body>,
) -> Result<Response<Body>, Status> {
    let routes = own_routes.wait_for(Option::is_some).await.ok().and_then(|weak| weak.clone());
    let routes = routes.and_then(|weak| weak.upgrade());
    let routes = routes.ok_or_else(|| Status::unavailable("this process is shutting down"))?;

    // A panic must end only this call, because the caller's task may be a vital one.
    let answering = Arc::unwrap_or_clone(routes).call(request);
    match AssertUnwindSafe(answering).catch_unwind().await {
        Ok(Ok(response)) => Ok(response),
        Err(_) => Err(Status::internal("the called role has panicked")),
    }
}
