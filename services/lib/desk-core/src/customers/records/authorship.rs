//! Finds messages whose author may be another person than the conversation's customer. A block or
//! an export must not take one for the other.

use frontdesk_conversation::{
    ConversationSummary, Event, EventBody, MessageOrigin, OPENING_MESSAGE_SEQ,
};
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::principal::ParticipantKind;

/// The sender that the conversation names, if blocking its visitor could shut out another person.
/// `last` is the origin of the last message from outside.
pub fn find_doubtful_sender(
    summary: &ConversationSummary,
    last: Option<&MessageOrigin>,
) -> Option<CustomerAddress> {
    let last_sender =
        last.and_then(MessageOrigin::sender_address).filter(CustomerAddress::is_email);
    // Compares addresses, because a removed message no longer tells that its author was in Cc.
    let is_foreign = |sender: &CustomerAddress| {
        summary.addresses.iter().all(|own| own.claim() != sender.claim())
    };
    if last_sender.as_ref().is_some_and(is_foreign) {
        return last_sender;
    }

    // The other address may have written, through its link.
    if summary.reader_history.was_redirected {
        let removed = summary.reader_history.removed_address.as_ref();
        let to = summary.email_address.as_ref().or(removed);
        return to.map(|to| CustomerAddress::claimed_email(to));
    }

    let first_sender = match summary.email_of_visitor() {
        Some(own) => Some(CustomerAddress::Verified(own.clone())),
        None => summary.reply_addresses().next().filter(|_| summary.is_read_only_by_email).cloned(),
    };
    let senders = first_sender.into_iter().chain(last_sender);
    senders
        .min_by_key(CustomerAddress::sender_check)
        .filter(|weakest| !weakest.sender_check().is_verified())
}

/// Whether the event may have private words from or for the owner of a claimed address.
/// Only that address gets the replies and their links, while the record is the claimant's.
pub fn may_belong_to_address_owner(summary: &ConversationSummary, event: &Event) -> bool {
    let is_claimed = match summary.email_address {
        Some(_) => summary.reply_addresses().all(|to| to.verified().is_none()),
        None => !summary.has_known_owner(),
    };
    let has_no_verified_sender = match &event.body {
        EventBody::Message { origin, .. } => {
            origin.as_ref().is_none_or(|origin| !origin.sender_check.joins_record())
        }
        body => matches!(body, EventBody::Rated { .. } | EventBody::ReplyScheduled(_)),
    };

    let is_imported = summary.ticket.import.as_ref().is_some_and(|mark| mark.is_silent(event.seq));
    let is_from_participant =
        event.by.kind == ParticipantKind::Visitor || event.by.agent_id().is_some();
    let is_follow_up = is_from_participant && event.seq > OPENING_MESSAGE_SEQ && !is_imported;
    is_claimed && has_no_verified_sender && is_follow_up && !summary.is_readable_in_widget()
}
