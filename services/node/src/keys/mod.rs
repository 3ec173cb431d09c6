//! The keys that sign tokens.
//!
//! They come from a configured file, which is reloaded when it changes. Otherwise one key is
//! created at the first start and stored in the data folder, readable only by its owner.

pub(crate) mod encryption;
pub(crate) mod encryption_reload;
mod list;

use frontdesk_gateway::{GatewaySettings, TokenAlgorithm, TokenKey, TokenKeyError, TokenKeyring};
use frontdesk_rpc::write_file_durably;
use frontdesk_runtime::{Supervisor, WithPath as _};
use rand::TryRng as _;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};
use tokio::time::{MissedTickBehavior, interval};

/// Interval of checking the key file.
const KEY_FILE_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Largest part of the key file that is read. Enough for a hundred keys.
const MAX_KEY_FILE_BYTES: u64 = 64 * 1024;

/// Length of an HS256 key: as long as the hash, per RFC 7518 §3.2.
const KEY_BYTES: usize = 32;
const TOKEN_KEY_FILE: &str = "token-key";

/// Messages must never contain any part of the key file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TokenKeysError {
    #[error("gateway.token_keys and gateway.token_keys_file are both set: remove one of them")]
    KeysSetTwice,
    #[error("gateway.token_keys_file: cannot read {file}: {source}")]
    File { file: String, source: io::Error },
    #[error(
        "gateway.token_keys_file: {0} must contain a list such as [{{kid=\"2026-11\",secret=\"…\"}}]"
    )]
    InvalidFormat(String),
    #[error("gateway.token_keys_file: {0}")]
    InvalidKey(#[from] TokenKeyError),
}

/// Reads the keys from their file, if the settings name one.
pub(crate) fn load_configured_token_keys(
    settings: &mut GatewaySettings,
) -> Result<(), TokenKeysError> {
    if let Some(path) = &settings.token_keys_file {
        if !settings.token_keys.is_empty() {
            return Err(TokenKeysError::KeysSetTwice);
        }
        settings.token_keys = parse_key_file(path, &read_key_file(path)?)?;
    }
    Ok(())
}

fn read_key_file(path: &Path) -> Result<String, TokenKeysError> {
    let read = || {
        frontdesk_runtime::text_file::read_text(io::Read::take(
            fs::File::open(path)?,
            MAX_KEY_FILE_BYTES,
        ))
    };
    read().map_err(|source| TokenKeysError::File { file: path.display().to_string(), source })
}

fn parse_key_file(path: &Path, text: &str) -> Result<Vec<TokenKey>, TokenKeysError> {
    list::parse_token_keys(text)
        .ok_or_else(|| TokenKeysError::InvalidFormat(path.display().to_string()))
}

/// Gives the gateway new keys whenever the file changes. If the new keys are invalid, the current
/// ones stay in use. Dropping the handle ends this.
pub(crate) fn reload_keys_on_change(
    ring: TokenKeyring,
    settings: &GatewaySettings,
) -> Option<Supervisor> {
    let path = settings.token_keys_file.clone()?;
    let current_text = read_key_file(&path).unwrap_or_default();
    let watching = move || watch_key_file(ring.clone(), path.clone(), current_text.clone());

    let task = Supervisor::new();
    task.spawn_restarting("gateway.token_keys", watching);
    Some(task)
}

async fn watch_key_file(ring: TokenKeyring, path: PathBuf, mut current_text: String) {
    let mut check_interval = interval(KEY_FILE_CHECK_INTERVAL);
    check_interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut last_error = String::new();
    loop {
        check_interval.tick().await;
        match reload_key_file(&ring, &path, &current_text) {
            Ok(None) => {}
            Ok(Some(text)) => {
                tracing::info!(file = %path.display(), "reloaded the token keys");
                current_text = text;
                last_error.clear();
            }
            // The same error is logged only once.
            Err(error) if error.to_string() == last_error => {}
            Err(error) => {
                tracing::error!(
                    event = "keys.reload_failed",
                    %error,
                    "cannot reload token keys, keeping the previous ones"
                );
                last_error = error.to_string();
            }
        }
    }
}

