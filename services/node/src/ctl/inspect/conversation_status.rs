//! `frontdesk ctl conversation show`: prints where a conversation stands. Its owner and the gateways
//! report this on their debug pages.

use crate::cli::{HealthListenerArgs, OutputFormat};
use crate::ctl::error::CtlError;
use crate::ctl::health_requests::fetch_rows_of_role;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table;
use crate::health_listener::format_cell;
use comfy_table::Table;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::ConversationId;
use frontdesk_presence_core::NodeRole;
use serde_json::{Value, json};
use std::path::PathBuf;

/// The label of each line, and the field that it shows.
const OWNER_LINES: [(&str, &str); 9] = [
    ("Site", "site"),
    ("Phase", "phase"),
    ("Owner", "process"),
    ("Shard", "shard"),
    ("Epoch", "epoch"),
    ("Last event", "last_seq"),
    ("Last committed event", "committed_seq"),
    ("Seconds since the last event", "last_event_seconds_ago"),
    ("Waits for", "waits_for"),
];
const READER_COLUMNS: [(&str, &str); 6] = [
    ("GATEWAY", "process"),
    ("ROLE", "role"),
    ("PERSON", "person"),
    ("LAST EVENT SENT", "cursor"),
    ("STATE", "state"),
    ("UNSENT BYTES", "waiting_bytes"),
];

pub(crate) async fn print_conversation_status(
    id: &str,
    listener: &HealthListenerArgs,
    config: Option<PathBuf>,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let conversation: ConversationId =
        id.parse().map_err(|_| CtlError::Usage(format!("{id} is not the id of a conversation")))?;
    let fetch_rows = |role, page: &str| {
        let path = format!("/debug/{page}?conversation={conversation}");
        fetch_rows_of_role(role, path, listener, config.clone())
    };
    let owners = fetch_rows(NodeRole::Sessions, "conversation").await?;
    let Some(mut status) = owners.into_iter().next() else {
        let shard = ShardId::of_conversation(conversation).get();
        return Err(CtlError::Usage(format!("no running process owns shard {shard}, try again")));
    };
    let readers = fetch_rows(NodeRole::Gateway, "readers").await?;
    status["readers"] = json!(readers);
    print_answer(output, &status, |status| print_status_lines(status, &readers))
}

fn print_status_lines(status: &Value, readers: &[Value]) {
    let lines = OWNER_LINES.map(|(label, field)| [label.to_owned(), format_cell(&status[field])]);
    println!("{}\n", table::format_table(Table::new().add_rows(lines)));

    if readers.is_empty() {
        return println!("No reader is connected.");
    }
    let row =
        |reader: &Value| READER_COLUMNS.map(|(_, field)| format_cell(&reader[field])).to_vec();
    let heading = READER_COLUMNS.map(|(heading, _)| heading);
    table::print_table(&heading, readers.iter().map(row).collect());
}
