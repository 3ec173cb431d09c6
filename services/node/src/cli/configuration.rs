//! Defines the command line of `frontdesk ctl apply` and `frontdesk ctl config`. Contains no logic.

use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct ApplyArgs {
    /// Configuration document (YAML or JSON), or `-` for standard input.
    #[arg(long, short = 'f', value_name = "FILE", required_unless_present = "path")]
    pub(crate) file: Option<PathBuf>,
    /// A folder of articles in Markdown, or a configuration document.
    #[arg(conflicts_with = "file")]
    pub(crate) path: Option<PathBuf>,
    /// Only print what would change.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Delete what the document or the folder leaves out. Accounts always stay.
    #[arg(long)]
    pub(crate) prune: bool,
    /// Reject the document unless this version is in force.
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) expected_version: Option<u32>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Print the document in force, ready for `apply`.
    Get {
        /// Print this earlier version instead.
        #[arg(long = "version", value_name = "NUMBER")]
        number: Option<u32>,
    },
    /// List who changed what, newest first.
    History {
        /// Only versions below this one.
        #[arg(long, value_name = "NUMBER")]
        before: Option<u32>,
        /// Number of versions: 1 to 50.
        #[arg(long, value_name = "COUNT", default_value_t = 20)]
        limit: u32,
    },
}
