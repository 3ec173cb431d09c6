//! Reads a platform's JSON, in which any field may be absent.

use crate::channels::messengers::json_text;
use serde_json::Value;

/// Empty if the value is not a list.
pub(super) fn json_list(value: &Value) -> std::slice::Iter<'_, Value> {
    value.as_array().map(|list| list.iter()).unwrap_or_default()
}

pub(super) fn first_text<'a>(values: impl IntoIterator<Item = &'a Value>) -> String {
    values.into_iter().map(json_text).find(|text| !text.is_empty()).unwrap_or_default()
}

/// Leaves out the values that are absent.
pub(super) fn join_texts<'a>(
    values: impl IntoIterator<Item = &'a Value>,
    separator: &str,
) -> String {
    let texts = values.into_iter().map(json_text).filter(|text| !text.is_empty());
    Vec::from_iter(texts).join(separator)
}
