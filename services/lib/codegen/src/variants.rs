//! Turns the cases of a `oneof` into the variants of a Rust enum.

use crate::schema::{ConversationSchema, held_rust_type, is_optional, list_cases, read_mark};
use heck::ToUpperCamelCase as _;
use protox::prost_reflect::{FieldDescriptor, Kind, MessageDescriptor};

/// A message either asks or answers, so Rust has one field for the two.
const QUESTION_FIELDS: [&str; 2] = ["frontdesk.v1.Message.ask", "frontdesk.v1.Message.answer"];

pub(crate) struct Variant {
    pub(crate) case: FieldDescriptor,
    pub(crate) name: String,
    /// The message whose fields the variant has. Without one, it holds a single value.
    pub(crate) inlined: Option<MessageDescriptor>,
    pub(crate) fields: Vec<VariantField>,
}

pub(crate) struct VariantField {
    pub(crate) name: String,
    pub(crate) rust_type: String,
    /// The fields of the schema that it stands for, which is nearly always one.
    pub(crate) sources: Vec<FieldDescriptor>,
}

impl Variant {
    pub(crate) fn list_of(schema: &ConversationSchema, message: &MessageDescriptor) -> Vec<Self> {
        let to_variant = |case: FieldDescriptor| {
            let inlined = case.kind().as_message().filter(|m| schema.is_inlined(m)).cloned();
            let fields = match &inlined {
                Some(payload) => list_fields(payload),
                None => vec![VariantField { name: "value".into(), ..VariantField::of(&case) }],
            };
            Self { name: case.name().to_upper_camel_case(), case, inlined, fields }
        };
        list_cases(message).map(to_variant).collect()
    }

    /// Such as `Note { text: Arc<str> }`. `borrow` stands before each type.
    pub(crate) fn declaration(&self, borrow: &str) -> String {
        self.with_fields(|field| match self.inlined {
            Some(_) => format!("{}: {borrow}{}", field.name, field.rust_type),
            None => format!("{borrow}{}", field.rust_type),
        })
    }

    /// Such as `Note { text }`, which is both a pattern and an expression.
    pub(crate) fn pattern(&self) -> String {
        self.with_fields(|field| field.name.clone())
    }

    /// A field of the case's message, also if the variant holds that message as a Rust type.
    pub(crate) fn find_field(
        &self,
        is_wanted: impl Fn(&FieldDescriptor) -> bool,
    ) -> Option<FieldDescriptor> {
        self.case.kind().as_message()?.fields().find(is_wanted)
    }

    /// A match arm that borrows this field, and turns it into an `Option<&T>`.
    pub(crate) fn arm_that_borrows(&self, field: &FieldDescriptor) -> String {
        let variant = &self.name;
        let field = field.name();
        match self.inlined {
            Some(_) => format!("Self::{variant} {{ {field}, .. }} => {field}.into(),\n"),
            None => format!("Self::{variant}(value) => (&value.{field}).into(),\n"),
        }
    }

    fn with_fields(&self, write_field: impl Fn(&VariantField) -> String) -> String {
        let fields = Vec::from_iter(self.fields.iter().map(write_field)).join(", ");
        match self.inlined {
            None => format!("{}({fields})", self.name),
            Some(_) if fields.is_empty() => self.name.clone(),
            Some(_) => format!("{} {{ {fields} }}", self.name),
        }
    }
}

impl VariantField {
    fn of(field: &FieldDescriptor) -> Self {
        Self {
            name: field.name().into(),
            rust_type: rust_type_of(field),
            sources: vec![field.clone()],
        }
    }
}

fn list_fields(message: &MessageDescriptor) -> Vec<VariantField> {
    let (sources, plain): (Vec<_>, Vec<_>) =
        message.fields().partition(|field| QUESTION_FIELDS.contains(&field.full_name()));

    let mut fields = Vec::from_iter(plain.iter().map(VariantField::of));
    if !sources.is_empty() {
        let rust_type = "Option<Box<QuestionPart>>".into();
        fields.push(VariantField { name: "question".into(), rust_type, sources });
    }
    fields
}

fn rust_type_of(field: &FieldDescriptor) -> String {
    let item = read_mark(field, "domain_type").unwrap_or_else(|| match field.kind() {
        _ if field.is_map() => "BTreeMap<Arc<str>, Arc<str>>".into(),
        Kind::Message(message) => held_rust_type(&message).into(),
        Kind::Enum(values) => values.name().into(),
        Kind::String => "Arc<str>".into(),
        Kind::Bool => "bool".into(),
        Kind::Int32 => "i32".into(),
        Kind::Uint32 => "u32".into(),
        Kind::Uint64 => "u64".into(),
        // The compiler then names the field that has no Rust type.
        _ => format!("compile_error!(\"{} needs the mark (domain_type)\")", field.full_name()),
    });

    if field.is_list() {
        format!("Vec<{item}>")
    } else if is_optional(field) {
        format!("Option<{item}>")
    } else {
        item
    }
}

/// `header` is all that stands before the enum's opening brace.
pub(crate) fn declare_enum(header: &str, variants: &[&Variant], borrow: &str) -> String {
    let declarations = variants.iter().map(|variant| variant.declaration(borrow) + ",\n");
    format!("{header} {{\n{}}}\n", String::from_iter(declarations))
}

/// A method that returns this field of each variant that has it.
pub(crate) fn declare_getter(
    signature: &str,
    variants: &[Variant],
    is_wanted: impl Fn(&FieldDescriptor) -> bool,
) -> String {
    let arms = variants
        .iter()
        .filter_map(|variant| Some(variant.arm_that_borrows(&variant.find_field(&is_wanted)?)));
    format!("{signature} {{\nmatch self {{\n{}_ => None,\n}}\n}}\n", String::from_iter(arms))
}
