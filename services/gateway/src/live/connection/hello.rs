//! Opens a connection: checks the token and resumes the client's conversations.

use super::ending::rejection_close_code;
use super::open_work::{push_to_client, send_open_invitations_and_mentions, send_open_offers};
use super::origin::ConnectionOrigin;
use super::running_requests::RequestReply;
use super::{HttpMode, agent_poll};
use crate::admission::limiter::LimitPermit;
use crate::identity::api_keys::is_api_key_revoked;
use crate::identity::auth;
use crate::identity::conversation_links::check_link_not_ended;
use crate::identity::page_origins::check_page_origin;
use crate::identity::queue_limit::load_readable_queues;
use crate::identity::session_basis::{ConnectionCredentials, SessionBasis};
use crate::identity::token_lifetimes::TokenTimes;
use crate::identity::tokens::{ClientTokenError, VerifiedToken};
use crate::live::client::ConnectedClient;
use crate::live::delivery::following;
use crate::live::frames::codec;
use crate::live::frames::outbox::{FrameDurability, Outbox};
use crate::live::open_connections::revoked_sessions::close_when_link_ends;
use crate::live::registry::ReaderConnection;
use crate::live::state::LiveState;
use frontdesk_conversation::MAX_TEXT_BYTES;
use frontdesk_conversation_proto::{
    agent_view_to_agent_state, field_definition_to_proto, named_priorities_to_proto,
    participant_to_proto,
};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ConnectionId, ConversationId};
use frontdesk_core::limits::{LimitExceeded, Requester, Resource};
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyScope;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::api_keys::has_key_prefix;
use frontdesk_desk_rpc::convert::consent::consent_text_to_proto;
use frontdesk_presence_core::{AgentProfile, AgentView};
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::convert::{duration_to_proto, timestamp_to_proto};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Maximum number of cursors in a Hello.
const MAX_RESUMED_CONVERSATIONS: usize = 100;
/// A Hello counts as at most so many requests of its person, so that the tabs of an agent can
/// reconnect together. Further cursors count only for the network.
const MAX_REQUESTS_FOR_HELLO: usize = 10;
/// The same for a poll, which a client repeats several times a second.
const MAX_REQUESTS_FOR_POLL: usize = 3;
/// Conversations that are resumed at the same time.
const MAX_CONCURRENT_RESUMES: usize = 16;
/// Maximum length of `Hello.client_name` in bytes.
const MAX_CLIENT_NAME_BYTES: usize = 100;
/// Pause before the agent's connection is registered with presence again.
const PRESENCE_RETRY_PAUSE: Duration = Duration::from_secs(1);

pub(super) const RELAYED_TOKEN_PROBLEM: &str = "a relay's connections need an empty token";

pub(super) struct AuthenticatedConnection {
    pub(super) client: Arc<ConnectedClient>,
    pub(super) hello_id: u32,
    pub(super) token_expires_at: Instant,
    pub(super) token_times: TokenTimes,
    /// Must be sent before any other frame.
    pub(super) welcome: Option<Box<v1::Welcome>>,
    /// Conversations that could not be resumed, with their errors.
    pub(super) resume_errors: Vec<(String, ApiError)>,
    /// Work that continues after the connection is open.
    pub(super) startup_tasks: Vec<BoxFuture<'static, RequestReply>>,
    /// Whether the connection is an HTTP request that waits for news.
    pub(super) is_polling: bool,
}

/// The code with which the connection ends, and the answer to its Hello.
pub(super) struct HelloError(pub(super) CloseCode, pub(super) ApiError);

/// A role does not answer, so the client must try again later. A rejection of the client must name
/// its own code instead.
impl From<ApiError> for HelloError {
    fn from(error: ApiError) -> Self {
        Self(CloseCode::Overloaded, error)
    }
}

impl From<ClientTokenError> for HelloError {
    fn from(error: ClientTokenError) -> Self {
        let code = match error {
            ClientTokenError::Expired => CloseCode::TokenExpired,
            _ => CloseCode::TokenRejected,
        };
        Self(code, error.into())
    }
}

impl From<LimitExceeded> for HelloError {
    fn from(rejection: LimitExceeded) -> Self {
        Self(rejection_close_code(&rejection), rejection.into())
    }
}

