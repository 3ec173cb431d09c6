//! Sealed values: a gateway gives them to a browser, and any gateway of the cluster can open them.
//! They are encrypted and authenticated. Their keys are derived from the token keys, so rotating
//! those rotates both.

use crate::settings::TokenKey;
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use frontdesk_core::time::Timestamp;
use parking_lot::{Mutex, RwLock};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hkdf::{HKDF_SHA256, Salt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::HashMap;

const KEY_DERIVATION_SALT: &[u8] = b"frontdesk sealed cookies 1";
/// Longer than any sealed value: that of a pending sign-in has about 400 bytes.
const MAX_SEALED_BYTES: usize = 4 * 1024;
/// Maximum number of used values that are remembered, at about 100 bytes each.
const MAX_USED_IDS: usize = 10_000;

/// Seals with the first key and opens with all.
pub(super) struct CookieSealer(RwLock<Vec<LessSafeKey>>);

impl CookieSealer {
    pub(super) fn new(keys: &[TokenKey]) -> Self {
        Self(RwLock::new(keys.iter().filter_map(derive_sealing_key).collect()))
    }

    /// Replaces all keys.
    pub(super) fn replace_keys(&self, keys: &[TokenKey]) {
        let keys = keys.iter().filter_map(derive_sealing_key).collect();
        *self.0.write() = keys;
    }

    /// Encrypts a value. Only a gateway can open it, and only for the same purpose.
    pub(super) fn seal_value(
        &self,
        purpose: &'static str,
        value: &impl Serialize,
    ) -> Option<String> {
        let mut bytes = serde_json::to_vec(value).ok()?;
        // A key signs tokens for about a year. Within that time, 96 random bits do not repeat.
        let nonce: [u8; NONCE_LEN] = rand::random();
        let aad = Aad::from(purpose.as_bytes());
        let sealed = Nonce::assume_unique_for_key(nonce);
        self.0.read().first()?.seal_in_place_append_tag(sealed, aad, &mut bytes).ok()?;
        Some(URL_SAFE_NO_PAD.encode([nonce.as_slice(), &bytes].concat()))
    }

    /// Opens a sealed value. Returns `None` when it is invalid.
    pub(super) fn open_sealed_value<T: DeserializeOwned>(
        &self,
        purpose: &'static str,
        text: &str,
    ) -> Option<T> {
        if text.len() > MAX_SEALED_BYTES {
            return None;
        }
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (nonce, sealed) = bytes.split_at_checked(NONCE_LEN)?;
        self.0.read().iter().find_map(|key| {
            let mut sealed = sealed.to_vec();
            let nonce = Nonce::try_assume_unique_for_key(nonce);
            let aad = Aad::from(purpose.as_bytes());
            let opened = key.open_in_place(nonce.ok()?, aad, &mut sealed).ok()?;
            serde_json::from_slice(opened).ok()
        })
    }
}

fn derive_sealing_key(key: &TokenKey) -> Option<LessSafeKey> {
    let secret = STANDARD.decode(&key.secret).ok()?;
    let derived = Salt::new(HKDF_SHA256, KEY_DERIVATION_SALT).extract(&secret);
    let info = [key.kid.as_bytes()];
    let bytes = derived.expand(&info, &CHACHA20_POLY1305).ok()?;
    Some(LessSafeKey::new(UnboundKey::from(bytes)))
}

/// Values that were used at this gateway and must not be used again. Other gateways do not know
/// them. They rely on the browser, which has deleted the cookie, and on the provider, which accepts
/// a code only once.
#[derive(Default)]
pub(super) struct UsedIds(Mutex<HashMap<String, Timestamp>>);

impl UsedIds {
    /// Whether this is the first use. It is remembered until `expires_at`, when the value expires
    /// anyway.
    pub(super) fn record_first_use(&self, id: &str, expires_at: Timestamp, now: Timestamp) -> bool {
        let mut used = self.0.lock();
        if used.len() >= MAX_USED_IDS {
            used.retain(|_, expires_at| *expires_at > now);
            if used.len() >= MAX_USED_IDS {
                return false;
            }
        }
        used.insert(id.to_owned(), expires_at).is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::hmac_key;

    fn open(sealer: &CookieSealer, purpose: &'static str, text: &str) -> Option<(String, u8)> {
        sealer.open_sealed_value(purpose, text)
    }

    #[test]
    fn sealed_value_opens_only_with_its_key_and_purpose() {
        let old = hmac_key("old", 1);
        let new = hmac_key("new", 2);
        let before = CookieSealer::new(std::slice::from_ref(&old));
        let text = before.seal_value("a", &("secret", 7)).unwrap();
        assert!(!text.contains("secret"));
        let after = CookieSealer::new(&[new.clone(), old]);
        assert_eq!(open(&after, "a", &text), Some(("secret".to_owned(), 7)));
        assert_eq!(open(&after, "b", &text), None, "another purpose");
        let without_old_key = CookieSealer::new(std::slice::from_ref(&new));
        assert_eq!(open(&without_old_key, "a", &text), None, "the old key was removed");

        before.replace_keys(&[new]);
        let text_of_new = before.seal_value("a", &("secret", 8)).unwrap();
        assert_eq!(open(&without_old_key, "a", &text_of_new), Some(("secret".to_owned(), 8)));
        assert_eq!(open(&before, "a", &text), None, "the old key was removed here, too");

        for at in 0..text.len() {
            let mut bytes = text.clone().into_bytes();
            bytes[at] = if bytes[at] == b'A' { b'B' } else { b'A' };
            let changed = String::from_utf8(bytes).unwrap();
            assert_eq!(open(&after, "a", &changed), None, "byte {at}");
        }
        for short in ["", "AAAA", "=", "ä"] {
            assert_eq!(open(&after, "a", short), None);
        }
    }

    #[test]
    fn id_is_accepted_only_once() {
        let used_ids = UsedIds::default();
        let at = Timestamp::from_millis;
        assert!(used_ids.record_first_use("a", at(10), at(1)));
        assert!(!used_ids.record_first_use("a", at(10), at(2)));
        for n in 1..MAX_USED_IDS {
            assert!(used_ids.record_first_use(&n.to_string(), at(20), at(2)));
        }
        assert!(!used_ids.record_first_use("b", at(20), at(5)), "a full table refuses new values");
        assert!(used_ids.record_first_use("b", at(20), at(11)), "expired values make room");
    }
}
