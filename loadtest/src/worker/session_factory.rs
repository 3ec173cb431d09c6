//! Connects simulated users: gets their tokens and opens their sessions.

use super::error::WorkerError;
use super::worker_context::{RunStage, WorkerContext};
use crate::random::ReproducibleRandom;
use crate::results::CountedEvent;
use crate::scenario::TransportMix;
use crate::test_accounts::{StaffLogin, TargetSystem};
use frontdesk_client::{
    ClientSession, ClientSessionSettings, Login, RequestError, SessionUpdate, TokenClient,
};
use frontdesk_proto::v1::Welcome;
use std::ops::ControlFlow;
use std::time::Duration;
use tokio::sync::watch;

const PAUSE_AFTER_FAILED_SIGN_IN: Duration = Duration::from_secs(5);
/// As the widget does, a visitor adds a random time to the server's pause. Its limit doubles.
const FIRST_EXTRA_PAUSE_LIMIT: Duration = Duration::from_secs(1);
const MAX_EXTRA_PAUSE_LIMIT: Duration = Duration::from_secs(30);

/// Identifies a simulated user. It determines the gateway, the source address and the transport of
/// the connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum VirtualUserId {
    /// A visitor with a conversation.
    Visitor(u32),
    /// A visitor without a conversation.
    Idle(u32),
    Agent(u32),
    Supervisor(u32),
}

impl VirtualUserId {
    pub(super) fn user_number(self) -> u32 {
        match self {
            Self::Visitor(n) | Self::Idle(n) | Self::Agent(n) | Self::Supervisor(n) => n,
        }
    }

    fn transport_mix(self, context: &WorkerContext) -> &TransportMix {
        let load = &context.scenario.load;
        match self {
            Self::Visitor(_) | Self::Idle(_) => &load.visitor_transports,
            Self::Agent(_) => &load.agent_transports,
            Self::Supervisor(_) => &load.supervisor_transports,
        }
    }
}

#[derive(Debug)]
pub(super) struct SessionFactory {
    /// For each target system, one for each gateway.
    token_clients: Vec<Vec<TokenClient>>,
    /// One for each target system, shared by its visitors.
    visitor_logins: Vec<Login>,
}

impl SessionFactory {
    pub(super) fn new(target_systems: &[TargetSystem]) -> Result<Self, WorkerError> {
        let tokens = target_systems
            .iter()
            .map(|system| system.gateway_addresses.iter().map(TokenClient::new).collect());
        let logins = target_systems.iter().map(|system| Login::visitor(&system.accounts.site_key));
        Ok(Self {
            token_clients: tokens.collect::<Result<_, _>>()?,
            visitor_logins: logins.collect(),
        })
    }

    fn target_system_index(&self, user_id: VirtualUserId) -> usize {
        user_id.user_number() as usize % self.token_clients.len()
    }

    /// Users of the same target system are spread over its gateways in turn.
    fn gateway_index(&self, user_id: VirtualUserId) -> usize {
        let gateway_count = self.token_clients[self.target_system_index(user_id)].len();
        user_id.user_number() as usize / self.token_clients.len() % gateway_count
    }

    /// A visitor's session, which connects on first use. `None` if the visitor never got in.
    pub(super) async fn open_visitor_session(
        &self,
        context: &WorkerContext,
        user_id: VirtualUserId,
        stage: &watch::Receiver<RunStage>,
    ) -> Result<Option<ClientSession>, WorkerError> {
        let mut stage = stage.clone();
        let token = tokio::select! {
            token = self.obtain_visitor_token(context, user_id) => token?,
            _ = stage.wait_for(|stage| *stage == RunStage::Ending) => None,
        };
        let login = self.visitor_logins[self.target_system_index(user_id)].clone();
        let settings =
            token.map(|token| self.build_session_settings(context, user_id, token, login));
        Ok(settings.map(ClientSession::new))
    }

