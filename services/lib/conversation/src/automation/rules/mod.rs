//! Rules and questions of a site: what happens (`on`), under which conditions (`when`), after which
//! time (`after`), and what Frontdesk then does (`do`).
//!
//! This module selects rules, and `conversation` carries out their actions in the same append as
//! their cause. A rule must never react to another rule or to a bot.

mod action;
mod alarm_kind;
mod assistant_settings;
pub mod conditions;
pub mod counts;
mod delay;
mod engine;
mod former_names;
mod invitation;
mod question;
mod reply_limits;
pub mod texts;
mod trigger;
mod variants;

pub use action::{MAX_ACTIONS, PriorityChange, RuleAction, RuleActionKind};
pub use alarm_kind::{AlarmKind, AlarmTime};
pub use assistant_settings::AssistantSettings;
pub use conditions::{NumberRange, ResolvingSide, RuleConditions};
pub use delay::{DelayState, MAX_COUNTED_CHATS};
pub use engine::RuleEngine;
pub use invitation::{CONTROL_GROUP, Invitation, PublicInvitation, PublicVariant};
pub use question::{
    AGREEING_CHOICE, AnswerInput, GivenAnswer, PERSON_CHOICE, Question, QuestionChoice,
    QuestionKind,
};
pub use reply_limits::{ReplyLimit, ReplyLimits};
pub use texts::fill_in_name;
pub use trigger::RuleTrigger;

pub(crate) use conditions::{RuleCause, RuleFacts};
pub(crate) use texts::{
    ANYTHING_ELSE, BuiltInText, TALK_TO_A_PERSON, built_in_text, fill_placeholder,
    find_built_in_text, first_name_of,
};

use crate::content::localized_text::LocalizedText;
use crate::opening_hours::OpeningHours;
use frontdesk_core::ids::{CalendarId, QuestionId, QueueId};
use frontdesk_core::setting_schema::{Format, MaxBytes, OptionalDuration};
use frontdesk_core::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// For one site, without its canned replies.
pub const MAX_RULES: usize = 256;
/// Canned replies are stored as rules, but no event ever checks them, so a site may have far more.
pub const MAX_CANNED_REPLIES: usize = 5_000;
/// Their names and texts together. The site's document must hold them beside all else.
pub const MAX_CANNED_REPLIES_BYTES: usize = 2 * 1024 * 1024;
pub const MAX_QUESTIONS: usize = 128;

/// Bounds the events that one message can cause.
pub const MAX_RULES_PER_CAUSE: usize = 32;
pub const MAX_RULE_NAME_BYTES: usize = 80;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Rule", extend("x-key" = "name"))]
pub struct Rule {
    /// The name that staff see.
    #[schemars(transform = Format::Line, transform = MaxBytes(MAX_RULE_NAME_BYTES))]
    pub name: Arc<str>,
    /// The cause of the rule.
    #[serde(rename = "on")]
    pub trigger: RuleTrigger,
    /// The delay: up to 1h on `visit` and `event`, up to 7days on `late` and `unanswered`, and up
    /// to 90days on `resolved`.
    #[serde(default, with = "OptionalDuration")]
    pub after: Option<Millis>,
    /// How long a visitor does not see a greeting again. Forever if absent.
    #[serde(default, with = "OptionalDuration")]
    #[schemars(extend("x-range" = ["1m", "365days"]))]
    pub every: Option<Millis>,
    /// The rule does not fire.
    #[serde(default)]
    pub disabled: bool,
    /// The conditions under which the rule fires. Not every cause has every condition.
    #[serde(default, rename = "when")]
    pub conditions: RuleConditions,
    /// The actions, in this order.
    #[serde(rename = "do")]
    #[schemars(length(min = 1, max = MAX_ACTIONS))]
    pub actions: Vec<RuleAction>,
    /// Other wordings of the rule's only message, which count as `b`, `c` and `d`. Each
    /// conversation gets one by chance.
    #[serde(default)]
    #[schemars(length(max = 3))]
    pub variants: Vec<LocalizedText>,
    /// A delayed rule ignores conversations that ended before this time.
    #[serde(default)]
    #[schemars(skip)]
    pub in_force_since: Timestamp,
    /// Counts and events have the name that the rule had at their time. The latest comes first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(skip)]
    pub former_names: Vec<Arc<str>>,
}

impl Rule {
    /// An enabled rule without conditions.
    pub fn new(name: &str, trigger: RuleTrigger, actions: Vec<RuleAction>) -> Self {
        Self {
            name: name.into(),
            trigger,
            after: None,
            every: None,
            disabled: false,
            conditions: RuleConditions::default(),
            actions,
            variants: Vec::new(),
            in_force_since: Timestamp::ZERO,
            former_names: Vec::new(),
        }
    }

