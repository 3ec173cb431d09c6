//! Encrypts the secrets that the database holds. The key must never reach the database, a backup or
//! a log.

use super::{DeskDatabase, FeatureTables, Row, StoreResult};
use crate::sql;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hkdf::{HKDF_SHA256, Prk, Salt};
use std::sync::LazyLock;

pub(super) const TABLES: FeatureTables =
    FeatureTables { schema: Some(crate::schema!("encryption")), personal_data: &[] };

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
        let random = rand::random::<[u8; NONCE_LEN]>();
        let mut sealed = plain.to_vec();
        let cipher = self.key.cipher();
        let nonce = Nonce::assume_unique_for_key(random);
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
        let nonce = Nonce::assume_unique_for_key(*random);
        let mut buffer = rest.to_vec();
        let plain = self.key.cipher().open_in_place(nonce, Aad::from(context), &mut buffer);
        plain.map(|plain| plain.to_vec()).map_err(|_| UnreadableSecret)
    }

    /// A secret that needs no storage. It changes with the key, and reveals nothing about it.
    pub fn derive_secret(&self, purpose: &str) -> [u8; 32] {
        let info = [b"derived ".as_slice(), purpose.as_bytes()];
        let mut secret = [0; 32];
        let derived = self.key.0.expand(&info, HKDF_SHA256);
        derived.and_then(|bytes| bytes.fill(&mut secret)).expect("HKDF gives 32 bytes");
        secret
    }

    fn key_fingerprint(&self) -> [u8; 32] {
        self.derive_secret("fingerprint")
    }

    /// Notes that a server starts with this key. Returns whether the database expects it. A new
    /// database expects the first key that it sees.
    pub async fn record_key_in_use(&self) -> StoreResult<bool> {
        let upsert = sql!(
            "INSERT INTO encryption_keys (id, expected, in_use) VALUES (1, $1, $1)
            ON CONFLICT (id) DO UPDATE SET in_use = $1 RETURNING expected = in_use",
            self.key_fingerprint(),
        );
        self.fetch_one(upsert, Row::read).await
    }

    /// The result of the last `record_key_in_use`, for a caller without the key.
    pub async fn is_expected_key_in_use(&self) -> StoreResult<bool> {
        let select = sql!("SELECT expected = in_use FROM encryption_keys");
        Ok(self.fetch_optional(select, Row::read).await?.unwrap_or(true))
    }

    /// Whether this process has the key with which a server last started.
    pub async fn has_key_in_use(&self) -> StoreResult<bool> {
        let select = sql!("SELECT in_use FROM encryption_keys");
        Ok(self.fetch_optional(select, Row::read).await? == Some(self.key_fingerprint()))
    }

    /// Gives up the previous key. Reset its secrets first.
    pub async fn expect_own_key(&self) -> StoreResult<()> {
        self.execute(sql!("UPDATE encryption_keys SET expected = $1", self.key_fingerprint())).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::desk::TestDatabase;

    crate::test_on_both_databases!(&[]; other_key_reads_nothing_and_is_noticed);

    async fn other_key_reads_nothing_and_is_noticed(desk: &mut TestDatabase<DeskDatabase>) {
        let [old, new] = ["old", "new"].map(|key| desk.clone().with_encryption_secret(key));
        let sealed = old.encrypt_secret("kim", b"plain");
        assert_ne!(old.encrypt_secret("kim", b"plain"), sealed);
        assert_eq!(old.decrypt_secret("kim", &sealed).unwrap(), b"plain");
        assert_eq!(old.decrypt_secret("ada", &sealed), Err(UnreadableSecret));
        assert_eq!(old.decrypt_secret("kim", &sealed[..5]), Err(UnreadableSecret));
        assert_eq!(new.decrypt_secret("kim", &sealed), Err(UnreadableSecret));

        for (server, is_expected) in [(&old, true), (&new, false), (&old, true), (&new, false)] {
            assert_eq!(server.record_key_in_use().await, Ok(is_expected));
            assert_eq!(desk.is_expected_key_in_use().await, Ok(is_expected));
            assert_eq!(old.has_key_in_use().await, Ok(is_expected));
        }
        new.expect_own_key().await.unwrap();
        assert_eq!(desk.is_expected_key_in_use().await, Ok(true));
    }
}