    /// Counts each failed attempt, and tries again while the load lasts.
    async fn obtain_visitor_token(
        &self,
        context: &WorkerContext,
        user_id: VirtualUserId,
    ) -> Result<Option<String>, WorkerError> {
        let system_index = self.target_system_index(user_id);
        let tokens = &self.token_clients[system_index][self.gateway_index(user_id)];
        let site_key = &context.target_systems[system_index].accounts.site_key;
        let mut random =
            ReproducibleRandom::for_purpose(context.scenario.seed, "retry", user_id.user_number());
        let mut extra_pause_limit = FIRST_EXTRA_PAUSE_LIMIT;
        loop {
            let error = match tokens.issue_visitor_token(site_key).await {
                Ok(token) => return Ok(Some(token.token)),
                Err(error) if error.is_final() => return Err(error.into()),
                Err(error) => error,
            };
            let pause = if let Some(pause) = error.turned_away_for() {
                context.count_event(user_id.user_number(), CountedEvent::VisitorTurnedAway);
                if context.scenario.load.turned_away_visitors_leave {
                    return Ok(None);
                }
                pause + extra_pause_limit.mul_f64(random.draw_uniform())
            } else {
                context.count_event(user_id.user_number(), CountedEvent::SignInFailed);
                context.add_note(format!("a visitor {error}"));
                PAUSE_AFTER_FAILED_SIGN_IN
            };

            if context.time_since_start() + pause >= context.plan.duration {
                return Ok(None);
            }
            tokio::time::sleep(pause).await;
            extra_pause_limit = MAX_EXTRA_PAUSE_LIMIT.min(extra_pause_limit * 2);
        }
    }

    /// Connects an agent or supervisor and waits for the Welcome.
    pub(super) async fn open_staff_session(
        &self,
        context: &WorkerContext,
        user_id: VirtualUserId,
        login: &StaffLogin,
    ) -> Result<(ClientSession, Box<Welcome>), WorkerError> {
        let system_index = self.target_system_index(user_id);
        let site = &context.target_systems[system_index].accounts.site;
        let tokens = &self.token_clients[system_index][self.gateway_index(user_id)];
        let token = tokens.sign_in(site, &login.email, &login.password).await?;
        let login = Login::password(site, &login.email, &login.password);
        let mut session =
            ClientSession::new(self.build_session_settings(context, user_id, token.token, login));
        let welcome = session.wait_for_update(|incoming| match incoming {
            SessionUpdate::Connected(welcome) => ControlFlow::Break(welcome),
            other => ControlFlow::Continue(other),
        });
        let welcome = welcome.await.map_err(|error| match error {
            RequestError::Session(error) => WorkerError::Session(error),
            error => WorkerError::Ask(error),
        })?;
        Ok((session, welcome))
    }

    fn build_session_settings(
        &self,
        context: &WorkerContext,
        user_id: VirtualUserId,
        token: String,
        login: Login,
    ) -> ClientSessionSettings {
        let user_number = user_id.user_number();
        let system_count = context.target_systems.len();
        let target_system = &context.target_systems[self.target_system_index(user_id)];
        let mut addresses = target_system.gateway_addresses.clone();
        addresses.rotate_left(self.gateway_index(user_id));
        if !context.source_addresses.is_empty() {
            let turn_at_gateway = user_number as usize / system_count / addresses.len();
            let source = context.source_addresses[turn_at_gateway % context.source_addresses.len()];
            addresses = addresses.into_iter().map(|a| a.with_source_ip(source)).collect();
        }
        if matches!(user_id, VirtualUserId::Agent(_) | VirtualUserId::Supervisor(_)) {
            addresses = addresses.iter().map(|address| context.staff_address(address)).collect();
        }

        let transport = user_id.transport_mix(context).transport_of_connection(user_number);
        let mut settings = ClientSessionSettings::new(addresses[0].clone(), transport, token);
        settings.addresses = addresses;
        settings.login = Some(login);
        settings.client_name = concat!("frontdesk-loadtest/", env!("CARGO_PKG_VERSION")).to_owned();
        settings
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message_payload::ChatSide;
    use crate::worker::unconnected_user::unconnected_user;

    #[tokio::test(start_paused = true)]
    async fn failed_sign_in_is_counted_and_does_not_end_the_run() {
        let context = unconnected_user(ChatSide::Visitor).context;
        let sessions = SessionFactory::new(&context.target_systems).unwrap();
        let token = sessions.obtain_visitor_token(&context, VirtualUserId::Visitor(0)).await;
        assert_eq!(token.unwrap(), None);
        let counts = &context.measurements.take_all_buckets()[&0];
        assert_eq!(counts.event_count(CountedEvent::SignInFailed), 1);
        assert_eq!(counts.event_count(CountedEvent::VisitorTurnedAway), 0);
    }
}
