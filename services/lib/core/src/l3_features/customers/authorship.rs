//! Finds messages whose author may be another person than the conversation's customer. A block or
//! an export must not take one for the other.

use crate::addresses::CustomerAddress;
use crate::conversation::{
    ConversationSummary, Event, EventBody, MessageOrigin, OPENING_MESSAGE_SEQ,
};
use crate::principal::ParticipantKind;

/// The sender that the conversation names, if blocking its visitor could shut out another person.
/// `last` is the origin of the last message from outside.
pub fn find_doubtful_sender(
    summary: &ConversationSummary,
    last: Option<&MessageOrigin>,
) -> Option<CustomerAddress> {
    let last_sender = last.and_then(MessageOrigin::sender_address);
    // Compares addresses, because a removed message no longer tells that its author was in Cc.
    let is_foreign = |sender: &CustomerAddress| {
        sender.is_email() && summary.addresses.iter().all(|own| own.claim() != sender.claim())
    };
    if last_sender.as_ref().is_some_and(is_foreign) {
        return last_sender;
    }

    let first_sender = match summary.email_of_visitor() {
        // The other address may have written, through its link.
        Some(own) if summary.reader_history.was_redirected => {
            CustomerAddress::claimed_email(summary.email_address.as_deref().unwrap_or(own.as_str()))
        }
        Some(own) => CustomerAddress::Verified(own.clone()),
        None if summary.is_read_only_by_email => summary.reply_addresses().next()?.clone(),
        None => return None,
    };
    let senders = std::iter::once(first_sender).chain(last_sender);
    senders
        .min_by_key(CustomerAddress::verification)
        .filter(|weakest| weakest.verification().is_none_or(|own| !own.allows_look_ups()))
}

/// Whether the event may have words that the owner of a claimed address has written in private.
/// Only that address gets the replies and their links, while the record is the claimant's.
pub fn may_be_from_address_owner(summary: &ConversationSummary, event: &Event) -> bool {
    let is_claimed = match summary.email_address {
        Some(_) => summary.reply_addresses().all(|to| to.verified().is_none()),
        None => summary.best_verification().is_none(),
    };
    let names_no_author = match &event.body {
        EventBody::Message { origin, .. } => {
            origin.as_ref().is_none_or(|origin| origin.sender_check.verification().is_none())
        }
        body => matches!(body, EventBody::Rated { .. }),
    };

    let opening_end = summary.ticket.import.as_ref().map_or(OPENING_MESSAGE_SEQ, |mark| mark.seq);
    let is_follow_up = event.by.kind == ParticipantKind::Visitor && event.seq > opening_end;
    is_claimed && names_no_author && is_follow_up && !summary.is_readable_in_widget()
}
