//! Sends a download only as fast as the client takes it, and ends it when the client stops.
//!
//! hyper does not poll a body while the client's window or socket is full, so a body cannot time
//! out by itself. A task therefore feeds the body, and drops hyper's future when the client stalls.

use crate::admission::file_transfers::{DownloadPlace, PROGRESS_BYTES, PROGRESS_DEADLINE};
use axum::Router;
use axum::body::Body;
use axum::extract::State;
use axum::middleware::map_response_with_state;
use axum::response::Response;
use bytes::Bytes;
use frontdesk_runtime::Supervisor;
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;
use hyper::rt::Executor;
use hyper_util::rt::TokioExecutor;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::error::Elapsed;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;

/// Pieces of `PROGRESS_BYTES` that hyper may hold for one download.
const PIECES_IN_FLIGHT: u32 = 4;

tokio::task_local! {
    /// Drops the future that sends the current response: an HTTP/2 stream or an HTTP/1 connection.
    static ABORT_RESPONSE: CancellationToken;
}

/// Lets a stalled download within `serving` drop it.
pub(super) fn run_abortable<F: Future>(serving: F) -> impl Future<Output = Option<F::Output>> {
    let abort = CancellationToken::new();
    // Boxed, because the wrapping future would contain it twice.
    ABORT_RESPONSE.scope(abort.clone(), abort.run_until_cancelled_owned(Box::pin(serving)))
}

/// Lets each HTTP/2 stream be reset alone. Behind a proxy, the other streams of its connection
/// belong to other people.
#[derive(Clone, Copy)]
pub(super) struct AbortableStreamExecutor;

impl<F> Executor<F> for AbortableStreamExecutor
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    fn execute(&self, stream: F) {
        TokioExecutor::new().execute(run_abortable(stream));
    }
}

/// Paces each response that carries a `DownloadPlace`. Must be served within `run_abortable`.
pub(super) fn with_paced_downloads(router: Router, tasks: Supervisor) -> Router {
    router.layer(map_response_with_state(tasks, pace_download))
}

async fn pace_download(State(supervisor): State<Supervisor>, mut response: Response) -> Response {
    let Some(place) = response.extensions_mut().remove::<DownloadPlace>() else { return response };
    let abort = ABORT_RESPONSE.get();
    response.map(|source| {
        // One more place for the trailers or an error, so that sending never waits.
        let (frames, receiver) = mpsc::channel(PIECES_IN_FLIGHT as usize + 1);
        // The task ends with the download, which is at most `PROGRESS_DEADLINE` after a stall.
        supervisor.spawn("gateway.download", async move {
            if forward_frames(source, &frames).await.is_err() {
                tracing::debug!("download made no progress, ending it");
                abort.cancel();
                // Otherwise hyper could still see the end of the body and report a success.
                frames.closed().await;
            }
            drop(place);
        });
        Body::new(StreamBody::new(ReceiverStream::new(receiver)))
    })
}

/// Returns when hyper has written or dropped all bytes, or fails when it takes none for too long.
async fn forward_frames(
    mut source: Body,
    frames: &mpsc::Sender<Result<Frame<Bytes>, axum::Error>>,
) -> Result<(), Elapsed> {
    let in_flight = Arc::new(Semaphore::new(PIECES_IN_FLIGHT as usize));
    let last_frame = 'source: loop {
        let frame = tokio::select! {
            frame = timeout(PROGRESS_DEADLINE, source.frame()) => frame?,
            () = frames.closed() => break None,
        };
        let Some(data) = frame.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref()) else {
            break frame;
        };

        for bytes in data.chunks(PROGRESS_BYTES) {
            let permit = timeout(PROGRESS_DEADLINE, in_flight.clone().acquire_owned()).await?;
            let _permit = permit.expect("the semaphore is never closed");
            let piece = Bytes::from_owner(PieceInFlight { bytes: bytes.to_vec(), _permit });
            if frames.send(Ok(Frame::data(piece))).await.is_err() {
                break 'source None;
            }
        }
    };
    drop(source);

    // After the end of the body, nothing could abort the last pieces any more.
    for _ in 0..PIECES_IN_FLIGHT {
        let permit = timeout(PROGRESS_DEADLINE, in_flight.acquire()).await?;
        permit.expect("the semaphore is never closed").forget();
    }

    if let Some(frame) = last_frame {
        // Fails when the client has left, which is fine here.
        let _ = frames.send(frame).await;
    }
    Ok(())
}

