//! A document as a tree that keeps the order and the positions of its values. It is read from and
//! written as YAML or JSON.

use frontdesk_core::setting_schema::DurationText;
use serde::de::{Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_saphyr::{Location, Spanned};
use std::borrow::Cow;
use std::fmt;

/// A list of plain values stays on one line up to this length.
const MAX_ONE_LINE_LIST_BYTES: usize = 80;
/// YAML parsers read these words as something other than text, unless they are quoted.
const RESERVED_WORDS: [&str; 12] =
    ["y", "n", "yes", "no", "on", "off", "true", "false", "null", "nan", "inf", "infinity"];

#[derive(Debug, Clone)]
pub(crate) enum DocumentTree {
    Scalar(Value),
    List(Vec<DocumentNode>),
    Map(Vec<(String, DocumentNode)>),
}

/// A value with its position. The line is 0 for a value that does not come from a person's text.
pub(crate) type DocumentNode = Spanned<DocumentTree>;

pub(crate) fn without_position(tree: DocumentTree) -> DocumentNode {
    Spanned::new(tree, Location::UNKNOWN, Location::UNKNOWN)
}

/// A single value as `source` writes it: YAML reads `no` and `1.10` as other values than texts.
pub(crate) fn scalar_text<'t>(node: &'t DocumentNode, source: &'t str) -> Option<&'t str> {
    match &node.value {
        DocumentTree::Scalar(Value::String(text)) => Some(text),
        DocumentTree::Scalar(Value::Bool(_) | Value::Number(_)) => {
            let span = node.defined.span();
            let start = usize::try_from(span.byte_offset()?).ok()?;
            source.get(start..start + usize::try_from(span.byte_len()?).ok()?)
        }
        _ => None,
    }
}

/// The rest of the line in `text: #spam` or `text: Order #12`. It looks like a value or a part of
/// one, but YAML reads it as a comment. A real comment has a space after its `#`.
pub(crate) fn text_read_as_comment<'t>(node: &DocumentNode, source: &'t str) -> Option<&'t str> {
    if node.referenced.line() == 0 {
        return None;
    }
    let span = node.referenced.span();
    let start = usize::try_from(span.byte_offset()?).ok()?;
    let end = start + usize::try_from(span.byte_len()?).ok()?;
    let rest = source.get(end..)?;

    let rest = match &node.value {
        // A missing value has the position of its key.
        DocumentTree::Scalar(Value::Null) => {
            rest.strip_prefix(':')?.trim_start_matches([' ', '\t'])
        }
        DocumentTree::Scalar(Value::String(text)) if source.get(start..end)? == text => {
            rest.strip_prefix(' ')?
        }
        _ => return None,
    };
    if !rest.strip_prefix('#')?.starts_with(char::is_alphanumeric) {
        return None;
    }
    rest.lines().next()
}

impl DocumentTree {
    pub(crate) fn is_null(&self) -> bool {
        matches!(self, Self::Scalar(Value::Null))
    }

    /// Empty unless this is a list.
    pub(crate) fn items(&self) -> &[DocumentNode] {
        if let Self::List(items) = self { items } else { &[] }
    }

    /// Empty unless this is a map.
    pub(crate) fn fields(&self) -> &[(String, DocumentNode)] {
        if let Self::Map(fields) = self { fields } else { &[] }
    }

    pub(crate) fn field(&self, name: &str) -> Option<&DocumentNode> {
        self.fields().iter().find(|(key, _)| key == name).map(|(_, node)| node)
    }

    pub(crate) fn to_value(&self) -> Value {
        match self {
            Self::Scalar(value) => value.clone(),
            Self::List(items) => items.iter().map(|item| item.value.to_value()).collect(),
            Self::Map(fields) => {
                fields.iter().map(|(key, field)| (key.clone(), field.value.to_value())).collect()
            }
        }
    }

    pub(crate) fn to_json(&self) -> String {
        match self {
            Self::Scalar(Value::String(text)) => quote_text(text),
            Self::Scalar(other) => other.to_string(),
            Self::List(items) => {
                let items: Vec<_> = items.iter().map(|item| item.value.to_json()).collect();
                format!("[{}]", items.join(","))
            }
            Self::Map(fields) => {
                let fields = fields.iter().map(|(key, field)| (key, field.value.to_json()));
                let fields: Vec<_> =
                    fields.map(|(key, json)| format!("{}:{json}", quote_text(key))).collect();
                format!("{{{}}}", fields.join(","))
            }
        }
    }

    pub(crate) fn to_yaml(&self) -> String {
        self.to_yaml_lines().join("\n") + "\n"
    }

