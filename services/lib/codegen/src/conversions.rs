//! Generates `Wire` for the events, the commands, the summary, and every type inside them.

use crate::schema::{ConversationSchema, list_cases, plain_rust_type};
use crate::variants::Variant;
use heck::{ToSnakeCase as _, ToUpperCamelCase as _};
use protox::prost_reflect::{EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor};
use std::collections::BTreeMap;

/// These have another shape in Rust, so `frontdesk-conversation-proto` converts them in `wire/irregular.rs`.
const CONVERTED_BY_HAND: &[&str] = &[
    "ActionCustomer",
    "ActionField",
    "ActionStage",
    "Answer",
    "CustomerAddress",
    "Duration",
    "FirstMessage",
    "HistoricRating",
    "MessageDelivery",
    "MessageIntent",
    "MessageOrigin",
    "Participant",
    "ParticipantHold",
    "PendingAction",
    "Principal",
    "QueuedReason",
    "ReadableQueueList",
    "Recipients",
    "RequiredSkills",
    "RuleFired",
    "Timestamp",
];

/// The code for each message and enum that was reached so far, by its full name.
struct Conversions<'s> {
    schema: &'s ConversationSchema,
    code: BTreeMap<String, String>,
}

/// The code for the module `wire` of `frontdesk-conversation-proto`.
pub fn generate_conversions(schema: &ConversationSchema) -> String {
    let mut conversions = Conversions { schema, code: BTreeMap::new() };
    conversions.add_message(&schema.command);
    conversions.add_message(&schema.summary);
    let events = conversions.convert_oneof(&schema.event, "EventBody", "v1::event::Body");
    events + &String::from_iter(conversions.code.into_values())
}

impl Conversions<'_> {
    fn add_type_of(&mut self, field: &FieldDescriptor) {
        match field.kind() {
            Kind::Message(message) if !field.is_map() => self.add_message(&message),
            Kind::Enum(values) if !CONVERTED_BY_HAND.contains(&values.name()) => {
                self.code.insert(values.full_name().into(), convert_enum(&values));
            }
            _ => {}
        }
    }

    fn add_message(&mut self, message: &MessageDescriptor) {
        let name = message.full_name();
        if self.code.contains_key(name) {
            return;
        }
        // A message may contain itself.
        self.code.insert(name.into(), String::new());
        message.fields().for_each(|field| self.add_type_of(&field));
        if CONVERTED_BY_HAND.contains(&message.name()) || self.schema.is_inlined(message) {
            return;
        }

        let rust_type = plain_rust_type(message);
        let path = prost_path(name);
        let code = if list_cases(message).count() == message.fields().len() {
            let kind = prost_path(&format!("{name}.Kind"));
            self.convert_oneof(message, rust_type, &kind)
                + &format!("wire_through_oneof!({rust_type} = {path}, {kind});\n")
        } else {
            let fields = Vec::from_iter(message.fields().map(|field| field.name().to_owned()));
            format!("wire_struct!({rust_type} = {path} {{ {} }});\n", fields.join(", "))
        };
        self.code.insert(name.into(), code);
    }

    /// `cases` is prost's enum for the `oneof`.
    fn convert_oneof(
        &mut self,
        message: &MessageDescriptor,
        rust_type: &str,
        cases: &str,
    ) -> String {
        let mut to_arms = String::new();
        let mut from_arms = String::new();
        for variant in Variant::list_of(self.schema, message) {
            self.add_type_of(&variant.case);
            let name = &variant.name;
            let pattern = variant.pattern();
            let payload = payload_pattern(&variant);

            let mut to_fields = String::new();
            let mut from_fields = String::new();
            for field in &variant.fields {
                let rust = &field.name;
                let sources = Vec::from_iter(field.sources.iter().map(FieldDescriptor::name));
                let wire = if sources.len() > 1 {
                    format!("({})", sources.join(", "))
                } else {
                    rust.clone()
                };
                let place = field.sources[0].full_name();
                to_fields += &format!("let {wire} = Wire::to_wire({rust});");
                from_fields += &format!("let {rust} = read_field({wire}, {place:?})?;");
            }

            let (boxing, unboxing) =
                if is_recursive(&variant) { ("Box::new", "*") } else { ("", "") };
            to_arms += &format!(
                "Self::{pattern} => {{ {to_fields} {cases}::{name}({boxing}({payload})) }}\n"
            );
            from_arms += &format!(
                "{cases}::{name}(payload) => {{ let {payload} = {unboxing}payload; {from_fields} Self::{pattern} }}\n"
            );
        }

        format!(
            "impl Wire<{cases}, crate::WireOwner> for {rust_type} {{
                fn to_wire(&self) -> {cases} {{ match self {{ {to_arms} }} }}
                fn from_wire(wire: {cases}) -> Result<Self, ConvertError> {{ Ok(match wire {{ {from_arms} }}) }}
            }}\n"
        )
    }
}

/// The content of prost's case, as both a pattern and an expression.
fn payload_pattern(variant: &Variant) -> String {
    let Some(message) = &variant.inlined else { return "value".into() };
    let fields = Vec::from_iter(message.fields().map(|field| field.name().to_owned()));
    format!("{} {{ {} }}", prost_path(message.full_name()), fields.join(", "))
}

/// Prost puts a case into a box if it contains the message of its own `oneof`.
fn is_recursive(variant: &Variant) -> bool {
    let parent = variant.case.parent_message();
    variant.find_field(|field| field.kind().as_message() == Some(parent)).is_some()
}

fn convert_enum(values: &EnumDescriptor) -> String {
    let prefix = format!("{}_", values.name().to_snake_case().to_uppercase());
    let names = values.values().filter(|value| value.number() != 0);
    let names = names.map(|value| value.name().replacen(&prefix, "", 1).to_upper_camel_case());
    let names = Vec::from_iter(names).join(", ");
    format!("shared_enum!({} = {} {{ {names} }});\n", values.name(), prost_path(values.full_name()))
}

/// Such as `internal::command::Send` for `frontdesk.internal.v1.Command.Send`.
fn prost_path(full_name: &str) -> String {
    let (package, name) = match full_name.strip_prefix("frontdesk.internal.v1.") {
        Some(name) => ("internal", name),
        None => ("v1", full_name.trim_start_matches("frontdesk.v1.")),
    };
    match name.split_once('.') {
        Some((parent, nested)) => format!("{package}::{}::{nested}", parent.to_snake_case()),
        None => format!("{package}::{name}"),
    }
}
