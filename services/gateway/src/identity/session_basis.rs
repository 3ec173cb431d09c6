//! The credential on which a token rests, and the checks of an API key's scopes and a link's
//! conversation. Both only take rights away: they never allow what the caller's role forbids.

use frontdesk_conversation::SignedCustomer;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::principal::{Principal, ReadableQueues};
use frontdesk_desk_core::access::identity::open_sign_ins::SignInId;
use frontdesk_desk_core::access::identity::sign_in_settings::{ApiKeyId, ApiKeyScope};
use frontdesk_rpc::ApiError;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;
use uuid::Uuid;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SessionBasis {
    /// An anonymous visitor.
    #[default]
    Ordinary,
    /// A member of the staff who has signed in.
    SignIn(SignInId),
    /// A sign-in that began with the operator's link. Only it may switch to another site.
    PlatformSignIn(SignInId),
    /// A sign-in with a password that Frontdesk has generated. Others have seen that password, so
    /// the token can only replace it: see `TokenUse`.
    GeneratedPassword(SignInId),
    /// A JWT from the site's back end. The token must not outlive it.
    Customer(Arc<SignedCustomer>),
    /// An API key has vouched for the customer. The token ends with that key.
    Relayed {
        customer: Arc<SignedCustomer>,
        grant: RelayGrant,
    },
    ApiKey {
        id: ApiKeyId,
        scopes: BTreeSet<ApiKeyScope>,
    },
    /// The link in an email. The token is for this conversation only, while it has that address.
    ConversationLink {
        conversation: ConversationId,
        address_hash: [u8; 8],
    },
}

/// The key with which a back end chats for customers, and the bot that has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RelayGrant {
    pub(crate) key: ApiKeyId,
    pub(crate) bot: AgentId,
}

impl SessionBasis {
    pub(crate) fn is_ordinary(&self) -> bool {
        matches!(self, Self::Ordinary)
    }

    pub(crate) fn sign_in_id(&self) -> Option<SignInId> {
        match self {
            Self::SignIn(id) | Self::PlatformSignIn(id) | Self::GeneratedPassword(id) => Some(*id),
            _ => None,
        }
    }

    pub(crate) fn customer(&self) -> Option<&Arc<SignedCustomer>> {
        match self {
            Self::Customer(customer) | Self::Relayed { customer, .. } => Some(customer),
            _ => None,
        }
    }

    pub(crate) fn relay_grant(&self) -> Option<RelayGrant> {
        if let Self::Relayed { grant, .. } = self { Some(*grant) } else { None }
    }

    /// The owner of the budgets that replace those of the caller's network.
    pub(crate) fn relay_bot(&self) -> Option<Uuid> {
        self.relay_grant().map(|grant| grant.bot.as_uuid())
    }

    pub(crate) fn api_key_id(&self) -> Option<ApiKeyId> {
        if let Self::ApiKey { id, .. } = self { Some(*id) } else { None }
    }

    pub(crate) fn conversation_scope(&self) -> ConversationScope {
        match self {
            Self::ConversationLink { conversation, .. } => ConversationScope::Only(*conversation),
            Self::Ordinary
            | Self::SignIn(_)
            | Self::PlatformSignIn(_)
            | Self::GeneratedPassword(_)
            | Self::Customer(_)
            | Self::Relayed { .. }
            | Self::ApiKey { .. } => ConversationScope::Any,
        }
    }

    /// Whether the gateway may extend the token without seeing its credential again.
    pub(crate) fn is_extendable(&self) -> bool {
        !matches!(self, Self::Customer(_) | Self::ConversationLink { .. })
    }

    /// Callers without an API key pass.
    pub(crate) fn check_scope(&self, needed: ApiKeyScope) -> Result<(), ApiError> {
        // A key may be older than a scope that its own scopes include.
        let includes_needed = |held: &ApiKeyScope| {
            std::iter::successors(Some(*held), |wider| wider.included_scope())
                .any(|one| one == needed)
        };
        match self {
            Self::ApiKey { scopes, .. } if !scopes.iter().any(includes_needed) => Err(
                ApiError::Forbidden(format!("the API key lacks the scope `{}`", needed.as_str())),
            ),
            _ => Ok(()),
        }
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
}

pub(crate) fn outside_link_error() -> ApiError {
    ApiError::Forbidden("a link opens only its own conversation".into())
}

/// The account, with the token's generation and sign-in.
type AccountOfToken = (SiteId, AgentId, u32, Option<SignInId>);

/// The credentials of a connection after its Hello.
#[derive(Debug, Clone)]
pub(crate) struct ConnectionCredentials {
    pub(crate) site: SiteId,
    /// The key that signed the token.
    pub(crate) kid: Arc<str>,
    /// Only for staff.
    pub(crate) account: Option<Box<AccountOfToken>>,
    /// The key with which a bot has signed in.
    pub(crate) api_key: Option<ApiKeyId>,
    /// Only for the roles whose limits depend on settings.
    pub(crate) queue_limit: Option<Box<(AgentId, ReadableQueues)>>,
}

impl ConnectionCredentials {
    pub(crate) fn new(
        principal: &Principal,
        generation: u32,
        kid: Arc<str>,
        basis: &SessionBasis,
    ) -> Self {
        let account = principal
            .agent_id()
            .map(|id| Box::new((principal.site.clone(), id, generation, basis.sign_in_id())));
        let agent = principal.agent_id().filter(|_| principal.role.reads_like_agent());
        let queue_limit = agent.map(|id| Box::new((id, principal.queues.clone())));
        Self {
            site: principal.site.clone(),
            kid,
            account,
            api_key: basis.api_key_id(),
            queue_limit,
        }
    }

    pub(crate) fn site_and_api_key(&self) -> Option<(&SiteId, ApiKeyId)> {
        Some((&self.account.as_ref()?.0, self.api_key?))
    }
}
