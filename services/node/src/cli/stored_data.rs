//! Defines the command line for backups and visitors' data. Contains no logic.

use clap::{Args, Subcommand};
use std::path::PathBuf;

/// The folder to copy, and the backup to create.
#[derive(Debug, Args)]
pub(crate) struct BackupArgs {
    /// New folder for the backup. With --check, an existing backup.
    #[arg(value_name = "BACKUP")]
    pub(crate) backup: PathBuf,
    /// Data folder to back up. Its server may run.
    #[arg(long, value_name = "DIR", default_value = "./data")]
    pub(crate) data: PathBuf,
    /// Only check whether an existing backup is complete, and print its contents.
    #[arg(long)]
    pub(crate) check: bool,
}

/// The backup to read, and the data folder to create.
#[derive(Debug, Args)]
pub(crate) struct RestoreArgs {
    /// Folder of the backup.
    #[arg(value_name = "BACKUP")]
    pub(crate) backup: PathBuf,
    /// Data folder to create. It must be missing or empty.
    #[arg(long, value_name = "DIR", default_value = "./data")]
    pub(crate) data: PathBuf,
}

/// Commands for all stored data of a visitor.
#[derive(Debug, Subcommand)]
pub(crate) enum VisitorDataCommand {
    /// Write all data of a visitor to a new folder: conversations and files.
    Export {
        /// Id of the visitor, their e-mail address, or `customer:` and the `sub` of their JWT.
        visitor: String,
        /// New folder for the data. Only its owner can read it.
        #[arg(long, value_name = "DIR")]
        output_folder: PathBuf,
    },
    /// Erase a visitor's data permanently: end the conversations, and delete their texts and
    /// files.
    Erase {
        /// Id of the visitor, their e-mail address, or `customer:` and the `sub` of their JWT.
        visitor: String,
        /// Only print what would be erased.
        #[arg(long)]
        dry_run: bool,
    },
}
