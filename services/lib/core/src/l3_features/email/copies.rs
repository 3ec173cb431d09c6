//! Lists of addresses in Cc, as the events of a conversation have them.

use crate::conversation::email_facts::CC;
use crate::conversation::{Event, EventBody};
use crate::email_address::EmailAddress;

pub fn join_addresses<'a>(addresses: impl IntoIterator<Item = &'a EmailAddress>) -> String {
    Vec::from_iter(addresses.into_iter().map(EmailAddress::as_str)).join(" ")
}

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

/// Whether an incoming mail or the staff has put this address in Cc.
pub fn was_in_copy(events: &[Event], address: &EmailAddress) -> bool {
    events.iter().any(|event| match &event.body {
        EventBody::RecipientsChanged(chosen) => chosen.copies.contains(address),
        EventBody::Message { delivery: Some(way), .. } => way.recipients.copies.contains(address),
        body => body.origin_fact(CC).split(' ').any(|listed| listed == address.as_str()),
    })
}
