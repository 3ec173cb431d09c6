//! The cluster's folder: one settings file for all processes, secrets and logs.

use super::error::LocalClusterError;
use super::layout::ClusterLayout;
use crate::keys::{self, encryption::EncryptionSettings};
use crate::shared::private_folder::create_private_folder;
use base64::Engine as _;
use frontdesk_rpc::tls::create_local_ca_and_certificate;
use frontdesk_runtime::WithPath as _;
use std::fs::{self, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

/// The folder of the certificates between processes. They are created anew at each start.
const CERTIFICATES_FOLDER: &str = "certificates";

pub(super) struct ClusterFiles {
    pub(super) folder: PathBuf,
    pub(super) settings_file: PathBuf,
    /// The password of PostgreSQL and Redis, used only in this cluster.
    pub(super) password: String,
}

impl ClusterFiles {
    /// Creates the folder, the secrets and the settings file.
    pub(super) fn create_cluster_files(
        folder: &Path,
        layout: &ClusterLayout,
    ) -> Result<Self, LocalClusterError> {
        create_private_folder(folder)?;
        // Private by itself, because the user of PostgreSQL may be allowed to enter the folder.
        create_private_folder(&folder.join("logs"))?;
        create_local_ca_and_certificate(&folder.join(CERTIFICATES_FOLDER))
            .map_err(|e| LocalClusterError::Settings(e.to_string()))?;

        let folder = fs::canonicalize(folder).with_path(folder)?;
        let key = keys::load_or_create_token_key(&folder)?;
        // Derived from half of the key, so the password alone cannot sign tokens.
        let password = key.iter().rev().take(16).map(|b| format!("{b:02x}")).collect();
        let files = Self { settings_file: folder.join("cluster.toml"), folder, password };
        let secret = base64::engine::general_purpose::STANDARD.encode(&key);
        let encryption_secret =
            EncryptionSettings::default().find_or_create_secret(&files.folder)?;
        let text = files.cluster_settings_text(layout, &secret, &encryption_secret);
        replace_private_file(&files.settings_file, &text)?;
        Ok(files)
    }

    pub(super) fn log_path(&self, name: &str) -> PathBuf {
        self.folder.join("logs").join(format!("{name}.log"))
    }

    pub(super) fn postgres_url(&self, layout: &ClusterLayout) -> String {
        format!("postgresql://frontdesk:{}@{}/postgres", self.password, layout.postgres)
    }

    fn cluster_settings_text(
        &self,
        layout: &ClusterLayout,
        secret: &str,
        encryption_secret: &str,
    ) -> String {
        let certificate = |name: &str| self.folder.join(CERTIFICATES_FOLDER).join(name);
        let mut text = format!(
            "# Created by `frontdesk cluster up`. All processes read this file.\n\
             [postgres]\nurl = \"{}\"\n\n\
             [redis]\nhost = \"{}\"\nport = {}\npassword = \"{}\"\n\n\
             [gateway]\nloopback_origins = true\n\n\
             [[gateway.token_keys]]\nkid = \"cluster\"\nalgorithm = \"hs256\"\nsecret = \"{secret}\"\n\n\
             [encryption]\nsecret = {encryption_secret:?}\n\n\
             [telemetry]\nadmin_token = \"{:032x}\"\n\n\
             [cluster]\n\
             [cluster.tls]\ncert = {:?}\nkey = {:?}\nca = {:?}\n\n",
            self.postgres_url(layout),
            layout.redis.ip(),
            layout.redis.port(),
            self.password,
            rand::random::<u128>(),
            certificate("cert.pem"),
            certificate("key.pem"),
            certificate("ca.pem"),
        );

        for (voter, id) in layout.voters().into_iter().zip(1..) {
            text += &format!(
                "[[cluster.voters]]\nid = {id}\nname = \"{}\"\naddress = \"{}\"\n",
                voter.name, voter.internal_address
            );
        }
        text
    }
}

/// Replaces the file atomically. Only its owner can read it.
pub(super) fn replace_private_file(path: &Path, text: &str) -> io::Result<()> {
    let temporary = path.with_extension("new");
    write_private_file(&temporary, text)?;
    fs::rename(&temporary, path).with_path(path)
}

/// Writes a file that only its owner can read, because it contains secrets.
pub(super) fn write_private_file(path: &Path, text: &str) -> io::Result<()> {
    let mut file = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(path)
        .with_path(path)?;
    // `mode` has no effect on an existing file. A device such as /dev/null must keep its mode.
    if file.metadata().with_path(path)?.is_file() {
        file.set_permissions(Permissions::from_mode(0o600)).with_path(path)?;
    }
    file.write_all(text.as_bytes()).with_path(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_file_is_overwritten_and_loses_public_mode() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("accounts.json");
        let mode = || fs::metadata(&path).unwrap().permissions().mode() & 0o777;
        write_private_file(&path, "a longer text").unwrap();
        assert_eq!(mode(), 0o600);
        fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
        write_private_file(&path, "short").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "short");
        assert_eq!(mode(), 0o600);
    }
}
