//! Defines the command line for accounts. Contains no logic.

use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(crate) enum AgentsCommand {
    /// Print a link with which a new colleague chooses a name and a password. It works once, within
    /// 7 days. Add the account to the configuration first.
    Invite {
        /// Email address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Print a link with which a person chooses a new password. It works once, within 24 hours.
    ResetPassword {
        /// Email address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Sign an account out on all devices. Its tokens are rejected afterwards.
    SignOut {
        /// Email address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Disable the account of a person who has left, and sign it out on all devices.
    Disable {
        /// Email address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Remove two-factor authentication for a colleague, and sign them out on all devices.
    ResetTwoFactor {
        /// Email address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
    /// Unlink an account from its identity at the OpenID provider, and sign it out on all
    /// devices. The next person who signs in with its email address gets the account.
    UnlinkProvider {
        /// Email address or id of the account.
        #[arg(value_name = "EMAIL|ID")]
        account: String,
    },
}
