//! Validates ID tokens: signed by the provider, issued for us and for this sign-in, and not
//! expired. This is pure logic: callers pass the keys and the time in.
//!
//! The key decides which algorithm verifies a token. The algorithm named in the token can only lead
//! to a rejection. Algorithms with a shared secret are not supported.

use crate::identity::jwt_signatures::decode_jwt;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_core::time::Timestamp;
use jsonwebtoken::jwk::{Jwk, KeyAlgorithm, PublicKeyUse};
use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use ring::digest;
use serde::Deserialize;
use serde_json::{Map, Value};

/// The algorithms with which the provider may sign.
const ALLOWED_ALGORITHMS: [Algorithm; 9] = [
    Algorithm::RS256,
    Algorithm::RS384,
    Algorithm::RS512,
    Algorithm::PS256,
    Algorithm::PS384,
    Algorithm::PS512,
    Algorithm::ES256,
    Algorithm::ES384,
    Algorithm::EdDSA,
];
/// The longest token that is checked, in bytes.
const MAX_TOKEN_BYTES: usize = 32 * 1024;
/// Length of an Ed25519 public key in bytes. This is the only curve supported for EdDSA.
const ED25519_BYTES: usize = 32;
/// The allowed difference of the provider's clock, in seconds.
const LEEWAY_SECONDS: u64 = 60;
/// The maximum age of a token in seconds. It is issued during the sign-in, so an older one belongs
/// to another sign-in.
const MAX_AGE_SECONDS: u64 = 600;

/// The values that a token must contain.
pub(super) struct ExpectedIdToken<'a> {
    pub(super) issuer: &'a str,
    pub(super) client_id: &'a str,
    pub(super) nonce: &'a str,
    pub(super) access_token: Option<&'a str>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum IdTokenError {
    #[error("the ID token is malformed, or signed in a way that is not allowed")]
    Malformed,
    #[error("the ID token was signed with an unknown key")]
    UnknownKey,
    #[error("the ID token's signature is wrong")]
    WrongSignature,
    #[error("the ID token is from another issuer")]
    WrongIssuer,
    #[error("the ID token is for another client")]
    WrongAudience,
    #[error("the ID token is expired or not yet valid")]
    OutsideValidity,
    #[error("the ID token belongs to another sign-in")]
    WrongNonce,
    #[error("the ID token does not match the access token")]
    WrongAccessToken,
}

#[derive(Debug, Deserialize)]
struct IdTokenClaims {
    iss: String,
    sub: String,
    aud: IdTokenAudience,
    azp: Option<String>,
    exp: u64,
    nbf: Option<u64>,
    iat: u64,
    nonce: Option<String>,
    at_hash: Option<String>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum IdTokenAudience {
    One(String),
    Many(Vec<String>),
}

/// The person of a valid token, and its other claims.
#[derive(Debug)]
pub(super) struct VerifiedSubject {
    pub(super) id: String,
    pub(super) claims: Map<String, Value>,
}

/// Whether one of these keys could have signed the token.
pub(super) fn has_signing_key(token: &str, keys: &[Jwk]) -> bool {
    decode_allowed_header(token).is_some_and(|header| find_signing_key(&header, keys).is_some())
}

/// Validates the signature and all claims.
pub(super) fn verify_id_token(
    token: &str,
    keys: &[Jwk],
    expected: &ExpectedIdToken<'_>,
    now: Timestamp,
) -> Result<VerifiedSubject, IdTokenError> {
    let header = decode_allowed_header(token).ok_or(IdTokenError::Malformed)?;
    let key = find_signing_key(&header, keys).ok_or(IdTokenError::UnknownKey)?;
    let key = DecodingKey::from_jwk(key).map_err(|_| IdTokenError::WrongSignature)?;
    let mut rules = Validation::new(header.alg);
    // All claims are validated below, with the given time.
    rules.validate_exp = false;
    rules.validate_aud = false;
    rules.required_spec_claims.clear();

    let claims = decode_jwt::<IdTokenClaims>(token, &key, &rules).map_err(|e| {
        let malformed = matches!(e.kind(), jsonwebtoken::errors::ErrorKind::Json(_));
        if malformed { IdTokenError::Malformed } else { IdTokenError::WrongSignature }
    })?;
    check_issuer_and_audience(&claims, expected)?;
    check_time_claims(&claims, now)?;
    check_nonce_and_access_token(&claims, expected, header.alg)?;
    if claims.sub.is_empty() {
        return Err(IdTokenError::Malformed);
    }
    Ok(VerifiedSubject { id: claims.sub, claims: claims.others })
}

fn decode_allowed_header(token: &str) -> Option<jsonwebtoken::Header> {
    let header = (token.len() <= MAX_TOKEN_BYTES).then(|| jsonwebtoken::decode_header(token).ok());
    // A token with critical extensions must be rejected, because none are supported here.
    header.flatten().filter(|h| ALLOWED_ALGORITHMS.contains(&h.alg) && h.crit.is_none())
}

/// Finds the key by its name. Without a name, only a single matching key is accepted.
fn find_signing_key<'a>(header: &jsonwebtoken::Header, keys: &'a [Jwk]) -> Option<&'a Jwk> {
    let mut candidates = keys.iter().filter(|key| key_fits_algorithm(key, header.alg));
    match &header.kid {
        Some(kid) => candidates.find(|key| key.common.key_id.as_ref() == Some(kid)),
        None => candidates.next().filter(|_| candidates.next().is_none()),
    }
}

