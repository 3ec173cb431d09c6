//! Defines the commands of `frontdesk ctl` that change a conversation or make any other call.

use clap::{Args, Subcommand};
use std::time::Duration;

#[derive(Debug, Subcommand)]
pub(crate) enum ApiCallCommand {
    /// Make any call of the API, and print its answer as JSON.
    Call {
        /// Name of the call, such as ListCustomers. `frontdesk docs api` lists them.
        method: String,
        /// The request, with the fields of its path.
        #[arg(value_name = "JSON", default_value = "{}")]
        request: String,
    },
    /// Reply to the customer of a conversation.
    Reply(MessageArgs),
    /// Add a note that only the staff can see.
    Note(MessageArgs),
    /// Assign a conversation to an agent, or pick it yourself.
    Assign {
        /// Id of the conversation.
        conversation: String,
        /// Id of the agent. Without it, you pick the conversation.
        agent: Option<String>,
    },
    /// Snooze a conversation.
    Snooze {
        /// Id of the conversation.
        conversation: String,
        /// Such as 2h. By default, until the customer writes.
        #[arg(value_parser = humantime::parse_duration)]
        duration: Option<Duration>,
    },
    /// Resolve a conversation.
    Resolve {
        /// Id of the conversation.
        conversation: String,
    },
    /// Reopen a snoozed or resolved conversation.
    Reopen {
        /// Id of the conversation.
        conversation: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct MessageArgs {
    /// Id of the conversation.
    pub(crate) conversation: String,
    /// The text, in Markdown.
    pub(crate) text: String,
}
