//! Checks each single value of a document against the schema of the settings, and brings it into
//! its stored form. Knows only the keywords that this schema uses.

use crate::sites::configuration::change_lines::shorten_line;
use crate::sites::configuration::documents::document_tree::{
    DocumentNode, DocumentTree, scalar_text, text_read_as_comment,
};
use crate::sites::configuration::problems::{MAX_QUOTED_BYTES, Problems};
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::setting_schema::{DurationText, Format};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::sites::configuration::schema::formats::check_value_format;
use frontdesk_desk_core::sites::configuration::schema::{
    SITE_SCHEMA, schema_variants, schema_words,
};
use serde::Deserialize as _;
use serde_json::Value;
use std::collections::HashSet;

/// Returns `false` if a list or a map is too long.
pub(crate) fn check_against_schema(
    root: &mut DocumentNode,
    source: &str,
    problems: &mut Problems,
) -> bool {
    let mut checker = SchemaChecker { source, is_bounded: true };
    checker.check_node(problems, root, &SITE_SCHEMA, "the document");
    checker.is_bounded
}

struct SchemaChecker<'s> {
    source: &'s str,
    is_bounded: bool,
}

impl SchemaChecker<'_> {
    /// `name` is the nearest key. Reasons begin with it.
    fn check_node(
        &mut self,
        problems: &mut Problems,
        node: &mut DocumentNode,
        schema: &Value,
        name: &str,
    ) {
        let Some(schema) = select_variant(schema, &node.value) else {
            return problems.reject("", unknown_variant(schema, name));
        };
        if is_free_text(schema) {
            self.reject_text_read_as_comment(problems, node, "");
        }
        self.convert_to_type(node, schema);

        let count = problems.count();
        match (&mut node.value, main_type(schema)) {
            (DocumentTree::Map(fields), "object") => self.check_map(problems, fields, schema, name),
            (DocumentTree::List(items), "array") => self.check_list(problems, items, schema, name),
            (DocumentTree::Scalar(Value::Bool(_)), "boolean") => {}
            (DocumentTree::Scalar(Value::Number(number)), "integer") if !number.is_f64() => {
                let least = &schema["minimum"];
                let most = &schema["maximum"];
                if !(least.as_f64()..=most.as_f64().or(Some(f64::MAX))).contains(&number.as_f64()) {
                    problems.reject("", problem::out_of_range(name, number, least, most));
                }
            }
            (DocumentTree::Scalar(Value::String(text)), "string") => {
                check_text(text, schema, name).unwrap_or_else(|reason| problems.reject("", reason));
            }
            (_, wanted) => problems.reject("", wrong_type(name, wanted)),
        }

        if problems.count() == count && self.is_bounded {
            check_format(problems, &mut node.value, schema, name);
        }
    }

    fn reject_text_read_as_comment(&self, problems: &mut Problems, node: &DocumentNode, key: &str) {
        let Some(comment) = text_read_as_comment(node, self.source) else { return };
        let comment = shorten_line(comment, MAX_QUOTED_BYTES);
        let reason = format!(
            "YAML reads {comment:?} as a comment: put the value in quotes, or write a space after \
             the # of a real comment"
        );
        problems.reject(key, Problem::without_code(reason));
    }

    /// YAML guesses the type of a value without quotes, and only the schema knows the right one.
    fn convert_to_type(&self, node: &mut DocumentNode, schema: &Value) {
        let DocumentTree::Scalar(value) = &node.value else { return };
        node.value = match (main_type(schema), value) {
            ("object", Value::Null) => DocumentTree::Map(Vec::new()),
            ("array", Value::Null) => DocumentTree::List(Vec::new()),
            ("string", Value::Null | Value::Bool(_) | Value::Number(_)) => {
                DocumentTree::Scalar(scalar_text(node, self.source).unwrap_or_default().into())
            }
            ("integer" | "boolean", Value::String(text)) => {
                DocumentTree::Scalar(text.parse().unwrap_or_default())
            }
            _ => return,
        };
    }

    fn check_count(
        &mut self,
        count: usize,
        bounds: [&Value; 2],
        name: &str,
    ) -> Result<(), Problem> {
        match bounds.map(Value::as_u64) {
            [_, Some(most)] if count as u64 > most => {
                self.is_bounded = false;
                Err(problem::too_many_entries(name, most))
            }
            [Some(1), _] if count == 0 => Err(problem::empty_list(name)),
            _ => Ok(()),
        }
    }

    fn check_list(
        &mut self,
        problems: &mut Problems,
        items: &mut [DocumentNode],
        schema: &Value,
        name: &str,
    ) {
        let bounds = [&schema["minItems"], &schema["maxItems"]];
        if let Err(reason) = self.check_count(items.len(), bounds, name) {
            return problems.reject("", reason);
        }

        let key = schema["items"]["x-key"].as_str();
        let mut seen = HashSet::new();
        for (nth, item) in items.iter_mut().enumerate() {
            problems.within(&format!("[{nth}]"), |problems| {
                self.check_node(problems, item, &schema["items"], name);
                let identity = match key {
                    Some(key) => item.value.field(key),
                    None => (schema["uniqueItems"] == true).then_some(&*item),
                };
                if let Some(Value::String(text)) = identity.map(|node| node.value.to_value())
                    && !seen.insert(text.clone())
                {
                    problems.reject(key.unwrap_or_default(), problem::listed_twice(text));
                }
            });
        }
    }

    fn check_map(
        &mut self,
        problems: &mut Problems,
        fields: &mut Vec<(String, DocumentNode)>,
        schema: &Value,
        name: &str,
    ) {
        let bounds = [&schema["minProperties"], &schema["maxProperties"]];
        if let Err(reason) = self.check_count(fields.len(), bounds, name) {
            return problems.reject("", reason);
        }

        for (key, field) in fields.iter() {
            if field.value.is_null() {
                self.reject_text_read_as_comment(problems, field, key);
            }
            if is_empty_condition(schema, key, &field.value) {
                problems.reject(key, problem::empty_condition(key));
            }
        }

        // A colour that an editor has left empty must not pass as "no colour". A rejected field
        // stays too, because its problem needs its position.
        let may_be_empty = |field: &Value| text_format(field) != Some(Format::Color);
        fields.retain(|(key, field)| {
            !(field.value.is_null() && schema["properties"].get(key).is_some_and(may_be_empty))
                || is_empty_condition(schema, key, &field.value)
                || text_read_as_comment(field, self.source).is_some()
        });

        for (key, field) in fields.iter_mut() {
            let shown_key = shorten_line(key, MAX_QUOTED_BYTES);
            problems.within(key, |problems| match find_field_schema(schema, key, &shown_key) {
                Ok(schema) => self.check_node(problems, field, schema, &shown_key),
                Err(reason) => problems.reject("", reason),
            });
        }

        let is_given = |name: &str| fields.iter().any(|(key, _)| key == name);
        for missing in texts_in(&schema["required"]).filter(|name| !is_given(name)) {
            problems.reject(missing, problem::missing_field(missing));
        }

        for (key, needed) in schema["dependencies"].as_object().into_iter().flatten() {
            if let Some(missing) = texts_in(needed).find(|name| is_given(key) && !is_given(name)) {
                problems.reject(key, Problem::without_code(format!("{key} needs {missing}")));
            }
        }
    }
}

