//! The YAML format of a site's configuration. This module defines only the format;
//! `document_check` decides whether the values can work.

use super::agent_queue_rules::{self, YamlLanguageRequirement, YamlServedQueue};
use super::alarms::{self, YamlAlarm};
use super::calendars::YamlCalendar;
use super::identity::YamlIdentity;
use super::mail::YamlMail;
use super::privacy::{YamlConsent, YamlRetention};
use super::routes::YamlQueueRoute;
use super::rules::{YamlQuestion, YamlRule};
use super::tickets::{YamlField, YamlPriority};
use super::waiting_limits;
use super::webhooks::YamlWebhook;
use super::widget::YamlWidget;
use frontdesk_core::ids::{AgentId, CalendarId, QueueId, SiteId};
use frontdesk_core::matching::skills::Skills;
use frontdesk_core::matching::{AcceptanceMode, SelectionPolicy};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::principal::UserRole;
use frontdesk_core::queue::UnservedPolicy;
use frontdesk_core::site::language::Language;
use frontdesk_core::site::{AgentAccount, QueueConfig, SiteConfig};
use frontdesk_core::time::Millis;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_saphyr::{Location, Spanned};
use std::time::Duration;

/// An absent setting stays as it is. With `prune` it gets the default that is named here.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a site configuration")]
pub(super) struct SiteConfigDocument {
    /// The displayed name. Unchanged if absent.
    pub(super) title: Option<String>,
    /// Pages that may show the widget, in addition to the gateway's own.
    pub(super) origins: Option<Spanned<Vec<Spanned<String>>>>,
    /// The queue for conversations that name no queue and match no rule. The first queue if absent.
    pub(super) default_queue: Option<Spanned<QueueId>>,
    /// The look and the texts of the widget.
    pub(super) widget: Option<Spanned<YamlWidget>>,
    /// The sender of mails, the incoming addresses and the templates. No mail if absent.
    pub(super) mail: Option<Spanned<YamlMail>>,
    /// Opening hours that queues can refer to.
    #[serde(default)]
    pub(super) calendars: Vec<Spanned<YamlCalendar>>,
    /// Rules that choose the queue if a conversation names none. The first matching rule applies.
    #[serde(default)]
    pub(super) routes: Vec<Spanned<YamlQueueRoute>>,
    /// Names for minutes of waiting time, which agents and rules give to conversations.
    #[serde(default)]
    pub(super) priorities: Vec<Spanned<YamlPriority>>,
    /// Fields that the staff fills in.
    #[serde(default)]
    pub(super) fields: Vec<Spanned<YamlField>>,
    /// Invitations, automatic actions, macros and canned replies.
    #[serde(default)]
    pub(super) rules: Vec<Spanned<YamlRule>>,
    /// Questions that rules can ask.
    #[serde(default)]
    pub(super) questions: Vec<Spanned<YamlQuestion>>,
    /// Programs that get the events of conversations.
    #[serde(default)]
    pub(super) webhooks: Vec<Spanned<YamlWebhook>>,
    /// An agent who misses this number of offers in a row is set to Away. No limit if absent.
    pub(super) away_after_missed: Option<Spanned<u32>>,
    /// The difficulty of the proof of work for new anonymous visitors. No proof if absent.
    pub(super) proof_of_work_bits: Option<Spanned<u32>>,
    /// How long conversations and files are kept. Forever if absent.
    pub(super) retention: Option<Spanned<YamlRetention>>,
    /// The text that visitors must accept before they start. None if absent.
    pub(super) consent: Option<Spanned<YamlConsent>>,
    /// Query parameters that stay in the address of a visitor's page. None if absent.
    pub(super) page_parameters: Option<Spanned<Vec<String>>>,
    /// Kinds of files that may be uploaded, such as `pdf`. Every kind if absent.
    pub(super) file_extensions: Option<Spanned<Vec<String>>>,
    /// How signed-in customers are recognised, and whether others may chat.
    pub(super) identity: Option<YamlIdentity>,
    #[serde(default = "no_queues")]
    pub(super) queues: Spanned<Vec<Spanned<YamlQueue>>>,
    /// Accounts to create or change. Accounts not listed here stay unchanged.
    #[serde(default)]
    pub(super) agents: Vec<Spanned<YamlAgent>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a queue")]
pub(super) struct YamlQueue {
    pub(super) name: QueueId,
    /// The name that staff see.
    #[serde(default)]
    pub(super) title: Option<String>,
    /// Head start over other queues, in whole minutes of waiting time.
    #[serde(default)]
    pub(super) priority: YamlDuration,
    /// Slots of an agent's capacity that one chat uses.
    #[serde(default = "default_slots_per_chat")]
    pub(super) slots_per_chat: u32,
    /// How long an agent may take to answer an offer.
    #[serde(default = "default_offer_timeout")]
    pub(super) offer_timeout: YamlDuration,
    /// How long the slots stay in use after a chat.
    #[serde(default = "default_wrap_up")]
    pub(super) wrap_up: YamlDuration,
    /// Which of several suitable agents is asked first.
    #[serde(default)]
    pub(super) agent_selection: YamlSelectionPolicy,
    /// How long a returning visitor waits for the previous agent.
    #[serde(default)]
    pub(super) wait_for_previous_agent: YamlDuration,
    /// Skills that agents need, at first and after some waiting time.
    #[serde(default)]
    pub(super) skills: Vec<YamlSkillRequirementStep>,
    /// Whether agents must speak the visitor's language.
    #[serde(default)]
    pub(super) language: Option<YamlLanguageRequirement>,
    /// Limit for the conversations of this queue that one agent has at once.
    #[serde(default)]
    pub(super) max_per_agent: Option<u32>,
    /// Limit for the conversations of this queue that all agents together have at once.
    #[serde(default)]
    pub(super) max_active: Option<u32>,
    /// Whether agents must accept a conversation or get it automatically.
    #[serde(default)]
    pub(super) acceptance: AcceptanceMode,
    /// Target for the first answer.
    #[serde(default)]
    pub(super) answer_within: Option<YamlDuration>,
    /// Target for each further answer.
    #[serde(default)]
    pub(super) reply_within: Option<YamlDuration>,
    /// Target for the end of a conversation, without the customer's turns.
    #[serde(default)]
    pub(super) solve_within: Option<YamlDuration>,
    /// The name of a calendar with the opening hours. Always open if absent.
    #[serde(default)]
    pub(super) hours: Option<CalendarId>,
    /// What happens to conversations outside opening hours.
    #[serde(default)]
    pub(super) when_closed: Option<UnservedPolicy>,
    /// Limit for the number of waiting conversations.
    #[serde(default)]
    pub(super) max_waiting: Option<u32>,
    /// What happens to new conversations when the limit is reached.
    #[serde(default)]
    pub(super) when_full: Option<UnservedPolicy>,
    /// Limit for the waiting time. Only opening hours count.
    #[serde(default)]
    pub(super) max_wait: Option<YamlDuration>,
    /// What happens to conversations that have waited that long.
    #[serde(default)]
    pub(super) when_max_wait_reached: Option<UnservedPolicy>,
    /// The wait after which a visitor is asked for contact details. 0 means never.
    #[serde(default = "waiting_limits::default_ask_for_contact_after")]
    pub(super) ask_for_contact_after: YamlDuration,
    /// Actions for states that last too long.
    #[serde(default)]
    pub(super) alarms: Vec<Spanned<YamlAlarm>>,
    /// How long a transferred conversation waits before it returns to the agent who transferred it.
    /// 0 means forever.
    #[serde(default = "alarms::default_return_transfer_after")]
    pub(super) return_transfer_after: YamlDuration,
}

/// The skills required after some waiting time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a step of required skills")]
pub(super) struct YamlSkillRequirementStep {
    #[serde(default)]
    pub(super) after: YamlDuration,
    /// Skills with their minimum levels. If empty, every agent is suitable.
    #[serde(default)]
    pub(super) require: Skills,
}

/// Like `matching::SelectionPolicy`, with the names used in the document.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", expecting = "a way to select an agent")]
pub(super) enum YamlSelectionPolicy {
    #[default]
    LeastLoaded,
    LongestIdle,
    BestProficiency,
    RoundRobin,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an agent")]
pub(super) struct YamlAgent {
    pub(super) email: String,
    pub(super) name: String,
    #[serde(default)]
    pub(super) role: YamlRole,
    /// In slots.
    #[serde(default = "default_agent_capacity")]
    pub(super) capacity: u32,
    /// The queues that the agent serves, most important first. All queues if empty.
    #[serde(default)]
    pub(super) queues: Vec<YamlServedQueue>,
    #[serde(default)]
    pub(super) skills: Skills,
    #[serde(default, deserialize_with = "agent_queue_rules::deserialize_languages")]
    pub(super) languages: Vec<Language>,
    /// The account cannot sign in.
    #[serde(default)]
    pub(super) disabled: bool,
    /// The account belongs to a bot, which may have API keys.
    #[serde(default)]
    pub(super) bot: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", expecting = "a role")]
pub(super) enum YamlRole {
    #[default]
    Agent,
    Supervisor,
}

/// A duration in the form `90s` or `2m 30s`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct YamlDuration(pub(super) Millis);

impl std::fmt::Display for YamlDuration {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
        match (self.0.get() / DAY_MILLIS, self.0.get() % DAY_MILLIS) {
            // The library would write 90 days as "2months 29days 2h 52m 48s".
            (days @ 31.., 0) => write!(f, "{days}days"),
            _ => humantime::format_duration(self.0.to_duration()).fmt(f),
        }
    }
}

impl<'de> Deserialize<'de> for YamlDuration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let parsed: Duration = humantime::parse_duration(&text).map_err(|e| {
            serde::de::Error::custom(format!("{text:?} is not a duration such as 30s ({e})"))
        })?;
        Ok(Self(parsed.into()))
    }
}

