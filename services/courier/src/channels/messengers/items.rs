//! The things that come from a platform and go to it, in the same form for every messenger.

use bytes::Bytes;
use frontdesk_conversation::MessageReferral;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::OptChoice;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ChannelItem {
    Message(IncomingMessage),
    /// A message of the company; `sender` is the customer who got it. The engine drops its own.
    Echo(IncomingMessage),
    Receipt {
        customer: String,
        of: ReceiptTarget,
        state: ReceiptState,
    },
    /// The message with the platform's `id` was taken back.
    Removal {
        customer: String,
        id: String,
    },
    /// The platform has given a customer another id.
    Alias {
        old: String,
        new: String,
    },
    /// The following items belong to this account, on a platform whose webhook serves several.
    /// The engine drops them if `Adapter::fetch_account_id` has named another.
    Account {
        id: String,
    },
    /// The phone number of a customer in the following items.
    Number {
        customer: String,
        number: String,
    },
    /// The customer has used the platform's own way to opt out or in.
    Preference {
        customer: String,
        choice: OptChoice,
        at: Option<Timestamp>,
    },
    /// The platform has something for `Adapter::pull`.
    Pull {
        hint: String,
    },
    /// The platform waits for `Adapter::acknowledge`, such as after a press of a button.
    Acknowledge {
        customer: String,
        id: String,
    },
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IncomingMessage {
    /// The platform's id of the customer. Answers go to exactly this address.
    pub(crate) sender: String,
    /// Unique for this sender, also for each edit.
    pub(crate) id: String,
    /// If this is an edit: the `id` of the message that it replaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) edited_id: Option<String>,
    /// By the platform's clock. The reply window begins then.
    pub(crate) sent_at: Option<Timestamp>,
    pub(crate) name: String,
    pub(crate) phone: String,
    pub(crate) language: String,
    /// Plain text. For a button it is the label, if the platform tells it.
    pub(crate) text: String,
    /// The `data` of the pressed button.
    pub(crate) button: String,
    pub(crate) files: Vec<PlatformFile>,
    /// The platform's id of the message that this one quotes, or reacts to.
    pub(crate) quoted_id: String,
    pub(crate) referral: Option<Box<MessageReferral>>,
    /// Set if the platform knows the text as a keyword. An account can add its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) keyword: Option<OptChoice>,
}

impl IncomingMessage {
    /// The same for a message and its edits, because the customer takes them back together.
    pub(crate) fn original_id(&self) -> &str {
        self.edited_id.as_deref().unwrap_or(&self.id)
    }
}

/// The text for a message of a kind that an adapter cannot read.
pub(crate) fn unsupported_text(kind: &str) -> String {
    format!("[Unsupported message: {kind}]")
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PlatformFile {
    /// For `Adapter::fetch_file`. It may be stored, so it must not contain a secret of the channel.
    pub(crate) reference: String,
    /// If it is empty, the answer's headers or the file's bytes give a name.
    pub(crate) name: String,
    /// In bytes; 0 if unknown.
    pub(crate) size: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ReceiptTarget {
    /// The result of `Adapter::send`.
    PlatformId(String),
    /// `OutgoingPart::id`.
    PartId(String),
    /// All messages that were sent until then.
    Until(Timestamp),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ReceiptState {
    Sent,
    Delivered,
    Read,
    /// Classified like an answer with the same code.
    Failed(super::PlatformError),
}

/// One call's worth of a message. It keeps the adapter's limits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OutgoingPart {
    /// 32 hexadecimal digits, the same in each attempt.
    pub(crate) id: String,
    pub(crate) recipient: String,
    pub(crate) content: PartContent,
    /// Not by a rule, a bot or the assistant.
    pub(crate) is_by_person: bool,
    pub(crate) since_customer_wrote: Millis,
    /// The platform's id of the customer's last message.
    pub(crate) reply_to: String,
    /// Counts the parts for `reply_to` from 1. With an allowance, both are the same in each attempt.
    pub(crate) reply_number: u32,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PartContent {
    /// Without Markdown.
    Text(String),
    Buttons {
        text: String,
        buttons: Vec<Button>,
    },
    File(OutgoingFile),
    Template {
        name: String,
        language: String,
        parameters: Vec<TemplateParameter>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Button {
    pub(crate) label: String,
    /// At most 24 digits and `_`.
    pub(crate) data: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OutgoingFile {
    pub(crate) name: String,
    pub(crate) media_type: String,
    pub(crate) bytes: Bytes,
    /// Public and signed.
    pub(crate) url: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TemplateParameter {
    /// The text between `{{` and `}}`. Numbered parameters come in the order of their numbers.
    pub(crate) name: String,
    pub(crate) value: String,
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(late_file: PlatformFile, waiting_message: IncomingMessage);
