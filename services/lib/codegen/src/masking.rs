//! Generates the masking of card numbers in commands from the mark `(personal)`. Every free text that
//! a command can carry must have that mark, so that nobody can forget a new field.

use crate::schema::{
    CodegenError, ConversationSchema, is_marked, list_cases, plain_rust_type, read_mark,
    require_mark,
};
use crate::variants::{Variant, VariantField};
use protox::prost_reflect::{FieldDescriptor, Kind, MessageDescriptor};
use std::collections::BTreeMap;

/// The first two are pairs in Rust, and the third has JSON in its texts. `conversation` masks them.
const MASKED_BY_HAND: [&str; 3] = ["FirstMessage", "HistoricRating", "ActionEnded"];

struct Maskings<'s> {
    schema: &'s ConversationSchema,
    /// The bodies of `mask_card_numbers`, by their Rust types.
    bodies: BTreeMap<String, String>,
}

pub(crate) fn generate_masking(schema: &ConversationSchema) -> Result<String, CodegenError> {
    let mut maskings = Maskings { schema, bodies: BTreeMap::new() };
    maskings.add_message(&schema.command)?;

    let implementations = maskings.bodies.iter().map(|(rust_type, body)| {
        format!(
            "#[allow(unused_variables, reason = \"each pattern names all fields\")]
            impl MaskCardNumbers for {rust_type} {{ fn mask_card_numbers(&mut self) {{ {body} }} }}\n"
        )
    });
    Ok(implementations.collect())
}

impl Maskings<'_> {
    fn needs_masking(&mut self, field: &FieldDescriptor) -> Result<bool, CodegenError> {
        let is_excluded = read_mark(field, "personal").is_some_and(|value| value == "false");
        if is_excluded || is_marked(field, "verbatim") {
            return Ok(false);
        }
        if let Kind::Message(message) = field.kind()
            && !field.is_map()
        {
            return self.add_message(&message);
        }

        let is_text = field.kind() == Kind::String || field.is_map();
        if is_text && read_mark(field, "domain_type").is_none() {
            require_mark(field, "personal")?;
        }
        Ok(is_marked(field, "personal"))
    }

    /// Returns whether the message has anything to mask.
    fn add_message(&mut self, message: &MessageDescriptor) -> Result<bool, CodegenError> {
        let rust_type = plain_rust_type(message);
        if MASKED_BY_HAND.contains(&message.name()) || self.bodies.contains_key(rust_type) {
            return Ok(true);
        }

        // A message may contain itself.
        self.bodies.insert(rust_type.into(), String::new());
        let is_enum = list_cases(message).count() == message.fields().len();
        let body = if is_enum { self.mask_variants(message)? } else { self.mask_fields(message)? };
        if body.is_empty() {
            self.bodies.remove(rust_type);
            return Ok(false);
        }
        self.bodies.insert(rust_type.into(), body);
        Ok(true)
    }

    fn mask_fields(&mut self, message: &MessageDescriptor) -> Result<String, CodegenError> {
        let mut statements = String::new();
        for field in message.fields() {
            if self.needs_masking(&field)? {
                statements += &format!("self.{}.mask_card_numbers();", field.name());
            }
        }
        Ok(statements)
    }

    /// Empty if no variant has anything to mask.
    fn mask_variants(&mut self, message: &MessageDescriptor) -> Result<String, CodegenError> {
        let mut arms = String::new();
        let mut has_statements = false;
        for variant in Variant::list_of(self.schema, message) {
            let mut statements = String::new();
            for VariantField { name, sources, .. } in &variant.fields {
                if self.needs_masking(&sources[0])? {
                    statements += &format!("{name}.mask_card_numbers();");
                }
            }
            has_statements |= !statements.is_empty();
            arms += &format!("Self::{} => {{ {statements} }}\n", variant.pattern());
        }
        Ok(if has_statements { format!("match self {{ {arms} }}") } else { String::new() })
    }
}