/// Gives its permit back when hyper has written it. It is a copy, so it keeps no larger buffer.
struct PieceInFlight {
    bytes: Vec<u8>,
    _permit: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for PieceInFlight {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admission::listener::http_server_builder;
    use crate::testing::GatewayFixture;
    use axum::extract::Path;
    use axum::http::Request;
    use axum::response::IntoResponse as _;
    use axum::{Extension, routing};
    use frontdesk_core::limits::Requester;
    use frontdesk_runtime::tasks;
    use hyper::body::Incoming;
    use hyper::client::conn::{http1, http2};
    use hyper_util::rt::TokioIo;
    use hyper_util::service::TowerToHyperService;
    use std::time::Duration;
    use tokio::io::DuplexStream;
    use tokio::time::sleep;

    const STALL: Duration = PROGRESS_DEADLINE.saturating_add(Duration::from_secs(1));

    /// Serves `/{size}` on a socket with a small buffer, with one place for downloads.
    async fn connect() -> (GatewayFixture, TokioIo<DuplexStream>) {
        let fixture = GatewayFixture::start_with_limit("network_downloads", 1).await;
        let shared = fixture.gateway.shared.admission.clone();
        let download = move |Path(size): Path<usize>| async move {
            match DownloadPlace::reserve(&shared, &client()) {
                Ok(place) => (Extension(place), vec![7_u8; size]).into_response(),
                Err(_) => axum::http::StatusCode::TOO_MANY_REQUESTS.into_response(),
            }
        };
        let router = Router::new().route("/{size}", routing::get(download));
        let service = TowerToHyperService::new(with_paced_downloads(router, Supervisor::new()));
        let (client_end, server_end) = tokio::io::duplex(1_024);
        let serving = async move {
            let _ = http_server_builder().serve_connection(TokioIo::new(server_end), service).await;
        };
        tasks::spawn("test.server", run_abortable(serving));
        (fixture, TokioIo::new(client_end))
    }

    fn client() -> Requester {
        Requester::from_address([192, 0, 2, 1].into())
    }

    fn is_place_free(fixture: &GatewayFixture) -> bool {
        DownloadPlace::reserve(&fixture.gateway.shared, &client()).is_ok()
    }

    fn download_request(size: usize) -> Request<Body> {
        Request::get(format!("http://gateway/{size}")).body(Body::empty()).unwrap()
    }

    async fn assert_stalled_download_ends(fixture: &GatewayFixture, response: Response<Incoming>) {
        assert_eq!(response.status(), 200);
        sleep(PROGRESS_DEADLINE / 2).await;
        assert!(!is_place_free(fixture));
        sleep(STALL).await;
        assert!(is_place_free(fixture));
        assert!(response.into_body().collect().await.is_err(), "it must not seem complete");
    }

    /// With a window of 1, hyper accepts all of a small body and keeps it.
    #[tokio::test(start_paused = true)]
    async fn stalled_http2_download_is_reset_and_its_connection_stays() {
        for (window, size) in [(0, 1_000_000), (0, 100), (1, 100)] {
            let (fixture, socket) = connect().await;
            let mut builder = http2::Builder::new(TokioExecutor::new());
            builder.initial_stream_window_size(window);
            let (mut sender, connection) = builder.handshake(socket).await.unwrap();
            tasks::spawn("test.client", connection);
            for _ in 0..2 {
                let response = sender.send_request(download_request(size)).await.unwrap();
                assert_stalled_download_ends(&fixture, response).await;
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn slow_http1_download_finishes_and_stalled_one_ends() {
        let (fixture, socket) = connect().await;
        let (mut sender, connection) = http1::handshake(socket).await.unwrap();
        tasks::spawn("test.client", connection);
        let mut body = sender.send_request(download_request(200_000)).await.unwrap().into_body();
        let mut received = 0;
        while let Some(frame) = body.frame().await {
            received += frame.unwrap().into_data().unwrap().len();
            sleep(Duration::from_millis(500)).await;
        }
        assert_eq!(received, 200_000);
        sender.ready().await.unwrap();
        let response = sender.send_request(download_request(1_000_000)).await.unwrap();
        assert_stalled_download_ends(&fixture, response).await;
    }
}
