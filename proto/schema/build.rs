//! Compiles the public schema with protox, so that no protoc is needed, into prost types, tonic
//! services and the canonical JSON mapping.

use std::{error::Error, fs};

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
        .boxed(".frontdesk.v1.SendMessage.answer")
        .boxed(".frontdesk.v1.StartConversation.invitation")
        .compile_fds(descriptors)?;
    Ok(())
}
