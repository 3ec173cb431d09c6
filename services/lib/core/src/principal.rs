//! The participants of a conversation, and the callers who send commands.

use crate::ids::{AgentId, QueueId, SiteId, VisitorId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ParticipantKind {
    Visitor,
    Agent,
    Supervisor,
    /// An automated agent.
    Bot,
    /// Frontdesk itself.
    System,
}

const ASSISTANT_ID: Uuid = Uuid::from_u128(0xa551_57a7_0000_8000_8000_0000_0000_0000);

/// A participant, as events name it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Participant {
    pub kind: ParticipantKind,
    /// The id of the visitor or agent; nil for the system.
    pub id: Uuid,
    /// Display name, at most 80 characters; may be empty.
    pub name: Arc<str>,
}

impl Participant {
    /// Frontdesk itself.
    pub fn system_participant() -> Self {
        Self { kind: ParticipantKind::System, id: Uuid::nil(), name: Arc::from("") }
    }

    /// A bot without an account. It is no agent, so its messages meet no SLA target.
    pub fn assistant_participant(name: Arc<str>) -> Self {
        Self { kind: ParticipantKind::Bot, id: ASSISTANT_ID, name }
    }

    pub fn is_assistant(&self) -> bool {
        self.kind == ParticipantKind::Bot && self.id == ASSISTANT_ID
    }

    pub fn is_human_staff(&self) -> bool {
        matches!(self.kind, ParticipantKind::Agent | ParticipantKind::Supervisor)
    }

    pub fn agent_participant(id: AgentId, name: impl Into<Arc<str>>) -> Self {
        Self { kind: ParticipantKind::Agent, id: id.as_uuid(), name: name.into() }
    }

    pub fn visitor_participant(id: VisitorId, name: impl Into<Arc<str>>) -> Self {
        Self { kind: ParticipantKind::Visitor, id: id.as_uuid(), name: name.into() }
    }

    /// The id of an agent, supervisor or bot; `None` for others.
    pub fn agent_id(&self) -> Option<AgentId> {
        matches!(
            self.kind,
            ParticipantKind::Agent | ParticipantKind::Supervisor | ParticipantKind::Bot
        )
        .then(|| AgentId::from_uuid(self.id))
        .filter(|_| !self.is_assistant())
    }
}

/// The rights that a token gives. From `Agent` on, a role includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum UserRole {
    /// Sees public events of their own conversations.
    Visitor,
    /// Sees what an agent sees, and writes only notes.
    Collaborator,
    /// Sees a conversation only as one of its `current_agents`.
    RestrictedAgent,
    /// Sees conversations that the agent has, had or is offered, and all resolved or snoozed ones.
    Agent,
    /// Sees every conversation of the site.
    Supervisor,
    /// Manages settings, accounts, secrets and visitors' data, and reads the audit log.
    Administrator,
}

impl UserRole {
    pub fn may_supervise(self) -> bool {
        self >= Self::Supervisor
    }

    /// Whether the role reads colleagues' conversations only while they are not live.
    pub fn reads_like_agent(self) -> bool {
        matches!(self, Self::Collaborator | Self::Agent)
    }

    /// Whether the role writes to customers, and so can be an assignee.
    pub fn may_reply(self) -> bool {
        self >= Self::RestrictedAgent
    }

    /// Whether the role may take unassigned conversations, and so hears of them.
    pub fn may_pick(self) -> bool {
        self >= Self::Agent
    }

    /// Whether this role has all rights of the other.
    pub fn includes_role(self, other: Self) -> bool {
        self == other || self > other && self >= Self::Agent
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Visitor => "visitor",
            Self::Collaborator => "collaborator",
            Self::RestrictedAgent => "restricted_agent",
            Self::Agent => "agent",
            Self::Supervisor => "supervisor",
            Self::Administrator => "administrator",
        }
    }
}

/// The queues in which a reader may look up conversations of others. It has no default, because a
/// forgotten limit must not mean all queues.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReadableQueues {
    All,
    /// Empty for a restricted agent.
    Only(Vec<QueueId>),
}

impl ReadableQueues {
    pub const NONE: Self = Self::Only(Vec::new());