/// Opens a connection, or returns the code with which it must end.
pub(super) async fn open_connection(
    shared: Arc<LiveState>,
    outbox: Arc<Outbox>,
    connection: ConnectionId,
    origin: ConnectionOrigin,
    hello: v1::Hello,
    hello_id: u32,
) -> Result<Box<AuthenticatedConnection>, HelloError> {
    check_hello_limits(&hello)?;
    let peer = origin.peer;
    let page = &origin.page;
    let http_request = origin.http_request.as_deref();
    let verified = shared.token_issuer.verify(choose_token(&hello, &origin)?, shared.now())?;
    let VerifiedToken { mut principal, expires_at, signed_in_at, basis, generation, kid } =
        verified;
    // A relay's budgets are only for its customers, and only its stream notices a revoked key.
    if basis.relay_bot() != peer.relay {
        return Err(unauthenticated_hello_error("a relayed customer's token opens no connection"));
    }
    peer.check_pass_covers_site(&principal.site)
        .map_err(|error| HelloError(CloseCode::TokenRejected, error))?;
    let site = load_open_site(&shared, &principal).await?;
    check_page_origin(&shared, &site, page.as_ref())
        .map_err(|error| HelloError(CloseCode::TokenRejected, error))?;
    let profile =
        check_account_and_load_profile(&shared, &mut principal, generation, &basis).await?;
    check_api_key(&shared, &principal, &basis).await?;
    check_link_not_ended(&shared, &basis).await.map_err(|error| match error {
        ApiError::Unauthenticated(_) => HelloError(CloseCode::TokenRejected, error),
        _ => error.into(),
    })?;
    let person = admit_person(&shared, &peer.signed_in_requester(&principal), &hello, &origin)?;
    let token_expires_at = token_expiry_instant(expires_at, shared.now());
    shared.connection_table.set_credentials(
        connection,
        ConnectionCredentials::new(&principal, generation, kid, &basis),
        &shared.token_issuer,
    );
    close_when_link_ends(&shared, &basis, &outbox);
    let reader = Arc::new(ReaderConnection::new(connection, principal, outbox));
    // Presence must not know a short request, so its client gets no profile.
    let (profile, short_lived_profile) =
        if origin.is_short_lived() { (None, profile) } else { (profile, None) };
    let client = ConnectedClient::new(shared.clone(), reader, peer, profile, basis, person);
    let mut startup_tasks = Vec::new();
    let agent_view = match short_lived_profile {
        Some(profile) => {
            agent_poll::open_if_poll(&client, &profile, http_request, &mut startup_tasks).await
        }
        None => register_agent_with_presence(&client, &mut startup_tasks).await,
    };
    let (resumed_conversations, resume_errors) =
        resume_conversations(&client, hello.resume_cursors).await;

    let site_fields = load_site_fields_of_welcome(&shared, client.principal()).await?;
    let settings = &shared.settings;
    let welcome = Some(Box::new(v1::Welcome {
        session_id: connection.to_string(),
        participant: Some(participant_to_proto(&client.principal().to_participant())),
        site: client.principal().site.to_string(),
        server_time: Some(timestamp_to_proto(shared.now())),
        ping_interval: Some(duration_to_proto(settings.ping_interval())),
        max_batch_bytes: codec::MAX_BATCH_BYTES as u32,
        max_batch_frames: codec::MAX_BATCH_FRAMES as u32,
        max_text_bytes: MAX_TEXT_BYTES as u32,
        token_expires_at: Some(timestamp_to_proto(expires_at)),
        resumed_conversations,
        agent_state: agent_view.as_ref().map(agent_view_to_agent_state),
        max_file_bytes: u32::try_from(settings.attachment_max_bytes).unwrap_or(u32::MAX),
        scans_files: settings.scans_files,
        ..site_fields
    }));
    tracing::debug!(%connection, client = hello.client_name, "client connection opened");
    Ok(Box::new(AuthenticatedConnection {
        client,
        hello_id,
        token_expires_at,
        token_times: TokenTimes { signed_in_at, expires_at },
        welcome,
        resume_errors,
        startup_tasks,
        is_polling: origin.http_mode().is_some_and(|mode| !matches!(mode, HttpMode::Plain)),
    }))
}

