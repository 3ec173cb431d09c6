//! Creates, hashes (argon2id) and checks passwords. The number of concurrent checks is limited.
//!
//! A check must take equally long whether or not the account exists. It must not run on the async
//! runtime's threads.
//!
//! A password that Frontdesk generates for a person has been seen by others, such as the
//! administrator who has applied a document, so it expires. Its stored hash begins with that time,
//! as in `1798000000000:$argon2id$…`. Every way to set a password therefore also ends the expiry.

use crate::settings::DeskSettings;
use crate::shared::error::DeskError;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use argon2::{Algorithm, Argon2, Params, Version};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_runtime::tasks::spawn_blocking;
use frontdesk_telemetry::metric_catalog;
use rand::RngExt;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::Semaphore;

/// Lower-case letters and digits that are not easily confused.
const PASSWORD_ALPHABET: &[u8] = b"abcdefghjkmnpqrstuvwxyz23456789";
/// 20 of 31 possible characters give 99 bits.
const RANDOM_PASSWORD_CHARS: usize = 20;
/// Threads for one hash. With one lane, a check uses one core.
const ARGON2_LANES: u32 = 1;
/// As long as an invitation, for which such a password stands in.
const TEMPORARY_PASSWORD_LIFETIME: Millis = Millis::from_mins(7 * 24 * 60);

/// A password in plain text. Only `reveal` shows it.
#[derive(derive_more::Debug, Clone, PartialEq, Eq)]
#[debug("Password(hidden)")]
pub struct Password {
    text: String,
    expires_at: Option<Timestamp>,
}

impl Password {
    /// Creates a random password, in groups of five characters.
    pub(crate) fn random() -> Self {
        let characters = random_characters(RANDOM_PASSWORD_CHARS);
        let groups: Vec<&str> =
            (0..RANDOM_PASSWORD_CHARS).step_by(5).map(|at| &characters[at..at + 5]).collect();
        Self { text: groups.join("-"), expires_at: None }
    }

    /// A random password that a person gets, and must replace.
    pub(crate) fn temporary(now: Timestamp) -> Self {
        Self { expires_at: Some(now + TEMPORARY_PASSWORD_LIFETIME), ..Self::random() }
    }

    /// A password that a person typed.
    pub(crate) fn from_typed_text(text: &str) -> Self {
        Self { text: text.to_owned(), expires_at: None }
    }

    /// Returns the plain text, to show it to the account's owner.
    pub fn reveal(&self) -> &str {
        &self.text
    }
}

/// Random characters that are easy to type.
pub(crate) fn random_characters(count: usize) -> String {
    let mut random = rand::rng();
    (0..count)
        .map(|_| char::from(PASSWORD_ALPHABET[random.random_range(0..PASSWORD_ALPHABET.len())]))
        .collect()
}

/// Too many passwords are waiting to be checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PasswordQueueFull;

#[derive(Debug)]
pub(crate) struct PasswordChecker {
    argon2: Argon2<'static>,
    /// The hash of a random password. It is checked if there is no account, so that the check takes
    /// equally long.
    decoy_hash: String,
    /// One permit for each running hash.
    running_permits: Arc<Semaphore>,
    /// One permit for each running or waiting hash.
    admission_permits: Arc<Semaphore>,
}

impl PasswordChecker {
    /// Takes as long as hashing one password, because it creates `decoy_hash`.
    pub(crate) async fn new(settings: &DeskSettings) -> Result<Self, DeskError> {
        let cost = settings.password_cost;
        let params = Params::new(cost.memory_kib, cost.passes, ARGON2_LANES, None)
            .map_err(|e| DeskError::Invalid(format!("password_cost: {e}")))?;
        let argon2 = Argon2::new(Algorithm::Argon2id, Version::default(), params);
        let max_running = settings.max_concurrent_sign_ins;
        let mut checker = Self {
            argon2,
            decoy_hash: String::new(),
            running_permits: Arc::new(Semaphore::new(max_running)),
            admission_permits: Arc::new(Semaphore::new(
                max_running + settings.max_waiting_sign_ins,
            )),
        };
        checker.decoy_hash = checker.hash_password(&Password::random()).await?;
        Ok(checker)
    }

    /// For an account that nobody signs in to with a password. Nobody knows the one behind it.
    pub(crate) fn hash_of_no_password(&self) -> String {
        self.decoy_hash.clone()
    }

