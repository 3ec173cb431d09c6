//! The reasons why a single server cannot start or must stop.

use super::earlier_installation::EarlierInstallation;
use crate::health_listener::AdminTokenTooShort;
use crate::keys;
use crate::keys::encryption::KeyStartError;
use frontdesk_core::ids::InvalidId;
use frontdesk_desk::DeskError;
use frontdesk_desk_store::sqlite::backup::BackupError;
use frontdesk_gateway::GatewayStartError;
use frontdesk_presence::PresenceStartError;
use frontdesk_rpc::ApiError;
use frontdesk_store::sqlite::SqliteOpenError;
use frontdesk_wiring::OneProcessError;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub(crate) enum SingleServerError {
    #[error(transparent)]
    Process(#[from] crate::run::process::ProcessStartError),
    #[error(transparent)]
    Open(#[from] SqliteOpenError),
    #[error(
        "cannot make the backup before the upgrade ({0}): free some space, or make a backup \
         elsewhere and set backup.before_upgrade to false"
    )]
    UpgradeBackup(#[from] BackupError),
    #[error("{0}, or restore a backup from before the upgrade")]
    TooOld(SqliteOpenError),
    #[error(transparent)]
    EarlierInstallation(#[from] EarlierInstallation),
    #[error(transparent)]
    EncryptionKey(#[from] KeyStartError),
    #[error(
        "journal.db and the folder presence in {0} do not belong together, because one of them was \
         lost or replaced. To go on with this journal, make a backup with `frontdesk ctl backup`, \
         and restore it"
    )]
    ForeignJournal(PathBuf),
    #[error("cannot start: {0}")]
    Io(#[from] std::io::Error),
    #[error(transparent)]
    Presence(#[from] PresenceStartError),
    #[error(transparent)]
    Desk(#[from] DeskError),
    #[error(transparent)]
    Roles(#[from] OneProcessError),
    #[error(transparent)]
    Gateway(#[from] GatewayStartError),
    #[error(transparent)]
    Keys(#[from] keys::TokenKeysError),
    #[error(transparent)]
    Api(#[from] ApiError),
    #[error(transparent)]
    Id(#[from] InvalidId),
    #[error(transparent)]
    AdminToken(#[from] AdminTokenTooShort),
    #[error("cannot print the addresses and accounts: {0}")]
    Announce(#[from] serde_json::Error),
    #[error("{0} has the data of `frontdesk {1}`: choose another folder with --data")]
    FolderOfOtherCommand(PathBuf, &'static str),
}

impl SingleServerError {
    /// Whether every further start would fail in the same way.
    pub(crate) fn needs_an_operator(&self) -> bool {
        match self {
            Self::EarlierInstallation(EarlierInstallation::UnreadableTarget(_)) => false,
            Self::EarlierInstallation(_)
            | Self::EncryptionKey(KeyStartError::WrongKey { .. })
            | Self::ForeignJournal(_)
            | Self::TooOld(_) => true,
            _ => false,
        }
    }
}
