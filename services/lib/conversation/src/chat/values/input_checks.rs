//! Checks client input against the documented limits.

use super::customer::ContactDetails;
use super::messages::Attachment;
use super::openings::StartRequest;
use crate::content::email_address::EmailAddress;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::principal::Principal;
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::protocol_limits::{
    MAX_CHANNEL_BYTES, MAX_CONSENT_VERSION_BYTES, MAX_RECEIVED_ATTACHMENTS,
};
use frontdesk_core::size_limits;

pub(crate) fn check_message_content(
    text: &str,
    attachments: &[Attachment],
) -> Result<(), CommandError> {
    size_limits::MESSAGE_TEXT.check_text("text", text)?;
    if text.is_empty() && attachments.is_empty() {
        return Err(CommandError::Invalid("the message is empty"));
    }
    size_limits::MESSAGE_FILES.check_size("attachment_ids", attachments.len())?;
    Ok(())
}

/// For a message from an email or a messenger, and for its copies. It may have more files.
pub(crate) fn check_received_content(
    text: &str,
    attachments: &[Attachment],
) -> Result<(), CommandError> {
    if attachments.len() > MAX_RECEIVED_ATTACHMENTS {
        return Err(CommandError::Invalid("more than 500 attachments"));
    }
    check_message_content(text, attachments.get(..1).unwrap_or_default())
}

pub(crate) fn check_start_request(
    start: &StartRequest,
    principal: &Principal,
) -> Result<(), CommandError> {
    size_limits::ATTRIBUTES.check_size("attributes", start.attributes.len())?;
    let mut attribute_bytes = 0;
    for (key, value) in &start.attributes {
        size_limits::ATTRIBUTE_KEY.check_text("attributes.key", key)?;
        size_limits::ATTRIBUTE_VALUE.check_text("attributes.value", value)?;
        attribute_bytes += key.len() + value.len();
    }
    size_limits::ALL_ATTRIBUTES.check_size("attributes", attribute_bytes)?;
    size_limits::PAGE_ADDRESS.check_text("page", &start.page)?;
    size_limits::LANGUAGE.check_text("language", &start.language)?;
    size_limits::NAME.check_text("name", &principal.name)?;

    let pages_id = start.visited_pages.as_ref().map(|pages| &pages.client_msg_id);
    let problem = if start.attributes.contains_key("") {
        "an attribute's key is empty"
    } else if start.first_message.as_ref().is_some_and(|(id, _)| Some(id) == pages_id) {
        "the id of the first message is reserved"
    } else if start.channel.as_deref().is_some_and(|channel| !is_valid_channel_name(channel)) {
        "the channel must have 1 to 32 characters: a-z, 0-9 and -"
    } else if start
        .consent_version
        .as_deref()
        .is_some_and(|v| !(1..=MAX_CONSENT_VERSION_BYTES).contains(&v.len()))
    {
        "the consent version must have 1 to 64 bytes"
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
    size_limits::EMAIL_ADDRESS.check_text("email", email)?;
    size_limits::PHONE.check_text("phone", phone)?;
    size_limits::CONTACT_TEXT.check_text("text", text)?;

    let is_address = |email: &str| {
        let (name, host) = email.rsplit_once('@').unwrap_or_default();
        let is_plain = email.chars().all(|c| !c.is_whitespace() && !c.is_control());
        is_plain && !name.is_empty() && !host.is_empty() && !host.starts_with('.')
            || email.parse::<EmailAddress>().is_ok()
    };
    let problem = if email.is_empty() && phone.is_empty() {
        "an email address or a phone number is required"
    } else if !email.is_empty() && !is_address(email) {
        "the email address is invalid"
    } else if phone.contains(char::is_control) {
        "the phone number has control characters"
    } else {
        return Ok(());
    };
    Err(CommandError::Invalid(problem))
}

/// For details that a visitor has typed, and can still correct. The address must be one to which a
/// reply can go, and is returned in the spelling that a mail server takes.
pub(crate) fn parse_typed_contact(typed: &ContactDetails) -> Result<ContactDetails, CommandError> {
    check_contact_details(typed)?;
    let mut contact = typed.clone();
    if typed.email.is_empty() {
        return Ok(contact);
    }

    let invalid = CommandError::Invalid("the email address is invalid");
    let Some(address) = EmailAddress::from_header(&typed.email) else { return Err(invalid) };
    let ending = address.domain().rsplit('.').next().unwrap_or_default();
    if ending.len() < 2 || !ending.starts_with(|c: char| c.is_ascii_alphabetic()) {
        return Err(invalid);
    }

    if !typed.email.eq_ignore_ascii_case(address.as_str()) {
        contact.email = address.as_str().into();
    }
    Ok(contact)
}

/// For a subject that a caller of the API gives.
pub fn check_subject(subject: &str) -> Result<(), Problem> {
    if size_limits::SUBJECT.check_text("subject", subject).is_err() {
        return Err(size_limits::SUBJECT.describe_excess());
    }
    if subject.contains(char::is_control) {
        return Err(problem::not_one_line());
    }
    Ok(())
}