impl Serialize for YamlDuration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// A value that does not come from a text.
pub(super) const fn without_position<T>(value: T) -> Spanned<T> {
    Spanned::new(value, Location::UNKNOWN, Location::UNKNOWN)
}

const fn no_queues() -> Spanned<Vec<Spanned<YamlQueue>>> {
    without_position(Vec::new())
}

const fn default_slots_per_chat() -> u32 {
    1
}

const fn default_agent_capacity() -> u32 {
    4
}

const fn default_wrap_up() -> YamlDuration {
    YamlDuration(Millis::from_secs(10))
}

const fn default_offer_timeout() -> YamlDuration {
    YamlDuration(Millis::from_secs(30))
}

impl YamlSelectionPolicy {
    pub(super) fn to_selection_policy(self) -> SelectionPolicy {
        match self {
            Self::LeastLoaded => SelectionPolicy::LeastLoaded,
            Self::LongestIdle => SelectionPolicy::LongestIdle,
            Self::BestProficiency => SelectionPolicy::BestProficiency,
            Self::RoundRobin => SelectionPolicy::RoundRobin,
        }
    }
}

/// Converts a stored site's queues to the form used in a document, for comparison.
pub(super) fn to_yaml_queues(site: &SiteConfig) -> Vec<YamlQueue> {
    site.queues.iter().map(to_yaml_queue).collect()
}