/// Dropping such a condition would make its rule or route hold for every conversation.
fn is_empty_condition(parent: &Value, key: &str, value: &DocumentTree) -> bool {
    let has_conditions =
        |schema: &Value| schema["title"].as_str().is_some_and(|it| it.ends_with(" conditions"));
    let Some(schema) = parent["properties"].get(key) else { return false };
    if has_conditions(schema) {
        return value.is_null();
    }

    has_conditions(parent)
        && match value {
            DocumentTree::Scalar(Value::String(text)) => text.trim().is_empty(),
            DocumentTree::Scalar(value) => value.is_null(),
            DocumentTree::List(items) => items.is_empty(),
            DocumentTree::Map(fields) => fields.is_empty(),
        }
}

/// Whether a `#` could be a part of the value.
fn is_free_text(schema: &Value) -> bool {
    use Format::{DisplayName, Line, Message, TrimmedLine};
    main_type(schema) == "string"
        && schema_words(schema).is_empty()
        && matches!(text_format(schema), None | Some(DisplayName | Line | Message | TrimmedLine))
}

fn texts_in(list: &Value) -> impl Iterator<Item = &str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str)
}

/// Further types are only for editors.
fn main_type(schema: &Value) -> &str {
    schema["type"].as_str().or(schema["type"][0].as_str()).unwrap_or_default()
}

