//! The actions of rules, questions and alarms in the document, and the checks of their values.

use super::{ItemChecker, RuleReferences};
use crate::configuration::tickets::YamlPriorityChange;
use crate::configuration::yaml_format::YamlDuration;
use frontdesk_core::conversation::{LocalizedText, MAX_PARKING_TIME, MAX_TAG_BYTES};
use frontdesk_core::ids::{QuestionId, QueueId};
use frontdesk_core::rules::{Invitation, MAX_ACTIONS, RuleAction};
use frontdesk_core::time::Millis;
use serde::de::IntoDeserializer as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The highest priority that one action may add.
const MAX_ADDED_PRIORITY: Millis = Millis::from_mins(24 * 60);
const MAX_TEXT_LANGUAGES: usize = 32;
/// In each language.
pub(super) const MAX_MESSAGE_BYTES: usize = 2_000;
const MAX_INVITATION_BYTES: usize = 300;
/// Keeps a text short after the name is filled in.
const MAX_NAMES_IN_TEXT: usize = 3;
const MAX_CONTROL_PERCENT: u32 = 90;

/// One text by language tag.
pub(in crate::configuration) type YamlTexts = BTreeMap<String, String>;

/// Like `RuleAction`, with the names used in the document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", expecting = "an action")]
pub(in crate::configuration) enum YamlAction {
    Priority(YamlPriorityChange),
    Queue(QueueId),
    Notify,
    Message(YamlTexts),
    Close,
    Ask(QuestionId),
    Tag(String),
    Invite(Box<YamlInvitation>),
    Mail(String),
    Transcript,
    Webhook(String),
    Park(YamlParking),
}

/// A duration, or `None` for the word `reply`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::configuration) struct YamlParking(pub(super) Option<YamlDuration>);

impl<'de> Deserialize<'de> for YamlParking {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        if text == "reply" {
            return Ok(Self(None));
        }
        let time: Result<_, D::Error> = YamlDuration::deserialize(text.into_deserializer());
        time.map(|time| Self(Some(time)))
            .map_err(|_| serde::de::Error::custom("expected a duration such as 3d, or reply"))
    }
}

impl Serialize for YamlParking {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Some(time) => time.serialize(serializer),
            None => serializer.serialize_str("reply"),
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "the variants a to d of an invitation")]
pub(in crate::configuration) struct YamlInvitation {
    #[serde(skip_serializing_if = "Option::is_none")]
    a: Option<YamlTexts>,
    #[serde(skip_serializing_if = "Option::is_none")]
    b: Option<YamlTexts>,
    #[serde(skip_serializing_if = "Option::is_none")]
    c: Option<YamlTexts>,
    #[serde(skip_serializing_if = "Option::is_none")]
    d: Option<YamlTexts>,
    /// The share of the control group, such as `20%`.
    #[serde(skip_serializing_if = "Option::is_none")]
    nothing: Option<String>,
}

impl YamlInvitation {
    fn variants(&self) -> impl Iterator<Item = (&'static str, &YamlTexts)> {
        let all = [("a", &self.a), ("b", &self.b), ("c", &self.c), ("d", &self.d)];
        all.into_iter().filter_map(|(name, texts)| Some((name, texts.as_ref()?)))
    }

    /// `None` if the share is invalid.
    fn control_percent(&self) -> Option<u32> {
        let percent = self.nothing.as_deref().unwrap_or("0%").strip_suffix('%')?;
        percent.trim().parse().ok().filter(|percent| *percent <= MAX_CONTROL_PERCENT)
    }

    fn check_variants(&self) -> Result<(), String> {
        if self.variants().next().is_none() {
            return Err("invite needs a text, in the variant a".into());
        }
        if self.control_percent().is_none() {
            return Err(format!("nothing must be a share from 0% to {MAX_CONTROL_PERCENT}%"));
        }
        if self.variants().any(|(_, texts)| texts.values().any(|text| text.contains("{name}"))) {
            return Err("an invitation cannot use {name}: the visitor is not known yet".into());
        }
        let mut variants = self.variants();
        variants.try_for_each(|(_, texts)| check_texts("invite", texts, MAX_INVITATION_BYTES))
    }
}

