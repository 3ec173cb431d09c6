//! Checks the arguments of an action against their JSON Schemas, and shows them to the customer. It
//! must never load a reference, from the network or from a file.

use boon::{Compiler, SchemaIndex, Schemas, SchemeUrlLoader};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const SCHEMA_URL: &str = "urn:frontdesk:argument";

/// Each takes time to compile, and a conversation's owner checks the answers to a form.
const MAX_PATTERNS: usize = 8;

/// As JSON. The customer must be able to read what she confirms.
const MAX_VALUE_BYTES: usize = 2_000;

const MAX_CHOICES: usize = 10;

const MAX_TRIED_CODES: usize = 4;

/// A shorter number in a label is more likely a quantity.
const MIN_LABEL_CODE_BYTES: usize = 4;

pub struct ArgumentSchema {
    schemas: Schemas,
    root: SchemaIndex,
}

/// These reorder or hide text, so the shop would get another value than the customer has read.
fn misleads_reader(character: char) -> bool {
    matches!(character,
        '\u{ad}' | '\u{200b}' | '\u{feff}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}'
        | '\u{e0000}'..='\u{e007f}')
}

/// One argument of a proposed action. It can hold only a value that fits its schema.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ActionField {
    pub name: String,
    /// In the customer's language.
    pub label: String,
    content: ActionFieldContent,
}

/// `schema` and `value` are JSON. `title` is the label of a chosen value, or empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ActionFieldContent {
    Missing {
        schema: String,
    },
    Given {
        value: String,
        #[serde(default)]
        title: String,
    },
}

