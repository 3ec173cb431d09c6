//! Compiles the internal schema with protox, so that no protoc is needed, into prost types and
//! tonic services. The public files are here for imports and for gRPC reflection.

use std::{env, error::Error, fs, path::PathBuf};

use prost::Message as _;

const PROTO_FILES: [&str; 9] = [
    "frontdesk/v1/event.proto",
    "frontdesk/v1/queue.proto",
    "frontdesk/v1/chat.proto",
    "frontdesk/v1/auth.proto",
    "frontdesk/v1/configuration.proto",
    "frontdesk/v1/admin.proto",
    "frontdesk/internal/v1/command.proto",
    "frontdesk/internal/v1/delivery.proto",
    "frontdesk/internal/v1/streams.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=frontdesk");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let descriptors = protox::compile(PROTO_FILES, ["."])?;
    fs::write(out.join("frontdesk.bin"), descriptors.encode_to_vec())?;

    tonic_prost_build::configure()
        .compile_well_known_types(true)
        .extern_path(".google.protobuf.Timestamp", "crate::protobuf_time::ProtoTimestamp")
        .extern_path(".google.protobuf.Duration", "crate::protobuf_time::ProtoDuration")
        .extern_path(".frontdesk.v1", "crate::v1")
        .bytes(".frontdesk.internal.v1")
        .compile_fds(descriptors)?;
    Ok(())
}
