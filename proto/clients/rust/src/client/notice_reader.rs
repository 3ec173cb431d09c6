//! Hands out what a client receives besides the events of its chats.

use super::notices::ClientNotice;
use super::{Client, ClientError};
use std::sync::PoisonError;
use tokio::sync::broadcast;
use tokio::sync::broadcast::error::RecvError;

/// The notices of a client, from [`Client::notices`].
#[derive(Debug)]
pub struct ClientNotices {
    client: Client,
    receiver: broadcast::Receiver<ClientNotice>,
}

impl ClientNotices {
    pub(super) fn new(client: Client, receiver: broadcast::Receiver<ClientNotice>) -> Self {
        Self { client, receiver }
    }

    /// Waits for the next notice. Safe to cancel.
    ///
    /// # Errors
    ///
    /// Fails when the client has given up for good.
    pub async fn next(&mut self) -> Result<ClientNotice, ClientError> {
        match self.receiver.recv().await {
            Ok(notice) => Ok(notice),
            Err(RecvError::Lagged(count)) => Ok(ClientNotice::Missed(count)),
            Err(RecvError::Closed) => Err(self.client.end_reason()),
        }
    }
}

impl Client {
    /// Returns the notices: offers, typing hints, queue positions and connection changes. The first
    /// call gets the notices since the client was opened, and later calls get new ones.
    pub fn notices(&self) -> ClientNotices {
        let first = self.0.first_notices.lock().unwrap_or_else(PoisonError::into_inner).take();
        ClientNotices::new(self.clone(), first.unwrap_or_else(|| self.0.notices.resubscribe()))
    }
}
