//! Compiles the public schema with protox, so that no protoc is needed, into prost types, tonic
//! services and the canonical JSON mapping.

use std::{env, error::Error, fs, path::Path};

use prost::Message as _;

const SCHEMA_FOLDER: &str = "frontdesk/v1";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={SCHEMA_FOLDER}");
    let mut files = Vec::new();
    for entry in fs::read_dir(SCHEMA_FOLDER)? {
        files.push(entry?.path());
    }
    files.retain(|file| file.extension().is_some_and(|extension| extension == "proto"));
    files.sort();
    let descriptors = protox::compile(files, ["."])?;

    let mut messages = descriptors.file.iter().flat_map(|file| &file.message_type);
    let event = messages.find(|message| message.name() == "Event").ok_or("no message Event")?;
    let bodies = event.field.iter().filter(|field| field.oneof_index == Some(0));
    let type_names: Vec<&str> = bodies.map(|field| field.name()).collect();
    let path = Path::new(&env::var("OUT_DIR")?).join("event_types.rs");
    fs::write(path, generate_event_types(&type_names))?;

    pbjson_build::Builder::new()
        .register_descriptors(&descriptors.encode_to_vec())?
        .ignore_unknown_fields()
        .ignore_unknown_enum_variants()
        .build(&[".frontdesk.v1"])?;

    tonic_prost_build::configure()
        .compile_well_known_types(true)
        .extern_path(".google.protobuf.Timestamp", "crate::protobuf_time::ProtoTimestamp")
        .extern_path(".google.protobuf.Duration", "crate::protobuf_time::ProtoDuration")
        .boxed(".frontdesk.v1.ServerFrame.frame.welcome")
        .boxed(".frontdesk.v1.Message.ask")
        .boxed(".frontdesk.v1.Message.answer")
        .boxed(".frontdesk.v1.Message.origin")
        .boxed(".frontdesk.v1.Message.delivery")
        .boxed(".frontdesk.v1.SendMessage.answer")
        .boxed(".frontdesk.v1.StartConversation.invitation")
        .compile_fds(descriptors)?;
    Ok(())
}

/// Generates the names of the event types, so that a new event needs no second list.
fn generate_event_types(names: &[&str]) -> String {
    let capitalize = |word: &str| word[..1].to_uppercase() + &word[1..];
    let match_arm = |name: &&str| {
        let variant: String = name.split('_').map(capitalize).collect();
        format!("Self::{variant}(_) => {name:?},")
    };
    let arms: String = names.iter().map(match_arm).collect();
    format!(
        "impl event::Body {{
            /// All results of `type_name`, in the order of the schema.
            pub const TYPE_NAMES: &[&str] = &{names:?};
            /// The name of the field in the schema, such as `tags_changed`.
            pub fn type_name(&self) -> &'static str {{ match self {{ {arms} }} }}
        }}"
    )
}
