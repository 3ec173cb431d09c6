//! The simulated network below the real protocols. HTTP/2 runs over its streams.

use axum::Router;
use axum::body::Body;
use axum::http::Request;
use axum::http::Uri;
use frontdesk_client::GrpcConnector;
use frontdesk_rpc::ChannelPool;
use hyper::body::Incoming;
use hyper::server::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;
use tonic::codegen::Service as _;
use tonic::transport::{Channel, Endpoint};
use tower::service_fn;
use turmoil::net::{TcpListener, TcpStream};

/// Port for other processes.
pub(crate) const INTERNAL_PORT: u16 = 7_100;
/// Port for clients.
pub(crate) const PUBLIC_PORT: u16 = 8_080;
/// The same interval as the real listeners use.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(5);

async fn connect_to_host(uri: Uri) -> io::Result<TokioIo<TcpStream>> {
    let host = uri.host().unwrap_or_default().to_owned();
    let port = uri.port_u16().unwrap_or(PUBLIC_PORT);
    TcpStream::connect((host, port)).await.map(TokioIo::new)
}

fn connect_channel(endpoint: Endpoint) -> Channel {
    endpoint.connect_with_connector_lazy(service_fn(connect_to_host))
}

pub(crate) fn internal_channels() -> Arc<ChannelPool> {
    Arc::new(ChannelPool::with_connector(Box::new(connect_channel)))
}

pub(crate) fn client_dial() -> GrpcConnector {
    GrpcConnector::new(connect_channel)
}

/// Serves these routes at a port of this host until the host stops.
pub(crate) async fn serve_routes(port: u16, router: Router) -> io::Result<()> {
    let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        let router = router.clone();
        let service = hyper::service::service_fn(move |request: Request<Incoming>| {
            router.clone().call(request.map(Body::new))
        });
        let mut builder = http2::Builder::new(TokioExecutor::new());
        builder.timer(TokioTimer::new());
        builder.keep_alive_interval(KEEP_ALIVE_INTERVAL).keep_alive_timeout(KEEP_ALIVE_INTERVAL);
        let connection = builder.serve_connection(TokioIo::new(stream), service);
        // Ends with the connection or the host. Broken connections are expected.
        tokio::spawn(async move { drop(connection.await) });
    }
}
