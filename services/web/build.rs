//! Lets the crate compile before the pages are built. If it embeds them, it follows their changes.

use std::path::Path;
use std::{env, fs};

fn main() {
    let dist = Path::new("dist");
    if let Err(error) = fs::create_dir_all(dist) {
        println!("cargo::error=cannot create {}: {error}", dist.display());
    }

    let is_set = |variable| env::var_os(variable).is_some();
    let embeds = !is_set("CARGO_CFG_DEBUG_ASSERTIONS") || is_set("CARGO_FEATURE_EMBED");
    println!("cargo::rerun-if-changed={}", if embeds { "dist" } else { "build.rs" });
}
