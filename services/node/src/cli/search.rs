//! Defines the command line of searches. Contains no logic.

use clap::{Args, ValueEnum};

#[derive(Debug, Args)]
pub(crate) struct ConversationsArgs {
    /// Words that all occur in the conversation, in any case and with or without accents.
    pub(crate) words: Vec<String>,
    /// Words of the visitor's name.
    #[arg(long)]
    pub(crate) name: Option<String>,
    /// The visitor's e-mail address, or words of it.
    #[arg(long)]
    pub(crate) address: Option<String>,
    /// Only conversations with this tag.
    #[arg(long)]
    pub(crate) tag: Option<String>,
    /// Only conversations that this agent has or had, by id or name.
    #[arg(long, value_name = "ID|NAME")]
    pub(crate) agent: Option<String>,
    /// Only conversations of this queue.
    #[arg(long)]
    pub(crate) queue: Option<String>,
    /// Only conversations in this state. `any` lists all conversations page by page.
    #[arg(long, value_enum)]
    pub(crate) state: Option<StateArgument>,
    /// Only conversations that are not resolved.
    #[arg(long, conflicts_with = "state")]
    pub(crate) open: bool,
    /// The conversation with this reference, such as 7K3M9-QTX2B.
    #[arg(long)]
    pub(crate) reference: Option<String>,
    /// Earliest start: a date, a time (RFC 3339), or a time before now, such as 7d.
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<String>,
    /// Only conversations that started before this time.
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<String>,
    /// Time zone of dates.
    #[arg(long, value_name = "ZONE", default_value = "UTC")]
    pub(crate) time_zone: String,
    /// Largest number of conversations to list. A search lists at most 100.
    #[arg(long, default_value_t = 100)]
    pub(crate) limit: u32,
    /// Continue a search with the token that its previous page has printed.
    #[arg(long, value_name = "TOKEN")]
    pub(crate) page: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum StateArgument {
    Any,
    Waiting,
    Assigned,
    Snoozed,
    Resolved,
}
