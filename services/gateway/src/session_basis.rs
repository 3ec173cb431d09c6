//! The credential on which a token rests, and the one check of an API key's scopes. Scopes only
//! take rights away: they never allow what the caller's role forbids in a conversation.

use frontdesk_core::conversation::Customer;
use frontdesk_core::sign_in_settings::{ApiKeyId, ApiKeyScope};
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
}

impl SessionBasis {
    pub(crate) fn is_ordinary(&self) -> bool {
        matches!(self, Self::Ordinary)
    }

    pub(crate) fn customer(&self) -> Option<&Arc<Customer>> {
        match self {
            Self::Customer(customer) => Some(customer),
            Self::Ordinary | Self::ApiKey { .. } => None,
        }
    }

    pub(crate) fn api_key_id(&self) -> Option<ApiKeyId> {
        match self {
            Self::ApiKey { id, .. } => Some(*id),
            Self::Ordinary | Self::Customer(_) => None,
        }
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
        self.check_scope(match request {
            Request::Hello(_)
            | Request::RefreshToken(_)
            | Request::Pong(_)
            | Request::Subscribe(_)
            | Request::Unsubscribe(_)
            | Request::GetHistory(_)
            | Request::ListConversations(_)
            | Request::ListMacros(_)
            | Request::ListTeam(_) => ApiKeyScope::Read,
            _ => ApiKeyScope::Send,
        })
    }
}