fn wrong_type(name: &str, wanted: &str) -> Problem {
    let wanted = match wanted {
        "object" => "a map",
        "array" => "a list, such as [first, second]",
        "boolean" => "true or false",
        "integer" => return problem::not_whole_number(name),
        _ => "a text",
    };
    Problem::without_code(format!("{name} must be {wanted}"))
}

fn text_format(schema: &Value) -> Option<Format> {
    Format::deserialize(schema.get("x-format")?).ok()
}

/// The schema itself unless it has variants.
fn select_variant<'s>(schema: &'s Value, tree: &DocumentTree) -> Option<&'s Value> {
    let Some(variants) = schema_variants(schema) else { return Some(schema) };
    variants.iter().find(|variant| match tree {
        DocumentTree::Scalar(value) => {
            let words = schema_words(variant);
            main_type(variant) == "string" && (words.is_empty() || words.iter().any(|w| value == w))
        }
        _ => tree.fields().iter().any(|(key, _)| variant["properties"].get(key).is_some()),
    })
}

fn unknown_variant(schema: &Value, name: &str) -> Problem {
    let variants = schema_variants(schema).into_iter().flatten();
    let with_value = variants.flat_map(|variant| texts_in(&variant["required"]));
    let words = schema_words(schema).into_iter().map(str::to_owned);
    let all: Vec<_> = words.chain(with_value.map(|key| format!("{{ {key}: … }}"))).collect();
    Problem::without_code(format!("{name}: unknown variant, expected one of {}", all.join(", ")))
}

fn find_field_schema<'s>(schema: &'s Value, key: &str, shown: &str) -> Result<&'s Value, Problem> {
    if let Some(known) = schema["properties"].as_object() {
        return known.get(key).ok_or_else(|| {
            let names: Vec<_> = known.keys().map(String::as_str).collect();
            Problem::without_code(format!(
                "unknown field `{shown}`, expected one of {}",
                names.join(", ")
            ))
        });
    }

    let key_schema = &schema["propertyNames"];
    check_text(key, key_schema, shown)?;
    if let Some(format) = text_format(key_schema) {
        check_value_format(format, &key.into())
            .map_err(|reason| reason.with_prefix(&format!("{shown}: ")))?;
    }
    Ok(&schema["additionalProperties"])
}

fn check_text(text: &str, schema: &Value, name: &str) -> Result<(), Problem> {
    let words = schema_words(schema);
    if !words.is_empty() && !words.contains(&text) {
        return Err(unknown_variant(schema, name));
    }

    for (keyword, unit) in [("x-max-bytes", "bytes"), ("maxLength", "characters")] {
        let Some(most) = schema[keyword].as_u64() else { continue };
        let length = if unit == "bytes" { text.len() } else { text.chars().count() };
        if text.trim().is_empty() || length as u64 > most {
            return Err(problem::wrong_length(name, most, unit));
        }
    }

    let [Some(least), Some(most)] = [0, 1].map(|end| schema["x-range"][end].as_str()) else {
        return Ok(());
    };

    // The format decides about a text that is no duration.
    match [text, least, most].map(DurationText::parse) {
        [Ok(Millis::ZERO), ..] if text_format(schema) == Some(Format::DurationOrNever) => Ok(()),
        [Ok(time), Ok(shortest), Ok(longest)] if !(shortest..=longest).contains(&time) => {
            Err(problem::out_of_range(name, text, least, most))
        }
        _ => Ok(()),
    }
}

fn check_format(problems: &mut Problems, tree: &mut DocumentTree, schema: &Value, name: &str) {
    let Some(format) = text_format(schema) else { return };
    let replacement = match check_value_format(format, &tree.to_value()) {
        Ok(stored_form) => stored_form.map(Value::from),
        Err(reason) => {
            // The problems of a named item begin with its name anyway.
            let is_named = schema.get("x-key").is_some();
            problems.reject(
                "",
                if is_named { reason } else { reason.with_prefix(&format!("{name}: ")) },
            );
            format.example()
        }
    };
    if let Some(Ok(replacement)) = replacement.map(DocumentTree::deserialize) {
        *tree = replacement;
    }
}