impl YamlAction {
    pub(in crate::configuration) const fn yaml_name(&self) -> &'static str {
        match self {
            Self::Priority(_) => "priority",
            Self::Queue(_) => "queue",
            Self::Notify => "notify",
            Self::Message(_) => "message",
            Self::Close => "close",
            Self::Ask(_) => "ask",
            Self::Tag(_) => "tag",
            Self::Invite(_) => "invite",
            Self::Mail(_) => "mail",
            Self::Transcript => "transcript",
            Self::Webhook(_) => "webhook",
            Self::Park(_) => "park",
        }
    }

    /// `None` for an invitation, and for an action that is refused.
    pub(in crate::configuration) fn to_rule_action(&self) -> Option<RuleAction> {
        Some(match self {
            Self::Priority(YamlPriorityChange::Named(name)) => {
                RuleAction::SetPriority(name.clone())
            }
            Self::Priority(YamlPriorityChange::Add(span)) => {
                RuleAction::RaisePriority(u32::try_from(span.0.get() / 60_000).unwrap_or(u32::MAX))
            }
            Self::Queue(queue) => RuleAction::MoveToQueue(queue.clone()),
            Self::Notify => RuleAction::Notify,
            Self::Message(texts) => RuleAction::Message(from_yaml_texts(texts)?),
            Self::Close => RuleAction::Close,
            Self::Ask(question) => RuleAction::Ask(question.clone()),
            Self::Tag(tag) => RuleAction::Tag(tag.as_str().into()),
            Self::Mail(template) => RuleAction::Mail(template.as_str().into()),
            Self::Transcript => RuleAction::Transcript,
            Self::Webhook(name) => RuleAction::Webhook(name.as_str().into()),
            Self::Park(YamlParking(time)) => RuleAction::Park(time.map(|span| span.0)),
            Self::Invite(_) => return None,
        })
    }

    pub(in crate::configuration) fn from_rule_action(stored: &RuleAction) -> Self {
        match stored {
            RuleAction::RaisePriority(minutes) => {
                let span = YamlDuration(Millis::from_mins(u64::from(*minutes)));
                Self::Priority(YamlPriorityChange::Add(span))
            }
            RuleAction::SetPriority(name) => {
                Self::Priority(YamlPriorityChange::Named(name.clone()))
            }
            RuleAction::MoveToQueue(queue) => Self::Queue(queue.clone()),
            RuleAction::Notify => Self::Notify,
            RuleAction::Message(texts) => Self::Message(to_yaml_texts(texts)),
            RuleAction::Close => Self::Close,
            RuleAction::Ask(question) => Self::Ask(question.clone()),
            RuleAction::Tag(tag) => Self::Tag(tag.to_string()),
            RuleAction::Mail(template) => Self::Mail(template.to_string()),
            RuleAction::Transcript => Self::Transcript,
            RuleAction::Webhook(name) => Self::Webhook(name.to_string()),
            RuleAction::Park(time) => Self::Park(YamlParking(time.map(YamlDuration))),
        }
    }

    pub(super) fn to_invitation(&self) -> Option<Invitation> {
        let Self::Invite(yaml) = self else { return None };
        let variants = yaml.variants();
        let variants =
            variants.filter_map(|(name, t)| Some((Arc::from(name), from_yaml_texts(t)?)));
        Some(Invitation { variants: variants.collect(), control_percent: yaml.control_percent()? })
    }

    pub(super) fn from_invitation(stored: &Invitation) -> Self {
        let [a, b, c, d] = ["a", "b", "c", "d"].map(|v| stored.variants.get(v).map(to_yaml_texts));
        let nothing = (stored.control_percent > 0).then(|| format!("{}%", stored.control_percent));
        Self::Invite(Box::new(YamlInvitation { a, b, c, d, nothing }))
    }
}

pub(super) fn to_rule_actions(actions: &[YamlAction]) -> Vec<RuleAction> {
    actions.iter().filter_map(YamlAction::to_rule_action).collect()
}

pub(in crate::configuration) fn to_localized_text<'t>(
    texts: impl IntoIterator<Item = (&'t str, &'t str)>,
) -> Option<LocalizedText> {
    LocalizedText::new(texts.into_iter().map(|(tag, text)| (tag.into(), text.into())).collect())
}

pub(in crate::configuration) fn from_yaml_texts(texts: &YamlTexts) -> Option<LocalizedText> {
    to_localized_text(texts.iter().map(|(tag, text)| (&**tag, &**text)))
}

pub(in crate::configuration) fn to_yaml_texts(texts: &LocalizedText) -> YamlTexts {
    texts.iter_translations().map(|(tag, text)| (tag.to_owned(), text.to_owned())).collect()
}

