//! Compiles the internal schema with protox, so that no protoc is needed, into prost types and
//! tonic services.

use std::error::Error;

const PROTO_FILES: [&str; 3] = [
    "frontdesk/internal/v1/command.proto",
    "frontdesk/internal/v1/delivery.proto",
    "frontdesk/internal/v1/streams.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=frontdesk");
    let descriptors = protox::compile(PROTO_FILES, ["."])?;

    tonic_prost_build::configure()
        .compile_well_known_types(true)
        .extern_path(".google.protobuf.Timestamp", "crate::protobuf_time::ProtoTimestamp")
        .extern_path(".google.protobuf.Duration", "crate::protobuf_time::ProtoDuration")
        .extern_path(".frontdesk.v1", "crate::v1")
        .bytes(".frontdesk.internal.v1")
        .compile_fds(descriptors)?;
    Ok(())
}
