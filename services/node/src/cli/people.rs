//! Defines the command line for accounts and blocked visitors. Contains no logic.

use clap::Subcommand;
use std::time::Duration;

#[derive(Debug, Subcommand)]
pub(crate) enum AgentsCommand {
    /// Print a link with which a new colleague chooses a name and a password. It works once, within
    /// 7 days. Add the account to the configuration first.
    Invite {
        /// E-mail address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Print a link with which a person chooses a new password. It works once, within 24 hours.
    ResetPassword {
        /// E-mail address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Sign an account out on all devices within seconds. Its tokens are refused afterwards.
    SignOut {
        /// E-mail address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Remove the second factor of a colleague, and sign them out on all devices.
    ResetSecondFactor {
        /// E-mail address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Unlink an account from its identity at the OpenID provider, and sign it out on all
    /// devices. The next person who signs in with its e-mail address gets the account.
    UnlinkProvider {
        /// E-mail address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum BlocksCommand {
    /// Block the visitor of a conversation, and end all their open conversations.
    Add {
        /// Id of the conversation.
        conversation: String,
        /// The reason, for the staff. The visitor never sees it.
        #[arg(long)]
        reason: String,
        /// How long the block lasts, from 1m to 365d.
        #[arg(long = "for", value_name = "DURATION", default_value = "7d", value_parser = humantime::parse_duration)]
        duration: Duration,
    },
    /// List the newest blocks in force.
    List,
    /// End a block early.
    Lift {
        /// Id of the visitor.
        visitor: String,
    },
}
