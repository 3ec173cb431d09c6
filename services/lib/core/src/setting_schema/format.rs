//! The formats that the text of a setting can have, each with an example.

use schemars::Schema;
use schemars::transform::Transform;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Format {
    AccountEmail,
    Calendar,
    Channel,
    Color,
    Date,
    DisplayName,
    Domain,
    Duration,
    DurationOrNever,
    FileExtension,
    Id,
    ImageId,
    JsonSchema,
    KnownLanguageTag,
    Language,
    LanguageCode,
    LanguageTag,
    Line,
    Link,
    EmailAddress,
    Message,
    Minutes,
    NumberRange,
    Origin,
    PageParameter,
    Snooze,
    Percent,
    Priority,
    PublicKey,
    Shifts,
    SkillSteps,
    TimeZone,
    TrimmedLine,
    WebhookUrl,
    Weekdays,
}

/// Applies to each text of a list or map.
impl Transform for Format {
    fn transform(&mut self, schema: &mut Schema) {
        let schema = innermost_schema(schema);
        schema.insert("x-format".into(), json!(self));
        if let Some(example) = self.example() {
            schema.insert("examples".into(), json!([example]));
        }
    }
}

impl Format {
    /// Also stands in for a rejected value, so that the rest of a document can be checked.
    pub fn example(self) -> Option<Value> {
        Some(match self {
            Self::Color => json!("#7a1fa2"),
            Self::Domain => json!("help.shop.example"),
            Self::EmailAddress => json!("support@shop.example"),
            Self::Minutes => json!("5m"),
            Self::Origin => json!("https://shop.example"),
            Self::Percent => json!("20%"),
            Self::PublicKey => json!("11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="),
            Self::Shifts => json!(["09:00-17:00"]),
            Self::SkillSteps => json!([]),
            Self::TimeZone => json!("Europe/Berlin"),
            _ => return None,
        })
    }
}

/// The schema of the single values in lists and maps, or the schema itself.
pub(super) fn innermost_schema(schema: &mut Schema) -> &mut Schema {
    let holds_values = |keyword: &&str| schema.get(*keyword).is_some_and(Value::is_object);
    match ["items", "additionalProperties"].into_iter().find(holds_values) {
        Some(keyword) => {
            let inner = schema.get_mut(keyword).and_then(|inner| inner.try_into().ok());
            innermost_schema(inner.expect("an object is a schema"))
        }
        None => schema,
    }
}
