//! Defines the command line of `frontdesk ctl webhooks`. Contains no logic.

use clap::Subcommand;
use std::time::Duration;

#[derive(Debug, Subcommand)]
pub(crate) enum WebhooksCommand {
    /// List the webhooks with their states, waiting conversations and last errors.
    List,
    /// Print a new secret. A webhook starts to send when it gets its first one.
    CreateSecret {
        /// Name of the webhook.
        name: String,
        /// Let the previous secret also sign for this time, at most 30d. 0s ends it at once.
        #[arg(
            long,
            value_name = "DURATION",
            value_parser = humantime::parse_duration,
            default_value = "24h"
        )]
        expire_previous_in: Duration,
    },
    /// Store the API key of Mailchimp, or `CLIENT_ID:CLIENT_SECRET` of Shopify, from standard input.
    SetSecret {
        /// Name of the webhook.
        name: String,
    },
    /// Replace the secret headers with the lines `Name: value` of standard input.
    SetHeaders {
        /// Name of the webhook.
        name: String,
    },
    /// Send a signed request of the type `test`. Fails unless the receiver accepts it.
    Test {
        /// Name of the webhook.
        name: String,
    },
    /// Repeat the failing and stuck deliveries now.
    Retry {
        /// Name of the webhook.
        name: String,
    },
    /// Send past events again, with the ids that they had before.
    Replay {
        /// Name of the webhook.
        name: String,
        /// Time of the first event: a date in UTC, a time (RFC 3339), or a time before now.
        #[arg(long, value_name = "TIME")]
        from: String,
    },
    /// Give up the failed event of each failing or stuck conversation.
    Skip {
        /// Name of the webhook.
        name: String,
        /// Also give up the later events that wait in these conversations.
        #[arg(long)]
        all: bool,
    },
}
