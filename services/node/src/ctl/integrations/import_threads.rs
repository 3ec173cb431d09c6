//! Brings conversations into the shape that one call takes. It joins the lines of a file that has
//! one for each message, and splits a thread that is too long. Pure.

use frontdesk_desk::import_files::name_messages;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{ImportedConversation, ImportedMessage};
use prost::Message as _;
use std::collections::HashMap;

/// A call has at most 4 MiB, and at most 128 KiB outside its texts.
const BYTES_PER_PART: usize = 2 * 1024 * 1024;
const MESSAGES_PER_PART: usize = 1_000;

/// A conversation with the number of its first line.
pub(crate) type NumberedThread = (usize, ImportedConversation);

/// Holds a conversation back until the last line with its id has come.
#[derive(Default)]
pub(crate) struct ThreadJoiner {
    /// By `external_id`, from a first pass through the file.
    pub(crate) last_lines: HashMap<String, usize>,
    held: HashMap<String, NumberedThread>,
    previous_id: String,
}

#[derive(Default)]
pub(crate) struct JoinedLine {
    pub(crate) ready: Vec<NumberedThread>,
    /// The line equals the one before it, and was taken for a message of its own.
    pub(crate) is_repeated_message: bool,
}

impl ThreadJoiner {
    pub(crate) fn add(&mut self, number: usize, line: ImportedConversation) -> JoinedLine {
        let id = line.external_id.clone();
        let follows_directly = std::mem::replace(&mut self.previous_id, id.clone()) == id;
        let mut joined = JoinedLine::default();

        let thread = match self.held.remove(&id) {
            None => (number, line),
            Some((first_number, mut earlier)) => {
                let is_same_customer = earlier.customer.is_none()
                    || line.customer.is_none()
                    || earlier.customer == line.customer;
                let overlaps = line.messages.iter().any(|later| {
                    earlier.messages.iter().any(|message| is_same_message(message, later))
                });
                // People do write "Hello?" twice in a minute, and losing one would be worse.
                let is_lone_message =
                    matches!(&line.messages[..], [one] if one.external_id.is_empty());

                if is_same_customer && (!overlaps || is_lone_message && follows_directly) {
                    joined.is_repeated_message = overlaps;
                    append_line(&mut earlier, &line);
                    (first_number, earlier)
                } else {
                    // A later state of the conversation, which the server compares with the stored one.
                    joined.ready.push((first_number, earlier));
                    (number, line)
                }
            }
        };

        if self.last_lines.get(&id).is_some_and(|last| *last > number) {
            self.held.insert(id, thread);
        } else {
            joined.ready.push(thread);
        }
        joined
    }

    /// The conversations whose last line was rejected.
    pub(crate) fn finish(self) -> Vec<NumberedThread> {
        let mut rest = Vec::from_iter(self.held.into_values());
        rest.sort_by_key(|(number, _)| *number);
        rest
    }
}

fn is_same_message(one: &ImportedMessage, other: &ImportedMessage) -> bool {
    one.at == other.at
        && one.external_id == other.external_id
        && one.text == other.text
        && one.agent == other.agent
        && one.files == other.files
}

fn sort_key(time: Option<ProtoTimestamp>) -> Option<(i64, i32)> {
    time.map(|time| (time.seconds, time.nanos))
}

/// The later line's values replace the earlier ones, and its messages and tags are added.
fn append_line(thread: &mut ImportedConversation, line: &ImportedConversation) {
    // A question after the end must not be hidden in a resolved conversation.
    let resolved_at = sort_key(thread.resolved_at);
    if line.messages.iter().any(|one| one.agent.is_none() && sort_key(one.at) > resolved_at) {
        thread.resolved_at = None;
    }
    thread.merge(line.encode_to_vec().as_slice()).expect("it has just been encoded");
}

/// `None` if one call can take it. Otherwise it takes the messages out of `thread`.
pub(crate) fn split_long_thread(
    thread: &mut ImportedConversation,
) -> Option<Vec<ImportedConversation>> {
    if thread.messages.len() <= MESSAGES_PER_PART && thread.encoded_len() <= BYTES_PER_PART {
        return None;
    }

    // The server could not tell equal messages of one time apart if it saw them in different parts.
    let mut messages = std::mem::take(&mut thread.messages);
    name_messages(&mut messages);
    if messages.iter().all(|message| message.at.is_some()) {
        messages.sort_by_key(|message| sort_key(message.at));
    }

    let mut parts = Vec::new();
    let mut part: Vec<ImportedMessage> = Vec::new();
    let mut bytes = 0;
    for message in messages {
        let is_full =
            bytes + message.encoded_len() > BYTES_PER_PART || part.len() == MESSAGES_PER_PART;
        if is_full && bytes > 0 {
            // The server appends only to a conversation with which a record shares a message.
            let overlap = Vec::from_iter(part.last().cloned());
            let messages = std::mem::replace(&mut part, overlap);
            parts.push(ImportedConversation { messages, more_follows: true, ..thread.clone() });
            bytes = 0;
        }
        bytes += message.encoded_len();
        part.push(message);
    }
    parts.push(ImportedConversation { messages: part, ..thread.clone() });
    Some(parts)
}
