//! The section `identity` of a site's document: anonymous visitors, and the public keys that verify
//! the JWTs of customers. It must never accept or repeat a private key.

use super::document_check::DocumentChecker;
use super::yaml_format::without_position;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::identity::sign_in_settings::{
    AnonymousVisitors, MAX_IDENTITY_PUBLIC_KEYS, SignInSettings,
};
use serde::{Deserialize, Serialize};
use serde_saphyr::Spanned;

/// The bytes before an Ed25519 key in a SubjectPublicKeyInfo (RFC 8410).
const ED25519_DER_PREFIX: [u8; 12] =
    [0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00];

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "the identity settings")]
pub(super) struct YamlIdentity {
    /// Whether visitors may chat without a JWT. They may if absent.
    allow_anonymous: Option<bool>,
    /// Ed25519 keys, as PEM or Base64.
    #[serde(default)]
    public_keys: Vec<Spanned<String>>,
}

/// Keeps the secrets and API keys of `current`, which no document contains.
pub(super) fn check_and_convert_identity(
    checker: &mut DocumentChecker,
    identity: &YamlIdentity,
    current: &SignInSettings,
) -> SignInSettings {
    if let Some(excess) = identity.public_keys.get(MAX_IDENTITY_PUBLIC_KEYS) {
        let reason =
            format!("identity: there are more than {MAX_IDENTITY_PUBLIC_KEYS} public keys");
        checker.add_problem(excess.referenced, reason);
    }
    let mut identity_public_keys = Vec::new();
    for Spanned { value, referenced, .. } in &identity.public_keys {
        match parse_public_key(value) {
            Some(key) => identity_public_keys.push(key),
            None => checker.add_problem(
                *referenced,
                "identity: this is not a public Ed25519 key in PEM or Base64".into(),
            ),
        }
    }
    let anonymous_visitors = match identity.allow_anonymous {
        Some(false) => AnonymousVisitors::Refused,
        Some(true) | None => AnonymousVisitors::Allowed,
    };
    SignInSettings { anonymous_visitors, identity_public_keys, ..current.clone() }
}

/// `None` if everything has its default.
pub(super) fn to_yaml_identity(stored: &SignInSettings) -> Option<YamlIdentity> {
    let keys = stored.identity_public_keys.iter();
    let public_keys: Vec<_> = keys.map(|key| without_position(STANDARD.encode(key))).collect();
    let allow_anonymous =
        (stored.anonymous_visitors == AnonymousVisitors::Refused).then_some(false);
    (allow_anonymous.is_some() || !public_keys.is_empty())
        .then_some(YamlIdentity { allow_anonymous, public_keys })
}

/// Accepts PEM, its Base64 line alone, and the Base64 of the key's 32 bytes.
fn parse_public_key(text: &str) -> Option<[u8; 32]> {
    let text = text.trim().trim_start_matches("-----BEGIN PUBLIC KEY-----");
    let bytes = STANDARD.decode(text.trim_end_matches("-----END PUBLIC KEY-----").trim()).ok()?;
    bytes.strip_prefix(&ED25519_DER_PREFIX[..]).unwrap_or(&bytes).try_into().ok()
}

pub(super) fn describe_identity_changes(
    before: &SignInSettings,
    now: &SignInSettings,
) -> Vec<String> {
    let mut changes = Vec::new();
    if before.anonymous_visitors != now.anonymous_visitors {
        let is_allowed = now.anonymous_visitors == AnonymousVisitors::Allowed;
        changes.push(format!("~ identity: allow_anonymous {} -> {is_allowed}", !is_allowed));
    }
    for (sign, settings, other) in [('+', now, before), ('-', before, now)] {
        let keys = settings.identity_public_keys.iter();
        let differing = keys.filter(|key| !other.identity_public_keys.contains(key));
        changes.extend(
            differing.map(|key| format!("{sign} identity: public key {}", STANDARD.encode(key))),
        );
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_keys_are_read_in_three_forms() {
        let key = [7; 32];
        let der = STANDARD.encode([&ED25519_DER_PREFIX[..], &key].concat());
        let pem = format!("-----BEGIN PUBLIC KEY-----\n{der}\n-----END PUBLIC KEY-----\n");
        for text in [pem, der, STANDARD.encode(key)] {
            assert_eq!(parse_public_key(&text), Some(key), "{text}");
        }
    }

    #[test]
    fn keys_of_other_lengths_are_refused() {
        // A private key in PKCS #8 has 48 bytes.
        for length in [0, 31, 33, 44, 48, 64] {
            assert_eq!(parse_public_key(&STANDARD.encode(vec![7; length])), None, "{length}");
        }
    }
}
