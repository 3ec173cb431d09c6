//! Encrypts the secrets that the database holds. The key must never reach the database, a backup or
//! a log.

use super::DeskDatabase;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hkdf::{HKDF_SHA256, Prk, Salt};
use std::sync::LazyLock;

/// A database that was given no key uses this one, so nothing is ever encrypted with a known key.
static SECRET_OF_THIS_PROCESS: LazyLock<[u8; 32]> = LazyLock::new(rand::random);

/// Another key encrypted the secret, or it was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the encryption key cannot read the stored secrets: put the previous key back and restart, or \
     reset them with `frontdesk recover secrets`"
)]
pub struct UnreadableSecret;

pub(super) struct EncryptionKey(Prk);

impl EncryptionKey {
    fn from_secret(secret: &[u8]) -> Self {
        Self(Salt::new(HKDF_SHA256, b"frontdesk encryption at rest").extract(secret))
    }

    fn cipher(&self) -> LessSafeKey {
        let key = self.0.expand(&[b"cipher"], &CHACHA20_POLY1305).expect("HKDF gives 32 bytes");
        LessSafeKey::new(UnboundKey::from(key))
    }
}

impl Default for EncryptionKey {
    fn default() -> Self {
        Self::from_secret(&*SECRET_OF_THIS_PROCESS)
    }
}

impl DeskDatabase {
    /// Without this call, no other process can read the secrets that this one stores.
    #[must_use]
    pub fn with_encryption_secret(self, secret: &str) -> Self {
        Self { key: EncryptionKey::from_secret(secret.as_bytes()).into(), ..self }
    }

    /// `context` names the secret's purpose and owner, so that a copy in another row is unreadable.
    /// Each call gives other bytes.
    pub fn encrypt_secret(&self, context: &str, plain: &[u8]) -> Vec<u8> {
        let (random, mut sealed) = (rand::random::<[u8; NONCE_LEN]>(), plain.to_vec());
        let (cipher, nonce) = (self.key.cipher(), Nonce::assume_unique_for_key(random));
        cipher
            .seal_in_place_append_tag(nonce, Aad::from(context), &mut sealed)
            .expect("a secret is shorter than 256 GiB");
        [random.as_slice(), &sealed].concat()
    }

    pub fn decrypt_secret(
        &self,
        context: &str,
        sealed: &[u8],
    ) -> Result<Vec<u8>, UnreadableSecret> {
        let (random, rest) = sealed.split_first_chunk().ok_or(UnreadableSecret)?;
        let (nonce, mut buffer) = (Nonce::assume_unique_for_key(*random), rest.to_vec());
        let plain = self.key.cipher().open_in_place(nonce, Aad::from(context), &mut buffer);
        plain.map(|plain| plain.to_vec()).map_err(|_| UnreadableSecret)
    }
}
