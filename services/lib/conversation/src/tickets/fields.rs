//! Typed fields that the staff fills in. Values are texts in one fixed form for each kind.

use frontdesk_core::ids::FieldId;
use frontdesk_core::setting_schema::{Format, MaxBytes};
use frontdesk_core::size_limits;
use jiff::civil::Date;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// For one site.
pub const MAX_FIELDS: usize = 32;
pub const MAX_FIELD_TEXT_BYTES: usize = size_limits::FIELD_TEXT.max;
const MAX_NUMBER_BYTES: usize = 32;

pub type FieldValues = BTreeMap<FieldId, Arc<str>>;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FieldKind {
    #[default]
    Text,
    Number,
    Date,
    Choice,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Field", extend("x-key" = "name"))]
pub struct FieldDefinition {
    /// The name in the API.
    pub name: FieldId,
    /// The name that staff see. `name` if absent.
    #[schemars(transform = Format::DisplayName)]
    pub title: Option<String>,
    /// The kind of value.
    #[serde(default)]
    pub kind: FieldKind,
    /// Only for the kind `choice`.
    // All fields together must fit into the Welcome of the staff.
    #[serde(default)]
    #[schemars(length(max = 64), extend("uniqueItems" = true))]
    #[schemars(transform = Format::TrimmedLine, transform = MaxBytes(100))]
    pub choices: Vec<String>,
    /// Removed choices, each with the choice that its conversations get instead. A corrected spelling
    /// needs no entry. An entry takes effect when it is applied, and is not exported.
    #[serde(default, skip_serializing)]
    #[schemars(extend("maxProperties" = 64))]
    pub renamed_choices: BTreeMap<String, String>,
    /// Each choice that was renamed, with its present name. Conversations that have it follow.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(skip)]
    pub former_choices: BTreeMap<String, String>,
    /// A person of the staff cannot resolve a conversation in which the field is empty.
    #[serde(default)]
    pub required: bool,
}

impl FieldDefinition {
    pub fn of_kind(name: FieldId, kind: FieldKind, choices: Vec<String>) -> Self {
        Self {
            name,
            title: None,
            kind,
            choices,
            renamed_choices: BTreeMap::new(),
            former_choices: BTreeMap::new(),
            required: false,
        }
    }

    /// The error is a sentence for the client.
    pub fn check_value(&self, value: &str) -> Result<(), &'static str> {
        let (is_valid, problem) = match self.kind {
            FieldKind::Text => {
                (value.len() <= MAX_FIELD_TEXT_BYTES, "a field's text is longer than 500 bytes")
            }
            FieldKind::Number => (is_decimal_number(value), "a field needs a number such as -12.5"),
            FieldKind::Date => (
                value.parse::<Date>().is_ok_and(|date| date.to_string() == value),
                "a field needs a date such as 2026-12-31",
            ),
            FieldKind::Choice => (
                self.choices.iter().any(|choice| choice == value),
                "a field's value is not one of its choices",
            ),
        };
        if is_valid { Ok(()) } else { Err(problem) }
    }
}

fn is_decimal_number(text: &str) -> bool {
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit());
    text.len() <= MAX_NUMBER_BYTES && unsigned.splitn(2, '.').all(is_digits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_must_have_the_form_of_their_kind() {
        let long_text = "a".repeat(501);
        let long_number = "1".repeat(33);
        let cases: [(FieldKind, &[&str], &[&str]); 4] = [
            (FieldKind::Text, &["A-17", &long_text[1..]], &[&long_text]),
            (FieldKind::Number, &["0", "-12.5"], &["-", "1.", ".5", "1.2.3", "1e3", &long_number]),
            (FieldKind::Date, &["2028-02-29"], &["2027-02-29", "20270101", "2027-01-01T10:00"]),
            (FieldKind::Choice, &["Bug"], &["bug", "Billing"]),
        ];
        for (kind, valid, invalid) in cases {
            let name = "field".parse().unwrap();
            let choices = vec!["Bug".to_owned()];
            let field = FieldDefinition::of_kind(name, kind, choices);
            assert!(valid.iter().all(|value| field.check_value(value).is_ok()), "{kind:?}");
            assert!(invalid.iter().all(|value| field.check_value(value).is_err()), "{kind:?}");
        }
    }
}