/// Whether a key is meant for signatures with this algorithm.
fn key_fits_algorithm(key: &Jwk, algorithm: Algorithm) -> bool {
    let for_signatures =
        key.common.public_key_use.as_ref().is_none_or(|use_| *use_ == PublicKeyUse::Signature);
    let declared = key.common.key_algorithm;
    let same_algorithm = declared.is_none_or(|declared| declared == KeyAlgorithm::from(algorithm));
    let matches_algorithm = |key: DecodingKey| {
        let family = key.family() == algorithm.family();
        // A key of another length belongs to another curve, such as Ed448.
        let bytes = || key.try_get_as_bytes().map_or(0, <[u8]>::len);
        family && (algorithm != Algorithm::EdDSA || bytes() == ED25519_BYTES)
    };
    for_signatures && same_algorithm && DecodingKey::from_jwk(key).is_ok_and(matches_algorithm)
}

fn check_issuer_and_audience(
    claims: &IdTokenClaims,
    expected: &ExpectedIdToken<'_>,
) -> Result<(), IdTokenError> {
    if claims.iss != expected.issuer {
        return Err(IdTokenError::WrongIssuer);
    }
    let client_id = expected.client_id;
    let (is_audience, has_other_audiences) = match &claims.aud {
        IdTokenAudience::One(aud) => (aud == client_id, false),
        IdTokenAudience::Many(all) => (all.iter().any(|aud| aud == client_id), all.len() > 1),
    };
    // If the token is valid for other clients too, it must name us as the requester.
    let is_requester = match &claims.azp {
        Some(azp) => azp == client_id,
        None => !has_other_audiences,
    };
    if is_audience && is_requester { Ok(()) } else { Err(IdTokenError::WrongAudience) }
}

fn check_time_claims(claims: &IdTokenClaims, now: Timestamp) -> Result<(), IdTokenError> {
    let now = now.as_millis() / 1_000;
    let later = now.saturating_add(LEEWAY_SECONDS);
    let expired = claims.exp.saturating_add(LEEWAY_SECONDS) <= now;
    let not_yet_valid = claims.nbf.is_some_and(|nbf| nbf > later);
    let too_old = claims.iat.saturating_add(MAX_AGE_SECONDS + LEEWAY_SECONDS) < now;
    if expired || not_yet_valid || too_old || claims.iat > later {
        Err(IdTokenError::OutsideValidity)
    } else {
        Ok(())
    }
}

fn check_nonce_and_access_token(
    claims: &IdTokenClaims,
    expected: &ExpectedIdToken<'_>,
    algorithm: Algorithm,
) -> Result<(), IdTokenError> {
    if claims.nonce.as_deref() != Some(expected.nonce) {
        return Err(IdTokenError::WrongNonce);
    }
    match (&claims.at_hash, expected.access_token) {
        (Some(hash), Some(token)) if *hash == hash_access_token(token, algorithm) => Ok(()),
        (None, _) => Ok(()),
        _ => Err(IdTokenError::WrongAccessToken),
    }
}

/// The left half of the hash that belongs to the signature algorithm.
fn hash_access_token(token: &str, algorithm: Algorithm) -> String {
    let kind = match algorithm {
        Algorithm::RS384 | Algorithm::PS384 | Algorithm::ES384 => &digest::SHA384,
        Algorithm::RS512 | Algorithm::PS512 | Algorithm::EdDSA => &digest::SHA512,
        _ => &digest::SHA256,
    };
    let hash = digest::digest(kind, token.as_bytes());
    let (half, _) = hash.as_ref().split_at(hash.as_ref().len() / 2);
    URL_SAFE_NO_PAD.encode(half)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_wrong_length_are_ignored() {
        let head = URL_SAFE_NO_PAD.encode(r#"{"alg":"EdDSA"}"#);
        let token = format!("{head}.e30.AAAA");
        for (bytes, known) in [(0, false), (16, false), (31, false), (32, true), (57, false)] {
            let x = URL_SAFE_NO_PAD.encode(vec![7; bytes]);
            let key = serde_json::json!({ "kty": "OKP", "crv": "Ed25519", "x": x });
            let keys = [serde_json::from_value(key).unwrap()];
            assert_eq!(has_signing_key(&token, &keys), known, "{bytes} bytes");
            let expected =
                ExpectedIdToken { issuer: "", client_id: "", nonce: "", access_token: None };
            assert!(
                verify_id_token(&token, &keys, &expected, Timestamp::ZERO).is_err(),
                "{bytes} bytes"
            );
        }
    }
}
