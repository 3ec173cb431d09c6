//! Requests to email a transcript. The gateway records each as an event, and the courier sends
//! the email.

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{Command, CommandError, ConversationSummary, Event, EventBody};
use frontdesk_core::ids::ClientMsgId;
use frontdesk_core::principal::{Participant, UserRole};
use frontdesk_core::rejection;

/// For one conversation.
const MAX_REQUESTS: usize = 5;

/// `None` unless the event is a request for a transcript.
pub fn transcript_recipient(event: &Event) -> Option<&str> {
    let EventBody::TranscriptRequested { email, .. } = &event.body else { return None };
    Some(email)
}

/// A transcript contains the visitor's own words. It goes to an address that no JWT has named only
/// if a person has had the conversation, so that nobody can email advertising unseen.
pub fn may_email_transcript(summary: &ConversationSummary, to: &str) -> bool {
    summary.last_agent.as_ref().is_some_and(Participant::is_human_staff)
        || summary.customer.as_ref().is_some_and(|c| c.email.eq_ignore_ascii_case(to))
}

/// The command that records it. `None` if the request repeats the last of the `earlier_requests`. An
/// empty `email` means the conversation's address.
pub fn decide_transcript_request(
    summary: &ConversationSummary,
    earlier_requests: &[Event],
    requester: UserRole,
    email: &str,
) -> Result<Option<Command>, CommandError> {
    let given = if email.is_empty() { summary.email_address.as_deref() } else { Some(email) };
    let given = given.ok_or(CommandError::Invalid("an email address is required"))?;
    let address: EmailAddress =
        given.parse().map_err(|_| CommandError::Invalid("the email address is invalid"))?;
    let to = address.as_str();
    if requester == UserRole::Visitor && !may_email_transcript(summary, to) {
        return Err(CommandError::InvalidState(rejection::TRANSCRIPT_TOO_EARLY));
    }

    let last_request = earlier_requests.last().filter(|last| last.seq > summary.public_head_seq);
    if last_request.and_then(transcript_recipient) == Some(to) {
        return Ok(None);
    }
    if earlier_requests.len() >= MAX_REQUESTS {
        return Err(CommandError::InvalidState(rejection::TOO_MANY_TRANSCRIPTS));
    }

    // Simultaneous requests get the same id, so they cannot pass the limit together.
    let client_msg_id = ClientMsgId::derived(format_args!("transcript:{}", earlier_requests.len()));
    Ok(Some(Command::RequestTranscript { client_msg_id, email: to.into() }))
}
