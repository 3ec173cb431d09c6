//! Fills the records of customers from their conversations.

use crate::CourierContext;
use crate::channels::messengers::links::use_received_codes;
use crate::follow::EventBatch;
use crate::shared::conversations::submit_unless_erased;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{AddressCorrection, Command, ConversationSummary, EventBody};
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{Seq, SiteId, VisitorId};
use frontdesk_core::principal::{Audience, Origin};
use frontdesk_desk_core::customers::records::{CustomerFacts, CustomerRecord};
use frontdesk_rpc::ApiError;

/// A verification is searched in this many of the latest conversations of a visitor.
const MAX_EARLIER_CONVERSATIONS: u32 = 20;
/// A release reaches this many of the latest conversations of each visitor.
const MAX_RELEASED_CONVERSATIONS: u32 = 1_000;

/// Safe to repeat.
pub(crate) async fn link_conversation(
    context: &CourierContext,
    batch: &EventBatch,
) -> Result<(), ApiError> {
    use_received_codes(context, batch).await?;
    let bodies = || batch.events.iter().map(|event| &event.body);
    let has_signed_in = bodies().any(|body| matches!(body, EventBody::CustomerIdentified { .. }));
    let has_contact = bodies().any(|body| matches!(body, EventBody::ContactProvided(_)));
    let start = batch.events.first().filter(|_| batch.cursor == Seq::ZERO);
    let began_as_same = start.is_some_and(|start| start.by.id == batch.summary.visitor.id);
    if !(start.is_some() || has_signed_in || has_contact) {
        return Ok(());
    }
    if CustomerFacts::of_conversation(&batch.summary, &batch.events).is_empty() {
        return Ok(());
    }

    let linked = context.store.link_customer(&batch.summary, &batch.events).await?;
    let Some(record) = linked else { return Ok(()) };
    if batch.summary.customer.is_some() {
        stop_emails_to_released_addresses(context, &batch.summary.site, &record).await?;
    }
    repeat_earlier_verification(context, &batch.summary, &record).await?;
    if frontdesk_rpc::is_format_active(DataFormat::SECOND)
        && let Some(command) = record.command_for_name(&batch.site, &batch.summary)
    {
        submit_unless_erased(context, batch.summary.id, command).await?;
    }
    if has_signed_in && !began_as_same {
        take_over_anonymous_record(context, batch, record).await?;
    }
    Ok(())
}

/// The next owner of an address must get no reply of these conversations, and open none by a link.
async fn stop_emails_to_released_addresses(
    context: &CourierContext,
    site: &SiteId,
    record: &CustomerRecord,
) -> Result<(), ApiError> {
    if record.given_up_addresses().next().is_none() {
        return Ok(());
    }

    for &visitor in &record.visitors {
        let filter = ConversationFilter::OfVisitor(visitor);
        let list = context.sessions.list_conversation_summaries(
            site.clone(),
            filter,
            MAX_RELEASED_CONVERSATIONS,
            SystemRight::CustomerRecords,
        );
        for summary in list.await? {
            let Some(to) = summary.email_address.as_deref() else { continue };
            if record.has_released(site, &ClaimedAddress::email(to)) {
                let removal = AddressCorrection {
                    removed: Vec::from_iter(to.parse().ok()),
                    replacement: None,
                };
                submit_unless_erased(
                    context,
                    summary.id,
                    Command::CorrectAddress(Box::new(removal)),
                )
                .await?;
            }
        }
    }
    Ok(())
}

/// A returning visitor need not verify the same address again. The record alone is not enough,
/// because it must never give one of its visitors the rights of another.
async fn repeat_earlier_verification(
    context: &CourierContext,
    summary: &ConversationSummary,
    record: &CustomerRecord,
) -> Result<(), ApiError> {
    // A forged SMS has the visitor of the real ones.
    let may_repeat =
        !(summary.is_private_to_address() || summary.reader_history.lacks_verified_message);
    let claimed = summary.email_address.as_deref().filter(|_| may_repeat);
    let known = claimed.and_then(|address| record.find_address(&ClaimedAddress::email(address)));
    let Some(known) = known.and_then(CustomerAddress::verified) else { return Ok(()) };

    let site = summary.site.clone();
    let filter = ConversationFilter::OfVisitor(VisitorId::from_uuid(summary.visitor.id));
    let latest = context
        .sessions
        .list_conversation_summaries(
            site,
            filter,
            MAX_EARLIER_CONVERSATIONS,
            SystemRight::CustomerRecords,
        )
        .await?;
    // Each JWT must vouch for its address again.
    let earlier = latest
        .iter()
        .filter_map(ConversationSummary::verified_email)
        .find(|earlier| earlier.as_str() == known.as_str() && !earlier.is_from_account());
    let Some(earlier) = earlier.cloned() else { return Ok(()) };

    let command = Command::SetVerification(Box::new(CustomerAddress::Verified(earlier)));
    match context.submit_command(summary.id, Origin::System, command).await {
        Err(error) if error.is_retryable() => Err(error),
        // The conversation may have been erased meanwhile.
        _ => Ok(()),
    }
}

/// Removes the duplicate that a sign-in leaves if it moves a visitor's only conversations. The
/// customer does not get the anonymous id, because the computer may be a shared one.
async fn take_over_anonymous_record(
    context: &CourierContext,
    batch: &EventBatch,
    record: CustomerRecord,
) -> Result<(), ApiError> {
    let sessions = &context.sessions;
    let site = &batch.summary.site;
    let page = sessions
        .scan_event_page(
            batch.summary.id,
            Audience::Public,
            Seq::ZERO,
            SystemRight::CustomerRecords,
        )
        .await?;
    let starter = page.events.first().and_then(|e| e.by.as_ref()?.id.parse::<VisitorId>().ok());
    let Some(starter) = starter else { return Ok(()) };
    let found = context.store.find_customer(site, starter).await?;
    let Some(anonymous) = found.filter(|r| r.visitors.len() == 1 && !r.is_being_erased) else {
        return Ok(());
    };
    let filter = ConversationFilter::OfVisitor(starter);
    if !sessions
        .list_conversation_summaries(site.clone(), filter, 1, SystemRight::CustomerRecords)
        .await?
        .is_empty()
    {
        return Ok(());
    }

    let mut merged = record.clone();
    let old = [record, anonymous.clone()];
    merged.merge_with(site, CustomerRecord { visitors: Default::default(), ..anonymous });
    if merged.find_exceeded_limit().is_some() {
        return Ok(());
    }
    let is_stored = context.store.replace_customers(site, &old, &mut merged, batch.now).await?;
    is_stored.then_some(()).ok_or_else(|| ApiError::unavailable("the customer has changed"))
}
