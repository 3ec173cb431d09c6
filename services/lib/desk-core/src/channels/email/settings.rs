//! The section `email` of a site's configuration. Mail servers are not part of it.

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::content::localized_text::LocalizedText;
use frontdesk_core::ids::QueueId;
use frontdesk_core::setting_schema::{DurationText, Format, MapKeys, MaxBytes};
use frontdesk_core::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Email")]
pub struct EmailSettings {
    /// The address from which emails come. The site sends no email if it is absent.
    pub sender_address: Option<EmailAddress>,
    /// The site's title if absent.
    #[schemars(transform = Format::DisplayName)]
    pub sender_name: Option<String>,
    /// Answers come from `sender_address`, and not from the address to which the customer has
    /// written. Some SMTP servers allow only one sender.
    pub only_sender_address: bool,
    /// An answer is emailed if the visitor has not read it after this time.
    #[serde(with = "DurationText")]
    #[schemars(extend("x-range" = ["1s", "1day"]))]
    pub unread_after: Millis,
    /// An agent gets an email if they have not looked at a conversation this long after it called
    /// for them.
    #[serde(with = "DurationText")]
    #[schemars(extend("x-range" = ["1s", "1day"]))]
    pub notify_agents_after: Millis,
    /// The addresses at which the site receives email.
    #[schemars(length(max = 64))]
    pub addresses: Vec<IncomingAddress>,
    /// Senders such as a contact form, whose `Reply-To` files an email under that customer's record.
    /// From any other sender, `Reply-To` is only a claim.
    #[schemars(length(max = 32))]
    pub trusted_relays: Vec<EmailAddress>,
    /// The emails that the action `email` sends, by name.
    #[schemars(transform = MapKeys(Format::Id, 64))]
    pub templates: BTreeMap<Arc<str>, EmailTemplate>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Incoming address", extend("x-key" = "address"))]
pub struct IncomingAddress {
    /// Must not contain `+`.
    pub address: EmailAddress,
    /// The queue for email to this address. The routes choose it if absent.
    pub queue: Option<QueueId>,
    /// The name in emails from this address. The site's sender name if absent.
    #[schemars(transform = Format::DisplayName)]
    pub sender_name: Option<String>,
    /// Markdown for replies from this address. It stands below the agent's name or signature.
    #[schemars(transform = MaxBytes(500))]
    pub signature: Option<String>,
}

impl From<EmailAddress> for IncomingAddress {
    fn from(address: EmailAddress) -> Self {
        Self { address, queue: None, sender_name: None, signature: None }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Email template")]
pub struct EmailTemplate {
    /// The name that staff see. The template's key if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = Format::DisplayName)]
    pub title: Option<String>,
    /// By language.
    #[schemars(transform = MaxBytes(200))]
    pub subject: LocalizedText,
    /// By language. `{name}` stands for the customer's name, and `{opening_hours}` for the hours of
    /// the queue.
    #[schemars(transform = MaxBytes(8 * 1024))]
    pub text: LocalizedText,
}

impl Default for EmailSettings {
    fn default() -> Self {
        Self {
            sender_address: None,
            sender_name: None,
            only_sender_address: false,
            unread_after: Millis::from_mins(10),
            notify_agents_after: Millis::from_mins(10),
            addresses: Vec::new(),
            trusted_relays: Vec::new(),
            templates: BTreeMap::new(),
        }
    }
}

impl EmailSettings {
    pub fn sends_email(&self) -> bool {
        self.sender_address.is_some()
    }

    /// Ignores a plus tag.
    pub fn find_incoming_address(&self, to: &EmailAddress) -> Option<&IncomingAddress> {
        let mailbox = to.without_plus_tag();
        self.addresses.iter().find(|incoming| incoming.address == mailbox)
    }

    /// The address for replies to a conversation of this queue. `None`: the site receives no email.
    pub fn reply_address_for_queue(&self, queue: &QueueId) -> Option<&EmailAddress> {
        let of_queue = self.addresses.iter().find(|a| a.queue.as_ref() == Some(queue));
        of_queue.or(self.addresses.first()).map(|incoming| &incoming.address)
    }
}
