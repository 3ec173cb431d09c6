//! The accounts in a site's document, and the checks of their names and addresses.

use crate::access::identity::open_sign_ins::{OpenSignIns, TokenOrigin};
use crate::access::identity::password_link::PasswordLinkRecord;
use frontdesk_conversation::{MAX_EMAIL_BYTES, MAX_NAME_CHARS};
use frontdesk_core::ids::{AgentId, QueueId, SiteId};
use frontdesk_core::language::Language;
use frontdesk_core::principal::UserRole;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use frontdesk_core::setting_schema::Format;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::AgentProfile;
use frontdesk_presence_core::limits::{MAX_AGENT_LANGUAGES, MAX_CAPACITY};
use frontdesk_presence_core::skills::Skills;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The account of a member of the staff, without the password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AgentAccount {
    pub id: AgentId,
    pub site: SiteId,
    /// In lower case, and unique within the site.
    pub email: String,
    /// Never `Visitor`.
    pub role: UserRole,
    pub profile: AgentProfile,
    /// A disabled account cannot sign in, and its tokens are rejected.
    pub disabled: bool,
    /// Tokens of an earlier generation are rejected. 0 for a new account. Only the store changes
    /// it.
    pub token_generation: u32,
    /// Tokens of an ended sign-in are rejected. Only the store changes it.
    pub sign_ins: OpenSignIns,
}

impl AgentAccount {
    pub fn accepts_token(&self, token: TokenOrigin) -> bool {
        !self.disabled
            && self.token_generation <= token.generation
            && !token.sign_in.is_some_and(|id| self.sign_ins.has_ended(id))
    }
}

/// The account of a member of the staff or of a bot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Agent", extend("x-key" = "email"))]
pub struct AgentSettings {
    /// The address with which the agent signs in.
    #[schemars(transform = Format::AccountEmail)]
    pub email: String,
    /// The name that visitors and colleagues see.
    #[schemars(transform = Format::DisplayName)]
    pub name: String,
    /// A collaborator writes only notes. A restricted agent sees only their own conversations.
    /// A supervisor also sees all conversations and reports. An administrator also manages the site.
    #[serde(default)]
    pub role: StaffRole,
    /// In slots. A conversation takes the `slots_per_chat` of its queue.
    #[serde(default = "default_capacity")]
    #[schemars(range(min = 1, max = MAX_CAPACITY))]
    pub capacity: u32,
    /// The queues that the agent serves, most important first. All queues if absent.
    #[serde(default)]
    pub queues: Vec<ServedQueue>,
    /// The agent's level in each skill.
    #[serde(default)]
    pub skills: Skills,
    /// For queues that require the visitor's language.
    #[serde(default)]
    #[schemars(length(max = MAX_AGENT_LANGUAGES), extend("uniqueItems" = true))]
    pub languages: Vec<Language>,
    /// The account cannot sign in.
    #[serde(default)]
    pub disabled: bool,
    /// The account belongs to a bot.
    #[serde(default)]
    pub bot: bool,
}

pub const fn default_capacity() -> u32 {
    4
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum StaffRole {
    Collaborator,
    RestrictedAgent,
    #[default]
    Agent,
    Supervisor,
    Administrator,
}

impl From<StaffRole> for UserRole {
    fn from(role: StaffRole) -> Self {
        match role {
            StaffRole::Collaborator => Self::Collaborator,
            StaffRole::RestrictedAgent => Self::RestrictedAgent,
            StaffRole::Agent => Self::Agent,
            StaffRole::Supervisor => Self::Supervisor,
            StaffRole::Administrator => Self::Administrator,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum ServedQueue {
    Name(QueueId),
    #[schemars(title = "Queue with a limit")]
    WithLimit {
        /// The name of the queue.
        name: QueueId,
        /// How many of its conversations the agent has at once.
        #[schemars(range(min = 1, max = MAX_CAPACITY))]
        max: u32,
    },
}

impl ServedQueue {
    pub fn queue_name(&self) -> &QueueId {
        match self {
            Self::Name(name) | Self::WithLimit { name, .. } => name,
        }
    }
}

impl From<&AgentAccount> for AgentSettings {
    fn from(account: &AgentAccount) -> Self {
        let profile = &account.profile;
        let served_queue = |name: &QueueId| match profile.queue_limits.get(name) {
            Some(max) => ServedQueue::WithLimit { name: name.clone(), max: *max },
            None => ServedQueue::Name(name.clone()),
        };
        Self {
            email: account.email.clone(),
            name: profile.name.to_string(),
            role: match account.role {
                UserRole::Administrator => StaffRole::Administrator,
                UserRole::Supervisor => StaffRole::Supervisor,
                UserRole::RestrictedAgent => StaffRole::RestrictedAgent,
                UserRole::Collaborator => StaffRole::Collaborator,
                UserRole::Agent | UserRole::Visitor => StaffRole::Agent,
            },
            capacity: profile.capacity,
            queues: profile.queues.iter().map(served_queue).collect(),
            skills: profile.skills.clone(),
            languages: profile.languages.clone(),
            disabled: account.disabled,
            bot: profile.bot,
        }
    }
}

impl AgentSettings {
    pub fn to_account(&self, site: &SiteId, id: AgentId, token_generation: u32) -> AgentAccount {
        let role = UserRole::from(self.role);
        let queue_limits = self.queues.iter().filter_map(|queue| match queue {
            ServedQueue::WithLimit { name, max } => Some((name.clone(), *max)),
            ServedQueue::Name(_) => None,
        });
        let profile = AgentProfile {
            name: self.name.as_str().into(),
            capacity: self.capacity,
            queues: self.queues.iter().map(|queue| queue.queue_name().clone()).collect(),
            supervisor: role.may_supervise(),
            bot: self.bot,
            skills: self.skills.clone(),
            languages: self.languages.clone(),
            queue_limits: queue_limits.collect(),
        };

        AgentAccount {
            id,
            site: site.clone(),
            email: self.email.clone(),
            role,
            profile,
            disabled: self.disabled,
            token_generation,
            sign_ins: Default::default(),
        }
    }
}

/// Checks the address of an account and returns its stored form: trimmed and in lower case.
pub fn normalize_email(typed: &str) -> Result<String, Problem> {
    let email = typed.trim().to_lowercase();
    let well_formed = email
        .split_once('@')
        .is_some_and(|(user, host)| !user.is_empty() && !host.is_empty() && !host.contains('@'));
    if email.len() > MAX_EMAIL_BYTES {
        return Err(problem::long_email(MAX_EMAIL_BYTES));
    }
    if !well_formed || email.chars().any(|c| c.is_whitespace() || c.is_control()) {
        return Err(problem::invalid_account_email());
    }
    Ok(email)
}

/// Checks a displayed name and returns it trimmed.
pub fn normalize_name(typed: &str) -> Result<String, Problem> {
    match typed.trim() {
        "" => Err(problem::empty_name()),
        name if name.chars().count() > MAX_NAME_CHARS => Err(problem::long_name(MAX_NAME_CHARS)),
        name if name.contains(char::is_control) => Err(problem::control_characters_in_name()),
        name => Ok(name.to_owned()),
    }
}

impl PasswordLinkRecord {
    pub fn is_usable(&self, account: &AgentAccount, now: Timestamp) -> bool {
        now < self.expires_at
            && self.token_generation == account.token_generation
            && !account.disabled
            && !account.profile.bot
    }
}
