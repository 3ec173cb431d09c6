//! Defines the command line of `frontdesk ctl rules`. Contains no logic.

use clap::Subcommand;
use std::path::PathBuf;

#[derive(Debug, Subcommand)]
pub(crate) enum RulesCommand {
    /// Count how often the rules of a document would have fired in past conversations.
    Try {
        /// Configuration document (YAML, as for `apply`), or `-` for standard input.
        #[arg(long, short = 'f', value_name = "FILE")]
        file: PathBuf,
        /// Start of the period: a date in UTC, a time (RFC 3339), or a time before now.
        #[arg(long, value_name = "TIME", default_value = "30d")]
        from: String,
    },
}