/// Applies a changed file. Returns its text, or `None` if it has not changed.
fn reload_key_file(
    ring: &TokenKeyring,
    path: &Path,
    current_text: &str,
) -> Result<Option<String>, TokenKeysError> {
    let text = read_key_file(path)?;
    if text == current_text {
        return Ok(None);
    }
    ring.replace_keys(&parse_key_file(path, &text)?)?;
    Ok(Some(text))
}

/// Returns the key of a data folder. Creates it if there is none.
pub(crate) fn load_or_create_token_key(data: &Path) -> io::Result<Vec<u8>> {
    find_token_key(data)?.map_or_else(|| create_token_key(&data.join(TOKEN_KEY_FILE)), Ok)
}

pub(crate) fn find_token_key(data: &Path) -> io::Result<Option<Vec<u8>>> {
    let path = data.join(TOKEN_KEY_FILE);
    match fs::read(&path) {
        Ok(key) if key.len() == KEY_BYTES => Ok(Some(key)),
        Ok(_) => Err(io::Error::new(
            io::ErrorKind::InvalidData,
            format!("{} is damaged: expected {KEY_BYTES} bytes", path.display()),
        )),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_path(&path),
    }
}

pub(crate) fn build_folder_token_key(secret: &[u8]) -> TokenKey {
    use base64::Engine as _;
    TokenKey {
        kid: "dev".into(),
        algorithm: TokenAlgorithm::Hs256,
        secret: base64::engine::general_purpose::STANDARD.encode(secret),
        public_key: String::new(),
    }
}

/// It stays the same after a restart, and reveals nothing about the folder's key.
pub(crate) fn derive_dev_key(data: &Path, purpose: &str) -> io::Result<[u8; 32]> {
    let key = ring::hmac::Key::new(ring::hmac::HMAC_SHA256, &load_or_create_token_key(data)?);
    let tag = ring::hmac::sign(&key, purpose.as_bytes());
    Ok(std::array::from_fn(|index| tag.as_ref()[index]))
}

fn create_token_key(path: &Path) -> io::Result<Vec<u8>> {
    let mut key = vec![0; KEY_BYTES];
    rand::rngs::SysRng.try_fill_bytes(&mut key).map_err(io::Error::other)?;
    write_file_durably(path, &key)?;
    Ok(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn key_file_errors_hide_secrets() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("keys");
        let mut settings =
            GatewaySettings { token_keys_file: Some(file.clone()), ..GatewaySettings::default() };
        assert!(
            load_configured_token_keys(&mut settings)
                .unwrap_err()
                .to_string()
                .contains("No such file")
        );

        fs::write(&file, "[{kid=\"a\",secret=\"c2VjcmV0\"},\n {kid=\"b\",secret=\"eA==\"}]\n")
            .unwrap();
        load_configured_token_keys(&mut settings).unwrap();
        let kids: Vec<&str> = settings.token_keys.iter().map(|key| key.kid.as_str()).collect();
        assert_eq!(kids, ["a", "b"]);
        assert!(matches!(
            load_configured_token_keys(&mut settings),
            Err(TokenKeysError::KeysSetTwice)
        ));

        settings.token_keys.clear();
        fs::write(&file, "[{kid=\"a\",secrt=\"c2VjcmV0\"}]").unwrap();
        let error = load_configured_token_keys(&mut settings).unwrap_err().to_string();
        assert!(!error.contains("c2VjcmV0") && !error.contains('\n'), "{error}");
    }

    #[test]
    fn token_key_is_created_once_and_private() {
        let temp = tempfile::tempdir().unwrap();
        let folder = temp.path();
        let first = load_or_create_token_key(folder).unwrap();
        assert_eq!(load_or_create_token_key(folder).unwrap(), first);
        let mode = fs::metadata(folder.join(TOKEN_KEY_FILE)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        fs::write(folder.join(TOKEN_KEY_FILE), b"short").unwrap();
        assert!(load_or_create_token_key(folder).is_err());
    }
}
