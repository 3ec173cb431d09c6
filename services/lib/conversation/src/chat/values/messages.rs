//! The parts of a message besides its text, and the other lines of a thread.

use super::email_facts::EmailFacts;
use super::messenger_facts::MessageReferral;
use frontdesk_core::addresses::{CustomerAddress, SenderCheck};
use frontdesk_core::ids::{AttachmentId, ClientMsgId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Directly after `Started`, so it belongs to the command that has started the conversation.
pub const OPENING_MESSAGE_SEQ: Seq = Seq::new(2);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Attachment {
    pub id: AttachmentId,
    /// File name without path parts, at most 200 bytes.
    pub name: Arc<str>,
    /// Detected from the file's bytes.
    pub media_type: Arc<str>,
    /// In bytes.
    pub size: u32,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum MessageIntent {
    /// Anything that may need an answer. Messages of the staff and of rules have this value too.
    #[default]
    Question,
    /// A hello before the first question of a request.
    Greeting,
    Thanks,
    /// A friendly emoji.
    Reaction,
    /// The answer to a survey, without a further wish.
    Rating,
    OutOfOffice,
    /// A keyword for the messenger or the carrier, such as STOP.
    Command,
    /// A further message in a messenger, after the staff has marked the conversation as spam.
    Spam,
}

impl MessageIntent {
    /// An aside is shown, but it begins no request and changes nobody's turn.
    pub fn is_aside(self) -> bool {
        !matches!(self, Self::Question | Self::Greeting)
    }
}

/// Where the text of a message comes from, if its sender has not written it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MessageSource {
    /// A rule, a macro or the assistant.
    Rule,
    ClosedNotice,
    /// The messenger's own app, so the customer has the message already.
    Echo,
    Template,
}

/// The wording that a visitor got from a rule with several.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RuleVariant {
    /// The rule's public code.
    pub rule: Arc<str>,
    pub name: Arc<str>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PressedButton {
    pub ask_seq: Seq,
    pub value: Arc<str>,
}

/// A file that is still to be fetched from a messenger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LateFile {
    pub reference: String,
    pub name: String,
    pub size: u64,
}

/// Why a message has less than its sender has sent. `channels.proto` explains the reasons.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageOmission {
    TextShortened,
    TooLarge,
    TooComplex,
    FilesRejected,
}

/// Where a message came from. `channels.proto` explains the fields.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MessageOrigin {
    pub channel: Arc<str>,
    /// The channel's own id of the message. May be empty.
    pub external_id: Arc<str>,
    /// The sender's address on the channel. Empty for a form, which proves no address.
    pub sender: Arc<str>,
    pub sender_check: SenderCheck,
    /// The sender has started several conversations in a row that no agent has taken.
    pub may_be_robot: bool,
    pub email: EmailFacts,
    pub omissions: BTreeSet<MessageOmission>,
    pub edited_external_id: Option<Arc<str>>,
    /// `Seq::ZERO` if the quoted message is not among the latest events.
    pub quoted_seq: Option<Seq>,
    pub referral: Option<Box<MessageReferral>>,
    pub is_from_machine: bool,
    pub is_command: bool,
    pub is_restored: bool,
    pub folds_new_words: bool,
    pub continues_conversation: bool,
    pub old_email_date: Option<Timestamp>,
    pub platform_time: Option<Timestamp>,
    pub reply_window: Option<Millis>,
    pub button: Option<PressedButton>,
    pub late_files: Vec<LateFile>,
    pub files_of_seq: Option<Seq>,
}

impl MessageOrigin {
    /// Keeps the sender and the channel's ids, and drops all else about the message.
    #[must_use]
    pub fn without_content(&self) -> Self {
        Self {
            channel: self.channel.clone(),
            external_id: self.external_id.clone(),
            edited_external_id: self.edited_external_id.clone(),
            sender: self.sender.clone(),
            sender_check: self.sender_check,
            may_be_robot: self.may_be_robot,
            ..Self::default()
        }
    }

    /// `None` for a form.
    pub fn sender_address(&self) -> Option<CustomerAddress> {
        let has_sender = !self.sender.is_empty();
        has_sender
            .then(|| CustomerAddress::of_sender(&self.channel, &self.sender, self.sender_check))
    }

    /// The reply window begins then. A platform may deliver late, and its clock may be ahead.
    pub fn written_at(&self, received_at: Timestamp) -> Timestamp {
        self.platform_time.unwrap_or(received_at).min(received_at)
    }

    pub(crate) fn window_closes_at(&self, received_at: Timestamp) -> Option<Timestamp> {
        let window = self.reply_window.filter(|_| self.files_of_seq.is_none())?;
        Some(self.written_at(received_at) + window)
    }
}

/// Pages of the website that the visitor has opened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct VisitedPages {
    pub client_msg_id: ClientMsgId,
    /// The newest last.
    pub urls: Vec<String>,
}

/// A line for the staff to read, such as "Some messages were not stored". No decision and no state
/// may depend on it, so whatever matters to a rule needs an event of its own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Activity {
    /// The journal stores an activity once for each author and id.
    pub client_msg_id: ClientMsgId,
    /// Such as `channel_flood`. The workspace chooses its translation by this.
    pub kind: Arc<str>,
    pub data: BTreeMap<Arc<str>, Arc<str>>,
    /// One line in English, for readers that do not know the kind.
    pub text: Arc<str>,
}

impl Activity {
    /// Empty values are left out of `data`.
    pub fn for_staff(id: ClientMsgId, kind: &str, data: &[(&str, &str)], text: &str) -> Self {
        let data = data.iter().filter(|(_, value)| !value.is_empty());
        let data = data.map(|&(key, value)| (key.into(), value.into())).collect();
        Self { client_msg_id: id, kind: kind.into(), data, text: text.into() }
    }
}
