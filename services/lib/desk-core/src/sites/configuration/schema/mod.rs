//! The JSON Schema of a site's document, made from the types of the settings. `desk` checks, merges,
//! compares and exports documents by it. Editors, the types of the web pages and the handbook's
//! reference use it too, so the comment of a setting speaks to users.
//!
//! Besides the standard keywords, the schema has these:
//! - `x-format`: a [`frontdesk_core::setting_schema::Format`];
//! - `x-range`: the shortest and the longest duration;
//! - `x-max-bytes`: the limit of a text that must not be blank;
//! - `x-key`: the field that names an item of a list.

pub mod formats;

use super::SiteDocument;
use schemars::Schema;
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use serde_json::Value;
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