/// On a relay, only `customer` names the person, so no token of the client may replace it.
fn choose_token<'a>(
    hello: &'a v1::Hello,
    origin: &'a ConnectionOrigin,
) -> Result<&'a str, HelloError> {
    let token = if hello.token.is_empty() {
        origin.bearer_token.as_deref().unwrap_or_default()
    } else if origin.peer.relay.is_some() {
        return Err(unauthenticated_hello_error(RELAYED_TOKEN_PROBLEM));
    } else {
        hello.token.as_str()
    };

    if has_key_prefix(token) {
        return Err(unauthenticated_hello_error("this is an API key; SignIn returns its token"));
    }
    Ok(token)
}

/// Counts the connection for its person and site. Each resumed conversation counts as a request.
fn admit_person(
    shared: &LiveState,
    requester: &Requester,
    hello: &v1::Hello,
    origin: &ConnectionOrigin,
) -> Result<LimitPermit, LimitExceeded> {
    let permit = shared.limiter.hold(Resource::SignedInConnections, requester, 1)?;
    let max_requests =
        if origin.is_short_lived() { MAX_REQUESTS_FOR_POLL } else { MAX_REQUESTS_FOR_HELLO };
    let requests = hello.resume_cursors.len().clamp(1, max_requests);
    shared.limiter.spend(Resource::Requests, requester, requests as u64)?;
    if let Some(further @ 1..) = hello.resume_cursors.len().checked_sub(requests)
        && requester.find_pass_for(Resource::Requests).is_none()
    {
        let network = origin.peer.anonymous_requester();
        shared.limiter.spend(Resource::Requests, &network, further as u64)?;
    }
    Ok(permit)
}

fn check_hello_limits(hello: &v1::Hello) -> Result<(), HelloError> {
    let problem = if hello.resume_cursors.len() > MAX_RESUMED_CONVERSATIONS {
        "at most 100 conversations can be resumed"
    } else if hello.client_name.len() > MAX_CLIENT_NAME_BYTES {
        "client is at most 100 bytes"
    } else {
        return Ok(());
    };
    Err(HelloError(CloseCode::ProtocolError, ApiError::InvalidArgument(problem.into())))
}

fn unauthenticated_hello_error(reason: &str) -> HelloError {
    HelloError(CloseCode::TokenRejected, ApiError::Unauthenticated(reason.into()))
}

async fn load_open_site(
    shared: &LiveState,
    principal: &Principal,
) -> Result<Arc<SiteConfig>, HelloError> {
    let site = shared.deps.find_site(&principal.site).await?;
    let site = site.ok_or_else(|| unauthenticated_hello_error("the site does not exist"))?;
    shared.admit_site(&site).map_err(|error| HelloError(CloseCode::TokenRejected, error))?;
    Ok(site)
}

/// The fields that depend on the configuration of the site.
async fn load_site_fields_of_welcome(
    shared: &LiveState,
    principal: &Principal,
) -> Result<v1::Welcome, HelloError> {
    // The connection is in the table by now, so it cannot slip past a suspension or a deletion.
    let site = load_open_site(shared, principal).await?;

    let consent = site.privacy.consent.as_ref().filter(|_| principal.role == UserRole::Visitor);
    let queues = site.queues.iter().filter(|_| principal.role != UserRole::Visitor);
    let tickets = (principal.role != UserRole::Visitor).then_some(&site.tickets);
    let fields = tickets.iter().flat_map(|tickets| &tickets.fields);
    let edit_within =
        if frontdesk_rpc::is_format_active(DataFormat::SECOND) { site.edit_within } else { None };
    Ok(v1::Welcome {
        consent: consent.map(consent_text_to_proto),
        file_extensions: site.privacy.file_extensions.clone(),
        priorities: tickets.map(|t| named_priorities_to_proto(&t.priorities)).unwrap_or_default(),
        fields: fields.map(field_definition_to_proto).collect(),
        sends_email: site.email.sends_email(),
        edit_within: edit_within.map(|time| duration_to_proto(time.to_duration())),
        queue_titles: queues.filter_map(|q| Some((q.id.to_string(), q.title.clone()?))).collect(),
        ..v1::Welcome::default()
    })
}