    fn to_yaml_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        match (self.to_one_line_yaml(), self) {
            (Some(line), _) => lines.push(line),
            (None, Self::Scalar(_)) => {}
            (None, Self::List(items)) => {
                for item in items {
                    let numbered = item.value.to_yaml_lines().into_iter().enumerate();
                    lines.extend(numbered.map(|(n, line)| match n {
                        0 => format!("- {line}"),
                        _ => format!("  {line}"),
                    }));
                }
            }
            (None, Self::Map(fields)) => {
                for (key, Spanned { value, .. }) in fields {
                    // People write the key `on` of rules without quotes.
                    let key = if key == "on" { key.clone() } else { text_to_yaml(key) };
                    if let Some(line) = value.to_one_line_yaml() {
                        lines.push(format!("{key}: {line}"));
                    } else {
                        lines.push(format!("{key}:"));
                        lines.extend(value.to_yaml_lines().iter().map(|line| format!("  {line}")));
                    }
                }
            }
        }
        lines
    }

    /// `None` if the value needs several lines.
    fn to_one_line_yaml(&self) -> Option<String> {
        match self {
            Self::Scalar(Value::String(text)) => Some(text_to_yaml(text)),
            Self::Scalar(other) => Some(other.to_string()),
            Self::Map(fields) => fields.is_empty().then(|| "{}".into()),
            Self::List(items) => {
                let items = items.iter().map(|item| item.value.to_one_line_yaml());
                let line = format!("[{}]", items.collect::<Option<Vec<_>>>()?.join(", "));
                (line.len() <= MAX_ONE_LINE_LIST_BYTES).then_some(line)
            }
        }
    }
}

fn text_to_yaml(text: &str) -> String {
    let has_plain_characters =
        !text.ends_with(' ') && text.chars().all(|c| c.is_alphanumeric() || " _./@-".contains(c));
    let is_word = text.starts_with(char::is_alphabetic)
        && !RESERVED_WORDS.iter().any(|word| word.eq_ignore_ascii_case(text));
    let is_duration = text.starts_with(|c: char| c.is_ascii_digit())
        && text.ends_with(char::is_alphabetic)
        && DurationText::parse(text).is_ok();
    if has_plain_characters && (is_word || is_duration) { text.into() } else { quote_text(text) }
}

/// Valid as JSON and as YAML, which allows fewer characters without an escape.
fn quote_text(text: &str) -> String {
    let mut quoted = String::from('"');
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            '\n' => quoted.push_str("\\n"),
            _ if c < ' ' || is_unprintable_in_yaml(c) => quoted.push_str(&unicode_escape(c)),
            _ => quoted.push(c),
        }
    }
    quoted + "\""
}

/// JSON allows these characters without an escape.
fn is_unprintable_in_yaml(c: char) -> bool {
    matches!(
        c,
        '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
    )
}

fn unicode_escape(c: char) -> String {
    format!("\\u{:04x}", u32::from(c))
}

/// Makes JSON acceptable to the YAML parser. Other texts stay as they are.
pub(crate) fn escape_json_for_yaml(text: &str) -> Cow<'_, str> {
    if !text.contains(is_unprintable_in_yaml) || serde_json::from_str::<IgnoredAny>(text).is_err() {
        return text.into();
    }
    let escape = |c| if is_unprintable_in_yaml(c) { unicode_escape(c) } else { c.to_string() };
    text.chars().map(escape).collect()
}

impl<'de> Deserialize<'de> for DocumentTree {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(DocumentTreeVisitor { has_positions: false })
    }
}

/// Reads a tree with the positions of its values, which only the YAML parser knows.
pub(crate) struct PositionedTree(DocumentTree);

impl PositionedTree {
    pub(crate) fn into_node(read: Spanned<Self>) -> DocumentNode {
        Spanned::new(read.value.0, read.referenced, read.defined)
    }
}

impl<'de> Deserialize<'de> for PositionedTree {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(DocumentTreeVisitor { has_positions: true }).map(Self)
    }
}

struct DocumentTreeVisitor {
    has_positions: bool,
}

impl<'de> Visitor<'de> for DocumentTreeVisitor {
    type Value = DocumentTree;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E: Error>(self) -> Result<DocumentTree, E> {
        Ok(DocumentTree::Scalar(Value::Null))
    }

    fn visit_none<E: Error>(self) -> Result<DocumentTree, E> {
        self.visit_unit()
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<DocumentTree, E> {
        Ok(DocumentTree::Scalar(value.into()))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<DocumentTree, E> {
        Ok(DocumentTree::Scalar(value.into()))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<DocumentTree, E> {
        Ok(DocumentTree::Scalar(value.into()))
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<DocumentTree, E> {
        Ok(DocumentTree::Scalar(value.into()))
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<DocumentTree, E> {
        Ok(DocumentTree::Scalar(value.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<DocumentTree, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = match self.has_positions {
            true => list.next_element()?.map(PositionedTree::into_node),
            false => list.next_element()?.map(without_position),
        } {
            items.push(item);
        }
        // The spare room of many short lists and maps would take most of a document's memory.
        items.shrink_to_fit();
        Ok(DocumentTree::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<DocumentTree, A::Error> {
        let mut fields = Vec::new();
        if !self.has_positions {
            while let Some((key, field)) = map.next_entry()? {
                fields.push((key, without_position(field)));
            }
            return Ok(DocumentTree::Map(fields));
        }

        while let Some((key, field)) = map.next_entry::<Spanned<String>, _>()? {
            let mut field = PositionedTree::into_node(field);
            // A list or a map may begin on the line after its key, and a missing value is nowhere.
            if field.value.is_null() || !matches!(field.value, DocumentTree::Scalar(_)) {
                field.referenced = key.referenced;
            }
            fields.push((key.value, field));
        }
        fields.shrink_to_fit();
        Ok(DocumentTree::Map(fields))
    }
}

/// For a list of named items: what an item is called, such as `queue`, and the field with its name.
pub(crate) fn item_kind_and_key(list_schema: &Value) -> Option<(String, &str)> {
    let item = &list_schema["items"];
    Some((item["title"].as_str()?.to_lowercase(), item["x-key"].as_str()?))
}
