//! Carries an entered or corrected address from a customer's record into their conversations. An
//! address that the staff enters must be used, unless it would take a conversation from its owner. A
//! removed address must get no further reply, and its links must open nothing.

use super::edits::address_from_proto;
use super::lookup::{
    list_conversations_of_record, list_conversations_with_recipients, parse_customer_id,
};
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::{
    AddressCorrection, Command, CommandEnvelope, ConversationSummary, Disclosure, ReplyRoute,
};
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::principal::Origin;
use frontdesk_core::rejection;
use frontdesk_desk_core::access::audit::{AuditAction, AuditEntry};
use frontdesk_desk_core::customers::records::CustomerRecord;
use frontdesk_proto::v1;
use uuid::Uuid;

const RECORDS_PER_PAGE: u32 = 100;

/// `record` has the changes of `request`. Safe to repeat.
pub(super) async fn correct_reply_addresses(
    call: &ApiCall,
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
) -> Result<(), DeskError> {
    if request.add_addresses.is_empty() && request.remove_addresses.is_empty() {
        return Ok(());
    }
    let removed = Vec::from_iter(request.remove_addresses.iter().map(address_from_proto));
    let summaries = list_conversations_with_recipients(call, record, &removed).await?;
    let vouched_for = find_vouched_visitor(call, request, &summaries);

    for summary in &summaries {
        if !summary.is_within_limits_of(&call.caller)
            || call.caller.is_restricted_adviser(summary.assignee.as_ref())
        {
            continue;
        }
        // A verified conversation can only be confirmed, or lose its verification.
        if vouched_for == Some(summary.visitor.id) || summary.verified_email().is_some() {
            pass_on_staffs_word(call, record, request, summary).await?;
        }

        // A key that may only edit customers would read the conversation through the next link.
        let is_chosen = is_meant(request, summary, &summaries) && !call.caller.is_bot;
        let Some(correction) = plan_correction(record, request, summary, is_chosen) else {
            continue;
        };
        let email_address = correction.replacement.as_ref().map(|to| to.as_str().into());
        submit_audited_correction(call, summary, Box::new(correction)).await?;

        // One call may both enter an address and vouch for it.
        if vouched_for == Some(summary.visitor.id) && request.remove_addresses.is_empty() {
            let corrected = ConversationSummary { email_address, ..summary.clone() };
            pass_on_staffs_word(call, record, request, &corrected).await?;
        }
    }

    if request.release_removed_addresses {
        for address in removed {
            stop_emails_of_other_records(call, address).await?;
        }
    }
    Ok(())
}

/// Whether the request names this conversation, or can mean no other person's.
fn is_meant(
    request: &v1::UpdateCustomerRequest,
    summary: &ConversationSummary,
    summaries: &[ConversationSummary],
) -> bool {
    if summary.id.to_string() == request.conversation_id {
        return true;
    }
    if has_had_address(summary) {
        return summaries.len() == 1 && !summary.has_known_owner();
    }

    // The unread replies of a resolved chat would leave by surprise.
    summary.request.outcome().is_none()
        && summaries.iter().all(|other| other.visitor.id == summary.visitor.id)
}

fn has_had_address(summary: &ConversationSummary) -> bool {
    summary.email_address.is_some() || summary.reader_history.removed_address.is_some()
}

/// A second account, or a visitor who has typed the address, would still write to its next owner.
async fn stop_emails_of_other_records(
    call: &ApiCall,
    address: CustomerAddress,
) -> Result<(), DeskError> {
    let store = &call.desk.store;
    let addresses = std::slice::from_ref(&address);
    let releases = store.find_address_releases(call.site(), addresses).await?;

    let mut before = None;
    loop {
        let found =
            store.list_customers(call.site(), address.as_str(), before, RECORDS_PER_PAGE).await?;
        for record in found.iter().filter(|record| record.find_address(address.claim()).is_some()) {
            for summary in list_conversations_with_recipients(call, record, addresses).await? {
                let is_recipient =
                    summary.email_address.as_deref().is_some_and(|to| address.equals_email(to));
                if is_recipient && releases.outdate_address_in(&summary, address.claim()) {
                    let removed = Vec::from_iter(address.as_str().parse().ok());
                    let removal = Box::new(AddressCorrection { removed, replacement: None });
                    submit_audited_correction(call, &summary, removal).await?;
                }
            }
        }

        let Some(last) = found.get(RECORDS_PER_PAGE as usize - 1) else { return Ok(()) };
        before = Some(last.id);
    }
}

