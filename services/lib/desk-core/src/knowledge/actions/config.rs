//! The settings of an action.

use super::tool::ActionTool;
use frontdesk_conversation::content::localized_text::LocalizedText;
use frontdesk_conversation::content::text::split_folded_words;
use frontdesk_conversation::{ActionCustomer, ActionField, ActionKind};
use frontdesk_core::ids::{ActionId, WebhookId};
use frontdesk_core::setting_schema::{Format, MaxBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

const TEXT_SCHEMA: &str = r#"{"type":"string","minLength":1}"#;

/// A call to the shop that the assistant may make for a verified customer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Assistant action", extend("x-key" = "name"))]
pub struct ActionConfig {
    /// The name by which the shop knows the action.
    pub name: ActionId,
    /// Tells a chat model what the action does, and when to use it.
    #[serde(default)]
    #[schemars(transform = MaxBytes(1_000))]
    pub description: String,
    /// The ways in which customers ask for it, such as "Please cancel my order", in each of their
    /// languages. Without a chat model, only a message like one of these starts the action.
    #[serde(default)]
    #[schemars(length(max = 100), transform = MaxBytes(200))]
    pub examples: Vec<String>,
    /// The call goes to the address of this webhook, with its signature and its headers.
    pub webhook: WebhookId,
    /// The tool to call. Required if the webhook is an MCP server.
    #[serde(default)]
    pub tool: Option<ActionTool>,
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
    /// If the result has a list of items, the reply describes one item.
    #[serde(default)]
    pub answer: Option<LocalizedText>,
    /// Describes the list that a read returns, such as the customer's orders. If absent, only a
    /// result that is a list by itself has items.
    #[serde(default)]
    pub items: Option<ResultItems>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Items of a result")]
pub struct ResultItems {
    /// The place of the list in the result, such as `orders` or `data.orders`. Empty if the result
    /// is the list.
    #[schemars(transform = MaxBytes(200))]
    pub list: String,
    /// The value of an item that identifies it, and that other actions get as their argument.
    #[schemars(transform = MaxBytes(200))]
    pub id: String,
    /// The text of an item's button, such as `{number} ({items})`. The id if absent.
    #[schemars(transform = MaxBytes(200))]
    pub label: Option<String>,
}

impl Default for ResultItems {
    fn default() -> Self {
        Self { list: String::new(), id: "number".into(), label: None }
    }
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
    /// The value must be one of the customer's own items, such as one of her orders.
    #[serde(default)]
    pub choices: Option<ArgumentChoices>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Choices of an argument")]
pub struct ArgumentChoices {
    /// The read that lists the items, as its `items` describes. It must need no argument.
    pub action: ActionId,
    /// Offers only the items in which this value, such as `state`, is one of `is_one_of`.
    #[serde(default)]
    #[schemars(transform = MaxBytes(200))]
    pub only_if: Option<String>,
    /// The values with which the action can succeed, such as `not shipped`. `true` if absent.
    #[serde(default)]
    #[schemars(length(max = 32), transform = MaxBytes(200))]
    pub is_one_of: Vec<String>,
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

    /// False if its tool needs an id or an email address that this customer lacks.
    pub(super) fn can_identify(&self, customer: &ActionCustomer) -> bool {
        self.tool.as_ref().is_none_or(|tool| tool.bind_customer(customer).is_some())
    }

    /// The reads that supply the choices of its arguments.
    pub fn look_ups(&self) -> BTreeSet<&ActionId> {
        self.arguments.iter().filter_map(|one| Some(&one.choices.as_ref()?.action)).collect()
    }

    /// The conversation's language, unless the customer's words occur more often in another
    /// translation of the action's texts. A page tells only its own language, and messengers none.
    pub fn choose_reply_language(&self, written: &str, own: &str) -> String {
        let mut written = BTreeSet::from_iter(split_folded_words(written));
        // Words such as "an" or "de" exist in many languages. A Chinese character has three bytes.
        written.retain(|word| word.len() > 2);
        let texts = || self.confirmation.iter().chain(&self.answer);
        let count_shared = |language: &str| {
            let words =
                texts().flat_map(|text| split_folded_words(&text.text_for_language(language)));
            BTreeSet::from_iter(words).intersection(&written).count()
        };

        let languages = texts().flat_map(LocalizedText::iter_translations);
        let languages = languages.map(|(language, _)| language.to_string());
        // Among equals, the last one wins.
        languages.chain([own.into()]).max_by_key(|one| count_shared(one)).unwrap_or_default()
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
