//! The section `mail` of a site's configuration. Mail servers are the operator's settings instead.

use super::address::MailAddress;
use crate::conversation::LocalizedText;
use crate::ids::QueueId;
use crate::time::Millis;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

pub const DEFAULT_UNREAD_AFTER: Millis = Millis::from_mins(10);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailSettings {
    /// `None`: the site sends no mail.
    pub sender_address: Option<MailAddress>,
    /// `None`: the site's title.
    pub sender_name: Option<String>,
    /// An answer is mailed if the visitor has not read it after this time.
    pub unread_after: Millis,
    pub addresses: Vec<IncomingAddress>,
    /// For the rule action `mail`, by name.
    pub templates: BTreeMap<Arc<str>, MailTemplate>,
}

/// An address at which the site receives mail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IncomingAddress {
    /// Has no plus tag.
    pub address: MailAddress,
    /// `None`: the routes choose the queue.
    pub queue: Option<QueueId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailTemplate {
    pub subject: LocalizedText,
    pub text: LocalizedText,
}

impl Default for MailSettings {
    fn default() -> Self {
        Self {
            sender_address: None,
            sender_name: None,
            unread_after: DEFAULT_UNREAD_AFTER,
            addresses: Vec::new(),
            templates: BTreeMap::new(),
        }
    }
}

impl MailSettings {
    pub fn sends_mail(&self) -> bool {
        self.sender_address.is_some()
    }

    /// Ignores a plus tag.
    pub fn find_incoming_address(&self, to: &MailAddress) -> Option<&IncomingAddress> {
        let mailbox = to.without_plus_tag();
        self.addresses.iter().find(|incoming| incoming.address == mailbox)
    }

    /// The address for replies to a conversation of this queue. `None`: the site receives no mail.
    pub fn reply_address_for_queue(&self, queue: &QueueId) -> Option<&MailAddress> {
        let of_queue = self.addresses.iter().find(|a| a.queue.as_ref() == Some(queue));
        of_queue.or(self.addresses.first()).map(|incoming| &incoming.address)
    }
}
