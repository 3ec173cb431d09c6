//! Describes the changes that a document would cause, for people.

use serde::Serialize;
use serde_json::Value;

/// Describes the differences between two versions of an object. Empty if there are none.
pub(super) fn describe_object_changes<T: Serialize>(
    object_name: &str,
    before: Option<&T>,
    now: Option<&T>,
) -> Vec<String> {
    match (before.and_then(object_to_json_fields), now.and_then(object_to_json_fields)) {
        (None, None) => Vec::new(),
        (None, Some(_)) => vec![format!("+ {object_name}")],
        (Some(_), None) => vec![format!("- {object_name}")],
        (Some(before), Some(now)) => now
            .iter()
            .filter(|(field, value)| before.get(*field) != Some(*value))
            .map(|(field, value)| {
                let old = before.get(field).unwrap_or(&Value::Null);
                format!(
                    "~ {object_name}: {field} {} -> {}",
                    format_json_value(old),
                    format_json_value(value)
                )
            })
            .collect(),
    }
}

fn object_to_json_fields<T: Serialize>(object: &T) -> Option<serde_json::Map<String, Value>> {
    match serde_json::to_value(object) {
        Ok(Value::Object(fields)) => Some(fields),
        _ => None,
    }
}

/// Formats strings without quotes and everything else as JSON.
fn format_json_value(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}
