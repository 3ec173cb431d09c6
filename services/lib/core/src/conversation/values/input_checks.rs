//! Checks client input against the documented limits.

use super::customer::ContactDetails;
use super::error::CommandError;
use super::messages::Attachment;
use super::openings::StartRequest;
use crate::principal::Principal;
use crate::protocol_limits::{
    MAX_ALL_ATTRIBUTES_BYTES, MAX_ATTACHMENTS, MAX_ATTRIBUTE_KEY_BYTES, MAX_ATTRIBUTE_VALUE_BYTES,
    MAX_ATTRIBUTES, MAX_CHANNEL_BYTES, MAX_CONSENT_VERSION_BYTES, MAX_CONTACT_TEXT_BYTES,
    MAX_EMAIL_BYTES, MAX_LANGUAGE_BYTES, MAX_NAME_CHARS, MAX_PAGE_URL_BYTES, MAX_PHONE_BYTES,
    MAX_PREVIEW_BYTES, MAX_TEXT_BYTES,
};

pub(crate) fn check_message_content(
    text: &str,
    attachments: &[Attachment],
) -> Result<(), CommandError> {
    if text.len() > MAX_TEXT_BYTES {
        return Err(CommandError::Invalid("the text is longer than 32 KiB"));
    }
    if text.is_empty() && attachments.is_empty() {
        return Err(CommandError::Invalid("the message is empty"));
    }
    if attachments.len() > MAX_ATTACHMENTS {
        return Err(CommandError::Invalid("more than 10 attachments"));
    }
    Ok(())
}

pub(crate) fn check_start_request(
    start: &StartRequest,
    principal: &Principal,
) -> Result<(), CommandError> {
    let too_long = |k: &str, v: &str| {
        k.is_empty() || k.len() > MAX_ATTRIBUTE_KEY_BYTES || v.len() > MAX_ATTRIBUTE_VALUE_BYTES
    };
    let attribute_bytes: usize = start.attributes.iter().map(|(k, v)| k.len() + v.len()).sum();
    let pages_id = start.visited_pages.as_ref().map(|pages| &pages.client_msg_id);
    let problem = if start.attributes.len() > MAX_ATTRIBUTES {
        "more than 32 attributes"
    } else if start.attributes.iter().any(|(k, v)| too_long(k, v)) {
        "an attribute's key or value is too long"
    } else if attribute_bytes > MAX_ALL_ATTRIBUTES_BYTES {
        "all attributes together are longer than 8 KiB"
    } else if start.page.len() > MAX_PAGE_URL_BYTES {
        "the page's address is too long"
    } else if start.first_message.as_ref().is_some_and(|(id, _)| Some(id) == pages_id) {
        "the id of the first message is reserved"
    } else if start.language.len() > MAX_LANGUAGE_BYTES {
        "the language tag is too long"
    } else if start.channel.as_deref().is_some_and(|channel| !is_valid_channel_name(channel)) {
        "the channel must have 1 to 32 characters: a-z, 0-9 and -"
    } else if start
        .consent_version
        .as_deref()
        .is_some_and(|v| !(1..=MAX_CONSENT_VERSION_BYTES).contains(&v.len()))
    {
        "the consent version must have 1 to 64 bytes"
    } else if principal.name.chars().count() > MAX_NAME_CHARS {
        "the name is too long"
    } else {
        return Ok(());
    };
    Err(CommandError::Invalid(problem))
}

pub fn is_valid_channel_name(name: &str) -> bool {
    let is_plain = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    (1..=MAX_CHANNEL_BYTES).contains(&name.len()) && name.bytes().all(is_plain)
}

pub(crate) fn check_contact_details(contact: &ContactDetails) -> Result<(), CommandError> {
    let ContactDetails { email, phone, text } = contact;
    let is_address = |email: &str| {
        let (name, host) = email.rsplit_once('@').unwrap_or_default();
        let is_plain = email.chars().all(|c| !c.is_whitespace() && !c.is_control());
        is_plain && !name.is_empty() && !host.is_empty() && !host.starts_with('.')
    };
    let problem = if email.is_empty() && phone.is_empty() {
        "an email address or a phone number is required"
    } else if email.len() > MAX_EMAIL_BYTES || !email.is_empty() && !is_address(email) {
        "the email address is invalid"
    } else if phone.len() > MAX_PHONE_BYTES || phone.contains(char::is_control) {
        "the phone number is longer than 200 bytes or has control characters"
    } else if text.len() > MAX_CONTACT_TEXT_BYTES {
        "the text is longer than 4 KiB"
    } else {
        return Ok(());
    };
    Err(CommandError::Invalid(problem))
}

/// For a subject that a caller of the API gives.
pub fn check_subject(subject: &str) -> Result<(), &'static str> {
    if subject.len() > MAX_PREVIEW_BYTES || subject.contains(char::is_control) {
        return Err("must be one line of at most 200 bytes");
    }
    Ok(())
}
