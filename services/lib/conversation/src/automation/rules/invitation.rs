//! Invitations, which the widget shows without a connection. Their public form must never contain
//! another rule.

use super::trigger::RuleTrigger;
use crate::content::localized_text::LocalizedText;
use frontdesk_core::setting_schema::{MaxBytes, PercentText};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The name of the variant that shows nothing.
pub const CONTROL_GROUP: &str = "nothing";

const MAX_INVITATION_BYTES: usize = 300;

/// Each visitor sees one variant of the greeting.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Greeting")]
pub struct Invitation {
    /// The text, by language.
    #[schemars(transform = MaxBytes(MAX_INVITATION_BYTES))]
    pub a: Option<LocalizedText>,
    /// A second variant.
    #[schemars(transform = MaxBytes(MAX_INVITATION_BYTES))]
    pub b: Option<LocalizedText>,
    /// A third variant.
    #[schemars(transform = MaxBytes(MAX_INVITATION_BYTES))]
    pub c: Option<LocalizedText>,
    /// A fourth variant.
    #[schemars(transform = MaxBytes(MAX_INVITATION_BYTES))]
    pub d: Option<LocalizedText>,
    /// The share of visitors who see nothing, from `0%` to `90%`.
    #[serde(rename = "nothing", with = "PercentText")]
    pub control_percent: u32,
}

/// A greeting in the widget's public document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PublicInvitation {
    pub rule: Arc<str>,
    pub on: RuleTrigger,
    pub after_ms: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub every_ms: Option<u64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub page: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub language: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub event: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_visits: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_visits: Option<u32>,
    /// Whether the conditions about opening hours hold now.
    pub open: bool,
    pub variants: Vec<PublicVariant>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PublicVariant {
    pub name: Arc<str>,
    /// In percent. The weights of a greeting add up to 100.
    pub weight: u32,
    /// `None` for the control group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<LocalizedText>,
}

impl Invitation {
    pub fn variants(&self) -> impl Iterator<Item = (&'static str, &LocalizedText)> {
        let all = [("a", &self.a), ("b", &self.b), ("c", &self.c), ("d", &self.d)];
        all.into_iter().filter_map(|(name, text)| Some((name, text.as_ref()?)))
    }

    pub fn variant_text(&self, name: &str) -> Option<&LocalizedText> {
        self.variants().find(|(variant, _)| *variant == name).map(|(_, text)| text)
    }

    /// The control group counts as a variant.
    pub fn has_variant(&self, name: &str) -> bool {
        self.variant_text(name).is_some() || name == CONTROL_GROUP && self.control_percent > 0
    }

    pub(super) fn public_variants(&self) -> Vec<PublicVariant> {
        let shown_percent = 100_u32.saturating_sub(self.control_percent);
        let count = self.variants().count() as u32;
        let shown = self.variants().zip(0_u32..).map(|((name, text), nth)| PublicVariant {
            name: name.into(),
            weight: shown_percent / count + u32::from(nth < shown_percent % count),
            text: Some(text.clone()),
        });
        let control =
            PublicVariant { name: CONTROL_GROUP.into(), weight: self.control_percent, text: None };
        shown.chain((control.weight > 0).then_some(control)).collect()
    }
}
