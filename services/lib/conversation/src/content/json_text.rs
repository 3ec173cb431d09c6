//! Changes single values of a JSON text. Everything else stays as its sender has written it, so no
//! number loses a digit and no key changes its place.

use serde::de::IgnoredAny;
use serde_json::{Deserializer, Value};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JsonValueKind {
    /// Also a key. Its escapes have been decoded.
    Text,
    Number,
}

/// Puts a string in place of each value for which `replace` returns one. `Ok(None)` if there is none.
pub(crate) fn replace_json_values(
    json: &str,
    replace: impl Fn(&str, JsonValueKind) -> Option<String>,
) -> serde_json::Result<Option<String>> {
    serde_json::from_str::<IgnoredAny>(json)?;

    let mut replaced = String::new();
    let mut copied = 0;
    let mut end = 0;
    while let Some(offset) = json[end..].find(|c: char| c == '"' || c == '-' || c.is_ascii_digit())
    {
        let start = end + offset;
        let (value, kind, length) = read_first_value(&json[start..])?;
        end = start + length;

        if let Some(changed) = replace(&value, kind) {
            replaced.push_str(&json[copied..start]);
            replaced.push_str(&Value::String(changed).to_string());
            copied = end;
        }
    }
    Ok((!replaced.is_empty()).then(|| replaced + &json[copied..]))
}

/// Also returns how many bytes the value takes. `json` begins with a string or a number.
fn read_first_value(json: &str) -> serde_json::Result<(String, JsonValueKind, usize)> {
    if json.starts_with('"') {
        let mut strings = Deserializer::from_str(json).into_iter::<String>();
        let text = strings.next().transpose()?.unwrap_or_default();
        return Ok((text, JsonValueKind::Text, strings.byte_offset()));
    }

    let rest = json.trim_start_matches(|c: char| c.is_ascii_digit() || "+-.eE".contains(c));
    let length = json.len() - rest.len();
    Ok((json[..length].to_owned(), JsonValueKind::Number, length))
}
