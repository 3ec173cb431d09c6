//! The JSON Schema of a site's document, made from the types of the settings. `desk` checks, merges,
//! compares and exports documents by it. Editors, the types of the web pages and the handbook's
//! reference use it too, so the comment of a setting speaks to users.
//!
//! Besides the standard keywords, the schema has these:
//! - `x-format`: a [`Format`];
//! - `x-range`: the shortest and the longest duration;
//! - `x-max-bytes`: the limit of a text that must not be blank;
//! - `x-key`: the field that names an item of a list.

mod formats;
mod text_forms;

pub use formats::Format;
pub use text_forms::DurationText;
pub(crate) use text_forms::{
    DurationOrNever, MinutesText, OptionalDuration, PercentText, SnoozeText,
};

use super::SiteDocument;
use schemars::Schema;
use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, Transform};
use serde_json::{Value, json};
use std::sync::LazyLock;

/// Has no `$ref`, and is of the draft that most editors know.
pub static SITE_SCHEMA: LazyLock<Value> = LazyLock::new(|| {
    let settings = SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
    let generator = settings.with_transform(RecursiveTransform(tidy_schema)).into_generator();
    generator.into_root_schema_for::<SiteDocument>().to_value()
});

/// The choices of an enum whose values have different forms or their own descriptions.
pub fn schema_variants(schema: &Value) -> Option<&Vec<Value>> {
    schema.get("oneOf").or(schema.get("anyOf"))?.as_array()
}

/// The fixed texts that a schema accepts.
pub fn schema_words(schema: &Value) -> Vec<&str> {
    let listed = schema["enum"].as_array().into_iter().flatten();
    let own = listed.chain(schema.get("const")).filter_map(Value::as_str);
    own.chain(schema_variants(schema).into_iter().flatten().flat_map(schema_words)).collect()
}

pub fn is_required(object_schema: &Value, field: &str) -> bool {
    object_schema["required"].as_array().is_some_and(|all| all.iter().any(|name| name == field))
}

/// A document leaves out what it does not set, so nothing is `null`. Unknown fields are mistakes.
fn tidy_schema(schema: &mut Schema) {
    let Some(keywords) = schema.as_object_mut() else { return };
    if let Some(Value::Array(variants)) = keywords.get("anyOf")
        && let [Value::Object(present), absent] = &variants[..]
        && absent["type"] == "null"
    {
        let mut merged = present.clone();
        keywords.remove("anyOf");
        merged.append(keywords);
        *keywords = merged;
    }
    if let Some(Value::Array(types)) = keywords.get_mut("type") {
        types.retain(|name| name != "null");
        if let [only] = &types[..] {
            keywords["type"] = only.clone();
        }
    }
    if let Some(Value::Array(words)) = keywords.get_mut("enum") {
        words.retain(|word| !word.is_null());
    }
    if let Some(Value::String(description)) = keywords.get_mut("description") {
        *description = description.replace('\n', " ");
    }
    // The fields of a section have their own defaults.
    let has_fields = keywords.contains_key("properties");
    keywords.retain(|name, value| match name.as_str() {
        "default" => !value.is_null() && !has_fields,
        name => name != "format",
    });
    if has_fields {
        keywords.insert("additionalProperties".into(), false.into());
    }
}

/// The schema of the single values in lists and maps, or the schema itself.
fn innermost_schema(schema: &mut Schema) -> &mut Schema {
    let holds_values = |keyword: &&str| schema.get(*keyword).is_some_and(Value::is_object);
    match ["items", "additionalProperties"].into_iter().find(holds_values) {
        Some(keyword) => {
            let inner = schema.get_mut(keyword).and_then(|inner| inner.try_into().ok());
            innermost_schema(inner.expect("an object is a schema"))
        }
        None => schema,
    }
}

/// Each text is not blank, and has at most so many bytes.
pub(crate) struct MaxBytes(pub(crate) usize);

impl Transform for MaxBytes {
    fn transform(&mut self, schema: &mut Schema) {
        innermost_schema(schema).insert("x-max-bytes".into(), self.0.into());
    }
}

/// A map has at most so many keys, which have this format.
pub(crate) struct MapKeys(pub(crate) Format, pub(crate) usize);

impl Transform for MapKeys {
    fn transform(&mut self, schema: &mut Schema) {
        schema.insert("propertyNames".into(), json!({ "type": "string", "x-format": self.0 }));
        schema.insert("maxProperties".into(), self.1.into());
    }
}
