//! Solves the challenge that a site may set for new visitors. `auth.proto` defines the rule.

use sha2::{Digest as _, Sha256};

/// The highest difficulty of the protocol. A higher one could keep a core busy for hours.
const MAX_DIFFICULTY_BITS: u32 = 24;

/// The lowest nonce that solves the challenge; `None` if it is too hard. Blocks for up to seconds.
pub(crate) fn find_nonce(seed: &str, difficulty_bits: u32) -> Option<u32> {
    if difficulty_bits > MAX_DIFFICULTY_BITS {
        return None;
    }
    let prefix = Sha256::new().chain_update(seed).chain_update(":");
    (0..=u32::MAX).find(|nonce| {
        let hash = prefix.clone().chain_update(nonce.to_string()).finalize();
        u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]).leading_zeros() >= difficulty_bits
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nonce_matches_the_test_vector_of_the_schema() {
        assert_eq!(find_nonce("0192f3a4-5b6c-7d8e-9f01-23456789abcd", 12), Some(1644));
        assert_eq!(find_nonce("any", 25), None);
    }
}