    /// On a site that does not limit agents to their own queues.
    pub fn widest_for(role: UserRole) -> Self {
        if role == UserRole::RestrictedAgent { Self::NONE } else { Self::All }
    }

    /// For a caller whose account and site have not been read yet.
    pub fn narrowest_for(role: UserRole) -> Self {
        if role.reads_like_agent() { Self::NONE } else { Self::widest_for(role) }
    }

    /// The queues whose unassigned conversations call for this person's attention.
    pub fn for_alerts(role: UserRole, served: &[QueueId]) -> Self {
        if role.may_pick() { Self::from_served_queues(served) } else { Self::NONE }
    }

    /// An agent without a list serves all queues.
    pub fn from_served_queues(served: &[QueueId]) -> Self {
        if served.is_empty() { Self::All } else { Self::Only(served.to_vec()) }
    }

    /// `None` stands for all queues.
    pub fn as_list(&self) -> Option<&[QueueId]> {
        match self {
            Self::All => None,
            Self::Only(queues) => Some(queues),
        }
    }

    pub fn is_limited(&self) -> bool {
        *self != Self::All
    }

    pub fn include(&self, queue: &QueueId) -> bool {
        self.as_list().is_none_or(|queues| queues.contains(queue))
    }
}

/// An authenticated caller, with its site and rights. `access` says who enforces its limits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Principal {
    /// Every lookup is limited to this site.
    pub site: SiteId,
    pub role: UserRole,
    /// The id of the visitor or agent.
    pub id: Uuid,
    /// Display name.
    pub name: Arc<str>,
    /// Marks an agent as a bot. It changes no rights.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_bot: bool,
    /// Narrows what the role may see of the conversations of others.
    pub queues: ReadableQueues,
}

impl Principal {
    /// The platform's only accounts are those of the operator's keys.
    pub fn is_operator(&self) -> bool {
        self.site.is_platform() && self.role != UserRole::Visitor && self.is_bot
    }

    /// The caller, as events name it.
    pub fn to_participant(&self) -> Participant {
        let kind = match self.role {
            UserRole::Visitor => ParticipantKind::Visitor,
            _ if self.is_bot => ParticipantKind::Bot,
            UserRole::Collaborator | UserRole::RestrictedAgent | UserRole::Agent => {
                ParticipantKind::Agent
            }
            UserRole::Supervisor | UserRole::Administrator => ParticipantKind::Supervisor,
        };
        Participant { kind, id: self.id, name: self.name.clone() }
    }

    /// Whether some queues are hidden from the caller, and with them some customers.
    pub fn is_limited(&self) -> bool {
        self.queues.is_limited() && !self.role.may_supervise()
    }

    /// The events that the caller may see.
    pub fn audience(&self) -> Audience {
        if self.role == UserRole::Visitor { Audience::Public } else { Audience::Internal }
    }

    /// An API key in a call that a site-wide scope has opened. No bot's account has this role.
    pub fn is_site_wide_key(&self) -> bool {
        self.is_bot && self.role.may_supervise()
    }

    /// A restricted agent who is not the assignee may change neither a conversation nor its customer.
    pub fn is_restricted_adviser(&self, assignee: Option<&Participant>) -> bool {
        self.role == UserRole::RestrictedAgent && assignee.is_none_or(|agent| agent.id != self.id)
    }

    /// False for staff, even if the ids are equal.
    pub fn is_visitor_with_id(&self, id: VisitorId) -> bool {
        self.role == UserRole::Visitor && self.id == id.as_uuid()
    }

    /// `None` for a visitor.
    pub fn agent_id(&self) -> Option<AgentId> {
        (self.role != UserRole::Visitor).then(|| AgentId::from_uuid(self.id))
    }
}

/// The sender of a command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Origin {
    Client(Principal),
    /// Another role of Frontdesk, such as routing.
    System,
}

/// The visibility of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Audience {
    /// The visitor and the staff.
    Public,
    /// The staff only.
    Internal,
}

impl Audience {
    /// Whether a reader of this audience may see an event of the other. Staff read as `Internal`
    /// and see everything.
    pub fn may_see_event(self, event_audience: Self) -> bool {
        self == Self::Internal || event_audience == Self::Public
    }
}
