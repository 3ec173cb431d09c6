//! Turns the configuration in force into a document. Applying that document must change nothing.

use crate::shared::error::DeskError;
use crate::sites::configuration::documents::document_tree::{DocumentTree, without_position};
use crate::sites::configuration::duration_units::spell_out_minutes;
use frontdesk_desk_core::sites::configuration::agents::AgentSettings;
use frontdesk_desk_core::sites::configuration::schema::{SITE_SCHEMA, schema_variants};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig, SiteDocument};
use serde_json::Value;

/// The document as JSON, without values that equal their defaults. The same configuration always
/// gives the same text.
pub(super) fn export_json<'a>(
    site: &SiteConfig,
    accounts: impl IntoIterator<Item = &'a AgentAccount>,
) -> Result<String, DeskError> {
    let mut agents: Vec<_> = accounts.into_iter().map(AgentSettings::from).collect();
    agents.sort_by(|a, b| a.email.cmp(&b.email));
    let stored_form = serde_json::to_string(&SiteDocument { site: site.clone(), agents });
    let mut tree =
        stored_form.and_then(|json| serde_json::from_str(&json)).map_err(export_error)?;
    keep_only_set_values(&mut tree, &SITE_SCHEMA);
    Ok(tree.to_json())
}

/// The result of `export_json` as people and programs get it.
pub(super) fn with_clear_units(json: &str) -> Result<String, DeskError> {
    let mut root = without_position(serde_json::from_str(json).map_err(export_error)?);
    spell_out_minutes(&mut root);
    Ok(root.value.to_json())
}

/// Converts the result of `export_json`.
pub(super) fn json_to_yaml(json: &str) -> Result<String, DeskError> {
    Ok(serde_json::from_str::<DocumentTree>(json).map_err(export_error)?.to_yaml())
}

fn export_error(error: serde_json::Error) -> DeskError {
    DeskError::Internal(format!("cannot export the configuration: {error}"))
}

/// Also removes the stored fields that the schema does not have, such as secrets.
fn keep_only_set_values(tree: &mut DocumentTree, schema: &Value) {
    match tree {
        DocumentTree::Scalar(_) => {}
        DocumentTree::List(items) => {
            items
                .iter_mut()
                .for_each(|item| keep_only_set_values(&mut item.value, &schema["items"]));
        }
        DocumentTree::Map(fields) => fields.retain_mut(|(key, field)| {
            let variants = schema_variants(schema).into_iter().flatten();
            let known = variants.chain([schema]).find_map(|object| object["properties"].get(&*key));
            let of_any_key = schema.get("additionalProperties").filter(|any| any.is_object());
            let Some(schema) = known.or(of_any_key) else { return false };
            keep_only_set_values(&mut field.value, schema);
            match &field.value {
                DocumentTree::Scalar(value) => !value.is_null() && *value != schema["default"],
                DocumentTree::Map(fields) => !fields.is_empty(),
                // The empty list of a holiday has no default, and means that the date is closed.
                list => schema.get("default").is_none_or(|default| *default != list.to_value()),
            }
        }),
    }
}
