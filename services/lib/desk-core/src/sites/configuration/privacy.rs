//! The data that a site accepts from its visitors, how long it keeps them, and the text to which
//! visitors agree.

use frontdesk_conversation::content::localized_text::LocalizedText;
use frontdesk_conversation::{ConversationSummary, MAX_CONSENT_VERSION_BYTES};
use frontdesk_core::setting_schema::text_forms::OptionalDuration;
use frontdesk_core::setting_schema::{Format, MaxBytes};
use frontdesk_core::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PrivacySettings {
    /// How long conversations and files are kept.
    pub retention: RetentionPeriods,
    /// Visitors must accept this text before they start a conversation.
    pub consent: Option<ConsentText>,
    /// Query parameters that stay in the address of a visitor's page.
    #[schemars(length(max = 64), transform = Format::PageParameter)]
    pub page_parameters: Vec<String>,
    /// Kinds of files that may be uploaded, such as `pdf`. Every kind if absent.
    #[schemars(length(min = 1, max = 64), transform = Format::FileExtension)]
    pub file_extensions: Vec<String>,
    /// Agents and bots read others' resolved and snoozed conversations only in the queues that they
    /// serve.
    pub limit_agents_to_own_queues: bool,
    /// Stores the numbers of payment cards as they were written. Otherwise only their last four
    /// digits are stored.
    pub keep_card_numbers: bool,
}

impl PrivacySettings {
    pub fn accepts_file_name(&self, name: &str) -> bool {
        let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
        let is_listed = |listed: &String| listed.eq_ignore_ascii_case(extension);
        self.file_extensions.is_empty() || self.file_extensions.iter().any(is_listed)
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Retention")]
pub struct RetentionPeriods {
    /// For a conversation, counted from its end. Forever if absent.
    #[serde(rename = "resolved", with = "OptionalDuration")]
    #[schemars(extend("x-range" = RETENTION_RANGE))]
    pub resolved_conversations: Option<Millis>,
    /// For a file, counted from its upload. As long as its conversation if absent.
    #[serde(with = "OptionalDuration")]
    #[schemars(extend("x-range" = RETENTION_RANGE))]
    pub attachments: Option<Millis>,
}

/// With a shorter time, a conversation could be erased before its visitor has rated it.
const RETENTION_RANGE: [&str; 2] = ["1h", "36600days"];

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Consent")]
pub struct ConsentText {
    /// Change it with the text, so that visitors accept again.
    #[schemars(transform = MaxBytes(MAX_CONSENT_VERSION_BYTES))]
    pub version: Arc<str>,
    /// The text that visitors accept, by language.
    pub text: LocalizedText,
    /// The address of the full text.
    #[serde(default)]
    #[schemars(transform = Format::Link)]
    pub link: Arc<str>,
}

impl RetentionPeriods {
    /// Whether the conversation must be erased by now.
    pub fn requires_erasure(&self, conversation: &ConversationSummary, now: Timestamp) -> bool {
        let retention = conversation.retention_starts_at().zip(self.resolved_conversations);
        retention.is_some_and(|(start, period)| now.since(start) >= period)
    }

    /// Conversations that have ended by this time must be erased.
    pub fn conversation_retention_cutoff(&self, now: Timestamp) -> Option<Timestamp> {
        self.resolved_conversations.map(|period| now - period)
    }

    /// Files that were uploaded before this time must be removed.
    pub fn attachment_retention_cutoff(&self, now: Timestamp) -> Option<Timestamp> {
        self.attachments.map(|period| now - period)
    }
}
