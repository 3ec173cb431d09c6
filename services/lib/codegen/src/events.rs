//! Generates `EventBody`, with the methods that follow from the marks in `event.proto`.

use crate::erasure::generate_erasure;
use crate::schema::{CodegenError, ConversationSchema, is_marked, require_mark};
use crate::variants::{Variant, declare_enum, declare_getter};
use heck::ToUpperCamelCase as _;

/// The code for the module `event` of `conversation`.
pub fn generate_events(schema: &ConversationSchema) -> Result<String, CodegenError> {
    let variants = Variant::list_of(schema, &schema.event);
    let header =
        "/// The content of an event. `proto/frontdesk/v1/event.proto` declares and explains each.
        #[derive(Debug, Clone, PartialEq, Eq)]
        pub enum EventBody";
    let declaration = declare_enum(header, &Vec::from_iter(&variants), "");

    let audiences: String = variants.iter().map(arm_for_audience).collect::<Result<_, _>>()?;
    let exported = variants.iter().filter(|variant| is_marked(&variant.case, "exported"));
    let exported = String::from_iter(exported.map(|one| format!("| Self::{} {{ .. }}", one.name)));
    let id_getter = declare_getter(
        "/// The id of an event that the journal stores only once for each author.
        pub fn client_msg_id(&self) -> Option<&ClientMsgId>",
        &variants,
        |field| field.name() == "client_msg_id",
    );
    let source_getter = declare_getter(
        "/// The earlier event whose content this one repeats, so that both are removed together.
        pub fn copy_of(&self) -> Option<&Seq>",
        &variants,
        |field| is_marked(field, "copy_of"),
    );

    let methods = format!(
        "impl EventBody {{
            pub fn audience(&self) -> Audience {{
                match self {{ {audiences} }}
            }}
            /// Whether the event belongs to the export that its customer gets.
            pub fn is_customers_data(&self) -> bool {{
                self.audience() == Audience::Public || matches!(self, {exported})
            }}
            {id_getter}{source_getter}
        }}\n"
    );
    Ok(declaration + &methods + &generate_erasure(&variants)?)
}

fn arm_for_audience(variant: &Variant) -> Result<String, CodegenError> {
    let name = &variant.name;
    if variant.find_field(|field| field.name() == "audience").is_some() {
        return Ok(format!("Self::{name} {{ audience, .. }} => *audience,\n"));
    }

    let audience = require_mark(&variant.case, "readers")?;
    let audience = audience.trim_start_matches("AUDIENCE_").to_upper_camel_case();
    Ok(format!("Self::{name} {{ .. }} => Audience::{audience},\n"))
}
