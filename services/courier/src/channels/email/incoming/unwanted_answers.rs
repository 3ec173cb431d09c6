//! Recognises the emails that must not reopen the conversation which they answer, where neither
//! the email nor the conversation alone would show that.

use super::parsing::automatic_email::{EmailAuthor, is_flagged_as_spam, is_marked_as_automatic};
use super::parsing::parsed_email::ParsedEmail;
use super::receiver_state::EmailReceiver;
use super::thread_search::FoundThread;
use crate::shared::event_pages::read_events_before;
use frontdesk_conversation::{EventBody, Outcome, SenderCheck};
use frontdesk_core::ids::Seq;
use frontdesk_rpc::ApiError;

impl EmailReceiver {
    /// Exchange marks an out-of-office reply as `auto-generated`, and so does a supplier's ticket
    /// system for the words of its agents. A subject can be in any language, so our own
    /// recipients decide instead: a generated answer from a person's address is an automatic reply.
    pub(super) async fn is_automatic_reply_of_person(
        &self,
        email: &ParsedEmail,
        answered: Option<&FoundThread>,
    ) -> Result<bool, ApiError> {
        let is_generated =
            email.author == EmailAuthor::Machine && is_marked_as_automatic(&email.headers);
        let answered = answered.filter(|to| is_generated && !to.summary.is_side_conversation());
        let Some(answered) = answered else { return Ok(false) };

        let (events, _) = read_events_before(&self.context, answered.summary.id, Seq::ZERO).await?;
        let is_with_machine = events.iter().any(|event| {
            matches!(&event.body, EventBody::Message { origin: Some(from), .. } if from.is_from_machine)
        });
        Ok(!is_with_machine)
    }
}

/// Whether the email continues a conversation that the staff has marked as spam. If the spam had a
/// forged sender, the real owner of the address may answer our email, and must reach the team.
pub(super) fn continues_spam(email: &ParsedEmail, thread: &FoundThread) -> bool {
    let may_be_from_other_person = thread.is_signed
        && thread.summary.email_check() != SenderCheck::Verified
        && !is_flagged_as_spam(&email.headers);
    thread.summary.request.outcome() == Some(Outcome::Spam) && !may_be_from_other_person
}
