//! Decides whether the write of an MCP tool has succeeded. A customer must never read that a change
//! was made which the tool has refused.
//!
//! A webhook tells a success by its status. A tool may return "This order has already shipped" as
//! an ordinary result. So the customer hears of a success only if the result says so, or if the
//! answer repeats a value of the result.

use super::config::ActionConfig;
use super::tool::{MAX_ERROR_BYTES, has_value};
use frontdesk_conversation::ActionKind;
use frontdesk_core::shortened::Shortened;
use serde_json::{Value, json};

impl ActionConfig {
    /// The reason for the staff if this is a tool's write whose result does not show a success.
    pub fn doubt_tool_write(&self, result: &Value, language: &str) -> Option<String> {
        if self.tool.is_none() || self.kind == ActionKind::Read || reports_success(result) {
            return None;
        }

        let template = self.answer.as_ref().map(|answer| answer.text_for_language(language));
        let repeats_value = template.is_some_and(|template| template.contains('{'))
            && self.answer_message("", result, language).is_some();
        // Such as `{"number": 7, "cancelled": false}`.
        let is_denied = has_value(result, false) && !has_value(result, true);
        if repeats_value && !is_denied {
            return None;
        }

        let words = result.to_string();
        let words = Shortened::to_bytes(&words, MAX_ERROR_BYTES).with_ellipsis();
        Some(format!("the tool's result does not show that the change was made: {words}"))
    }
}

/// A tool that returns nothing has only `isError` to report a failure.
fn reports_success(values: &Value) -> bool {
    let has_only_true = values.as_object().is_some_and(|all| all.values().all(|one| *one == true));
    has_only_true
        || values["success"] == true
        || values["ok"] == true
        || *values == json!({ "text": "" })
        || *values == json!({ "result": null })
}