/// Keeps the right address out of the record of a mistyped one. `record` has the changes of `request`.
pub(super) async fn reject_replacing_owning_address(
    call: &ApiCall,
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
) -> Result<(), DeskError> {
    if request.conversation_id.is_empty() || request.add_addresses.is_empty() {
        return Ok(());
    }

    let summaries = list_conversations_of_record(call, record).await?;
    let named = summaries.iter().find(|one| one.id.to_string() == request.conversation_id);
    let owning = named
        .and_then(ConversationSummary::email_of_visitor)
        .cloned()
        .map(CustomerAddress::Verified);
    if owning.is_some_and(|own| record.find_address(own.claim()).is_none()) {
        return Err(DeskError::Forbidden(rejection::FIRST_ADDRESS_OWNS.into()));
    }
    Ok(())
}

/// The staff's word covers one visitor, because a merged record may also have an impostor's chat.
fn find_vouched_visitor(
    call: &ApiCall,
    request: &v1::UpdateCustomerRequest,
    summaries: &[ConversationSummary],
) -> Option<Uuid> {
    if request.allow_missing {
        return parse_customer_id(call.site(), &request.customer_id).ok().map(|id| id.as_uuid());
    }
    if let Some(named) = summaries.iter().find(|one| one.id.to_string() == request.conversation_id)
    {
        return Some(named.visitor.id);
    }

    let mut claimants = summaries
        .iter()
        .filter(|one| !(one.is_read_only_by_email && one.verified_email().is_some()));
    let first = claimants.next()?.visitor.id;
    claimants.all(|other| other.visitor.id == first).then_some(first)
}

/// Verifies the conversation's address if the request vouches for it, or makes it a claim again.
async fn pass_on_staffs_word(
    call: &ApiCall,
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
    summary: &ConversationSummary,
) -> Result<(), DeskError> {
    let to = summary.email_address.as_deref().unwrap_or_default();
    let mut added = request.add_addresses.iter().map(address_from_proto);
    let Some(address) = added.find(|address| address.equals_email(to)) else { return Ok(()) };

    let is_vouched_for = address.verified().is_some();
    let in_record = record.find_address(address.claim()).and_then(CustomerAddress::verified);
    let is_confirmation = is_vouched_for && summary.id.to_string() == request.conversation_id;
    let is_change = is_confirmation || is_vouched_for != summary.verified_email().is_some();
    if is_vouched_for == in_record.is_some() && is_change {
        let command = Command::SetVerification(Box::new(address));
        let envelope =
            CommandEnvelope { conversation: summary.id, origin: Origin::System, command };
        call.sessions.submit_command(envelope).await?;
    }
    Ok(())
}

/// A conversation without an address may still reject the new one, so that case is recorded afterwards.
async fn submit_audited_correction(
    call: &ApiCall,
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
        && call
            .sessions
            .read_conversation_summary(id, SystemRight::CustomerRecords.into())
            .await?
            .email_address
            .is_some()
    {
        call.desk.write_audit_entry(entry).await?;
    }
    Ok(())
}

/// `None` if the request does not concern the conversation's address.
fn plan_correction(
    record: &CustomerRecord,
    request: &v1::UpdateCustomerRequest,
    summary: &ConversationSummary,
    is_chosen: bool,
) -> Option<AddressCorrection> {
    if summary.ticket.reply_route == ReplyRoute::Messenger && !has_had_address(summary) {
        return None;
    }

    let removed = request.remove_addresses.iter().map(address_from_proto);
    let mut removed =
        email_addresses(removed.filter(|gone| record.find_address(gone.claim()).is_none()));

    let added = email_addresses(request.add_addresses.iter().map(address_from_proto));
    let may_take = |to: &EmailAddress| {
        summary.may_disclose(Disclosure::Correction { to: to.as_str(), is_chosen })
    };
    // An agent who enters an address in a conversation wants it used instead of a claimed one.
    let claimed = summary.email_address.as_deref().filter(|_| summary.verified_email().is_none());
    if let Some(claimed) = claimed.and_then(|text| text.parse::<EmailAddress>().ok())
        && summary.id.to_string() == request.conversation_id
        && request.remove_addresses.is_empty()
        && !added.contains(&claimed)
        && added.iter().any(may_take)
    {
        removed.push(claimed);
    }

    // A claimant must not learn a verified address, and a claim must not get a verified thread.
    let is_verified = summary.has_known_owner();
    let kept = record.addresses.iter().filter(|kept| {
        is_chosen && has_had_address(summary) && kept.verified().is_some() == is_verified
    });
    let replacement = added.into_iter().chain(email_addresses(kept.cloned())).find(may_take);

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
