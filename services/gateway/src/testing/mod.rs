//! A gateway between the fake roles, for tests in this crate.

mod fake_blobs;
mod http_calls;
mod test_client;

pub(crate) use frontdesk_fakes::*;
pub(crate) use http_calls::{
    HttpAnswer, request_transcript_status, send_get, send_request, with_token,
};
pub(crate) use test_client::{TestClient, hello_request, text_message};

use crate::deps::GatewayDeps;
use crate::identity::session_basis::SessionBasis;
use crate::identity::tokens::{TokenContent, TokenIssuer};
use crate::live::frames::codec::WireFormat;
use crate::live::frames::outbox::Outbox;
use crate::live::registry::ReaderConnection;
use crate::server::{Gateway, RunningGateway};
use crate::settings::{GatewaySettings, TokenAlgorithm, TokenKey};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fake_blobs::FakeAttachmentBlobs;
use frontdesk_conversation_rpc::api::queueing::Queueing;
use frontdesk_conversation_rpc::api::routing::Routing;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::ConnectionId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_fakes::{AGENT_EMAIL, FakeDesk, FakeRoles, PASSWORD, test_supervisor_id};
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::desk_api::DeskApi;
use frontdesk_desk_rpc::statistics::Statistics;
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_proto::v1::SignInRequest;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use serde_json::Value;
use std::sync::Arc;
use tokio::sync::watch;
use tonic::transport::Channel;
use uuid::Uuid;

/// A running gateway and its fakes.
pub(crate) struct GatewayFixture {
    pub(crate) gateway: RunningGateway,
    pub(crate) sessions: Arc<FakeSessions>,
    pub(crate) calls: Arc<Calls>,
    pub(crate) presence: Arc<FakePresence>,
    pub(crate) desk: Arc<FakeDesk>,
    pub(crate) blobs: Arc<FakeAttachmentBlobs>,
    /// Increased when presence has declared the gateway dead.
    pub(crate) rejoin_count: watch::Sender<u64>,
    tokens: TokenIssuer,
}

pub(crate) fn system_time() -> Timestamp {
    SystemClock.now()
}

pub(crate) fn test_token_key() -> TokenKey {
    hmac_key("test", 7)
}

pub(crate) fn hmac_key(kid: &str, byte: u8) -> TokenKey {
    let algorithm = TokenAlgorithm::Hs256;
    let public_key = String::new();
    TokenKey { kid: kid.into(), algorithm, secret: STANDARD.encode([byte; 32]), public_key }
}

/// The agent's sign-in with the right password.
pub(crate) fn agent_sign_in_request() -> SignInRequest {
    let site = "demo".into();
    let email = AGENT_EMAIL.into();
    let password = PASSWORD.into();
    SignInRequest { site, email, password, ..Default::default() }
}

/// Sets the fields of `overrides` in a JSON object.
pub(crate) fn override_fields(object: &mut Value, overrides: &Value) {
    object.as_object_mut().unwrap().extend(overrides.as_object().unwrap().clone());
}

/// A connection without a socket.
pub(crate) fn new_reader(role: UserRole, id: Uuid) -> Arc<ReaderConnection> {
    let connection = ConnectionId::from_uuid(Uuid::now_v7());
    let outbox = Arc::new(Outbox::new(WireFormat::Protobuf));
    Arc::new(ReaderConnection::new(connection, test_principal(role, id), outbox))
}

impl GatewayFixture {
    pub(crate) async fn start() -> Self {
        Self::start_with_settings(|_| {}).await
    }

    pub(crate) async fn start_with_limit(name: &str, amount: u64) -> Self {
        Self::start_with_settings(|settings| settings.limits.set_limit(name, amount).unwrap()).await
    }