fn show_value(value: &Value) -> String {
    let show_inner = |inner: &Value| match inner {
        Value::Array(_) | Value::Object(_) => format!("({})", show_value(inner)),
        _ => show_value(inner),
    };
    match value {
        Value::Null => "–".into(),
        Value::Bool(true) => "✓".into(),
        Value::Bool(false) => "✗".into(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => text.clone(),
        Value::Array(items) => Vec::from_iter(items.iter().map(show_inner)).join(", "),
        Value::Object(fields) => {
            let pairs = fields.iter().map(|(name, inner)| format!("{name}: {}", show_inner(inner)));
            Vec::from_iter(pairs).join(", ")
        }
    }
}

fn read_typed_text(text: &str) -> impl Iterator<Item = Value> {
    let parsed = text.parse::<Value>().ok().filter(|value| value.is_number() || value.is_boolean());
    std::iter::once(json!(text)).chain(parsed)
}

fn list_codes(sentence: &str, min_bytes: usize) -> BTreeSet<&str> {
    let words = sentence.split(|c: char| !c.is_ascii_alphanumeric() && !"-_/.,@+".contains(c));
    words
        .map(|word| word.trim_end_matches(['.', ',']))
        .filter(|word| word.len() >= min_bytes && word.contains(char::is_numeric))
        .collect()
}

impl ArgumentSchema {
    pub fn compile(text: &str) -> Result<Self, String> {
        let schema: Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if !schema.is_object() {
            return Err("it must be an object".into());
        }
        // Even local references can make a check take exponential time.
        let compact = schema.to_string();
        if [r#""$ref":"#, r#""$dynamicRef":"#, r#""$recursiveRef":"#, r#""patternProperties":"#]
            .iter()
            .any(|keyword| compact.contains(keyword))
        {
            return Err("references and patternProperties are not supported".into());
        }
        if compact.matches(r#""pattern":"#).count() > MAX_PATTERNS {
            return Err(format!("it has more than {MAX_PATTERNS} patterns"));
        }

        let mut compiler = Compiler::new();
        // The default loader reads files, such as for `$schema`.
        compiler.use_loader(Box::new(SchemeUrlLoader::new()));
        compiler.enable_format_assertions();
        compiler.add_resource(SCHEMA_URL, schema).map_err(|error| format!("{error:#}"))?;
        let mut schemas = Schemas::new();
        let root =
            compiler.compile(SCHEMA_URL, &mut schemas).map_err(|error| format!("{error:#}"))?;
        Ok(Self { schemas, root })
    }

    pub(crate) fn check_value(&self, value: &Value) -> Result<(), String> {
        let json = value.to_string();
        if json.len() > MAX_VALUE_BYTES {
            return Err(format!("is longer than {MAX_VALUE_BYTES} bytes"));
        }
        if json.contains(misleads_reader) {
            return Err("has invisible characters".into());
        }
        self.schemas.validate(value, self.root).map_err(|error| {
            Vec::from_iter(error.causes.iter().map(ToString::to_string)).join("; ")
        })
    }
}

impl ActionField {
    pub fn new(name: &str, label: &str, schema: &str) -> Self {
        let content = ActionFieldContent::Missing { schema: schema.into() };
        Self { name: name.into(), label: label.into(), content }
    }

    pub fn is_missing(&self) -> bool {
        matches!(self.content, ActionFieldContent::Missing { .. })
    }

    pub(crate) fn value(&self) -> Option<Value> {
        let ActionFieldContent::Given { value, .. } = &self.content else { return None };
        value.parse().ok()
    }

    fn schema(&self) -> Value {
        let ActionFieldContent::Missing { schema } = &self.content else { return Value::Null };
        schema.parse().unwrap_or_default()
    }

    /// A value never changes.
    pub fn set_value(&mut self, value: &Value) -> Result<(), String> {
        let ActionFieldContent::Missing { schema } = &self.content else {
            return Err("has a value already".into());
        };
        ArgumentSchema::compile(schema)?.check_value(value)?;

        let choice = self.titled_choices().into_iter().find(|(choice, _)| choice == value);
        let title = choice.map(|(_, title)| title).unwrap_or_default();
        self.content = ActionFieldContent::Given { value: value.to_string(), title };
        Ok(())
    }

    /// Allows only those of these values that fit the schema. Each comes with its label.
    pub fn limit_to_choices<'c>(&mut self, choices: impl Iterator<Item = (&'c str, &'c str)>) {
        let fitting = choices.take(MAX_CHOICES).filter_map(|(text, title)| {
            let value =
                read_typed_text(text).find(|value| self.clone().set_value(value).is_ok())?;
            Some(json!({ "const": value, "title": title.replace(misleads_reader, "") }))
        });

        let fitting = Vec::from_iter(fitting);
        let schema =
            if fitting.is_empty() { json!({ "not": {} }) } else { json!({ "anyOf": fitting }) };
        self.content = ActionFieldContent::Missing { schema: schema.to_string() };
    }

    /// JSON Schema gives labels to values with an `anyOf` of constants that have titles.
    fn titled_choices(&self) -> Vec<(Value, String)> {
        let schema = self.schema();
        let options = schema["anyOf"].as_array().into_iter().flatten();
        let read =
            |one: &Value| Some((one.get("const")?.clone(), one["title"].as_str()?.to_owned()));
        options.map(read).collect::<Option<_>>().unwrap_or_default()
    }

    /// Takes the text as it is, as a number or a truth value, or as the number in one choice's
    /// label. Returns whether it fits.
    pub fn set_typed_text(&mut self, text: &str) -> bool {
        let text = text.trim();
        let code = text.trim_start_matches('#');
        let mut named = self.titled_choices();
        named.retain(|(_, title)| list_codes(title, MIN_LABEL_CODE_BYTES).contains(code));
        let only_named = named.pop().filter(|_| named.is_empty()).map(|(value, _)| value);

        let mut readings = read_typed_text(text).chain(only_named);
        !text.is_empty() && readings.any(|value| self.set_value(&value).is_ok())
    }

    /// Takes the only number or code in a sentence that fits, as in "It's #10528". A free text gets
    /// none, because any would fit.
    pub fn set_code_from_sentence(&mut self, sentence: &str, min_bytes: usize) -> bool {
        let codes = list_codes(sentence, min_bytes);
        let schema = self.schema();
        let has_shape =
            ["pattern", "format", "enum"].iter().any(|keyword| schema.get(keyword).is_some())
                || !self.titled_choices().is_empty()
                || matches!(schema["type"].as_str(), Some("integer" | "number"));
        if !has_shape || codes.len() > MAX_TRIED_CODES {
            return false;
        }

        let fitting =
            Vec::from_iter(codes.into_iter().filter(|code| self.clone().set_typed_text(code)));
        fitting.len() == 1 && self.set_typed_text(fitting[0])
    }

    pub fn fits_into_form(&self) -> bool {
        !matches!(self.schema()["type"].as_str(), Some("object" | "array"))
    }

    /// Each as the text to submit, and its label. Empty if the customer must type the value.
    pub fn choices(&self) -> Vec<(String, String)> {
        let schema = self.schema();
        let values = match schema["enum"].as_array() {
            Some(values) if values.len() <= MAX_CHOICES => values.clone(),
            None if schema["type"] == "boolean" => vec![json!(true), json!(false)],
            _ => Vec::new(),
        };
        let to_text =
            |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let plain = values.iter().map(|value| (to_text(value), show_value(value)));
        let titled = self.titled_choices().into_iter().take(MAX_CHOICES);
        plain.chain(titled.map(|(value, title)| (to_text(&value), title))).collect()
    }

    /// The label of a chosen value, or else the whole value as plain text.
    pub fn shown_value(&self) -> Option<String> {
        match &self.content {
            ActionFieldContent::Given { title, .. } if !title.is_empty() => Some(title.clone()),
            _ => self.value().as_ref().map(show_value),
        }
    }

    /// Only for a field that Frontdesk has stored or sent, because it does not check the value.
    pub fn from_stored(name: String, label: String, content: ActionFieldContent) -> Self {
        Self { name, label, content }
    }

    pub fn content(&self) -> &ActionFieldContent {
        &self.content
    }
}
