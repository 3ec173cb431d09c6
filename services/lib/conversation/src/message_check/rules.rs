//! The site's own rules of the check, which mask or reject words and ways to get in touch.

use super::finders::{FoldedText, find_addresses, find_phone_numbers};
use super::{CheckVerdict, MessageToCheck, NamedText, TextForm};
use crate::automation::queue_routes::{WordFilter, WordIndex};
use crate::content::json_text::{JsonValueKind, replace_json_values};
use crate::content::messages::{escape_markdown, markdown_to_text};
use frontdesk_core::principal::Audience;
use frontdesk_core::setting_schema::{Format, MaxBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Masks or rejects a message before the other side gets it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Message check", extend("x-key" = "name"))]
pub struct MessageCheck {
    /// The name that administrators see.
    #[schemars(transform = MaxBytes(80))]
    pub name: String,
    /// The side whose messages it checks.
    #[serde(default)]
    pub from: CheckedSenders,
    /// Whole words and phrases to find. Case and accents make no difference.
    #[serde(default)]
    #[schemars(length(max = 256), transform = MaxBytes(256))]
    pub words: Vec<String>,
    /// The ways to get in touch that it finds.
    #[serde(default)]
    #[schemars(extend("uniqueItems" = true))]
    pub kinds: Vec<ContactKind>,
    /// `kinds` finds nothing in the links and email addresses of these domains and their subdomains.
    #[serde(default)]
    #[schemars(length(max = 64), transform = Format::Domain)]
    pub allowed_domains: Vec<String>,
    /// Applies to a message in which it finds something.
    #[serde(default)]
    pub action: CheckAction,
    /// The sender of a rejected message reads this. A general sentence if absent.
    #[serde(default)]
    #[schemars(transform = MaxBytes(500))]
    pub explanation: Option<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CheckedSenders {
    /// Customers and staff.
    #[default]
    Both,
    /// Customers and visitors.
    Customer,
    /// Agents, supervisors and bots.
    Staff,
}

impl CheckedSenders {
    /// `side` is the audience to which a sender belongs.
    pub fn include(self, side: Audience) -> bool {
        match self {
            Self::Both => true,
            Self::Customer => side == Audience::Public,
            Self::Staff => side == Audience::Internal,
        }
    }

    pub fn is_both(&self) -> bool {
        *self == Self::Both
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ContactKind {
    /// Such as `+49 171 5556677` or `(415) 555-0132`.
    PhoneNumbers,
    /// Such as `kim@example.com`.
    EmailAddresses,
    /// Such as `https://example.com` or `example.com/pay`.
    Links,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum CheckAction {
    /// The message is not delivered, and its sender is told.
    #[default]
    Reject,
    /// Each character that was found becomes an `X`.
    Mask,
}

/// The rules of one site, prepared for many messages.
#[derive(Debug, Default)]
pub struct MessageRules(Vec<PreparedCheck>);

#[derive(Debug)]
struct PreparedCheck {
    check: MessageCheck,
    /// Folded like the texts in which they are searched.
    phrases: Vec<String>,
    /// Its labels are places in `phrases`.
    filter: WordFilter,
}

impl MessageRules {
    pub fn new(checks: &[MessageCheck]) -> Self {
        let mut prepared = Vec::from_iter(checks.iter().map(PreparedCheck::new));
        // A mask must not hide what another rule rejects.
        prepared.sort_by_key(|one| one.check.action == CheckAction::Mask);
        Self(prepared)
    }

    pub fn judge(&self, message: &MessageToCheck) -> CheckVerdict {
        let mut new_texts = BTreeMap::<String, String>::new();
        for rule in self.0.iter().filter(|rule| rule.check.from.include(message.side())) {
            for NamedText { name, form, text } in &message.texts {
                let text = new_texts.get(name).unwrap_or(text);
                let Some(masked) = rule.mask_in_form(text, *form) else { continue };

                if rule.check.action == CheckAction::Reject || *form == TextForm::Address {
                    return CheckVerdict::Reject(
                        rule.check.explanation.clone().unwrap_or_default(),
                    );
                }
                new_texts.insert(name.clone(), masked);
            }
        }
        if new_texts.is_empty() { CheckVerdict::Allow } else { CheckVerdict::Rewrite(new_texts) }
    }
}

/// Each way to mask returns `None` if the rule finds nothing.
impl PreparedCheck {
    fn new(check: &MessageCheck) -> Self {
        let mut phrases = Vec::new();
        let mut filter = WordFilter::default();
        for words in &check.words {
            let phrase = FoldedText::new(words.trim()).folded;
            filter.add_phrase(&phrase, phrases.len());
            phrases.push(phrase);
        }
        Self { check: check.clone(), phrases, filter }
    }

    fn mask_in_form(&self, text: &str, form: TextForm) -> Option<String> {
        match form {
            TextForm::Plain | TextForm::Address => self.mask_plain(text),
            TextForm::Markdown => self.mask_markdown(text),
            TextForm::Json => self.mask_json(text),
        }
    }

    fn mask_plain(&self, text: &str) -> Option<String> {
        let text = FoldedText::new(text);
        let mut places = self.find_contacts(&text.folded);

        let index = WordIndex::new(&text.folded);
        for label in BTreeSet::from_iter(self.filter.find_candidates(&text.folded)) {
            places.extend(index.find_places(&self.phrases[label]));
        }
        (!places.is_empty()).then(|| text.mask(&places))
    }

    /// The reader sees `Whats**App**` as one word. Such a message loses its formatting.
    fn mask_markdown(&self, source: &str) -> Option<String> {
        let masked = self.mask_plain(source);
        let shown = markdown_to_text(masked.as_deref().unwrap_or(source));
        match self.mask_plain(&shown) {
            Some(changed) if changed != shown || masked.is_none() => {
                Some(Vec::from_iter(changed.lines().map(escape_markdown)).join("\n"))
            }
            _ => masked,
        }
    }

    /// A number stays, because an app's id or amount would often pass for a phone number.
    fn mask_json(&self, json: &str) -> Option<String> {
        let masked = replace_json_values(json, |value, kind| match kind {
            JsonValueKind::Text => self.mask_plain(value),
            JsonValueKind::Number => None,
        });
        masked.unwrap_or_else(|_| self.mask_plain(json))
    }

    fn find_contacts(&self, text: &str) -> Vec<Range<usize>> {
        let MessageCheck { kinds, allowed_domains, .. } = &self.check;
        if kinds.is_empty() {
            return Vec::new();
        }

        let mut places = Vec::new();
        if kinds.contains(&ContactKind::PhoneNumbers) {
            places = find_phone_numbers(text);
        }
        for address in find_addresses(text) {
            let kind =
                if address.is_email { ContactKind::EmailAddresses } else { ContactKind::Links };
            if allowed_domains.iter().any(|domain| address.belongs_to(domain)) {
                // The number of a product in the shop's own link is no phone number.
                places.retain(|place| {
                    place.start < address.place.start || place.end > address.place.end
                });
            } else if kinds.contains(&kind) {
                places.push(address.place);
            }
        }
        places
    }
}
