//! Admits and ends the streams of the API. A stream counts as a connection, and sends nothing after
//! its token has expired or was revoked.

use super::calls::Call;
use super::state::ApiState;
use crate::admission::file_transfers::DownloadPlace;
use crate::admission::limiter::LimitPermit;
use crate::identity::auth::check_not_revoked;
use crate::identity::tokens::{ClientTokenError, VerifiedToken};
use crate::live::connection::token_expiry_instant;
use frontdesk_core::limits::Resource;
use frontdesk_rpc::ApiError;
use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout_at};
use tokio_stream::wrappers::ReceiverStream;

/// How often a stream checks its key and its account.
const REVOCATION_CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// By default its messages are encoded as Protobuf.
pub(super) struct AnswerStream<T = Vec<u8>> {
    pub(super) messages: BoxStream<'static, Result<T, ApiError>>,
    /// Set if the stream counts as a download.
    pub(super) download: Option<DownloadPlace>,
}

impl<T: prost::Message + 'static> AnswerStream<T> {
    pub(super) fn new(messages: mpsc::Receiver<Result<T, ApiError>>) -> Self {
        Self { messages: ReceiverStream::new(messages).boxed(), download: None }
    }

    pub(super) fn encode_messages(self) -> AnswerStream {
        let messages = self.messages.map_ok(|message| message.encode_to_vec()).boxed();
        AnswerStream { messages, download: self.download }
    }
}

/// The right to one stream. Dropping it frees the stream's place among the connections.
pub(super) struct StreamPermit {
    shared: Arc<ApiState>,
    token: VerifiedToken,
    _connection: [LimitPermit; 2],
}

impl StreamPermit {
    pub(super) fn admit_stream(call: &Call) -> Result<Self, ApiError> {
        let requester = call.peer.signed_in_requester(call.caller());
        let _connection = [
            call.limiter.hold(Resource::SignedInConnections, &requester, 1)?,
            call.limiter.hold(Resource::Connections, &requester, 1)?,
        ];
        Ok(Self { shared: call.gateway.clone(), token: call.token.clone(), _connection })
    }

    /// Passes messages on while the token is valid. Then it drops the stream, which ends the task
    /// that produces them.
    pub(super) fn forward_until_token_ends(self, stream: AnswerStream) -> AnswerStream {
        let expires_at = token_expiry_instant(self.token.expires_at, self.shared.now());
        let (mut end_sender, token_end) = oneshot::channel();
        // A task of its own frees the permit even if the client has stopped reading.
        self.shared.tasks.clone().spawn("gateway.api_stream", async move {
            let revocation = tokio::select! {
                revocation = timeout_at(expires_at, self.wait_for_revocation()) => revocation,
                () = end_sender.closed() => return,
                () = self.shared.stopping.cancelled() => return,
            };
            let reason = revocation.unwrap_or_else(|_| ClientTokenError::Expired.to_string());
            let _ = end_sender.send(ApiError::Unauthenticated(reason));
        });

        let forward_next = |state: Option<(BoxStream<'static, _>, oneshot::Receiver<_>)>| async move {
            let (mut messages, mut token_end) = state?;
            tokio::select! {
                biased;
                end = &mut token_end => Some((Err(end.unwrap_or_else(|_| stopping_error())), None)),
                message = messages.next() => Some((message?, Some((messages, token_end)))),
            }
        };
        let messages = stream::unfold(Some((stream.messages, token_end)), forward_next).boxed();
        AnswerStream { messages, download: stream.download }
    }

    /// Returns the reason. While `desk` does not answer, streams continue as chat connections do.
    async fn wait_for_revocation(&self) -> String {
        loop {
            sleep(REVOCATION_CHECK_INTERVAL).await;
            if !self.shared.token_issuer.accepts_key(&self.token.kid) {
                return ClientTokenError::UnknownKey.to_string();
            }
            let check = check_not_revoked(&self.shared, &self.token).await;
            if let Err(ApiError::Unauthenticated(reason)) = check {
                return reason;
            }
        }
    }
}

pub(super) fn stopping_error() -> ApiError {
    ApiError::unavailable("the gateway is stopping")
}
