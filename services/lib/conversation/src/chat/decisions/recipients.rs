//! Decides the staff's changes to the recipients of replies by email.

use crate::chat::command::RecipientsCommand;
use crate::chat::event::{Decision, EventBody};
use crate::chat::parts::delivery::distinct_copies;
use crate::chat::state::Conversation;
use crate::chat::summary::disclosure::Disclosure;
use crate::chat::values::{AddressCorrection, Recipients};
use crate::content::email_address::EmailAddress;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::rejection;

pub(crate) fn decide_recipients_command(
    conversation: &Conversation,
    command: RecipientsCommand<'_>,
) -> Decision {
    match command {
        RecipientsCommand::SetEmailCopies { addresses, .. } => {
            events_for_copies(conversation, addresses)
        }
        RecipientsCommand::CorrectAddress(correction) => {
            Ok(events_for_address_correction(conversation, correction))
        }
    }
}

pub(crate) fn events_for_copies(
    conversation: &Conversation,
    addresses: &[EmailAddress],
) -> Decision {
    let copies = distinct_copies(addresses)?;
    let current = conversation.readers.current_recipients();
    let is_by_email =
        conversation.delivery_for_answer().is_some_and(|way| way.recipients.to.is_some());
    if !is_by_email && copies.iter().any(|copy| !current.copies.contains(copy)) {
        return Err(CommandError::InvalidState(rejection::CC_NEEDS_EMAIL));
    }
    Ok(events_for_recipients(conversation, Recipients { copies, ..current }))
}

/// A conversation without an address takes the replacement. Its visitor may be anybody, so the
/// address is only a claim until somebody verifies it.
pub(crate) fn events_for_address_correction(
    conversation: &Conversation,
    correction: &AddressCorrection,
) -> Vec<EventBody> {
    let mut recipients = conversation.readers.current_recipients();
    if recipients.to.as_ref().is_none_or(|address| correction.removed.contains(address)) {
        // The owner may have written since the desk has read the summary.
        recipients.to = correction.replacement.clone().filter(|to| {
            let disclosure = Disclosure::Correction { to: to.as_str(), is_chosen: true };
            conversation.summary().may_disclose(disclosure)
        });
    }
    events_for_recipients(conversation, recipients)
}

fn events_for_recipients(
    conversation: &Conversation,
    mut recipients: Recipients,
) -> Vec<EventBody> {
    recipients.copies.retain(|copy| Some(copy) != recipients.to.as_ref());
    if recipients == conversation.readers.current_recipients() {
        return vec![];
    }
    vec![EventBody::RecipientsChanged(Box::new(recipients))]
}
