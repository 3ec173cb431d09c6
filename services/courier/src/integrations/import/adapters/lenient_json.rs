//! Reads JSON in which any field may be absent, null or of another type than documented.

use frontdesk_proto::protobuf_time::ProtoTimestamp;
use serde::Deserialize as _;
use serde_json::Value;

pub(super) trait LenientJson {
    /// A string as it is, nothing for null, a list with commas, and anything else as JSON.
    fn text(&self) -> String;

    /// Empty unless it is a list.
    fn items(&self) -> &[Value];

    /// Empty unless it is an object.
    fn entries(&self) -> impl Iterator<Item = (&String, &Value)>;

    /// From RFC 3339, or from seconds since 1970.
    fn time(&self) -> Option<ProtoTimestamp>;

    fn number(&self) -> Option<u32> {
        self.text().parse().ok()
    }

    fn text_or(&self, fallback: &Value) -> String {
        let text = self.text();
        if text.is_empty() { fallback.text() } else { text }
    }

    fn is_one_of(&self, words: &[&str]) -> bool {
        words.contains(&self.text().as_str())
    }

    /// The first item whose `field` has this value, or null. The ids `7` and `"7"` are equal.
    fn find_by(&self, field: &str, value: &Value) -> &Value {
        let wanted = value.text();
        let found = self.items().iter().find(|item| item[field].text() == wanted);
        found.filter(|_| !wanted.is_empty()).unwrap_or(&Value::Null)
    }
}

impl LenientJson for Value {
    fn text(&self) -> String {
        match self {
            Value::Null => String::new(),
            Value::String(text) => text.clone(),
            Value::Array(items) => Vec::from_iter(items.iter().map(Self::text)).join(", "),
            other => other.to_string(),
        }
    }

    fn items(&self) -> &[Value] {
        self.as_array().map(Vec::as_slice).unwrap_or_default()
    }

    fn entries(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.as_object().into_iter().flatten()
    }

    fn time(&self) -> Option<ProtoTimestamp> {
        match self.as_f64() {
            Some(seconds) if seconds > 0.0 => {
                Some(ProtoTimestamp { seconds: seconds as i64, nanos: 0 })
            }
            _ => ProtoTimestamp::deserialize(self).ok(),
        }
    }
}