/// A connection receives offers and events, so it needs the scope `read`.
async fn check_api_key(
    shared: &LiveState,
    principal: &Principal,
    basis: &SessionBasis,
) -> Result<(), HelloError> {
    if is_api_key_revoked(shared, &principal.site, basis).await? {
        return Err(unauthenticated_hello_error("the API key is revoked or expired"));
    }
    basis
        .check_scope(ApiKeyScope::Read)
        .map_err(|error| HelloError(CloseCode::TokenRejected, error))
}

/// The account of an agent's token. It may have been disabled since the token was issued.
async fn check_account_and_load_profile(
    shared: &LiveState,
    principal: &mut Principal,
    generation: u32,
    basis: &SessionBasis,
) -> Result<Option<AgentProfile>, HelloError> {
    let Some(agent) = principal.agent_id() else { return Ok(None) };
    let account = shared
        .deps
        .find_account(&principal.site, agent)
        .await?
        .filter(|account| auth::account_accepts_token(account, principal, generation, basis))
        .ok_or_else(|| {
            unauthenticated_hello_error("the account is disabled, signed out or has another role")
        })?;
    principal.name = account.profile.name.clone();
    principal.is_bot = account.profile.bot;
    principal.queues = load_readable_queues(&shared.deps, &account).await?;
    Ok(Some(account.profile.clone()))
}

/// Registers the connection with presence, now or as soon as presence answers again. Open chats
/// continue meanwhile.
async fn register_agent_with_presence(
    client: &Arc<ConnectedClient>,
    startup_tasks: &mut Vec<BoxFuture<'static, RequestReply>>,
) -> Option<AgentView> {
    client.principal().agent_id()?;
    startup_tasks.push(send_open_offers(client.clone()));
    startup_tasks.push(send_open_invitations_and_mentions(client.clone()));

    match client.register_with_presence().await {
        Ok(view) => view,
        Err(error) => {
            tracing::warn!(
                event = "gateway.agent_connect_failed",
                %error,
                "failed to report connected agent to presence, retrying"
            );
            startup_tasks.push(retry_presence_registration(client.clone()));
            None
        }
    }
}

fn retry_presence_registration(client: Arc<ConnectedClient>) -> BoxFuture<'static, RequestReply> {
    Box::pin(async move {
        let answer = loop {
            tokio::time::sleep(PRESENCE_RETRY_PAUSE).await;
            match client.register_with_presence().await {
                Ok(view) => {
                    break Ok(view.map(|v| Frame::AgentState(agent_view_to_agent_state(&v))));
                }
                Err(error) if error.is_retryable() => {}
                Err(error) => break Err(error),
            }
        };
        if let Ok(Some(frame)) = &answer {
            push_to_client(&client, frame.clone(), FrameDurability::Durable);
        }
        RequestReply {
            id: 0,
            answer: answer.map(|_| None),
            conversation: None,
            untraced_request: Some("hello"),
        }
    })
}

/// Resumes the conversations that the client names.
async fn resume_conversations(
    client: &Arc<ConnectedClient>,
    cursors: Vec<v1::Cursor>,
) -> (Vec<v1::ConversationState>, Vec<(String, ApiError)>) {
    let results: Vec<_> = stream::iter(cursors)
        .map(|cursor| async move {
            let state = resume_conversation(client, &cursor).await;
            (cursor.conversation_id, state)
        })
        .buffered(MAX_CONCURRENT_RESUMES)
        .collect()
        .await;

    let mut resumed = Vec::new();
    let mut errors = Vec::new();
    for (id, result) in results {
        match result {
            Ok(state) => resumed.push(state),
            Err(error) => errors.push((id, error)),
        }
    }
    (resumed, errors)
}

async fn resume_conversation(
    client: &Arc<ConnectedClient>,
    cursor: &v1::Cursor,
) -> Result<v1::ConversationState, ApiError> {
    let id: ConversationId = cursor.conversation_id.parse()?;
    client.basis.conversation_scope().check_conversation(id)?;
    let attached = following::watch_conversation(client, id, cursor.into()).await?;
    Ok(client.visible_conversation_state(&attached.summary).await)
}

/// Converts the expiry of a token to this process's clock.
pub(crate) fn token_expiry_instant(expires_at: Timestamp, now: Timestamp) -> Instant {
    // No connection lives for a year. The limit prevents an overflow of the addition.
    let remaining = expires_at.since(now).to_duration();
    Instant::now() + remaining.min(std::time::Duration::from_secs(365 * 24 * 3_600))
}
