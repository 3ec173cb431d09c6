//! Email to and from visitors and staff. An email must never contain anything that the visitor may
//! not see.

pub(crate) mod incoming;
mod mailboxes;
mod oauth;
pub(crate) mod outgoing;
pub(crate) mod received;
mod sanitiser;
mod status;
pub(crate) mod text_language;

const EMAIL_CHANNEL: &str = "email";
const MAX_MESSAGE_ID_BYTES: usize = 250;

fn is_usable_message_id(id: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_graphic() && !matches!(byte, b'<' | b'>');
    (1..=MAX_MESSAGE_ID_BYTES).contains(&id.len()) && id.bytes().all(is_allowed)
}
