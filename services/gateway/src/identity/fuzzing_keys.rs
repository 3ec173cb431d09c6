//! The keys with which the samples for fuzzing are signed.

use crate::settings::{TokenAlgorithm, TokenKey};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

pub(crate) const SAMPLE_SECRET: [u8; 32] = [7; 32];
pub(crate) const SAMPLE_KID: &str = "fuzz";

/// The keys that signed the samples.
pub(crate) fn sample_token_keys() -> Vec<TokenKey> {
    let secret = STANDARD.encode(SAMPLE_SECRET);
    let algorithm = TokenAlgorithm::Hs256;
    vec![TokenKey { kid: SAMPLE_KID.into(), algorithm, secret, public_key: String::new() }]
}
