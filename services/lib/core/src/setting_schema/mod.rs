//! What a setting of a site declares about itself in the JSON Schema, such as `#[schemars(transform
//! = Format::…)]`. `site::schema` assembles the schema and checks values.

pub mod text_forms;

use schemars::Schema;
use schemars::transform::Transform;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub use text_forms::DurationText;
pub use text_forms::{DurationOrNever, MinutesText, OptionalDuration, PercentText, SnoozeText};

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
fn innermost_schema(schema: &mut Schema) -> &mut Schema {
    let holds_values = |keyword: &&str| schema.get(*keyword).is_some_and(Value::is_object);
    match ["items", "additionalProperties"].into_iter().find(holds_values) {
        Some(keyword) => {
            let inner = schema.get_mut(keyword).and_then(|inner| inner.try_into().ok());
            innermost_schema(inner.expect("an object is a schema"))
        }
        None => schema,
    }
}

/// Each text is not blank, and has at most so many bytes.
pub struct MaxBytes(pub usize);

impl Transform for MaxBytes {
    fn transform(&mut self, schema: &mut Schema) {
        innermost_schema(schema).insert("x-max-bytes".into(), self.0.into());
    }
}

/// A map has at most so many keys, which have this format.
pub struct MapKeys(pub Format, pub usize);

impl Transform for MapKeys {
    fn transform(&mut self, schema: &mut Schema) {
        schema.insert("propertyNames".into(), json!({ "type": "string", "x-format": self.0 }));
        schema.insert("maxProperties".into(), self.1.into());
    }
}