    pub(crate) async fn start_with_settings(change: impl FnOnce(&mut GatewaySettings)) -> Self {
        let mut settings = GatewaySettings {
            listen: "127.0.0.1:0".parse().unwrap(),
            token_keys: vec![test_token_key()],
            ..GatewaySettings::default()
        };
        // On a busy machine, a debug build would reach this limit by chance.
        settings.limits.set_limit("network_busy_microseconds_per_second", u64::MAX).unwrap();
        change(&mut settings);
        let FakeRoles { engine, desk } = FakeRoles::new(Arc::new(SystemClock));
        let FakeEngine { calls, bus, sessions, presence, queueing, routing, .. } = engine;
        *sessions.page_length.lock() = usize::MAX;

        let blobs = Arc::new(FakeAttachmentBlobs::default());
        let (rejoin_count, rejoin_count_receiver) = watch::channel(0);
        let deps = GatewayDeps {
            sessions: <dyn Sessions>::with_deadlines(sessions.clone()),
            presence: <dyn Presence>::with_deadlines(presence.clone()),
            queueing: <dyn Queueing>::with_deadlines(queueing),
            routing: <dyn Routing>::with_deadlines(routing),
            desk: <dyn Desk>::from_stand_in(desk.clone()).with_deadlines(),
            desk_api: <dyn DeskApi>::from_stand_in(desk.clone()).with_deadlines(),
            statistics: <dyn Statistics>::from_stand_in(desk.clone()).with_deadlines(),
            visitor_data: <dyn VisitorData>::from_stand_in(desk.clone()).with_deadlines(),
            courier: frontdesk_desk_rpc::courier::CourierCalls::absent(),
            bus,
            blobs: blobs.clone(),
            node_id: test_gateway_id(),
            rejoin_count: rejoin_count_receiver,
            cluster_view: None,
            check_readiness: Arc::new(|| Box::pin(async { Ok(()) })),
            clock: Arc::new(SystemClock),
        };
        let gateway = Gateway::start(settings, deps).await.unwrap();
        let tokens = TokenIssuer::new(&[test_token_key()]).unwrap();
        Self { gateway, sessions, calls, presence, desk, blobs, rejoin_count, tokens }
    }

    pub(crate) fn http_router(&self) -> axum::Router {
        crate::routes::build_http_router(&self.gateway.shared)
    }

    pub(crate) async fn connect_grpc(&self) -> Channel {
        let uri = format!("http://{}", self.gateway.local_addr());
        Channel::from_shared(uri).unwrap().connect().await.unwrap()
    }

    /// Lets a fake role answer this call with an error.
    pub(crate) fn reject_call(&self, call: &'static str, error: ApiError) {
        self.calls.inject(call, Fault::Reject(error));
    }

    /// A token for any person.
    pub(crate) fn token_for(&self, role: UserRole, id: Uuid) -> String {
        self.token_with_lifetime(role, id, Millis::from_mins(60))
    }

    pub(crate) fn token_with_lifetime(&self, role: UserRole, id: Uuid, lifetime: Millis) -> String {
        let principal = test_principal(role, id);
        let grant =
            TokenContent { principal: &principal, basis: &SessionBasis::Ordinary, generation: 0 };
        self.tokens.issue(grant, system_time(), lifetime).unwrap().token
    }

    /// A token for the agent with this generation.
    pub(crate) fn agent_token_of_generation(&self, generation: u32) -> String {
        let principal = test_principal(UserRole::Agent, test_agent_id().as_uuid());
        let grant =
            TokenContent { principal: &principal, basis: &SessionBasis::Ordinary, generation };
        self.tokens.issue(grant, system_time(), Millis::from_mins(60)).unwrap().token
    }

    pub(crate) fn new_visitor_token(&self) -> String {
        self.token_for(UserRole::Visitor, Uuid::now_v7())
    }

    pub(crate) fn agent_token(&self) -> String {
        self.token_for(UserRole::Agent, test_agent_id().as_uuid())
    }

    pub(crate) fn supervisor_token(&self) -> String {
        self.token_for(UserRole::Administrator, test_supervisor_id().as_uuid())
    }
}