fn to_yaml_queue(stored: &QueueConfig) -> YamlQueue {
    let step = |step: &frontdesk_core::matching::skills::SkillRequirementStep| {
        YamlSkillRequirementStep { after: YamlDuration(step.after), require: step.skills.clone() }
    };
    let limits = &stored.limits;
    let policy_if_limited =
        |is_limited: bool, policy: &UnservedPolicy| is_limited.then(|| policy.clone());
    YamlQueue {
        name: stored.id.clone(),
        title: stored.title.clone(),
        priority: YamlDuration(Millis::from_mins(u64::from(stored.priority_minutes))),
        slots_per_chat: stored.weight,
        offer_timeout: YamlDuration(stored.offer_timeout),
        wrap_up: YamlDuration(stored.wrap_up),
        agent_selection: match stored.rules.policy {
            SelectionPolicy::LeastLoaded => YamlSelectionPolicy::LeastLoaded,
            SelectionPolicy::LongestIdle => YamlSelectionPolicy::LongestIdle,
            SelectionPolicy::BestProficiency => YamlSelectionPolicy::BestProficiency,
            SelectionPolicy::RoundRobin => YamlSelectionPolicy::RoundRobin,
        },
        wait_for_previous_agent: YamlDuration(stored.rules.wait_for_previous_agent),
        skills: stored.rules.skill_requirements.steps().iter().map(step).collect(),
        language: agent_queue_rules::to_yaml_language_requirement(&stored.rules),
        max_per_agent: stored.rules.max_per_agent,
        max_active: stored.rules.max_active,
        acceptance: stored.rules.acceptance,
        answer_within: stored.answer_within.map(YamlDuration),
        reply_within: stored.reply_within.map(YamlDuration),
        solve_within: stored.solve_within.map(YamlDuration),
        hours: stored.hours.clone(),
        when_closed: policy_if_limited(stored.hours.is_some(), &limits.when_closed),
        max_waiting: limits.max_waiting,
        when_full: policy_if_limited(limits.max_waiting.is_some(), &limits.when_full),
        max_wait: limits.max_wait.map(YamlDuration),
        when_max_wait_reached: policy_if_limited(
            limits.max_wait.is_some(),
            &limits.when_max_wait_reached,
        ),
        ask_for_contact_after: YamlDuration(limits.ask_for_contact_after.unwrap_or(Millis::ZERO)),
        alarms: alarms::to_yaml_alarms(&stored.alarms),
        return_transfer_after: YamlDuration(stored.return_transfer_after.unwrap_or(Millis::ZERO)),
    }
}

