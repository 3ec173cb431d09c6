//! Connects simulated users: gets their tokens and opens their sessions.

use super::WorkerError;
use super::worker_context::WorkerContext;
use crate::scenario::TransportMix;
use crate::test_accounts::{StaffLogin, TargetSystem};
use frontdesk_client::{
    ClientSession, ClientSessionSettings, Login, RequestError, SessionUpdate, TokenClient,
};
use frontdesk_proto::v1::Welcome;
use std::ops::ControlFlow;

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
    /// One for each target system.
    token_clients: Vec<TokenClient>,
    /// One for each target system, shared by its visitors.
    visitor_logins: Vec<Login>,
}

impl SessionFactory {
    pub(super) fn new(target_systems: &[TargetSystem]) -> Result<Self, WorkerError> {
        let tokens = target_systems
            .iter()
            .map(|target_system| TokenClient::new(&target_system.gateway_addresses[0]));
        let logins = target_systems.iter().map(|system| Login::visitor(&system.accounts.site_key));
        Ok(Self {
            token_clients: tokens.collect::<Result<_, _>>()?,
            visitor_logins: logins.collect(),
        })
    }

    fn target_system_index(&self, user_id: VirtualUserId) -> usize {
        user_id.user_number() as usize % self.token_clients.len()
    }

    /// A visitor's session. It connects on first use.
    pub(super) async fn open_visitor_session(
        &self,
        context: &WorkerContext,
        user_id: VirtualUserId,
    ) -> Result<ClientSession, WorkerError> {
        let system_index = self.target_system_index(user_id);
        let token = self.token_clients[system_index]
            .issue_visitor_token(&context.target_systems[system_index].accounts.site_key)
            .await?;
        let login = self.visitor_logins[system_index].clone();
        Ok(ClientSession::new(self.build_session_settings(context, user_id, token.token, login)))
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
        let token =
            self.token_clients[system_index].sign_in(site, &login.email, &login.password).await?;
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
        // Users of the same target system are spread over its gateways in turn.
        let gateway_index = user_number as usize / system_count % addresses.len();
        addresses.rotate_left(gateway_index);
        if !context.source_addresses.is_empty() {
            let source = context.source_addresses
                [user_number as usize / system_count % context.source_addresses.len()];
            addresses = addresses.into_iter().map(|a| a.with_source_ip(source)).collect();
        }
        let transport = user_id.transport_mix(context).transport_of_connection(user_number);
        let mut settings = ClientSessionSettings::new(addresses[0].clone(), transport, token);
        settings.addresses = addresses;
        settings.login = Some(login);
        settings.client_program =
            concat!("frontdesk-loadtest/", env!("CARGO_PKG_VERSION")).to_owned();
        settings
    }
}
