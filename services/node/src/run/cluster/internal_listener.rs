//! The listener for other processes of the cluster.

use super::error::ClusterRoleError;
use axum::extract::Request;
use frontdesk_rpc::calls::ProcessChannel;
use frontdesk_rpc::tls::{ServerStream, TlsIdentity};
use frontdesk_runtime::{Supervisor, tasks};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Service as _;
use tonic::service::Routes;
use tonic::transport::Server;

/// Interval of pings on an idle connection, and the limit for their answer.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(5);
/// Flow-control window of a stream and of a connection, large enough for thousands of commands.
const FLOW_CONTROL_WINDOW_BYTES: u32 = 4 * 1024 * 1024;
/// Concurrent TLS handshakes. Each node has a few connections to every other node.
const MAX_HANDSHAKES: usize = 256;
/// Pause after a failed accept, because the process may be out of file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

type AcceptedStreamSender = mpsc::Sender<io::Result<ServerStream>>;

/// A bound listener that does not serve yet.
pub(super) struct InternalListener {
    listener: TcpListener,
    address: SocketAddr,
}

impl InternalListener {
    pub(super) async fn bind_internal_listener(
        address: SocketAddr,
    ) -> Result<Self, ClusterRoleError> {
        let listen_error = |source| ClusterRoleError::Listen { address, source };
        let listener = TcpListener::bind(address).await.map_err(listen_error)?;
        let address = listener.local_addr().map_err(listen_error)?;
        Ok(Self { listener, address })
    }

    /// The address it listens on. Contains the actual port, even if port 0 was configured.
    pub(super) fn listen_address(&self) -> SocketAddr {
        self.address
    }

    /// Serves in a task. At the stop, the task finishes current calls and ends.
    pub(super) fn serve_grpc_routes(
        self,
        routes: Routes,
        tls: Option<TlsIdentity>,
        tasks: &Supervisor,
    ) {
        let stop = tasks.stop_token();
        let (stream_sender, incoming) = mpsc::channel(MAX_HANDSHAKES);
        let server = Server::builder()
            .http2_keepalive_interval(Some(KEEP_ALIVE_INTERVAL))
            .http2_keepalive_timeout(Some(KEEP_ALIVE_INTERVAL))
            .initial_stream_window_size(FLOW_CONTROL_WINDOW_BYTES)
            .initial_connection_window_size(FLOW_CONTROL_WINDOW_BYTES)
            .add_routes(routes);
        tasks.spawn_vital("cluster.listener", async move {
            let shutdown = stop.clone().cancelled_owned();
            let serving =
                server.serve_with_incoming_shutdown(ReceiverStream::new(incoming), shutdown);
            let accepting =
                stop.run_until_cancelled(accept_connections(self.listener, tls, stream_sender));
            let (served, _) = tokio::join!(serving, accepting);
            if let Err(error) = served {
                tracing::error!(
                    event = "cluster.listener_failed",
                    %error,
                    "internal listener failed, other processes cannot reach this one"
                );
            }
        });
    }
}

/// Hands the calls that `routes` does not know to the channel within this process, which is always
/// ready for them.
pub(super) fn forward_other_calls(routes: Routes, mut own_roles: ProcessChannel) -> Routes {
    let forward = move |request: Request| async move {
        own_roles.call(request.map(Body::new)).await.unwrap_or_else(Status::into_http)
    };
    routes.into_axum_router().fallback(forward).into()
}

/// Accepts connections until the task is aborted.
async fn accept_connections(
    listener: TcpListener,
    tls: Option<TlsIdentity>,
    stream_sender: AcceptedStreamSender,
) {
    let handshakes = Arc::new(Semaphore::new(MAX_HANDSHAKES));
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                // Connections beyond the limit are closed. The other side connects again.
                let Ok(permit) = handshakes.clone().try_acquire_owned() else { continue };
                let tls = tls.clone();
                let stream_sender = stream_sender.clone();
                // The task ends with the handshake, which has a deadline.
                tasks::spawn("cluster.handshake", async move {
                    complete_handshake(stream, tls, stream_sender).await;
                    drop(permit);
                });
            }
            Err(error) => {
                tracing::warn!(
                    event = "cluster.accept_failed",
                    %error,
                    "failed to accept internal connection, retrying"
                );
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            }
        }
    }
}

async fn complete_handshake(
    stream: TcpStream,
    tls: Option<TlsIdentity>,
    stream_sender: AcceptedStreamSender,
) {
    // Without this an answer would wait for the other side's next acknowledgement.
    let _ = stream.set_nodelay(true);
    let handshake = match tls {
        Some(tls) => tls.handshake_as_server(stream).await,
        None => Ok(ServerStream::Plain(stream)),
    };
    match handshake {
        // Fails only after the listener has ended.
        Ok(stream) => drop(stream_sender.send(Ok(stream)).await),
        Err(error) => tracing::warn!(
            event = "cluster.handshake_failed",
            %error,
            "TLS handshake failed, closing the internal connection"
        ),
    }
}
