//! Defines the command line of `frontdesk ctl channels`. Contains no logic.

use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(crate) enum ChannelsCommand {
    /// List the kinds of channels with their settings.
    Kinds,
    /// List the channels with their addresses and states.
    List,
    /// Create or change a channel, and test it.
    Set {
        /// Name of the channel.
        name: String,
        /// Kind of a new channel, such as telegram.
        #[arg(long)]
        kind: Option<String>,
        /// Name that the staff sees.
        #[arg(long)]
        title: Option<String>,
        /// Queue of new conversations. Without it, the site's routes choose.
        #[arg(long)]
        queue: Option<String>,
        /// Language of customers whose platform names none.
        #[arg(long)]
        language: Option<String>,
        /// Settings as NAME=VALUE. A NAME alone takes a line of standard input, which suits secrets.
        settings: Vec<String>,
    },
    /// Call the platform. Fails with the platform's own error.
    Test {
        /// Name of the channel.
        name: String,
    },
    /// Remove a channel with its secrets. Its conversations stay.
    Remove {
        /// Name of the channel.
        name: String,
    },
}
