//! The settings of an action.

use super::template::fill_answer_template;
use frontdesk_core::conversation::{ActionField, ActionKind};
use frontdesk_core::ids::{ActionId, WebhookId};
use frontdesk_core::localized_text::LocalizedText;
use frontdesk_core::setting_schema::{Format, MaxBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

const TEXT_SCHEMA: &str = r#"{"type":"string","minLength":1}"#;

/// A call to the shop that the assistant may make for a verified customer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Assistant action", extend("x-key" = "name"))]
pub struct ActionConfig {
    /// The name by which articles and the shop know the action.
    pub name: ActionId,
    /// Tells a chat model what the action does, and when to use it.
    #[serde(default)]
    #[schemars(transform = MaxBytes(1_000))]
    pub description: String,
    /// The call goes to the address of this webhook, with its signature and its headers.
    pub webhook: WebhookId,
    /// Decides who must agree before the call.
    #[serde(default)]
    pub kind: ActionKind,
    /// The values that the shop needs. Frontdesk itself adds the customer.
    #[serde(default)]
    #[schemars(length(max = 16))]
    pub arguments: Vec<ActionArgument>,
    /// The customer confirms this text, with the arguments below it. Required for a write.
    #[serde(default)]
    pub confirmation: Option<LocalizedText>,
    /// The reply after the call. `{number}` or `{order.number}` stands for a value of the result.
    #[serde(default)]
    pub answer: Option<LocalizedText>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Action argument", extend("x-key" = "name"))]
pub struct ActionArgument {
    /// The key in the request.
    #[schemars(transform = Format::PageParameter)]
    pub name: String,
    /// The name that the customer sees, by language. `name` if absent.
    #[serde(default)]
    #[schemars(transform = MaxBytes(120))]
    pub label: Option<LocalizedText>,
    /// The JSON Schema of the value, as a text and without references. Any text fits if absent.
    #[serde(default)]
    #[schemars(transform = Format::JsonSchema, transform = MaxBytes(4_000))]
    pub schema: Option<String>,
    /// A chat model may leave it out, and a form does not ask for it.
    #[serde(default)]
    pub optional: bool,
}

impl ActionConfig {
    /// One JSON Schema for the object of all arguments.
    pub fn arguments_schema(&self) -> Value {
        let properties = self.arguments.iter().map(|argument| {
            (argument.name.clone(), argument.schema_text().parse::<Value>().unwrap_or_default())
        });
        let required = self.arguments.iter().filter(|argument| !argument.optional);
        json!({
            "type": "object",
            "properties": properties.collect::<Map<String, Value>>(),
            "required": Vec::from_iter(required.map(|argument| &argument.name)),
            "additionalProperties": false,
        })
    }

    /// Markdown. `None` if the team has written no answer, or if the result lacks a value for it.
    pub fn fill_answer(&self, result: &Value, language: &str) -> Option<String> {
        fill_answer_template(&self.answer.as_ref()?.text_for_language(language), result)
    }
}

impl ActionArgument {
    fn schema_text(&self) -> &str {
        self.schema.as_deref().unwrap_or(TEXT_SCHEMA)
    }

    pub(crate) fn label_in(&self, language: &str) -> String {
        let label = self.label.as_ref().map(|label| label.text_for_language(language));
        label.as_deref().unwrap_or(&self.name).to_owned()
    }

    pub(super) fn to_field(&self, language: &str) -> ActionField {
        ActionField::new(&self.name, &self.label_in(language), self.schema_text())
    }
}
