//! Locks the data folder for one process. The kernel releases the lock even if the process dies.

use super::error::SqliteOpenError;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The file whose lock protects the folder.
const LOCK_FILE: &str = "lock";

/// A locked data folder. The lock lasts until the last clone, and the last journal or desk opened
/// in it, are dropped.
#[derive(Debug, Clone)]
pub struct DataFolder(Arc<LockedFolder>);

#[derive(Debug)]
struct LockedFolder {
    path: PathBuf,
    /// Closing the file releases the lock.
    _lock: File,
}

impl DataFolder {
    /// Creates the folder if necessary and locks it.
    ///
    /// # Errors
    /// `InUse` if another process has locked it, `Folder` if it cannot be written.
    pub fn lock(path: impl Into<PathBuf>) -> Result<Self, SqliteOpenError> {
        let path = path.into();
        let folder_error = |source| SqliteOpenError::Folder { path: path.clone(), source };
        std::fs::create_dir_all(&path).map_err(folder_error)?;
        let lock = File::options()
            .create(true)
            .truncate(false)
            .write(true)
            .open(path.join(LOCK_FILE))
            .map_err(folder_error)?;
        match lock.try_lock() {
            Ok(()) => Ok(Self(Arc::new(LockedFolder { path, _lock: lock }))),
            Err(TryLockError::WouldBlock) => Err(SqliteOpenError::InUse { path }),
            Err(TryLockError::Error(source)) => Err(SqliteOpenError::Folder { path, source }),
        }
    }

    /// For a command that opens the desk's database beside a server. Never open the journal in it.
    /// Fails unless a server has used the folder.
    pub fn open_unlocked(path: &Path) -> Result<Self, SqliteOpenError> {
        let folder_error = |source| SqliteOpenError::Folder { path: path.into(), source };
        let lock = File::open(path.join(LOCK_FILE)).map_err(folder_error)?;
        Ok(Self(Arc::new(LockedFolder { path: path.into(), _lock: lock })))
    }

    /// Keeps servers out, and writes nothing. Fails unless a server has used the folder.
    pub fn lock_for_reading(path: &Path) -> Result<Self, SqliteOpenError> {
        let folder_error = |source| SqliteOpenError::Folder { path: path.into(), source };
        let lock = File::open(path.join(LOCK_FILE)).map_err(folder_error)?;
        match lock.try_lock_shared() {
            Ok(()) => Ok(Self(Arc::new(LockedFolder { path: path.into(), _lock: lock }))),
            Err(TryLockError::WouldBlock) => Err(SqliteOpenError::InUse { path: path.into() }),
            Err(TryLockError::Error(source)) => Err(folder_error(source)),
        }
    }

    pub fn is_locked(path: &Path) -> bool {
        File::open(path.join(LOCK_FILE)).is_ok_and(|lock| lock.try_lock_shared().is_err())
    }

    pub fn path(&self) -> &Path {
        &self.0.path
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locked_folder_cannot_be_locked_again() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("a/b");
        let first = DataFolder::lock(&path).unwrap();
        let second = DataFolder::lock(&path).unwrap_err();
        assert!(matches!(&second, SqliteOpenError::InUse { .. }));
        assert!(second.to_string().contains("in use by another process"), "{second}");
        drop(first);
        DataFolder::lock(&path).unwrap();
    }
}
