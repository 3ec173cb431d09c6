//! Generates `EventBody` and `Command` from the schema. `frontdesk-codegen` explains how.

use frontdesk_codegen::{CodegenError, ConversationSchema, generate_commands, generate_events};
use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() -> Result<(), CodegenError> {
    let schema = ConversationSchema::load(Path::new("../../../proto"))?;
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("events.rs"), generate_events(&schema)?)?;
    fs::write(out.join("commands.rs"), generate_commands(&schema)?)?;
    Ok(())
}
