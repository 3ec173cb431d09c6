//! Carries a visitor's new address to the other parts of a split chat. They have a copy of the old
//! one, whose owner must get no further reply.
//!
//! A batch may be late or repeated, so the visitor may have typed another address in another part
//! since. Only the part with the latest change passes its address on.

use crate::CourierContext;
use crate::follow::EventBatch;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{
    AddressCorrection, Command, ConversationSummary, EventBody, LinkKind, LinkedSummaries,
};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Origin;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;

/// Safe to repeat. A rejection is an error too, so the courier retries until the old address is gone.
pub(super) async fn correct_split_addresses(
    context: &CourierContext,
    batch: &EventBatch,
    linked: &LinkedSummaries,
) -> Result<(), ApiError> {
    let Some(own) = linked.summaries().find(|one| one.id == batch.summary.id) else {
        return Ok(());
    };
    let has_typed =
        batch.events.iter().any(|event| matches!(event.body, EventBody::ContactProvided(_)));
    let Some(new) = changed_address_of_split_chat(own).filter(|_| has_typed) else { return Ok(()) };

    let corrections = plan_corrections(own, &new, linked);
    if corrections.is_empty() || has_later_change(context, own, linked).await? {
        return Ok(());
    }

    for (part, correction) in corrections {
        let command = Command::CorrectAddress(Box::new(correction));
        context.submit_command(part.id, Origin::System, command).await?;
    }
    Ok(())
}

fn plan_corrections<'s>(
    own: &ConversationSummary,
    new: &EmailAddress,
    linked: &'s LinkedSummaries,
) -> Vec<(&'s ConversationSummary, AddressCorrection)> {
    let mut corrections = Vec::new();
    for part in linked.summaries() {
        if part.visitor.id == own.visitor.id
            && part.verified_email().is_none()
            && let Some(old) = address_of_split_chat(part).filter(|old| old != new)
        {
            let replacement = Some(new.clone());
            corrections.push((part, AddressCorrection { removed: vec![old], replacement }));
        }
    }
    corrections
}

/// Whether another part will pass on an address that the visitor has typed later.
async fn has_later_change(
    context: &CourierContext,
    own: &ConversationSummary,
    linked: &LinkedSummaries,
) -> Result<bool, ApiError> {
    let own_change = (find_last_typing_time(context, own.id).await?, own.id);
    for part in Vec::from_iter(linked.summaries()) {
        if part.id != own.id
            && part.visitor.id == own.visitor.id
            && changed_address_of_split_chat(part).is_some()
            && (find_last_typing_time(context, part.id).await?, part.id) > own_change
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A new phone number comes with the old address, which does not count.
async fn find_last_typing_time(
    context: &CourierContext,
    conversation: ConversationId,
) -> Result<Option<Timestamp>, ApiError> {
    let mut address = None;
    let mut typed_at = None;
    let mut head = Seq::ZERO;
    loop {
        let page = context
            .sessions
            .follow_event_page(conversation, head, SystemRight::CustomerRecords)
            .await?;
        for followed in page.events {
            let event = followed.into_event()?;
            head = event.seq;
            if let EventBody::ContactProvided(contact) = &event.body
                && !contact.email.is_empty()
                && address.as_ref() != Some(&contact.email)
            {
                address = Some(contact.email.clone());
                typed_at = Some(event.at);
            }
        }
        if !page.has_more {
            return Ok(typed_at);
        }
    }
}

fn changed_address_of_split_chat(summary: &ConversationSummary) -> Option<EmailAddress> {
    address_of_split_chat(summary).filter(|_| summary.reader_history.address_changes > 0)
}

fn address_of_split_chat(summary: &ConversationSummary) -> Option<EmailAddress> {
    let mut links = summary.links().iter();
    let is_split = links.any(|link| matches!(link.kind, LinkKind::SplitInto | LinkKind::SplitFrom));
    summary
        .email_address
        .as_deref()
        .filter(|_| is_split && summary.is_readable_in_widget())?
        .parse()
        .ok()
}
