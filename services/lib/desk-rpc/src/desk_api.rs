//! The one call by which a gateway forwards any method of the public API to the desk, and the table
//! in which a role finds the handler of a method. Also the steps of a voice or screen call,
//! and the reads behind pushed lists.

use super::desk::any_desk_route;
use crate::base64_bytes::{decode_base64, encode_base64};
use crate::desk::ToDesk;
use frontdesk_rpc::{ApiError, role_calls};

use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_proto::summary_to_conversation_state;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::principal::{Audience, Principal};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::access::identity::open_sign_ins::{SignInId, TokenOrigin};
use frontdesk_desk_core::channels::voice_calls::VoiceCallState;
use frontdesk_desk_core::conversations::inbox::{ListAudience, ListChanges, ListCursor};
use frontdesk_desk_core::knowledge::help::{HelpContent, HelpQuery};
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1;
use frontdesk_runtime::changes::Spread;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use prost::Message as _;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashMap};
use std::str::FromStr;
use std::time::Duration;

/// A call that has passed the rules of its method. It has no `Debug`, because it contains secrets.
#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ForwardedCall {
    /// The method's gRPC path.
    pub method: String,
    /// The request as Protobuf.
    #[serde(serialize_with = "encode_base64", deserialize_with = "decode_base64")]
    #[schemars(with = "String")]
    pub request: Vec<u8>,
    pub caller: Principal,
    /// The sign-in to which the caller's token belongs.
    pub sign_in: Option<SignInId>,
    /// For the methods whose handler decides whether a request needs one.
    pub has_recent_sign_in: bool,
    pub author: AuditAuthor,
    /// The action that the method's rules name.
    pub audit_action: Option<AuditAction>,
    /// The same in each attempt of a call, so that a repetition creates no second secret.
    pub random_bytes: [u8; 32],
    pub timeout: Duration,
}

#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ForwardedAnswer {
    /// The answer as Protobuf.
    #[serde(serialize_with = "encode_base64", deserialize_with = "decode_base64")]
    #[schemars(with = "String")]
    Message(Vec<u8>),
    /// Like `Message`, but a process has not confirmed the call's changes in time.
    #[serde(serialize_with = "encode_base64", deserialize_with = "decode_base64")]
    #[schemars(with = "String")]
    StillSpreading(Vec<u8>),
    /// Errors between roles travel in headers, where these would not fit.
    InvalidFields(Vec<v1::FieldProblem>),
}

impl ForwardedAnswer {
    /// Runs the handler of a method.
    pub async fn of_handler(handler: EncodedAnswer<ApiError>) -> Result<Self, ApiError> {
        match Spread::track(handler).await {
            (Err(ApiError::InvalidFields(problems)), _) => Ok(Self::InvalidFields(problems)),
            (answer, Spread::Complete) => answer.map(Self::Message),
            (answer, Spread::StillSpreading) => answer.map(Self::StillSpreading),
        }
    }

    pub fn spread(&self) -> Spread {
        match self {
            Self::StillSpreading(_) => Spread::StillSpreading,
            Self::Message(_) | Self::InvalidFields(_) => Spread::Complete,
        }
    }

    pub fn into_result(self) -> Result<Vec<u8>, ApiError> {
        match self {
            Self::Message(answer) | Self::StillSpreading(answer) => Ok(answer),
            Self::InvalidFields(problems) => Err(ApiError::InvalidFields(problems)),
        }
    }
}

/// A conversation as a list shows it.
#[derive(Debug, Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ListEntry {
    pub id: ConversationId,
    pub audience: ListAudience,
    pub state: v1::ConversationState,
}

impl ListEntry {
    /// The summary must lack its attributes, and have the customer's name that lists may show.
    pub fn of_summary(summary: &ConversationSummary) -> Self {
        let audience = ListAudience::of_summary(summary);
        Self { id: summary.id, audience, state: summary_to_list_entry(summary) }
    }
}

pub fn summary_to_list_entry(summary: &ConversationSummary) -> v1::ConversationState {
    v1::ConversationState {
        preview: summary.preview.to_string(),
        ..summary_to_conversation_state(summary, Audience::Internal)
    }
}

/// The views of some agents, without counts.
#[derive(Debug, Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AgentsListViews {
    /// In the order of ListViews. Only a personal view has an agent.
    pub views: Vec<(Option<AgentId>, v1::View)>,
    /// `None` if the site has no scorecard.
    pub unread_reviews: Option<BTreeMap<AgentId, u32>>,
}

