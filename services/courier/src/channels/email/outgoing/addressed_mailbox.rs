//! Finds the mailbox from which a reply leaves. It must be the one that the reply's author expected.

use super::mailer::EmailFailure;
use super::plan::{PlannedEmail, is_reply_to_email};
use crate::CourierContext;
use crate::channels::email::status::EmailProblem;
use crate::shared::event_pages::read_events_before;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{ConversationSummary, Event, LinkKind};
use frontdesk_core::ids::Seq;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;

/// The site's address to which the customer has last written. A conversation that staff have made
/// from another one takes it from there.
pub(super) async fn find_addressed_mailbox(
    context: &CourierContext,
    site: &SiteConfig,
    summary: &ConversationSummary,
    email: &PlannedEmail,
) -> Result<Option<EmailAddress>, EmailFailure> {
    if email.messages().is_empty() {
        return Ok(None);
    }

    let (earlier, _) = read_events_before(context, summary.id, email.first_seq).await?;
    let written_at =
        email.messages().iter().filter_map(|one| find_writing_time(one, &earlier)).min();
    let is_listed = |to: &EmailAddress| site.email.find_incoming_address(to).is_some();
    let was_listed = |to: &EmailAddress| {
        let removed_at = site.removed_addresses.get(to.as_str());
        removed_at.zip(written_at).is_some_and(|(removed_at, written_at)| written_at < *removed_at)
    };
    let find_in = |events: &[Event]| {
        let mut written = events.iter().filter_map(|event| event.body.email_facts()?.to.clone());
        written.rfind(|to| is_listed(to) || was_listed(to) && !site.email.only_sender_address)
    };

    let kinds = [LinkKind::ForwardedFrom, LinkKind::SplitFrom, LinkKind::MovedFrom];
    let source = summary.links().iter().find(|link| kinds.contains(&link.kind));
    let mut found = find_in(&earlier);
    if found.is_none()
        && let Some(source) = source
        && context.find_summary(source.id).await?.is_some()
    {
        let (events, _) = read_events_before(context, source.id, Seq::ZERO).await?;
        found = find_in(&events);
    }

    match found {
        Some(address) if !is_listed(&address) => {
            Err(EmailFailure::Impossible(EmailProblem::MailboxRemoved))
        }
        found => Ok(found),
    }
}

/// `None` unless an agent has written it as an email.
fn find_writing_time(message: &Event, earlier: &[Event]) -> Option<Timestamp> {
    let scheduled = message.scheduled_seq().map(|seq| {
        earlier.iter().find(|event| event.seq == seq).map_or(Timestamp::ZERO, |event| event.at)
    });
    let is_reply = message.by.agent_id().is_some() && is_reply_to_email(message);
    is_reply.then_some(scheduled.unwrap_or(message.at))
}
