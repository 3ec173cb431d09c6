//! The secret of a conversation's link ends with a check value of the address that it was mailed
//! to. A link to a mistyped address therefore ends when the visitor corrects the address. The
//! database holds the hash of the whole secret, so nobody can replace the check value.

use super::encode_hex;
use ring::digest::{SHA256, digest};

const CHECK_VALUE_CHARS: usize = 16;

pub fn build_link_secret(random_part: &str, email_address: &str) -> String {
    let hash =
        digest(&SHA256, format!("{random_part} {}", email_address.to_lowercase()).as_bytes());
    format!("{random_part}{}", encode_hex(&hash.as_ref()[..CHECK_VALUE_CHARS / 2]))
}

pub fn is_link_for_address(secret: &str, email_address: &str) -> bool {
    let random_part = secret.get(..secret.len().saturating_sub(CHECK_VALUE_CHARS));
    random_part.is_some_and(|part| build_link_secret(part, email_address) == secret)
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
