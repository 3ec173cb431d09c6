//! Invitations, which the widget shows without a connection. Their public form must never contain
//! another rule.

use super::{Rule, RuleTrigger, SiteRules};
use crate::conversation::LocalizedText;
use crate::ids::CalendarId;
use crate::site::opening_hours::OpeningHours;
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The name of the variant that shows nothing.
pub const CONTROL_GROUP: &str = "nothing";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    /// One to four texts, by the names `a` to `d`.
    pub variants: BTreeMap<Arc<str>, LocalizedText>,
    /// The share of visitors who see nothing, 0–90.
    pub control_percent: u32,
}

/// An invitation in the widget's public document.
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
    /// In percent. The weights of an invitation add up to 100.
    pub weight: u32,
    /// `None` for the control group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<LocalizedText>,
}

impl Invitation {
    /// The control group counts as a variant.
    pub fn has_variant(&self, name: &str) -> bool {
        self.variants.contains_key(name) || name == CONTROL_GROUP && self.control_percent > 0
    }

    fn public_variants(&self) -> Vec<PublicVariant> {
        let shown_percent = 100_u32.saturating_sub(self.control_percent);
        let count = self.variants.len() as u32;
        let shown = self.variants.iter().zip(0_u32..).map(|((name, text), nth)| PublicVariant {
            name: name.clone(),
            weight: shown_percent / count + u32::from(nth < shown_percent % count),
            text: Some(text.clone()),
        });
        let control =
            PublicVariant { name: CONTROL_GROUP.into(), weight: self.control_percent, text: None };
        shown.chain((control.weight > 0).then_some(control)).collect()
    }
}

impl SiteRules {
    pub fn public_invitations(
        &self,
        calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
        now: Timestamp,
    ) -> Vec<PublicInvitation> {
        let to_public = |rule: &Rule| {
            let (variants, when) = (rule.invitation.as_ref()?.public_variants(), &rule.conditions);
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
}
