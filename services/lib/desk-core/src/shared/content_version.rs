//! The versions by which an update says what its sender has seen.
//!
//! A version is a hash of the content that an update can overwrite, so nothing is stored for it.
//! Ann and Ben read a customer, and both get the version `3f…`. Ann saves her note, and the hash
//! becomes `a1…`. Ben's update names `3f…`, so it is rejected, and his page can show him her note.

use serde::Serialize;
use serde_json::json;
use sha2::{Digest as _, Sha256};

/// The version of something that does not exist.
pub const NO_VERSION: &str = "none";

const VERSION_BYTES: usize = 8;

/// Pass a secret only in its encrypted form, because callers see the result.
pub fn content_version(content: &impl Serialize) -> String {
    let mut content = json!(content);
    content.sort_all_objects();
    let hash = Sha256::digest(content.to_string());
    let start: [u8; VERSION_BYTES] = std::array::from_fn(|n| hash[n]);
    format!("{:016x}", u64::from_be_bytes(start))
}
