//! Finds the proven identity for a look-up, and puts its result into the team's template.
//! A claimed identity must never pass.

use crate::channels::is_messenger;
use crate::conversation::{ConversationSummary, MessageOrigin, SenderCheck};
use crate::messages::escape_markdown;
use serde::Serialize;
use serde_json::Value;

const MAX_VALUE_BYTES: usize = 500;
const MAX_FILLED_BYTES: usize = 8_000;

#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ProvenIdentity<'s> {
    pub external_id: Option<&'s str>,
    pub email: Option<&'s str>,
}

impl<'s> ProvenIdentity<'s> {
    /// In a chat the proof is the site's JWT. For a mail it is the verdict of the mail server.
    pub fn of_asker(
        summary: &'s ConversationSummary,
        origin: Option<&'s MessageOrigin>,
    ) -> Option<Self> {
        let Some(origin) = origin else {
            let customer = summary.customer.as_ref()?;
            let email = Some(&*customer.email).filter(|email| !email.is_empty());
            return Some(Self { external_id: Some(&customer.id), email });
        };
        let is_proven = origin.sender_check == SenderCheck::Verified
            && !is_messenger(&origin.channel)
            && summary.mail_address.as_ref() == Some(&origin.sender);
        is_proven.then_some(Self { external_id: None, email: Some(&origin.sender) })
    }
}

/// Replaces `{number}` or `{order.number}`. `None` unless each value is a short text or a number.
pub fn fill_look_up_template(template: &str, values: &Value) -> Option<String> {
    let mut parts = template.split('{');
    let mut filled = parts.next()?.to_owned();
    for part in parts {
        let (name, rest) = part.split_once('}')?;
        let value = match values.pointer(&format!("/{}", name.trim().replace('.', "/")))? {
            Value::String(text) if (1..=MAX_VALUE_BYTES).contains(&text.len()) => text.clone(),
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        filled.extend([&escape_markdown(&value), rest]);
    }
    (filled.len() <= MAX_FILLED_BYTES).then_some(filled)
}
