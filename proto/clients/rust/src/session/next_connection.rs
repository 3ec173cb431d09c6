//! Opens the next connection of a session: waits, signs in if needed, connects, and reads the
//! Welcome. An open connection stays in use until the next one has its Welcome.

use super::connection_state::{NextConnection, SessionTokenState, WelcomedConnection};
use super::sign_in::fetch_token;
use super::{ClientSession, ClientSessionError, SessionUpdate};
use crate::codec::Transport;
use crate::connection::GatewayConnection;
use crate::disconnect::{DisconnectReason, ReconnectAdvice};
use crate::gateway_address::GatewayAddress;
use crate::token_client::TokenError;
use frontdesk_schema::v1::server_frame::Frame;
use frontdesk_schema::v1::{Hello, ServerBatch, Token};
use std::time::Duration;
use tokio::time::Instant;

/// The maximum number of cursors in a Hello. Further conversations get a Subscribe afterwards.
const MAX_HELLO_CURSORS: usize = 100;
const WELCOME_TIMEOUT: Duration = Duration::from_secs(20);

impl ClientSession {
    pub(super) fn start_next_connection(&mut self) {
        let addresses = &self.settings.addresses;
        let address = addresses[self.next_address_index % addresses.len()].clone();
        let transport = self.settings.transport;
        let token = self.settings.token.clone();
        if self.token_state == SessionTokenState::Stale
            && let Some(login) = self.settings.login.clone()
        {
            let signing_in = async move { fetch_token(&address, transport, &login, &token).await };
            self.next_connection = NextConnection::SigningIn(Box::pin(signing_in));
            return;
        }

        let ids = self.event_trackers.keys().take(MAX_HELLO_CURSORS);
        let hello = Hello {
            token,
            resume_cursors: ids.map(|id| self.cursor_after_last_event(id)).collect(),
            client_name: self.settings.client_name.clone(),
        };
        self.next_address_index += 1;
        let opening = open_until_welcome(transport, address, hello, self.connection.is_some());
        self.next_connection = NextConnection::Opening(Box::pin(opening));
    }

    pub(super) fn handle_sign_in_result(&mut self, result: Result<Token, TokenError>) {
        match result {
            Ok(token) => {
                self.settings.token = token.token;
                self.token_state = SessionTokenState::Untried;
                self.start_next_connection();
            }
            // The open connection works until its token expires. The session then tries once more.
            Err(error) if error.is_final() && self.connection.is_some() => {}
            Err(error) if error.is_final() => {
                self.give_up(ClientSessionError::SignIn(error.to_string()));
            }
            Err(error) => {
                self.next_address_index += 1;
                self.plan_next_connection(&DisconnectReason::ConnectionLost(error.to_string()));
            }
        }
    }

    /// Moves to a new connection after `delay`, unless one is already planned.
    pub(super) fn plan_connection_change(&mut self, delay: Duration) {
        if matches!(self.next_connection, NextConnection::NotNeeded) {
            self.next_connection = NextConnection::DueAt(Instant::now() + delay);
        }
    }

    /// Decides what follows a connection that has ended or could not be opened.
    pub(super) fn plan_next_connection(&mut self, reason: &DisconnectReason) {
        let mut advice = reason.reconnect_advice();
        if advice == ReconnectAdvice::WithNewToken {
            // A new token may expire on a slow network. If it is rejected, another would be too.
            let is_hopeless = self.token_state == SessionTokenState::Untried
                && matches!(self.next_connection, NextConnection::NotNeeded)
                && !reason.is_token_expiry();
            if self.settings.login.is_none() || is_hopeless {
                advice = ReconnectAdvice::Never;
            }
            self.token_state = SessionTokenState::Stale;
        }

        let Some(pause) = self.backoff.next_pause(advice, rand::random()) else {
            return self.give_up(reason.clone().into());
        };
        if matches!(self.next_connection, NextConnection::NotNeeded | NextConnection::DueAt(_)) {
            self.next_connection = NextConnection::DueAt(Instant::now() + pause);
        }
        if self.connection.is_none() {
            self.updates.push_back(SessionUpdate::Disconnected(reason.to_string()));
        }
    }

    pub(super) fn give_up(&mut self, error: ClientSessionError) {
        self.connection = None;
        self.next_connection = NextConnection::NotNeeded;
        self.failure = Some(Box::new(error));
    }

    /// Closes the open connection and plans the next one.
    pub(super) fn handle_disconnect(&mut self, reason: &DisconnectReason) {
        self.connection = None;
        self.outgoing_items.clear();
        self.plan_next_connection(reason);
    }

    /// Drops the connection as if the network had failed, and reconnects after the usual backoff.
    /// Does nothing if no connection is open or opening.
    pub fn drop_connection_and_reconnect(&mut self) {
        if self.connection.is_some() || matches!(self.next_connection, NextConnection::Opening(_)) {
            self.next_connection = NextConnection::NotNeeded;
            self.handle_disconnect(&DisconnectReason::ConnectionLost("on purpose".into()));
        }
    }
}

async fn open_until_welcome(
    transport: Transport,
    address: GatewayAddress,
    hello: Hello,
    has_overlapped: bool,
) -> Result<WelcomedConnection, DisconnectReason> {
    let resumed_ids = hello.resume_cursors.iter().map(|c| c.conversation_id.clone()).collect();
    let mut connection = GatewayConnection::open_with_hello(transport, &address, hello)
        .await
        .map_err(|error| DisconnectReason::ConnectionLost(error.to_string()))?;
    let first_batch = tokio::time::timeout(WELCOME_TIMEOUT, receive_welcome(&mut connection))
        .await
        .map_err(|_| DisconnectReason::ConnectionLost("no Welcome in time".into()))??;
    Ok(WelcomedConnection { connection, first_batch, resumed_ids, has_overlapped })
}

async fn receive_welcome(
    connection: &mut GatewayConnection,
) -> Result<ServerBatch, DisconnectReason> {
    loop {
        let mut batch = connection.receiver.receive_batch().await?;
        for (index, frame) in batch.frames.iter().enumerate() {
            match &frame.frame {
                Some(Frame::Welcome(_)) => {
                    batch.frames.drain(..index);
                    return Ok(batch);
                }
                Some(Frame::ConnectionClosing(closing)) => {
                    let reason = closing.reason.clone();
                    return Err(DisconnectReason::ClosedByServer { code: closing.code, reason });
                }
                _ => {}
            }
        }
    }
}