    /// Returns the hash as a PHC string, which follows the expiry if the password has one.
    pub(crate) async fn hash_password(&self, password: &Password) -> Result<String, DeskError> {
        let argon2 = self.argon2.clone();
        let password = password.clone();
        let hashed = spawn_blocking(move || {
            let hash: PasswordHash = argon2.hash_password(password.text.as_bytes())?;
            let expiry = password.expires_at.map(|end| format!("{}:", end.as_millis()));
            Ok::<_, argon2::password_hash::Error>(format!("{}{hash}", expiry.unwrap_or_default()))
        });
        let failure = |e: String| DeskError::Internal(format!("cannot hash a password: {e}"));
        hashed.await.map_err(|e| failure(e.to_string()))?.map_err(|e| failure(e.to_string()))
    }

    /// Returns whether a password matches `hash`. Without a hash, it takes equally long and returns
    /// false.
    pub(crate) async fn check_password(
        &self,
        password: &str,
        hash: Option<String>,
    ) -> Result<Result<bool, PasswordQueueFull>, DeskError> {
        let Ok(admission_permit) = self.admission_permits.clone().try_acquire_owned() else {
            return Ok(Err(PasswordQueueFull));
        };
        let Ok(running_permit) = self.running_permits.clone().acquire_owned().await else {
            return Ok(Err(PasswordQueueFull));
        };

        let has_account = hash.is_some();
        let hash = hash.unwrap_or_else(|| self.decoy_hash.clone());
        let argon2 = self.argon2.clone();
        let password = Password::from_typed_text(password);
        let checked = spawn_blocking(move || {
            // Held until the work is done, even if the caller has given up.
            let _permits = (admission_permit, running_permit);
            let began = Instant::now();
            let matches = password_matches_hash(&argon2, &password, &hash);
            metric_catalog::DESK_PASSWORD_CHECK_SECONDS.record(began.elapsed());
            matches
        });

        let matches = checked
            .await
            .map_err(|e| DeskError::Internal(format!("cannot check a password: {e}")))??;
        Ok(Ok(matches && has_account))
    }
}

/// `None` for a password that a person has chosen.
pub(crate) fn read_password_expiry(stored_hash: &str) -> Option<Timestamp> {
    let (millis, _) = stored_hash.split_once(':')?;
    millis.parse().ok().map(Timestamp::from_millis)
}

fn password_matches_hash(
    argon2: &Argon2<'_>,
    password: &Password,
    hash: &str,
) -> Result<bool, DeskError> {
    let hash = hash.split_once(':').map_or(hash, |(_expiry, hash)| hash);
    let hash = PasswordHash::new(hash)
        .map_err(|e| DeskError::Internal(format!("cannot read a stored password hash: {e}")))?;
    Ok(argon2.verify_password(password.text.as_bytes(), &hash).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::cheap_hash_settings;

    fn one_check_settings() -> DeskSettings {
        DeskSettings {
            max_concurrent_sign_ins: 1,
            max_waiting_sign_ins: 1,
            ..cheap_hash_settings()
        }
    }

    #[tokio::test]
    async fn only_the_correct_password_is_accepted() {
        let checker = PasswordChecker::new(&one_check_settings()).await.unwrap();
        let right = Password::random();
        let hash = checker.hash_password(&right).await.unwrap();
        assert!(hash.starts_with("$argon2id$"), "{hash}");
        let check = async |typed: &str, hash| checker.check_password(typed, hash).await.unwrap();
        assert_eq!(check(right.reveal(), Some(hash.clone())).await, Ok(true));
        assert_eq!(check("wrong", Some(hash)).await, Ok(false));
        assert_eq!(check(right.reveal(), None).await, Ok(false));
    }

    #[tokio::test]
    async fn excess_password_checks_are_rejected() {
        let checker = PasswordChecker::new(&one_check_settings()).await.unwrap();
        let permits = checker.admission_permits.clone().try_acquire_many_owned(2).unwrap();
        assert_eq!(checker.check_password("x", None).await, Ok(Err(PasswordQueueFull)));
        drop(permits);
        assert_eq!(checker.check_password("x", None).await, Ok(Ok(false)));
    }

    #[test]
    fn random_passwords_differ_and_are_not_logged() {
        let one = Password::random();
        let two = Password::random();
        assert_ne!(one, two);
        assert_eq!(one.reveal().len(), RANDOM_PASSWORD_CHARS + 3);
        assert!(!format!("{one:?}").contains(one.reveal()));
    }
}
