//! Carries a corrected address from a customer's record into their conversations. A removed address
//! must get no further reply, and its links must open nothing.

use super::edits::address_from_proto;
use super::{find_queue_limit, list_latest_conversations, parse_customer_id};
use crate::api::Call;
use crate::error::DeskError;
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::audit::{AuditAction, AuditEntry};
use frontdesk_core::conversation::{AddressCorrection, Command, ConversationSummary};
use frontdesk_core::customers::CustomerRecord;
use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::principal::Origin;
use frontdesk_proto::v1;
use frontdesk_rpc::CommandEnvelope;

/// The latest ones of each visitor.
const MAX_CORRECTED_CONVERSATIONS: u32 = 100;

/// `record` has the changes of `request`. Safe to repeat.
pub(super) async fn correct_reply_addresses(
    call: &Call,
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
) -> Result<(), DeskError> {
    let Some(correction) = plan_correction(record, request) else { return Ok(()) };
    let named = parse_customer_id(call.site(), &request.customer_id).ok();
    let limit = find_queue_limit(call).await?;
    let verified = record.addresses.iter().filter(|address| address.verified().is_some()).cloned();
    let trusted =
        email_addresses(verified.chain(request.add_addresses.iter().map(address_from_proto)));

    for visitor in &record.visitors {
        let latest = list_latest_conversations(
            &*call.sessions,
            call.site(),
            *visitor,
            MAX_CORRECTED_CONVERSATIONS,
        );
        for summary in latest.await? {
            let is_hidden =
                limit.as_ref().is_some_and(|own| !own.allow_assigning(&call.caller, &summary));
            // A shop's upsert vouches for its account, not for chats that were merged with it.
            if !is_hidden && (!request.allow_missing || named == Some(*visitor)) {
                pass_on_staffs_word(call, record, request, &summary).await?;
            }

            let address =
                summary.email_address.as_ref().and_then(|text| text.parse::<EmailAddress>().ok());
            if summary.erased || address.is_some_and(|own| !correction.removed.contains(&own)) {
                continue;
            }

            // The next reply has a link, which must not open a hidden conversation to the caller.
            let mut correction = Box::new(correction.clone());
            if is_hidden {
                correction.replacement = None;
            }
            // Nor may it open a verified one to an address that somebody has only typed.
            correction
                .replacement
                .take_if(|new| summary.is_private_to_address() && !trusted.contains(new));
            submit_audited_correction(call, &summary, correction).await?;
        }
    }
    Ok(())
}

/// Verifies the conversation's address if the request vouches for it, or makes it a claim again.
async fn pass_on_staffs_word(
    call: &Call,
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
    summary: &ConversationSummary,
) -> Result<(), DeskError> {
    let to = summary.email_address.as_deref().unwrap_or_default();
    let mut added = request.add_addresses.iter().map(address_from_proto);
    let Some(address) = added.find(|address| address.equals_email(to)) else { return Ok(()) };

    let is_vouched_for = address.verified().is_some();
    let in_record = record.find_address(address.claim()).and_then(CustomerAddress::verified);
    if is_vouched_for == in_record.is_some() && is_vouched_for != summary.verified_email().is_some()
    {
        let command = Command::SetVerification(Box::new(address));
        let envelope =
            CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
        call.sessions.submit_command(envelope).await?;
    }
    Ok(())
}

/// Only the conversation knows whether it had an address earlier, and takes a new one in its place.
/// That case is recorded afterwards.
async fn submit_audited_correction(
    call: &Call,
    summary: &ConversationSummary,
    correction: Box<AddressCorrection>,
) -> Result<(), DeskError> {
    let id = summary.id;
    let details = serde_json::json!({ "is_replaced": correction.replacement.is_some() });
    let entry =
        AuditEntry { action: AuditAction::CHANGE_RECIPIENT, ..call.audit_entry(id, details)? };
    let has_address = summary.email_address.is_some();
    if has_address {
        call.desk.write_audit_entry(entry.clone()).await?;
    }

    let command = Command::CorrectAddress(correction);
    let envelope = CommandEnvelope { conversation: id, origin: Origin::System, command };
    call.sessions.submit_command(envelope).await?;

    if !has_address
        && call.sessions.read_conversation_summary(id, None).await?.email_address.is_some()
    {
        call.desk.write_audit_entry(entry).await?;
    }
    Ok(())
}

/// An added address comes first, then a verified one. `None` if no conversation can be affected.
fn plan_correction(
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
) -> Option<AddressCorrection> {
    let kept = email_addresses(record.addresses.iter().cloned());
    let added = email_addresses(request.add_addresses.iter().map(address_from_proto));
    let mut removed = email_addresses(request.remove_addresses.iter().map(address_from_proto));
    removed.retain(|address| !kept.contains(address));

    let is_needed = !(added.is_empty() && removed.is_empty());
    let replacement = added.into_iter().chain(kept).next();
    is_needed.then_some(AddressCorrection { removed, replacement })
}

fn email_addresses(addresses: impl Iterator<Item = CustomerAddress>) -> Vec<EmailAddress> {
    addresses
        .filter(CustomerAddress::is_email)
        .filter_map(|one| one.as_str().parse().ok())
        .collect()
}
