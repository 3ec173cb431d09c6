//! Signed codes: one kind opens a file, and one proves that two customers are the same person. A
//! code has only letters, so that Markdown and the masking of card numbers leave it alone.

use super::is_same_secret;
use crate::CourierContext;
use crate::follow::EventBatch;
use crate::shared::conversations::{hashed_message_id, record_activity};
use frontdesk_conversation::{
    Activity, Command, CommandOutcome, ConversationSummary, Disclosure, EventBody, SenderCheck,
};
use frontdesk_core::addresses::{ClaimedAddress, EMAIL_CHANNEL};
use frontdesk_core::ids::{AttachmentId, ConversationId, SiteId, VisitorId};
use frontdesk_core::principal::Origin;
use frontdesk_desk_store::desk::{ChangeAttempts, empty_customer_record};
use frontdesk_rpc::ApiError;
use uuid::Uuid;

const CODE_PREFIX: &str = "fd-";
/// Two for each byte: 16 of an id, 4 of the expiry in seconds, and 10 of the signature.
const CODE_LETTERS: usize = 60;
const DAY_SECONDS: u64 = 86_400;

struct CodeSigner<'a>(&'a CourierContext, &'a SiteId, &'a str);

impl CodeSigner<'_> {
    fn signed_text(&self, id: Uuid, expiry: u32) -> String {
        let Self(_, site, purpose) = self;
        format!("{purpose} code {site} {id} {expiry}")
    }

    fn create_code(&self, id: Uuid, days: u64) -> String {
        let expiry = (self.0.clock.now().as_millis() / 1_000 + days * DAY_SECONDS) as u32;
        let signature = self.0.store.keyring().derive_secret(&self.signed_text(id, expiry));
        spell_code(id, expiry, &signature)
    }

    fn verify_code(&self, code: &str) -> Result<Uuid, ApiError> {
        let (id, expiry) = read_id_and_expiry(code);
        let accepted =
            self.0.store.keyring().derive_accepted_secrets(&self.signed_text(id, expiry));
        let is_valid = accepted.iter().any(|one| is_same_secret(code, spell_code(id, expiry, one)))
            && self.0.clock.now().as_millis() / 1_000 < u64::from(expiry);
        is_valid.then_some(id).ok_or_else(no_link)
    }
}

fn spell_code(id: Uuid, expiry: u32, signature: &[u8; 32]) -> String {
    let bytes = [&id.as_bytes()[..], &expiry.to_be_bytes(), &signature[..10]].concat();
    let halves = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    CODE_PREFIX.chars().chain(halves.map(|half| char::from(b'a' + half))).collect()
}

fn read_id_and_expiry(code: &str) -> (Uuid, u32) {
    let read_number = |start: usize, length| {
        let letters = code.bytes().skip(CODE_PREFIX.len() + start).take(length);
        letters.fold(0, |number, letter| (number << 4) | u128::from(letter.wrapping_sub(b'a')))
    };
    (Uuid::from_u128(read_number(0, 32)), read_number(32, 8) as u32)
}

fn no_link() -> ApiError {
    ApiError::NotFound("link".into())
}

pub(super) fn create_file_code(
    context: &CourierContext,
    site: &SiteId,
    id: AttachmentId,
) -> String {
    CodeSigner(context, site, "file").create_code(id.as_uuid(), 30)
}

/// The path of a link to a file that is too large for its email. It follows the public URL.
pub(crate) fn build_emailed_file_path(
    context: &CourierContext,
    site: &SiteId,
    id: AttachmentId,
) -> String {
    format!("v1/hooks/{site}/{EMAIL_CHANNEL}?file={}", create_file_code(context, site, id))
}

/// Messengers append their own parameters to a link.
pub(super) fn open_file_link(
    context: &CourierContext,
    site: &SiteId,
    query: &str,
) -> Result<AttachmentId, ApiError> {
    let code = query.split('&').next().unwrap_or_default();
    CodeSigner(context, site, "file").verify_code(code).map(AttachmentId::from_uuid)
}

/// The signature covers the conversation's readers, so a change of them ends the code.
fn customer_code_purpose(summary: &ConversationSummary) -> String {
    let claimed = find_claim_of_chat(summary).unwrap_or_default();
    let history = &summary.reader_history;
    format!("customer {} {} {claimed}", history.changed_seq.get(), history.address_changes)
}

/// Our emails carry a chat's code to this address, whose owner may never have chatted.
fn find_claim_of_chat(summary: &ConversationSummary) -> Option<&str> {
    let is_claimed = summary.is_readable_in_widget() && summary.verified_email().is_none();
    summary.email_address.as_deref().filter(|_| is_claimed)
}

async fn load_joinable_summary(
    context: &CourierContext,
    id: ConversationId,
) -> Result<ConversationSummary, ApiError> {
    let summary = context.find_summary(id).await?;
    summary.filter(|summary| summary.may_disclose(Disclosure::JoinCode)).ok_or_else(no_link)
}

