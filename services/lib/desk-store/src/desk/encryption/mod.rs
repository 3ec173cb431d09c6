//! Encrypts the secrets that the database holds. The operator's keys must never reach the database,
//! a backup or a log.
//!
//! A rotation that rewrote every secret could forget one, or crash halfway. So this is envelope
//! encryption: each key of the operator gets a random data key, which encrypts the secrets of its
//! time, and the operator's key only seals the data keys. A rotation seals all data keys with the
//! new key in one transaction, and rewrites no secret. Each process reports its keys to a table,
//! and a key becomes active only when all processes have it.
//!
//! Signatures derive from the operator's key itself, so a revocation ends them. A hash that must
//! outlast a rotation needs a stored secret instead.

mod rotation;
#[cfg(test)]
mod tests;

pub use rotation::{HeldKeys, KEY_REPORT_INTERVAL, KeyHolder, KeyRotationError};

use super::FeatureTables;
use super::database::DeskDatabase;
use super::keyring::EncryptionKeyring;

pub(super) const TABLES: FeatureTables =
    FeatureTables { schema: Some(frontdesk_store::schema!("encryption")), personal_data: &[] };

/// Another key encrypted the secret, or it was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the encryption key cannot read the stored secrets: put the previous key back and restart, or \
     reset them with `frontdesk recover secrets --key-is-lost`"
)]
pub struct UnreadableSecret;

impl DeskDatabase {
    /// Without this call, no other process can read the secrets that this one stores. `text` has
    /// one key a line. To read those of a server, also call `load_encryption_keys`.
    #[must_use]
    pub fn with_encryption_secret(self, text: &str) -> Self {
        Self { keyring: EncryptionKeyring::from_text(text), ..self }
    }

    pub fn keyring(&self) -> &EncryptionKeyring {
        &self.keyring
    }

    /// `context` names the secret's purpose and owner, so that a copy in another row is unreadable.
    /// Each call gives other bytes.
    pub fn encrypt_secret(&self, context: &str, plain: &[u8]) -> Vec<u8> {
        self.keyring.encrypt(context, plain)
    }

    pub fn decrypt_secret(
        &self,
        context: &str,
        sealed: &[u8],
    ) -> Result<Vec<u8>, UnreadableSecret> {
        self.keyring.decrypt(context, sealed).ok_or(UnreadableSecret)
    }
}
