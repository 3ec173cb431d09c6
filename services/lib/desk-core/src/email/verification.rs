//! Requests to verify a claimed address. The gateway records each as an event, and the courier
//! emails the link.

use frontdesk_core::conversation::{Command, ConversationSummary, Event, EventBody};

/// `None` unless the event is such a request.
pub fn verification_recipient(event: &Event) -> Option<&str> {
    let EventBody::VerificationRequested { email, .. } = &event.body else { return None };
    Some(email)
}

/// The command that records it. `None` unless a browser has claimed the conversation's address.
pub fn decide_verification_request(summary: &ConversationSummary) -> Option<Command> {
    let to = summary.address_claimed_by_browser()?;

    // Simultaneous requests get the same id, and cause one email.
    let client_msg_id = format!("verify:{}", summary.head_seq.get()).parse().ok()?;
    Some(Command::RequestVerification { client_msg_id, email: to.into() })
}
