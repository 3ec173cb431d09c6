//! The credential on which a token rests, and the checks of an API key's scopes and a link's
//! conversation. Both only take rights away: they never allow what the caller's role forbids.

use crate::live::requests::request_conversation_id;
use frontdesk_core::conversation::Customer;
use frontdesk_core::identity::sign_in_settings::{ApiKeyId, ApiKeyScope};
use frontdesk_core::ids::ConversationId;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_rpc::ApiError;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SessionBasis {
    /// An anonymous visitor, or a member of the staff who has signed in.
    #[default]
    Ordinary,
    /// A JWT from the site's back end. The token must not outlive it.
    Customer(Arc<Customer>),
    ApiKey {
        id: ApiKeyId,
        scopes: BTreeSet<ApiKeyScope>,
    },
    /// The link in a mail. The token is for this conversation only.
    ConversationLink(ConversationId),
}

impl SessionBasis {
    pub(crate) fn is_ordinary(&self) -> bool {
        matches!(self, Self::Ordinary)
    }

    pub(crate) fn customer(&self) -> Option<&Arc<Customer>> {
        match self {
            Self::Customer(customer) => Some(customer),
            Self::Ordinary | Self::ApiKey { .. } | Self::ConversationLink(_) => None,
        }
    }

    pub(crate) fn api_key_id(&self) -> Option<ApiKeyId> {
        match self {
            Self::ApiKey { id, .. } => Some(*id),
            Self::Ordinary | Self::Customer(_) | Self::ConversationLink(_) => None,
        }
    }

    pub(crate) fn conversation_scope(&self) -> ConversationScope {
        match self {
            Self::ConversationLink(conversation) => ConversationScope::Only(*conversation),
            Self::Ordinary | Self::Customer(_) | Self::ApiKey { .. } => ConversationScope::Any,
        }
    }

    /// Whether the gateway may extend the token without seeing its credential again.
    pub(crate) fn is_extendable(&self) -> bool {
        !matches!(self, Self::Customer(_) | Self::ConversationLink(_))
    }

    /// Callers without an API key pass.
    pub(crate) fn check_scope(&self, needed: ApiKeyScope) -> Result<(), ApiError> {
        match self {
            Self::ApiKey { scopes, .. } if !scopes.contains(&needed) => Err(ApiError::Forbidden(
                format!("the API key lacks the scope `{}`", needed.as_str()),
            )),
            _ => Ok(()),
        }
    }

    /// A new kind of request needs the scope `send` until it is listed here.
    pub(crate) fn check_request_scope(&self, request: &Request) -> Result<(), ApiError> {
        self.conversation_scope().check_request(request)?;
        self.check_scope(match request {
            Request::Hello(_)
            | Request::RefreshToken(_)
            | Request::Pong(_)
            | Request::Subscribe(_)
            | Request::Unsubscribe(_)
            | Request::GetHistory(_)
            | Request::ListConversations(_)
            | Request::ListMacros(_)
            | Request::ListTickets(_)
            | Request::ListTeam(_) => ApiKeyScope::Read,
            _ => ApiKeyScope::Send,
        })
    }
}

/// The conversations of its person for which a token is valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConversationScope {
    Any,
    Only(ConversationId),
}

impl ConversationScope {
    pub(crate) fn check_conversation(self, conversation: ConversationId) -> Result<(), ApiError> {
        match self {
            Self::Only(own) if own != conversation => Err(outside_link_error()),
            Self::Any | Self::Only(_) => Ok(()),
        }
    }

    /// A link allows no request that names no conversation, such as a list.
    fn check_request(self, request: &Request) -> Result<(), ApiError> {
        match (self, request) {
            (Self::Any, _) | (_, Request::RefreshToken(_) | Request::Pong(_)) => Ok(()),
            (Self::Only(_), Request::ProvideContact(_)) => Err(address_change_by_link_error()),
            (Self::Only(_), _) => {
                let id = request_conversation_id(request).and_then(|id| id.parse().ok());
                self.check_conversation(id.ok_or_else(outside_link_error)?)
            }
        }
    }
}

/// The holder of a forwarded link would get all further mails.
pub(crate) fn address_change_by_link_error() -> ApiError {
    ApiError::Forbidden("a link does not allow changing the address".into())
}

fn outside_link_error() -> ApiError {
    ApiError::Forbidden("a link opens only its own conversation".into())
}
