//! The data of a site: configuration, accounts and uploaded files. The store keeps these values as
//! they are, and the roles pass them on.

pub mod history;
pub mod images;
pub mod language;
pub mod opening_hours;
pub mod privacy;
pub mod widget;

use crate::identity::page_origins::OriginRule;
use crate::identity::sign_in_settings::SignInSettings;
use crate::ids::{AgentId, AttachmentId, CalendarId, ConversationId, QueueId, SiteId};
use crate::mail::MailSettings;
use crate::matching::MatchingRules;
use crate::presence::AgentProfile;
use crate::principal::UserRole;
use crate::queue::routes::QueueRoute;
use crate::queue::{AlarmRule, QueueLimits};
use crate::rules::SiteRules;
use crate::site::opening_hours::OpeningHours;
use crate::site::privacy::PrivacySettings;
use crate::site::widget::WidgetSettings;
use crate::tickets::TicketSettings;
use crate::time::{Millis, Timestamp};
use crate::webhooks::WebhookConfig;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The configuration of a queue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueConfig {
    pub id: QueueId,
    /// The name that staff see; `None`: the id.
    pub title: Option<String>,
    /// Priority, in minutes of waiting time.
    pub priority_minutes: u32,
    /// Slots of an agent that one chat takes.
    pub weight: u32,
    /// How long an agent has to answer an offer.
    pub offer_timeout: Millis,
    /// How long the slots stay taken after a chat.
    pub wrap_up: Millis,
    /// Which agents get its conversations.
    pub rules: Arc<MatchingRules>,
    /// One of the site's calendars; `None`: always open.
    pub hours: Option<CalendarId>,
    /// How many conversations may wait and how long, and what happens to the others.
    pub limits: QueueLimits,
    /// The target for the first answer. The service level measures the wait against it.
    pub answer_within: Option<Millis>,
    /// The target for each further answer.
    #[serde(default)]
    pub reply_within: Option<Millis>,
    /// The target for the end of the conversation.
    #[serde(default)]
    pub solve_within: Option<Millis>,
    pub alarms: Vec<AlarmRule>,
    /// How long a transferred conversation waits before it returns to the agent who transferred it;
    /// `None`: forever.
    pub return_transfer_after: Option<Millis>,
}

impl QueueConfig {
    /// A queue that serves every conversation: weight 1, 30 s to answer an offer, no wrap-up.
    pub fn queue_with_defaults(id: QueueId) -> Self {
        Self {
            id,
            title: None,
            priority_minutes: 0,
            weight: 1,
            offer_timeout: Millis::from_secs(30),
            wrap_up: Millis::ZERO,
            rules: Arc::default(),
            hours: None,
            limits: QueueLimits::default(),
            answer_within: None,
            reply_within: None,
            solve_within: None,
            alarms: Vec::new(),
            return_transfer_after: None,
        }
    }
}

/// The configuration of a site, which is a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteConfig {
    pub id: SiteId,
    /// Display name.
    pub title: String,
    /// Public key of the widget: `pk_` and at least 24 characters. Unique among all sites.
    pub widget_key: String,
    /// Pages that may show the widget, besides those of the gateway itself.
    pub origins: Vec<OriginRule>,
    pub widget: WidgetSettings,
    #[serde(default)]
    pub mail: Arc<MailSettings>,
    /// For conversations that name no queue. Must be one of `queues`.
    pub default_queue: QueueId,
    /// At least one.
    pub queues: Vec<QueueConfig>,
    /// Rules that choose the queue if a conversation names none. The first matching rule decides.
    pub routes: Vec<QueueRoute>,
    /// Rules, macros and questions.
    #[serde(default)]
    pub rules: Arc<SiteRules>,
    /// The programs that get the events of conversations.
    #[serde(default)]
    pub webhooks: Vec<WebhookConfig>,
    /// Opening hours to which queues can refer.
    pub calendars: BTreeMap<CalendarId, Arc<OpeningHours>>,
    /// Named priorities and fields.
    #[serde(default)]
    pub tickets: Arc<TicketSettings>,
    /// After so many missed offers in a row, an agent is set to Away; `None`: never.
    pub away_after_missed: Option<u32>,
    /// The difficulty of the proof of work for new anonymous visitors; `None`: no proof.
    pub proof_of_work_bits: Option<u32>,
    /// How long the site keeps data of visitors, and the text to which they agree.
    pub privacy: PrivacySettings,
    /// How customers and bots prove their identity.
    #[serde(default)]
    pub sign_in: SignInSettings,
}

impl SiteConfig {
    /// Whether the courier must be notified of every event, not only of changed summaries.
    pub fn has_prompt_subscribers(&self) -> bool {
        !self.webhooks.is_empty()
    }

    pub fn find_queue(&self, id: &QueueId) -> Option<&QueueConfig> {
        self.queues.iter().find(|queue| queue.id == *id)
    }

    /// The opening hours of a queue; `None`: always open.
    pub fn opening_hours_of_queue(&self, queue: &QueueConfig) -> Option<&Arc<OpeningHours>> {
        queue.hours.as_ref().and_then(|name| self.calendars.get(name))
    }
}

/// The account of an agent or supervisor, without the password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentAccount {
    pub id: AgentId,
    pub site: SiteId,
    /// In lower case, and unique within the site.
    pub email: String,
    /// `Agent` or `Supervisor`.
    pub role: UserRole,
    pub profile: AgentProfile,
    /// A disabled account cannot sign in, and its tokens are refused.
    pub disabled: bool,
    /// Tokens of an earlier generation are refused. 0 for a new account. Only the store changes it.
    pub token_generation: u32,
}

/// An uploaded file. Its bytes are in the attachment store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttachmentRecord {
    pub id: AttachmentId,
    pub site: SiteId,
    /// The conversation to which it was uploaded.
    pub conversation: ConversationId,
    /// File name without path parts, at most 200 bytes.
    pub file_name: String,
    /// Detected from the file's bytes.
    pub media_type: String,
    /// In bytes.
    pub size_bytes: u32,
    /// The start of the upload while it is pending, and then its end.
    pub created_at: Timestamp,
    pub state: AttachmentState,
}

/// A file that no message names is removed after this time.
pub const UNSENT_ATTACHMENT_LIFETIME: Millis = Millis::from_mins(60);

/// A record exists before the first byte of its file is stored and after the last one is deleted.
/// No failure can therefore leave bytes that nobody finds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AttachmentState {
    /// The upload is running or has failed. The record has no name, type or size yet. An erasure
    /// keeps such a record, because bytes may still arrive.
    Pending,
    /// The file is complete, and no message names it.
    Uploaded,
    /// A message that names the file was submitted, and may have been stored.
    Sending,
    /// A message names the file, or its sender never learned whether it was stored.
    Sent,
    /// The file was not sent in time and is being deleted.
    Discarded,
}

impl AttachmentState {
    /// Whether the file may be downloaded and sent.
    pub fn is_available(self) -> bool {
        matches!(self, Self::Uploaded | Self::Sending | Self::Sent)
    }
}