pub(super) async fn create_customer_code(
    context: &CourierContext,
    site: &SiteId,
    id: ConversationId,
) -> Result<String, ApiError> {
    let purpose = customer_code_purpose(&load_joinable_summary(context, id).await?);
    Ok(CodeSigner(context, site, &purpose).create_code(id.as_uuid(), 1))
}

/// Merges the record of `visitor`, whose identity is verified, into that of the code's customer.
pub(super) async fn use_customer_code(
    context: &CourierContext,
    site: &SiteId,
    code: &str,
    visitor: VisitorId,
) -> Result<(), ApiError> {
    let id = ConversationId::from_uuid(read_id_and_expiry(code).0);
    let summary = load_joinable_summary(context, id).await?;
    CodeSigner(context, site, &customer_code_purpose(&summary)).verify_code(code)?;

    let claimed = find_claim_of_chat(&summary).map(ClaimedAddress::email);
    let both = [VisitorId::from_uuid(summary.visitor.id), visitor];
    let now = context.clock.now();
    let mut attempts = ChangeAttempts::default();
    while attempts.wait_for_next().await {
        let known = context.store.find_customers_of_visitors(site, &both).await?;
        let old =
            both.map(|one| known.get(&one).cloned().unwrap_or(empty_customer_record(one, now)));
        let [mut merged, other] = old.clone();
        if merged.visitors.contains(&visitor) {
            return Ok(());
        }
        if let Some(claimed) = &claimed
            && other.visitors.iter().any(|id| claimed.has_or_had_owner(site, *id))
        {
            return Err(no_link());
        }
        merged.merge_with(site, other);

        // Two accounts of the shop stay two customers.
        if old.iter().all(|record| !record.external_id.is_empty())
            || old.iter().any(|record| record.is_being_erased)
            || merged.find_exceeded_limit().is_some()
            || attempts.is_first() && !spend_code(context, id, code).await?
        {
            return Err(no_link());
        }
        let is_stored = context.store.replace_customers(site, &old, &mut merged, now).await?;
        if is_stored {
            return Ok(());
        }
    }
    Err(ApiError::unavailable("others keep changing the customer"))
}

/// False if the code was used before.
async fn spend_code(
    context: &CourierContext,
    id: ConversationId,
    code: &str,
) -> Result<bool, ApiError> {
    let command =
        Command::UseJoinCode { client_msg_id: hashed_message_id("code", &[code.as_bytes()]) };
    let outcome = context.submit_command(id, Origin::System, command).await?;
    Ok(matches!(outcome, CommandOutcome::Sent { duplicate: false, .. }))
}

/// A code counts only as the whole subject or the whole text. Replies, forwards and quotations
/// repeat a stranger's code among other words.
fn find_own_code<'t>(subject: &'t str, text: &'t str) -> Option<&'t str> {
    [subject.trim(), text.trim()].into_iter().find(|whole| is_code(whole))
}

fn is_code(word: &str) -> bool {
    word.strip_prefix(CODE_PREFIX).is_some_and(|letters| letters.len() == CODE_LETTERS)
}

/// Uses the code of each message whose sender is verified. The staff learns of a code that fails.
pub(crate) async fn use_received_codes(
    context: &CourierContext,
    batch: &EventBatch,
) -> Result<(), ApiError> {
    let visitor = VisitorId::from_uuid(batch.summary.visitor.id);
    for event in &batch.events {
        let EventBody::Message { text, origin: Some(origin), .. } = &event.body else { continue };
        // After a redirection, the sender may be another person than the visitor.
        let is_from_visitor = origin.sender_check == SenderCheck::Verified
            && !batch.summary.reader_history.was_redirected
            && origin.email.colleague.is_none()
            && !origin.is_from_machine;
        let used = match find_own_code(&origin.email.subject, text) {
            Some(code) if is_from_visitor => {
                use_customer_code(context, &batch.site.id, code, visitor).await
            }
            None if !text.split_whitespace().any(is_code) => continue,
            _ => Err(no_link()),
        };

        match used {
            Ok(()) => {}
            Err(error) if error.is_retryable() => return Err(error),
            Err(_) => {
                let key = hashed_message_id("code", &[event.seq.to_string().as_bytes()]);
                let text = "the code joined no records";
                let activity = Activity::for_staff(key, "customer_not_linked", &[], text);
                record_activity(context, batch.summary.id, activity).await?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_code_does_not_count() {
        let code = &format!("{CODE_PREFIX}{}", "a".repeat(CODE_LETTERS));
        assert_eq!(find_own_code(code, "Hi"), Some(code.as_str()));
        assert_eq!(find_own_code("", &format!("{code}\n")), Some(code.as_str()));
        assert_eq!(find_own_code("", &format!("{code}\nWhat is this?")), None);
        for quote in [
            "> ",
            "Not mine: ",
            "--- Forwarded message ---\n",
            "What?\n> ",
            "What?\n\nFrom: Eve\nSubject: ",
        ] {
            assert_eq!(find_own_code(&format!("Re: {code}"), &format!("{quote}{code}")), None);
        }
    }
}