impl AgentsListViews {
    pub fn of_agent(&self, agent: AgentId) -> v1::ListViewsResponse {
        let visible = self.views.iter().filter(|(author, _)| author.is_none_or(|id| id == agent));
        let unread = self.unread_reviews.as_ref();
        v1::ListViewsResponse {
            views: visible.map(|(_, view)| view.clone()).collect(),
            unread_reviews: unread.map(|counts| counts.get(&agent).copied().unwrap_or(0)),
        }
    }
}

role_calls! {
    "frontdesk.internal.v1.DeskApi", ToDesk;
    pub trait DeskApi {
        async fn answer_forwarded_call(call: ForwardedCall) -> ForwardedAnswer
            => any_desk_route().with_deadline(call.timeout);

        async fn read_help(&site: SiteId, query: HelpQuery, language_tag: String) -> HelpContent
            => any_desk_route();

        async fn read_list_changes(&site: SiteId, cursor: ListCursor) -> ListChanges
            => any_desk_route();

        /// Leaves out erased conversations. The caller must check each entry's audience.
        async fn load_list_entries(&site: SiteId, ids: Vec<ConversationId>) -> Vec<ListEntry>
            => any_desk_route();

        async fn load_list_views(&site: SiteId, agents: Vec<AgentId>) -> AgentsListViews
            => any_desk_route();

        /// The conversation's open call, of any agent. If there is none, `new_agent` gets a new one.
        async fn open_call(
            &site: SiteId,
            conversation: ConversationId,
            new_agent: Option<(AgentId, TokenOrigin)>,
            now: Timestamp,
        ) -> VoiceCallState => any_desk_route();

        /// Forgets a call whose link could not be sent.
        async fn withdraw_call(&agent_secret: str) -> () => any_desk_route();

        async fn sync_call(request: v1::SyncCallRequest, now: Timestamp) -> v1::SyncCallResponse
            => any_desk_route();
    }
}

type EncodedAnswer<Error> = BoxFuture<'static, Result<Vec<u8>, Error>>;
type EncodedHandler<Call, Error> = dyn Fn(Call, Vec<u8>) -> EncodedAnswer<Error> + Send + Sync;

/// The methods with a single answer that a role implements. `Call` is what a handler needs besides
/// its request.
pub struct ApiHandlers<Call, Error = ApiError>(
    HashMap<&'static str, Box<EncodedHandler<Call, Error>>>,
);

impl<Call, Error> Default for ApiHandlers<Call, Error> {
    fn default() -> Self {
        Self(HashMap::new())
    }
}

impl<Call: Send + 'static, Error: From<ApiError> + 'static> ApiHandlers<Call, Error> {
    /// The type of the handler's request selects the method.
    pub fn add<R, F, E>(
        &mut self,
        handler: impl FnOnce(Call, R) -> F + Clone + Send + Sync + 'static,
    ) where
        R: UnaryRequest,
        F: Future<Output = Result<R::Answer, E>> + Send + 'static,
        E: Into<Error>,
    {
        let answer = move |call, request: Vec<u8>| {
            let handler = handler.clone();
            let answer = async move {
                let request = decode_api_request(&request)?;
                Ok(handler(call, request).await.map_err(Into::into)?.encode_to_vec())
            };
            answer.boxed()
        };
        self.0.insert(R::PATH, Box::new(answer));
    }

    /// `method` is a gRPC path.
    pub fn find_handler(&self, method: &str) -> Option<&EncodedHandler<Call, Error>> {
        self.0.get(method).map(Box::as_ref)
    }
}

pub fn decode_api_request<R: prost::Message + Default>(request: &[u8]) -> Result<R, ApiError> {
    R::decode(request).map_err(|error| ApiError::InvalidArgument(error.to_string()))
}

/// The number of entries that a page may have. A request for 0 gets `default`.
pub fn resolve_page_limit(requested: u32, default: u32, max: u32) -> Result<u32, ApiError> {
    match requested {
        0 => Ok(default),
        n if n <= max => Ok(n),
        _ => Err(ApiError::InvalidArgument(format!("a page has at most {max} entries"))),
    }
}

/// Parses a field of a request that may be empty.
pub fn parse_optional<T: FromStr>(field: &str, text: &str) -> Result<Option<T>, ApiError> {
    let parse = || text.parse().map_err(|_| ApiError::invalid_field(field, "is not valid"));
    (!text.is_empty()).then(parse).transpose()
}
