//! Keeps other users of the machine out of the folders with chats, password hashes and keys.

use frontdesk_runtime::WithPath as _;
use std::fs::{self, DirBuilder, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, PermissionsExt as _};
use std::path::Path;

const OWNER_ONLY_MODE: u32 = 0o700;
/// Marks folders such as `/tmp`, which all users need.
const STICKY_BIT: u32 = 0o1000;

/// Creates the folder with mode 0700, or gives an existing one this mode. A folder whose mode cannot
/// be changed, such as a volume of another owner, is used with a warning.
pub(crate) fn create_private_folder(folder: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(OWNER_ONLY_MODE).create(folder).with_path(folder)?;
    if let Err(error) = remove_access_of_others(folder) {
        tracing::warn!(
            event = "data_folder.not_private",
            folder = %folder.display(),
            %error,
            "cannot set the data folder's mode to 0700, other users may read it"
        );
    }
    Ok(())
}

/// Root would follow the owner's links, and leave files that the owner cannot change.
pub(crate) fn reject_root_in_foreign_folder(folder: &Path) -> io::Result<()> {
    let owner = fs::metadata(folder).map_or(0, |metadata| metadata.uid());
    if owner != 0 && rustix::process::geteuid().is_root() {
        let folder = folder.display();
        return Err(io::Error::other(format!(
            "{folder} belongs to another user: run this command with sudo -u '#{owner}'"
        )));
    }
    Ok(())
}

fn remove_access_of_others(folder: &Path) -> io::Result<()> {
    let mode = fs::metadata(folder)?.permissions().mode();
    if mode & 0o077 == 0 {
        return Ok(());
    }
    if mode & STICKY_BIT != 0 {
        return Err(io::Error::other("all users share this folder"));
    }
    fs::set_permissions(folder, Permissions::from_mode(mode & !0o077))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn existing_folder_becomes_private_unless_all_users_share_it() {
        let folder = tempfile::tempdir().unwrap();
        for (before, after) in [(0o755, 0o700), (0o1777, 0o1777)] {
            fs::set_permissions(&folder, Permissions::from_mode(before)).unwrap();
            create_private_folder(folder.path()).unwrap();
            assert_eq!(fs::metadata(&folder).unwrap().permissions().mode() & 0o7777, after);
        }
    }
}