/// Converts a stored account to the form used in a document.
pub(super) fn to_yaml_agent(stored: &AgentAccount) -> YamlAgent {
    let profile = &stored.profile;
    YamlAgent {
        email: stored.email.clone(),
        name: profile.name.to_string(),
        role: if profile.supervisor { YamlRole::Supervisor } else { YamlRole::Agent },
        capacity: profile.capacity,
        queues: agent_queue_rules::to_yaml_served_queues(profile),
        languages: profile.languages.clone(),
        skills: profile.skills.clone(),
        disabled: stored.disabled,
        bot: profile.bot,
    }
}

impl YamlAgent {
    pub(super) fn to_new_account(&self, site: &SiteId, id: AgentId) -> AgentAccount {
        AgentAccount {
            id,
            site: site.clone(),
            email: self.email.clone(),
            role: self.role.into(),
            profile: self.to_agent_profile(),
            disabled: self.disabled,
            token_generation: 0,
        }
    }

    /// The profile that is stored in the account.
    pub(super) fn to_agent_profile(&self) -> AgentProfile {
        AgentProfile {
            name: self.name.as_str().into(),
            capacity: self.capacity,
            queues: self.queues.iter().map(|queue| queue.queue_name().clone()).collect(),
            supervisor: matches!(self.role, YamlRole::Supervisor),
            bot: self.bot,
            skills: self.skills.clone(),
            languages: self.languages.clone(),
            queue_limits: agent_queue_rules::conversation_limits_by_queue(&self.queues),
        }
    }
}

impl From<YamlRole> for UserRole {
    fn from(role: YamlRole) -> Self {
        match role {
            YamlRole::Agent => Self::Agent,
            YamlRole::Supervisor => Self::Supervisor,
        }
    }
}
