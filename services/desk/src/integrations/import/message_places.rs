//! Gives ids to imported messages that have none, and finds such messages again in a later run. Pure.
//!
//! The id is the message's time, with a number if several share it: `at 1740819600000 #2`. It holds
//! nothing of the text, because ids outlast a removal. Many systems export only minutes, so a later
//! record may bring another message with a stored time. It is therefore compared with the stored
//! messages of that time, and gets the next free number unless it is one of them.

use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use std::collections::{BTreeMap, HashMap};

/// For each id that was made from a time: that id without its number.
pub type TimeIds = HashMap<String, String>;

/// Afterwards each message has an `external_id` of its own.
pub fn name_messages(messages: &mut Vec<v1::ImportedMessage>) -> TimeIds {
    // Two pages of the other system may overlap.
    messages.dedup_by(|one, other| !one.external_id.is_empty() && one == other);

    let mut uses = HashMap::<String, usize>::new();
    let mut time_ids = TimeIds::new();
    for message in messages {
        let has_id = !message.external_id.is_empty();
        let mut stem = std::mem::take(&mut message.external_id);
        if !has_id {
            let at = message.at.as_ref().and_then(timestamp_from_proto).unwrap_or_default();
            stem = format!("at {}", at.as_millis());
        }

        let count = uses.entry(stem.clone()).or_default();
        *count += 1;
        message.external_id = numbered_id(&stem, *count);
        if !has_id {
            time_ids.insert(message.external_id.clone(), stem);
        }
    }
    time_ids
}

fn numbered_id(stem: &str, number: usize) -> String {
    if number == 1 { stem.to_owned() } else { format!("{stem} #{number}") }
}

/// The messages that an earlier run has stored, by their external ids.
pub(super) trait StoredMessages {
    fn contains(&self, id: &str) -> bool;
    fn is_removed(&self, id: &str) -> bool;
    /// The position of the first of `ids` that is this message.
    fn find_same(&self, ids: &[String], given: &v1::ImportedMessage) -> Option<usize>;
}

/// Corrects the ids of `time_ids`. Returns whether any of their times is stored.
pub(super) fn place_messages(
    messages: &mut [v1::ImportedMessage],
    time_ids: &TimeIds,
    stored: &impl StoredMessages,
) -> bool {
    let mut by_time = BTreeMap::<&str, Vec<&mut v1::ImportedMessage>>::new();
    for message in messages {
        if let Some(stem) = time_ids.get(&message.external_id) {
            by_time.entry(stem).or_default().push(message);
        }
    }

    let mut shares_a_time = false;
    for (stem, group) in by_time {
        let numbered = (1..).map(|number| numbered_id(stem, number));
        let mut unclaimed = Vec::from_iter(numbered.take_while(|id| stored.contains(id)));
        let mut last_number = unclaimed.len();
        shares_a_time |= last_number > 0;

        let mut unknown = Vec::new();
        for message in group {
            match stored.find_same(&unclaimed, message) {
                Some(position) => message.external_id = unclaimed.remove(position),
                None => unknown.push(message),
            }
        }

        // A removed message has no text to compare, and it must not come back.
        let mut removed = unclaimed.into_iter().filter(|id| stored.is_removed(id));
        for message in unknown {
            message.external_id = removed.next().unwrap_or_else(|| {
                last_number += 1;
                numbered_id(stem, last_number)
            });
        }
    }
    shares_a_time
}
