//! The data that a site accepts from its visitors, how long it keeps them, and the text to which
//! visitors agree.

use crate::conversation::{ConversationPhase, ConversationSummary, ErasedReason, LocalizedText};
use crate::ids::{ConversationId, Seq, SiteId};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The privacy settings of a site.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PrivacySettings {
    pub retention: RetentionPeriods,
    /// Visitors must accept this text before they start a conversation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consent: Option<ConsentText>,
    /// Query parameters that stay in the address of a visitor's page.
    pub page_parameters: Vec<String>,
    /// Kinds of files that may be uploaded, in lower case and without the dot. Empty: every kind.
    pub file_extensions: Vec<String>,
}

impl PrivacySettings {
    pub fn accepts_file_name(&self, name: &str) -> bool {
        let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
        let is_listed = |listed: &String| listed.eq_ignore_ascii_case(extension);
        self.file_extensions.is_empty() || self.file_extensions.iter().any(is_listed)
    }
}

/// How long data is kept; `None`: forever.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RetentionPeriods {
    /// Text of a conversation, counted from its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closed_conversations: Option<Millis>,
    /// Files, counted from their upload.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attachments: Option<Millis>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsentText {
    /// Changes with the text.
    pub version: Arc<str>,
    /// In several languages.
    pub text: LocalizedText,
    /// URL of the full text; may be empty.
    pub link: Arc<str>,
}

/// A conversation whose erasure has been decided but is not finished. The journal stores it, so
/// that the erasure continues after a failure or a crash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingErasure {
    pub conversation: ConversationId,
    pub site: SiteId,
    pub reason: ErasedReason,
    /// The stored events up to this one have lost their content.
    pub erased_up_to: Seq,
}

impl PendingErasure {
    /// An erasure that has not begun.
    pub fn of_conversation(summary: &ConversationSummary, reason: ErasedReason) -> Self {
        let (conversation, site) = (summary.id, summary.site.clone());
        Self { conversation, site, reason, erased_up_to: Seq::ZERO }
    }
}

/// Where the bytes of erased data may still be, although nothing reads them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ErasedDataRemnants {
    /// In no file.
    None,
    /// In the files of a database server, until it cleans up.
    UntilVacuum,
}

impl RetentionPeriods {
    /// Whether the conversation must be erased by now.
    pub fn requires_erasure(&self, conversation: &ConversationSummary, now: Timestamp) -> bool {
        let (Some(period), false) = (self.closed_conversations, conversation.erased) else {
            return false;
        };
        matches!(&conversation.phase, ConversationPhase::Closed { at } if now.since(*at) >= period)
    }

    /// Conversations whose last event is later than this need no check, because the end of a
    /// conversation is an event.
    pub fn conversation_retention_cutoff(&self, now: Timestamp) -> Option<Timestamp> {
        self.closed_conversations.map(|period| now - period)
    }

    /// Files that were uploaded before this time must be removed.
    pub fn attachment_retention_cutoff(&self, now: Timestamp) -> Option<Timestamp> {
        self.attachments.map(|period| now - period)
    }
}
