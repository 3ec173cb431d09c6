//! The keys of an email's `MessageOrigin::data`, and the facts that rules and search take from
//! them.

use crate::addresses::VerifiedAddress;
use std::borrow::Cow;
use std::sync::Arc;

pub const SUBJECT: &str = "subject";

/// The end of the text, which looks like quoted history or a signature.
pub const FOLDED: &str = "folded";

/// The id of the file with the email's source.
pub const ORIGINAL: &str = "original";

/// The id of the file with the email's sanitised HTML.
pub const HTML: &str = "html";

/// The ids of the attachments that the HTML shows, with spaces between them.
pub const INLINE_PICTURES: &str = "inline_pictures";

/// These files belong to the message like its attachments.
pub const FILE_FACTS: [&str; 2] = [ORIGINAL, HTML];

/// The site's address to which the sender has written.
pub const TO: &str = "to";

/// The other recipients, with spaces between them.
pub const CC: &str = "cc";

/// The writer's name, if somebody in Cc has written instead of the customer.
pub const COLLEAGUE: &str = "colleague";

/// The address in From, if the sender comes from Reply-To.
pub const SENT_BY: &str = "sent_by";

/// The names under which rules find the sender of a first email, and its domain.
pub(crate) const SENDER_ATTRIBUTES: [&str; 2] = ["sender", "sender_domain"];

/// The words that rules see of a first message. Replies repeat the subject, so it counts only once.
pub(crate) fn subject_with_text<'t>(subject: &str, text: &'t str) -> Cow<'t, str> {
    if subject.is_empty() { text.into() } else { format!("{subject}\n{text}").into() }
}

/// The attributes by which rules know the sender of a first email.
pub(crate) fn sender_attributes(sender: &VerifiedAddress) -> Option<[(Arc<str>, Arc<str>); 2]> {
    let sender = sender.as_str();
    let (_, domain) = sender.split_once('@')?;
    let [sender_key, domain_key] = SENDER_ATTRIBUTES;
    Some([(sender_key.into(), sender.into()), (domain_key.into(), domain.into())])
}
