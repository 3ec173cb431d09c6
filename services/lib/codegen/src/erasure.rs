//! Generates the erasure of events from the mark `(personal)`. A personal field gets its default
//! value, and a message inside an event is searched for further marks.

use crate::schema::{CodegenError, is_marked, plain_rust_type, read_mark, require_mark};
use crate::variants::{Variant, VariantField};
use protox::prost_reflect::{FieldDescriptor, Kind, MessageDescriptor};
use std::collections::BTreeMap;

/// An answer keeps its value only if that is a rating, which no mark can say. `conversation` erases it.
const ERASED_BY_HAND: &str = "frontdesk.v1.Answer";

/// The bodies of `erase_personal_data`, by their Rust types.
#[derive(Default)]
struct Erasures(BTreeMap<String, String>);

pub(crate) fn generate_erasure(variants: &[Variant]) -> Result<String, CodegenError> {
    let mut erasures = Erasures::default();
    let mut arms = String::new();
    for variant in variants {
        let mut statements = String::new();
        for VariantField { name, sources, .. } in &variant.fields {
            let mut of_sources = Vec::new();
            for source in sources {
                of_sources.extend(erasures.statement_for(source, &format!("(*{name})"))?);
            }
            statements.extend(of_sources.pop());
        }
        // Whatever an erasure covers is the customer's data, unless somebody decides otherwise.
        let readers = read_mark(&variant.case, "readers");
        if !statements.is_empty() && readers.as_deref() == Some("AUDIENCE_INTERNAL") {
            require_mark(&variant.case, "exported")?;
        }
        arms += &format!("Self::{} => {{ {statements} }}\n", variant.pattern());
    }
    erasures.0.insert("EventBody".into(), format!("match self {{ {arms} }}"));

    let implementations = erasures.0.iter().map(|(rust_type, body)| {
        format!(
            "#[allow(unused_variables, reason = \"each pattern names all fields\")]
            impl PersonalData for {rust_type} {{ fn erase_personal_data(&mut self) {{ {body} }} }}\n"
        )
    });
    Ok(implementations.collect())
}

impl Erasures {
    /// The statement that erases this field at `place`. `None` if it holds nothing personal.
    fn statement_for(
        &mut self,
        field: &FieldDescriptor,
        place: &str,
    ) -> Result<Option<String>, CodegenError> {
        if is_marked(field, "personal") {
            return Ok(Some(format!("{place} = Default::default();")));
        }

        let is_text = field.kind() == Kind::String || field.is_map();
        if is_text && read_mark(field, "domain_type").is_none() {
            require_mark(field, "personal")?;
        }
        let has_personal_fields = match field.kind() {
            Kind::Message(message) if !field.is_map() => self.add_message(&message)?,
            _ => false,
        };
        Ok(has_personal_fields.then(|| format!("{place}.erase_personal_data();")))
    }

    /// Returns whether the message has personal fields.
    fn add_message(&mut self, message: &MessageDescriptor) -> Result<bool, CodegenError> {
        if message.full_name() == ERASED_BY_HAND {
            return Ok(true);
        }

        let mut body = String::new();
        for field in message.fields() {
            body.extend(self.statement_for(&field, &format!("self.{}", field.name()))?);
        }
        if body.is_empty() {
            return Ok(false);
        }
        self.0.insert(plain_rust_type(message).into(), body);
        Ok(true)
    }
}
