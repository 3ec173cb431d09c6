//! Generates the conversions of events, commands and summaries. `frontdesk-codegen` explains how.

use frontdesk_codegen::{CodegenError, ConversationSchema, generate_conversions};
use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() -> Result<(), CodegenError> {
    let schema = ConversationSchema::load(Path::new("../../../proto"))?;
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("conversions.rs"), generate_conversions(&schema))?;
    Ok(())
}