    /// An agent chooses it, and it only sends a text.
    pub fn is_canned_reply(&self) -> bool {
        self.trigger == RuleTrigger::Hand
            && self.actions.iter().all(|action| matches!(action, RuleAction::Message(_)))
    }

    /// Only a rule on `Visit` or `Event` has one.
    pub fn invitation(&self) -> Option<&Invitation> {
        self.actions.iter().find_map(|action| match action {
            RuleAction::Invite(invitation) => Some(&**invitation),
            _ => None,
        })
    }

    /// The alarm that is the cause of a rule about time, with its `after`.
    pub fn causing_alarm(&self) -> Option<(AlarmKind, Option<Millis>)> {
        let kind = match (self.trigger, self.after) {
            (RuleTrigger::Late, None) => AlarmKind::AnswerOverdue,
            (RuleTrigger::Late, Some(_)) => AlarmKind::LongWait,
            (RuleTrigger::Unanswered, _) => AlarmKind::Unanswered,
            _ => return None,
        };
        Some((kind, self.after))
    }

    pub fn message_texts(&self) -> impl Iterator<Item = &LocalizedText> {
        self.actions.iter().filter_map(|action| match action {
            RuleAction::Message(texts) => Some(texts),
            _ => None,
        })
    }

    /// The rule's messages as one text, in this language. `fill` replaces their placeholders.
    pub fn message_text(&self, language: &str, fill: impl Fn(&Arc<str>) -> Arc<str>) -> String {
        let messages = self.message_texts().map(|texts| fill(&texts.text_for_language(language)));
        messages.collect::<Vec<_>>().join("\n\n")
    }

    /// Its share of `MAX_CANNED_REPLIES_BYTES`.
    pub fn canned_reply_bytes(&self) -> usize {
        let translations = self.message_texts().flat_map(LocalizedText::iter_translations);
        self.name.len() + translations.map(|(_, text)| text.len()).sum::<usize>()
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SiteRules {
    /// Greetings, automatic actions, macros and canned replies. Rules with the same cause fire in
    /// this order.
    #[schemars(length(max = MAX_RULES + MAX_CANNED_REPLIES))]
    pub rules: Vec<Rule>,
    /// Questions that rules can ask.
    #[schemars(length(max = MAX_QUESTIONS))]
    pub questions: Vec<Question>,
    /// Answers customers from the articles, or hands them over to the team.
    pub assistant: AssistantSettings,
}

impl SiteRules {
    pub fn is_empty(&self) -> bool {
        self.rules.is_empty() && self.questions.is_empty() && !self.assistant.enabled
    }

    pub fn enabled_rules(&self) -> impl Iterator<Item = &Rule> {
        self.rules.iter().filter(|rule| !rule.disabled)
    }

    /// The actions of the enabled rules and of the questions.
    pub fn all_actions(&self) -> impl Iterator<Item = &RuleAction> {
        let of_questions = self.questions.iter().flat_map(Question::all_actions);
        self.enabled_rules().flat_map(|rule| &rule.actions).chain(of_questions)
    }

    /// Also finds a disabled rule.
    pub fn find_rule(&self, name: &str) -> Option<&Rule> {
        self.rules.iter().find(|rule| &*rule.name == name)
    }

    pub fn find_question(&self, name: &QuestionId) -> Option<&Question> {
        self.questions.iter().find(|question| question.name == *name)
    }

    /// The rules that agents run by hand.
    pub fn macros(&self) -> impl Iterator<Item = &Rule> {
        self.enabled_rules().filter(|rule| rule.trigger == RuleTrigger::Hand)
    }

    pub fn public_invitations(
        &self,
        calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
        now: Timestamp,
    ) -> Vec<PublicInvitation> {
        let to_public = |rule: &Rule| {
            let variants = rule.invitation()?.public_variants();
            let when = &rule.conditions;
            Some(PublicInvitation {
                rule: rule.name.clone(),
                on: rule.trigger,
                after_ms: rule.after.map_or(0, Millis::get),
                every_ms: rule.every.map(Millis::get),
                page: when.visit.page.clone(),
                language: when.visit.language.clone(),
                event: when.event.clone(),
                min_visits: when.visits.and_then(|visits| visits.min),
                max_visits: when.visits.and_then(|visits| visits.max),
                open: when.hours_hold(calendars, now),
                variants,
            })
        };
        self.enabled_rules().filter_map(to_public).collect()
    }

    /// Each time once, for a queue with this SLA target.
    pub fn alarm_times(&self, queue: &QueueId, answer_within: Option<Millis>) -> Vec<AlarmTime> {
        let rules = self.enabled_rules().filter(|rule| rule.conditions.allows_queue(queue));
        let mut times: Vec<_> = rules
            .filter_map(Rule::causing_alarm)
            .filter_map(|(kind, after)| Some(AlarmTime { kind, after: after.or(answer_within)? }))
            .collect();
        times.sort_unstable();
        times.dedup();
        times
    }
}