/// Checks a list of actions at the path `field`, whatever causes them.
pub(super) fn check_actions(
    item: &mut ItemChecker<'_>,
    field: &str,
    actions: &[YamlAction],
    references: &RuleReferences<'_>,
) {
    if actions.len() > MAX_ACTIONS {
        return item.refuse(field, format!("has more than {MAX_ACTIONS} actions"));
    }
    for (nth, action) in actions.iter().enumerate() {
        let (name, earlier) = (action.yaml_name(), &actions[..nth]);
        let has_earlier = |name| earlier.iter().any(|before| before.yaml_name() == name);
        let checked = check_action_values(action).and(references.courier.check_action(action));
        let reason = match (action, checked) {
            (_, Err(reason)) => reason,
            _ if has_earlier("close") => format!("{name} is not possible after close"),
            _ if has_earlier("park") => format!("{name} is not possible after park"),
            (YamlAction::Close, _) if has_earlier("ask") => {
                "close would end the question before the visitor can answer".to_owned()
            }
            (YamlAction::Message(_) | YamlAction::Tag(_), _) => continue,
            _ if has_earlier(name) => format!("{name} is listed twice"),
            (YamlAction::Queue(queue), _) if references.queues.iter().all(|q| q.id != *queue) => {
                format!("there is no queue {queue}")
            }
            (YamlAction::Ask(asked), _) if references.site_rules.find_question(asked).is_none() => {
                format!("there is no question {asked}")
            }
            _ => continue,
        };
        item.refuse(&format!("{field}[{nth}]"), reason);
    }
}

/// Checks one action by itself.
pub(in crate::configuration) fn check_action_values(action: &YamlAction) -> Result<(), String> {
    match action {
        YamlAction::Priority(YamlPriorityChange::Add(span)) => {
            let is_whole = Millis::from_mins(span.0.get() / 60_000) == span.0;
            if is_whole && span.0 != Millis::ZERO && span.0 <= MAX_ADDED_PRIORITY {
                return Ok(());
            }
            let most = YamlDuration(MAX_ADDED_PRIORITY);
            Err(format!("priority {span} must be in whole minutes, 1m to {most}"))
        }
        YamlAction::Message(texts) => check_texts("message", texts, MAX_MESSAGE_BYTES),
        YamlAction::Tag(tag) if tag.trim().is_empty() || tag.len() > MAX_TAG_BYTES => {
            Err(format!("a tag must have 1 to {MAX_TAG_BYTES} bytes"))
        }
        YamlAction::Invite(invitation) => invitation.check_variants(),
        YamlAction::Park(YamlParking(Some(time)))
            if !(Millis::from_secs(1)..=MAX_PARKING_TIME).contains(&time.0) =>
        {
            Err(format!("park {time} is not within 1s to {}", YamlDuration(MAX_PARKING_TIME)))
        }
        YamlAction::Tag(_)
        | YamlAction::Park(_)
        | YamlAction::Priority(YamlPriorityChange::Named(_))
        | YamlAction::Mail(_)
        | YamlAction::Transcript
        | YamlAction::Webhook(_)
        | YamlAction::Queue(_)
        | YamlAction::Ask(_)
        | YamlAction::Notify
        | YamlAction::Close => Ok(()),
    }
}

/// `subject` begins the reason.
pub(in crate::configuration) fn check_texts(
    subject: &str,
    texts: &YamlTexts,
    max_bytes: usize,
) -> Result<(), String> {
    if texts.is_empty() || texts.len() > MAX_TEXT_LANGUAGES {
        return Err(format!("{subject} must have 1 to {MAX_TEXT_LANGUAGES} languages"));
    }
    for (tag, text) in texts {
        if !is_language_tag(tag) {
            return Err(format!("{subject}: {tag:?} is not a language tag such as en or de-AT"));
        }
        if text.trim().is_empty() || text.len() > max_bytes {
            return Err(format!("{subject}: the text in {tag} must have 1 to {max_bytes} bytes"));
        }
        if text.matches("{name}").count() > MAX_NAMES_IN_TEXT {
            return Err(format!("{subject}: {{name}} may appear only {MAX_NAMES_IN_TEXT} times"));
        }
    }
    Ok(())
}

fn is_language_tag(tag: &str) -> bool {
    let mut parts = tag.split('-');
    let is_word = |part: &str| {
        (1..=8).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_alphanumeric())
    };
    let is_language =
        |part: &str| (2..=3).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_alphabetic());
    parts.next().is_some_and(is_language) && parts.all(is_word)
}
