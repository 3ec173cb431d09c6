//! Lists of addresses in Cc, as the events of a conversation have them.

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{Event, EventBody};

/// Whether the staff has taken this address out of Cc in the `later` events of a reply.
pub fn was_removed_from_copy<'e>(
    later: impl Iterator<Item = &'e Event>,
    address: &EmailAddress,
) -> bool {
    let mut is_removed = false;
    for event in later {
        if let EventBody::RecipientsChanged(chosen) = &event.body {
            is_removed = !chosen.copies.contains(address);
        }
    }
    is_removed
}

/// Whether the staff has this address in Cc, or an email has named it since the customer last left
/// it out. A removal by the staff ends both.
pub fn is_in_copy(events: &[Event], address: &EmailAddress) -> bool {
    let mut is_chosen = false;
    let mut is_named = false;
    for Event { body, .. } in events {
        match body {
            EventBody::RecipientsChanged(chosen) => {
                let is_kept = chosen.copies.contains(address);
                is_named &= is_kept || !is_chosen;
                is_chosen = is_kept;
            }
            EventBody::Message { delivery: Some(way), .. } => {
                is_chosen |= way.recipients.copies.contains(address);
            }
            EventBody::Message { origin: Some(origin), .. } => {
                is_named &= origin.email.colleague.is_some();
                is_named |= origin.email.cc.contains(address);
            }
            _ => {}
        }
    }
    is_chosen || is_named
}
