//! An action that calls a tool of an MCP server. It must never let a customer reach the data of
//! another one, unless the owner has said that anybody may.
//!
//! A webhook gets the customer with each call, and decides what she may do. A tool gets only its
//! arguments, and the server's token allows everything, so `cancel(order_id)` would cancel anybody's
//! order. Therefore each argument has one source, which the owner chooses:
//!
//! - Frontdesk fills it with the verified customer's id or email. It is then not among the action's
//!   `arguments`, so neither a model nor the customer can see or set it.
//! - It has `choices` from a look-up that lists only this customer's items.
//! - It is free, such as the reason for a return. The owner must name it, because we cannot tell a
//!   reason from an order's id, and `cancel(customer_id, order_id)` may well ignore the customer.
//!
//! A tool needs one of the first two kinds, unless it is public. `tool_checks` enforces this
//! when the settings are saved.
//!
//! These choices hold only for the tool as the owner has seen it. So the action keeps the tool's
//! description and schemas, and is paused while the server lists anything else.

use frontdesk_conversation::{ActionCustomer, ActionOutcome};
use frontdesk_core::setting_schema::{Format, MaxBytes};
use frontdesk_core::shortened::Shortened;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// The result stays in the conversation, as that of a webhook does.
const MAX_RESULT_BYTES: usize = 32 * 1024;
pub(super) const MAX_ERROR_BYTES: usize = 500;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "MCP tool")]
pub struct ActionTool {
    /// The name by which the MCP server knows the tool.
    #[schemars(transform = MaxBytes(128))]
    pub name: String,
    /// The tool's description and schemas as JSON, as you have accepted them. The action is paused
    /// while the server lists others, or if this is absent.
    #[serde(default)]
    #[schemars(transform = MaxBytes(16_000))]
    pub accepted: Option<String>,
    /// Frontdesk fills this argument with the id from the customer's JWT.
    #[serde(default)]
    #[schemars(transform = Format::PageParameter)]
    pub customer_id_argument: Option<String>,
    /// Frontdesk fills this argument with the customer's verified email address.
    #[serde(default)]
    #[schemars(transform = Format::PageParameter)]
    pub customer_email_argument: Option<String>,
    /// The customer may give any value for these arguments, because none reaches another
    /// customer's data. Each other argument needs `choices` from her own look-up.
    #[serde(default)]
    #[schemars(length(max = 16), transform = Format::PageParameter)]
    pub free_arguments: Vec<String>,
    /// Any customer may call the tool with any values, such as a search for products.
    #[serde(default)]
    pub public: bool,
}

/// A tool as its server lists it now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedTool {
    pub name: String,
    /// Leaves out hints such as `readOnlyHint`, because nothing relies on them.
    pub definition: Value,
}

impl ListedTool {
    /// `tool` is an entry of the answer to `tools/list`.
    pub fn from_listing(tool: &Value) -> Self {
        let parts = ["description", "inputSchema", "outputSchema"].into_iter();
        let parts = parts.filter_map(|part| Some((part.to_owned(), tool.get(part)?.clone())));
        Self {
            name: tool["name"].as_str().unwrap_or_default().into(),
            definition: Value::Object(parts.collect()),
        }
    }
}

impl ActionTool {
    fn accepted_definition(&self) -> Option<Value> {
        self.accepted.as_ref()?.parse().ok()
    }

    pub fn is_paused_by(&self, listed: &[ListedTool]) -> bool {
        let current = listed.iter().find(|tool| tool.name == self.name);
        current.is_none_or(|tool| self.accepted_definition().as_ref() != Some(&tool.definition))
    }

    pub(super) fn bound_arguments(&self) -> impl Iterator<Item = &String> {
        self.customer_id_argument.iter().chain(&self.customer_email_argument)
    }

    /// The arguments that name the customer. `None` if she lacks such an identity, as the user of
    /// a messenger does.
    pub(super) fn bind_customer(&self, customer: &ActionCustomer) -> Option<Map<String, Value>> {
        let mut bound = Map::new();
        if let Some(name) = &self.customer_email_argument {
            bound.insert(name.clone(), json!(customer.email()?));
        }

        if let Some(name) = &self.customer_id_argument {
            let id = customer.external_id()?;
            let definition = self.accepted_definition().unwrap_or_default();
            let kind = definition["inputSchema"]["properties"][name]["type"].as_str();
            let value = if matches!(kind, Some("integer" | "number")) {
                // "007" may be another customer than "7".
                json!(id.parse::<u64>().ok().filter(|number| number.to_string() == id)?)
            } else {
                json!(id)
            };
            bound.insert(name.clone(), value);
        }
        Some(bound)
    }
}

/// Reads the answer to `tools/call`. Plain text becomes `{"text": "…"}`.
///
/// An error is never a rejection: MCP does not say that the tool has changed nothing, and its words
/// may be a stack trace that no customer should read.
pub fn read_tool_result(result: &Value) -> ActionOutcome {
    let blocks = result["content"].as_array().into_iter().flatten();
    let texts = Vec::from_iter(blocks.filter_map(|block| block["text"].as_str()));
    let structured = &result["structuredContent"];
    // The SDK for Python wraps a returned text, which may be JSON itself.
    let is_wrapped_text = structured["result"].is_string()
        && structured.as_object().is_some_and(|fields| fields.len() == 1);
    let values = if structured.is_null() || is_wrapped_text && !texts.is_empty() {
        read_texts(&texts)
    } else {
        structured.clone()
    };

    if result["isError"] == true || reports_failure(&values) {
        let words = if texts.is_empty() { values.to_string() } else { texts.join("\n") };
        let words = Shortened::to_bytes(&words, MAX_ERROR_BYTES).with_ellipsis();
        return ActionOutcome::Failed(format!("the tool reports an error: {words}"));
    }
    if values.to_string().len() > MAX_RESULT_BYTES {
        let reason = format!("the tool's result is longer than {MAX_RESULT_BYTES} bytes");
        return ActionOutcome::Failed(reason);
    }
    ActionOutcome::Done(values)
}

pub(super) fn has_value(values: &Value, wanted: bool) -> bool {
    values.as_object().is_some_and(|all| all.values().any(|one| *one == wanted))
}

/// Some servers send each item of a list as a text of its own.
fn read_texts(texts: &[&str]) -> Value {
    let parsed = texts.iter().filter_map(|text| text.parse::<Value>().ok());
    let mut parsed = Vec::from_iter(parsed.filter(|value| value.is_object() || value.is_array()));
    match parsed.len() {
        0 => json!({ "text": texts.join("\n") }),
        1 => parsed.remove(0),
        _ => Value::Array(parsed),
    }
}

/// Many tools pass on the failure of an API as an ordinary result.
fn reports_failure(values: &Value) -> bool {
    let is_filled = |value: &Value| {
        !matches!(value, Value::Null | Value::Bool(false)) && *value != "" && *value != json!([])
    };
    let begins_with_failure = |value: &Value| {
        let text = value.as_str().unwrap_or_default().trim_start().to_lowercase();
        ["error", "fail"].iter().any(|word| text.starts_with(word))
    };

    is_filled(&values["error"])
        || is_filled(&values["errors"])
        || values["success"] == false
        || values["ok"] == false
        || begins_with_failure(&values["status"])
        || begins_with_failure(&values["text"])
        // Such as `{"cancelled": false, "reason": "shipped"}`.
        || has_value(values, false) && is_filled(&values["reason"])
}
