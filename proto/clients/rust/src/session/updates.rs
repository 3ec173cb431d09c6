//! Drives a session for its owner, and hands out its updates in order.

use super::{ClientSession, ClientSessionError, RequestError, SessionUpdate};
use frontdesk_schema::v1::client_frame::Request;
use frontdesk_schema::v1::server_frame::Frame;
use std::future::poll_fn;
use std::ops::ControlFlow;
use std::time::Duration;

/// The timeout of one `wait_for_update` call, including any reconnects.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// The maximum number of other updates that `wait_for_update` buffers while it waits.
const MAX_SKIPPED_UPDATES: usize = 100_000;

impl ClientSession {
    /// Drives the connection until the next update arrives. Fails only when the session has stopped
    /// permanently. Safe to cancel.
    pub async fn next_update(&mut self) -> Result<SessionUpdate, ClientSessionError> {
        self.restore_skipped_updates();
        poll_fn(|cx| self.poll_update(cx)).await
    }

    /// Returns the next buffered update, if any, without using the network.
    pub fn next_buffered_update(&mut self) -> Option<SessionUpdate> {
        self.restore_skipped_updates();
        self.updates.pop_front()
    }

    /// Sends a request and waits up to 60 s for its answer, repeating it if needed. A rejection
    /// becomes [`RequestError::Rejected`]. Other updates stay buffered for
    /// [`ClientSession::next_update`].
    pub async fn send_request(&mut self, request: Request) -> Result<Frame, RequestError> {
        let id = self.queue_request(request)?;
        self.wait_for_update(|incoming| match incoming {
            SessionUpdate::Answer { id: answered_id, frame } if answered_id == id => {
                ControlFlow::Break(match *frame {
                    Frame::Error(error) => Err(RequestError::Rejected(Box::new(error))),
                    frame => Ok(frame),
                })
            }
            other => ControlFlow::Continue(other),
        })
        .await?
    }

    /// Waits up to 60 s until `pick` returns `Break`. Updates that it returns in `Continue` stay
    /// buffered, in order, for [`ClientSession::next_update`]. Safe to cancel.
    pub async fn wait_for_update<T>(
        &mut self,
        mut pick: impl FnMut(SessionUpdate) -> ControlFlow<T, SessionUpdate>,
    ) -> Result<T, RequestError> {
        self.restore_skipped_updates();
        let picking = async {
            loop {
                match pick(poll_fn(|cx| self.poll_update(cx)).await?) {
                    ControlFlow::Break(picked) => return Ok(picked),
                    ControlFlow::Continue(_)
                        if self.skipped_updates.len() >= MAX_SKIPPED_UPDATES =>
                    {
                        return Err(RequestError::TooManyUpdates(MAX_SKIPPED_UPDATES));
                    }
                    ControlFlow::Continue(other) => self.skipped_updates.push_back(other),
                }
            }
        };
        let picked = tokio::time::timeout(REQUEST_TIMEOUT, picking).await;
        self.restore_skipped_updates();
        picked.unwrap_or(Err(RequestError::Timeout(REQUEST_TIMEOUT)))
    }

    /// Puts the skipped updates back at the front of the queue.
    fn restore_skipped_updates(&mut self) {
        if !self.skipped_updates.is_empty() {
            self.skipped_updates.append(&mut self.updates);
            std::mem::swap(&mut self.skipped_updates, &mut self.updates);
        }
    }
}
