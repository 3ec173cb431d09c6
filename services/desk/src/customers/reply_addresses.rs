//! Carries a corrected address from a customer's record into their conversations. A removed address
//! must get no further reply, and its links must open nothing.

use super::edits::address_from_proto;
use super::{find_queue_limit, list_conversations_of_record, parse_customer_id};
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

/// `record` has the changes of `request`. Safe to repeat.
pub(super) async fn correct_reply_addresses(
    call: &Call,
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
) -> Result<(), DeskError> {
    if request.add_addresses.is_empty() && request.remove_addresses.is_empty() {
        return Ok(());
    }
    let named = parse_customer_id(call.site(), &request.customer_id).ok().map(|id| id.as_uuid());
    let limit = find_queue_limit(call).await?.unwrap_or_default();
    let summaries = list_conversations_of_record(call, record).await?;

    for summary in &summaries {
        if !limit.allow_assigning(&call.caller, summary) {
            continue;
        }
        // A shop's upsert vouches for its account, not for chats that were merged with it.
        if !request.allow_missing || named == Some(summary.visitor.id) {
            pass_on_staffs_word(call, record, request, summary).await?;
        }

        let is_chosen = summary.id.to_string() == request.conversation_id
            || summaries.len() == 1 && summary.best_verification().is_none();
        if let Some(correction) = plan_correction(record, request, summary, is_chosen) {
            submit_audited_correction(call, summary, Box::new(correction)).await?;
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

/// The next reply opens the conversation to its new address, and a stranger may have asked for the
/// correction. So only the chosen conversation takes an address that it never had.
fn plan_correction(
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
    summary: &ConversationSummary,
    is_chosen: bool,
) -> Option<AddressCorrection> {
    let removed = request.remove_addresses.iter().map(address_from_proto);
    let removed =
        email_addresses(removed.filter(|gone| record.find_address(gone.claim()).is_none()));

    let is_own =
        |new: &CustomerAddress| summary.addresses.iter().any(|own| own.claim() == new.claim());
    let added = request.add_addresses.iter().map(address_from_proto);
    let added = added.filter(|new| is_chosen || is_own(new));
    // A claimant must not learn a verified address, and a claim must not get a verified thread.
    let is_verified = summary.best_verification().is_some();
    let kept = record
        .addresses
        .iter()
        .filter(|kept| is_chosen && kept.verified().is_some() == is_verified);
    let replacement = email_addresses(added.chain(kept.cloned())).into_iter().next();

    let is_affected = match &summary.email_address {
        Some(own) => removed.iter().any(|gone| own.eq_ignore_ascii_case(gone.as_str())),
        None => replacement.is_some(),
    };
    is_affected.then_some(AddressCorrection { removed, replacement })
}

fn email_addresses(addresses: impl Iterator<Item = CustomerAddress>) -> Vec<EmailAddress> {
    addresses
        .filter(CustomerAddress::is_email)
        .filter_map(|one| one.as_str().parse().ok())
        .collect()
}
