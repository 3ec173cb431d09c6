//! The secrets in the links of emails. All have one shape, by which the courier finds them in an
//! email that comes back.
//!
//! The secret of a conversation's link ends with a check value of the conversation's
//! `link_binding` or `rating_binding`. A link to a mistyped address therefore ends with the correction,
//! and a link for a rating opens nothing. The database holds the hash of the whole secret, so nobody
//! can replace the check value.

use crate::api_keys::encode_hex;
use ring::digest::{SHA256, digest};

/// Letters and digits survive each encoding of a URL, and no sentence has these.
pub const LINK_SECRET_PREFIX: &str = "fd0link0";
/// The letters and digits after the prefix.
pub const LINK_SECRET_CHARS: usize = 48;
const CHECK_VALUE_CHARS: usize = 16;
/// More than 128 random bits.
pub const LINK_RANDOM_CHARS: usize = LINK_SECRET_CHARS - CHECK_VALUE_CHARS;

pub fn build_password_token(random_bytes: &[u8; 32]) -> String {
    format!("{LINK_SECRET_PREFIX}{}", encode_hex(&random_bytes[..LINK_SECRET_CHARS / 2]))
}

pub fn build_link_secret(random_part: &str, binding: &str) -> String {
    let hash = digest(&SHA256, format!("{random_part} {}", binding.to_lowercase()).as_bytes());
    format!(
        "{LINK_SECRET_PREFIX}{random_part}{}",
        encode_hex(&hash.as_ref()[..CHECK_VALUE_CHARS / 2])
    )
}

pub fn is_link_for_address(secret: &str, binding: &str) -> bool {
    let random_part =
        secret.get(LINK_SECRET_PREFIX.len()..secret.len().saturating_sub(CHECK_VALUE_CHARS));
    random_part.is_some_and(|part| build_link_secret(part, binding) == secret)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_is_for_one_address() {
        let secret = build_link_secret("random", "Ada@shop.test");
        assert!(is_link_for_address(&secret, "ada@shop.test"));
        assert!(!is_link_for_address(&secret, "ada@shop.example"));
        assert!(!is_link_for_address("ä", "ada@shop.test"));
    }
}
