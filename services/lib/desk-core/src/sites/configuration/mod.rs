//! The data of a site: configuration, accounts and uploaded files. The store keeps these values as
//! they are, and the roles pass them on.

pub mod agents;
pub mod domain_grants;
mod health_subjects;
mod help_centre;
pub mod history;
mod lost_secrets;
pub mod operator_terms;
pub mod privacy;
pub mod queue_limit;
pub mod schema;
mod secrets_for_undo;
pub mod site_marks;
pub mod widget;
pub mod widget_home;

pub use agents::AgentAccount;
pub use help_centre::HelpCentreSettings;
pub use secrets_for_undo::SecretsForUndo;

use crate::access::identity::page_origins::OriginRule;
use crate::access::identity::sign_in_settings::{IdentitySettings, SignInSettings};
use crate::channels::email::EmailSettings;
use crate::channels::email::mailbox::MailboxConnection;
use crate::channels::messengers::ChannelConfig;
use crate::customers::app_push::AppPushSettings;
use crate::integrations::webhooks::{MAX_WEBHOOKS, WebhookConfig, WebhookFormat};
use crate::knowledge::actions::{ActionConfig, SiteAction};
use crate::knowledge::models::ModelSettings;
use crate::reports::reviews::ScorecardConfig;
use crate::sites::configuration::agents::AgentSettings;
use crate::sites::configuration::operator_terms::OperatorTerms;
use crate::sites::configuration::privacy::PrivacySettings;
use crate::sites::configuration::widget::WidgetSettings;
use crate::team::push::PushKey;
use frontdesk_conversation::Attachment;
use frontdesk_conversation::automation::queue_routes::{MAX_ROUTES, QueueRoute};
use frontdesk_conversation::automation::rules::{ReplyLimit, ReplyLimits, SiteRules};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::message_check::MessageCheck;
use frontdesk_conversation::opening_hours::{CalendarList, NamedTimeZone, OpeningHours};
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation::tickets::TicketSettings;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AttachmentId, CalendarId, ConversationId, QueueId, SiteId};
use frontdesk_core::language::Language;
use frontdesk_core::limits::Requester;
use frontdesk_core::principal::Audience;
use frontdesk_core::protocol_limits::MAX_SNOOZE_TIME;
use frontdesk_core::setting_schema::{DurationOrNever, Format, MapKeys};
use frontdesk_core::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The settings of a site. A section or a named item that a document leaves out stays as it is,
/// unless the document is applied with `--prune`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Site")]
pub struct SiteDocument {
    #[serde(flatten)]
    pub site: SiteConfig,
    /// Accounts to create or change. Other accounts stay as they are, also with `--prune`.
    #[serde(default)]
    pub agents: Vec<AgentSettings>,
}

/// The configuration of a site, which is a tenant. The store keeps it in the form of the site's
/// document. No document contains the fields with `schemars(skip)`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SiteConfig {
    #[schemars(skip)]
    pub id: SiteId,
    /// Public key of the widget: `pk_` and at least 24 characters. Unique among all sites.
    #[schemars(skip)]
    pub widget_key: String,
    #[schemars(skip)]
    pub sign_in: SignInSettings,
    /// Absent until somebody of the staff turns pushes on.
    #[schemars(skip)]
    pub push_key: Option<PushKey>,
    #[schemars(skip)]
    pub app_push: AppPushSettings,
    #[schemars(skip)]
    pub models: ModelSettings,
    #[schemars(skip)]
    pub channels: Vec<ChannelConfig>,
    /// The kind of each deleted channel, by its name. Customers' addresses still have that name, so
    /// another platform must not get it. Version 0.1 drops this when it saves the site.
    #[schemars(skip)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub deleted_channels: BTreeMap<String, String>,
    /// At most one for each of `email.addresses`.
    #[schemars(skip)]
    pub mailboxes: Vec<MailboxConnection>,
    /// The time at which each address left `email.addresses`, while an earlier reply may be unsent.
    #[schemars(skip)]
    pub removed_addresses: BTreeMap<String, Timestamp>,
    /// Version 0.1 drops it when it saves the site. An undo then lacks the secrets, as it did there.
    #[schemars(skip)]
    #[serde(skip_serializing_if = "SecretsForUndo::is_empty")]
    pub secrets_for_undo: SecretsForUndo,
    /// The operator has created it beside another site, so it needs a grant for every domain.
    #[schemars(skip)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_further_site: bool,
    #[schemars(skip)]
    #[serde(skip_serializing_if = "OperatorTerms::is_empty")]
    pub terms: OperatorTerms,
    /// Follows from the accounts, which the engine does not know. A transaction that changes an
    /// account's rights also stores the site, after `update_reply_limits`.
    #[schemars(skip)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub reply_limits: ReplyLimits,
    /// The name of the site in emails and pages. Stays as it is if absent.
    #[schemars(extend("default" = null))]
    pub title: String,
    /// The languages in which the site writes to customers. The templates of the settings pages add
    /// texts only in these. The administrator's own language if absent.
    #[schemars(length(max = 64), extend("uniqueItems" = true))]
    pub languages: Vec<Language>,
    /// The settings pages note here which translations an edit has left behind: the checksum of
    /// each text, with its language. Customers still get these texts.
    #[schemars(transform = MapKeys(Format::Id, 10_000), transform = Format::LanguageTag)]
    pub outdated_translations: BTreeMap<String, String>,
    /// Pages that may show the widget, besides those of the gateway itself.
    // Each call compares its page with all of them.
    #[schemars(length(max = 1_000))]
    pub origins: Vec<OriginRule>,
    /// The queue for conversations that name no queue and match no route. At first, the first
    /// queue.
    #[schemars(extend("default" = null))]
    pub default_queue: QueueId,
    /// The look and the texts of the widget.
    pub widget: WidgetSettings,
    /// The pages that show the public articles. They take the colour and the logo of the widget.
    pub help_centre: HelpCentreSettings,
    /// The sender of emails, the incoming addresses and the templates.
    pub email: Arc<EmailSettings>,
    /// Opening hours to which queues, routes and rules can refer.
    #[serde(with = "CalendarList")]
    #[schemars(length(max = 64))]
    pub calendars: BTreeMap<CalendarId, Arc<OpeningHours>>,
    /// The names that staff see for skills, by the skill's name in `agents` and `queues`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = MapKeys(Format::Id, 1_000), transform = Format::DisplayName)]
    pub skill_titles: BTreeMap<String, String>,
    /// Choose the queue if a conversation names none. The first route that matches decides.
    #[schemars(length(max = MAX_ROUTES))]
    pub routes: Vec<QueueRoute>,
    #[serde(flatten)]
    pub tickets: Arc<TicketSettings>,
    #[serde(flatten)]
    pub rules: Arc<SiteRules>,
    /// Mask or reject messages before the other side gets them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), extend("default" = []))]
    pub message_checks: Vec<MessageCheck>,
    /// Services that get the events of conversations.
    #[schemars(length(max = MAX_WEBHOOKS))]
    pub webhooks: Vec<WebhookConfig>,
    /// The calls to the shop that the assistant may make.
    #[schemars(length(max = 32))]
    pub actions: Vec<ActionConfig>,
    /// The forms of quality reviews. A site without one has no reviews.
    #[schemars(length(max = 16))]
    pub scorecards: Vec<ScorecardConfig>,
    /// The weekly sample for quality reviews has so many conversations of each agent.
    #[schemars(range(min = 1, max = 20))]
    pub weekly_reviews: u32,
    /// An agent who misses so many offers in a row is set to Away. No limit if absent.
    #[schemars(range(min = 1, max = 100))]
    pub away_after_missed: Option<u32>,
    /// How long authors may edit and remove their own messages. `0s`: they may not.
    #[serde(with = "DurationOrNever", skip_serializing_if = "is_default_edit_time")]
    #[schemars(extend("x-range" = ["1s", "30days"], "default" = "15m"))]
    pub edit_within: Option<Millis>,
    /// The difficulty of the proof of work for new anonymous visitors. No proof if absent.
    // 24 bits take 17 million hashes on average.
    #[schemars(range(min = 1, max = 24))]
    pub proof_of_work_bits: Option<u32>,
    /// A sign-in with a password needs two-factor authentication. People without it are signed out,
    /// and set it up at their next sign-in.
    pub require_two_factor: bool,
    #[serde(flatten)]
    pub privacy: PrivacySettings,
    /// How signed-in customers are recognised, and whether others may chat.
    pub identity: IdentitySettings,
    /// A site needs at least one queue.
    #[serde(default)]
    #[schemars(length(max = 256))]
    pub queues: Vec<QueueConfig>,
    /// Has no effect.
    #[cfg(feature = "next-format")]
    pub next_format: bool,
}

const DEFAULT_EDIT_TIME: Option<Millis> = Some(Millis::from_mins(15));

#[expect(clippy::ref_option, reason = "serde passes a reference")]
fn is_default_edit_time(time: &Option<Millis>) -> bool {
    *time == DEFAULT_EDIT_TIME
}

impl Default for SiteConfig {
    fn default() -> Self {
        let queue = QueueConfig::default();
        Self {
            id: "default".parse().expect("the name is valid"),
            widget_key: String::new(),
            sign_in: SignInSettings::default(),
            push_key: None,
            app_push: AppPushSettings::default(),
            models: ModelSettings::default(),
            channels: Vec::new(),
            deleted_channels: BTreeMap::new(),
            mailboxes: Vec::new(),
            removed_addresses: BTreeMap::new(),
            secrets_for_undo: SecretsForUndo::default(),
            is_further_site: false,
            terms: OperatorTerms::default(),
            reply_limits: ReplyLimits::new(),
            title: String::new(),
            languages: Vec::new(),
            outdated_translations: BTreeMap::new(),
            origins: Vec::new(),
            default_queue: queue.id.clone(),
            widget: WidgetSettings::default(),
            help_centre: HelpCentreSettings::default(),
            email: Arc::default(),
            calendars: BTreeMap::new(),
            skill_titles: BTreeMap::new(),
            routes: Vec::new(),
            tickets: Arc::default(),
            rules: Arc::default(),
            message_checks: Vec::new(),
            webhooks: Vec::new(),
            actions: Vec::new(),
            scorecards: Vec::new(),
            weekly_reviews: 3,
            away_after_missed: None,
            edit_within: DEFAULT_EDIT_TIME,
            proof_of_work_bits: None,
            require_two_factor: false,
            privacy: PrivacySettings::default(),
            identity: IdentitySettings::default(),
            queues: vec![queue],
            #[cfg(feature = "next-format")]
            next_format: false,
        }
    }
}

impl SiteConfig {
    /// Whether the operator's API has created the site. Its staff are then the platform's
    /// customers, and the installation's own problems are none of their business.
    pub fn belongs_to_seller(&self) -> bool {
        self.terms.creation_digest.is_some()
    }

    /// The sender of something that reaches the site without a known network, such as an email.
    pub fn remote_requester(&self) -> Requester {
        Requester::of_email(self.id.clone()).with_site_limits(&self.terms.limits)
    }

    /// The oldest format that has all settings which this site uses.
    pub fn needed_format(&self) -> DataFormat {
        #[cfg(feature = "next-format")]
        if self.next_format {
            return DataFormat::NEWEST;
        }
        if self.rules.assistant.answers_without_proof
            || self.edit_within != DEFAULT_EDIT_TIME
            || self.queues.iter().any(|queue| queue.messaging)
        {
            return DataFormat::SECOND;
        }
        if self.id.is_platform()
            || !self.terms.is_empty()
            || self.webhooks.iter().any(|hook| hook.in_batches)
        {
            return DataFormat::SECOND;
        }
        if self.app_push != AppPushSettings::default() {
            return DataFormat::SECOND;
        }
        if !self.message_checks.is_empty()
            || self.webhooks.iter().any(|hook| hook.format == WebhookFormat::BeforeSend)
        {
            return DataFormat::SECOND;
        }
        // Version 0.1 would lose these titles, and rejects that of a webhook unless it is a card.
        if !self.skill_titles.is_empty()
            || self.webhooks.iter().any(|hook| hook.title.is_some() && !hook.format.is_card())
            || self.calendars.values().any(|hours| hours.title().is_some())
            || self.email.templates.values().any(|template| template.title.is_some())
        {
            return DataFormat::SECOND;
        }
        // Version 0.1 counts canned replies as rules, and would reject every later change.
        if self.rules.rules.len() > frontdesk_conversation::automation::rules::MAX_RULES {
            return DataFormat::SECOND;
        }
        DataFormat::FIRST
    }

    /// The zone in which the page Live counts the day: that of the default queue's opening hours.
    pub fn time_zone_of_today(&self) -> &str {
        let queue = self.find_queue(&self.default_queue);
        let hours = queue.and_then(|queue| self.opening_hours_of_queue(queue));
        hours.map_or("UTC", |hours| hours.time_zone_name())
    }

    /// The zone of the times in a queue's emails: that of its own opening hours, or else of the
    /// default queue's, or else of any hours of the site. `None` for a site without opening hours.
    pub fn time_zone_for_emails(&self, queue: &QueueId) -> Option<NamedTimeZone> {
        let hours_of = |id: &QueueId| self.opening_hours_of_queue(self.find_queue(id)?);
        let hours = hours_of(queue).or_else(|| hours_of(&self.default_queue));
        NamedTimeZone::from_name(hours.or(self.calendars.values().next())?.time_zone_name())
    }

    /// Takes over from the configuration in force what no document contains.
    pub fn inherit_hidden_fields(&mut self, current: &Self, now: Timestamp) {
        (self.id, self.widget_key) = (current.id.clone(), current.widget_key.clone());
        (self.sign_in, self.push_key) = (current.sign_in.clone(), current.push_key.clone());
        self.is_further_site = current.is_further_site;
        self.terms = current.terms.clone();
        self.secrets_for_undo = current.secrets_for_undo.without_expired(now);
        self.models = current.models.clone();
        self.app_push = current.app_push.clone();
        self.reply_limits = current.reply_limits.clone();
        self.channels = current.channels.clone();
        self.deleted_channels = current.deleted_channels.clone();
        self.mailboxes = current.mailboxes.clone();
        self.mailboxes.retain(|kept| self.email.find_incoming_address(&kept.address).is_some());

        self.removed_addresses = current.removed_addresses.clone();
        self.removed_addresses.retain(|_, at| now.since(*at) <= MAX_SNOOZE_TIME);
        for old in &current.email.addresses {
            if self.email.find_incoming_address(&old.address).is_none() {
                self.removed_addresses.insert(old.address.to_string(), now);
            }
        }

        for webhook in &mut self.webhooks {
            let context = webhook.encryption_context();
            let stored = current.webhooks.iter().find(|old| old.encryption_context() == context);
            webhook.secrets = stored.map(|stored| stored.secrets.clone()).unwrap_or_default();
            webhook.headers = match stored {
                Some(stored) if webhook.may_keep_headers_of(stored) => stored.headers.clone(),
                _ => BTreeMap::new(),
            };
        }

        let rules = Arc::make_mut(&mut self.rules);
        rules.inherit_former_names(&current.rules);
        rules.set_in_force_times(&current.rules, now);
        let tickets = Arc::make_mut(&mut self.tickets);
        tickets.inherit_former_minutes(&current.tickets);
        tickets.inherit_former_choices(&current.tickets);
    }

    pub fn update_reply_limits<'a>(&mut self, changed: impl IntoIterator<Item = &'a AgentAccount>) {
        for account in changed {
            self.reply_limits.remove(&account.id);
            let limit = ReplyLimit::of_account(account.role, account.disabled);
            self.reply_limits.extend(limit.map(|limit| (account.id, limit)));
            if !account.profile.bot {
                self.sign_in.bots_with_revoked_keys.remove(&account.id);
            }
        }
    }

    pub fn to_engine_config(&self) -> EngineConfig {
        let mut reply_limits = self.reply_limits.clone();
        reply_limits.extend(self.sign_in.bots_without_keys().map(|bot| (bot, ReplyLimit::Never)));

        EngineConfig {
            id: self.id.clone(),
            queues: self.queues.clone(),
            default_queue: self.default_queue.clone(),
            routes: self.routes.clone(),
            calendars: self.calendars.clone(),
            rules: self.rules.clone(),
            tickets: self.tickets.clone(),
            away_after_missed: self.away_after_missed,
            keep_card_numbers: self.privacy.keep_card_numbers,
            // The engine does not know whether the platform has an app.
            pushes_to_apps: self.app_push.connected_since().is_some() || self.belongs_to_seller(),
            reply_limits,
        }
    }

    pub fn find_action(&self, name: &str) -> Option<SiteAction<'_>> {
        let config = self.actions.iter().find(|action| action.name.as_str() == name)?;
        let webhook = self.webhooks.iter().find(|webhook| webhook.id == config.webhook)?;
        Some(SiteAction { config, webhook })
    }

    /// A site has at most one. Like every webhook, it gets nothing until it has a secret.
    pub fn active_before_send_webhook(&self) -> Option<&WebhookConfig> {
        let webhook = self.webhooks.iter().find(|hook| hook.format == WebhookFormat::BeforeSend);
        webhook.filter(|webhook| webhook.secrets.newest_key().is_some())
    }

    /// Whether a check may change or reject the messages of the senders who belong to this audience.
    pub fn checks_messages_of(&self, side: Audience) -> bool {
        self.message_checks.iter().any(|check| check.from.include(side))
            || self.active_before_send_webhook().is_some_and(|webhook| webhook.from.include(side))
    }

    /// The cards that have a secret.
    pub fn active_customer_cards(&self) -> impl Iterator<Item = &WebhookConfig> {
        let cards = self.webhooks.iter().filter(|webhook| webhook.format.is_card());
        cards.filter(|card| card.secrets.newest_key().is_some())
    }

    /// Ignores a plus tag.
    pub fn find_mailbox(&self, address: &EmailAddress) -> Option<&MailboxConnection> {
        let address = address.without_plus_tag();
        self.mailboxes.iter().find(|mailbox| mailbox.address == address)
    }

    /// `None` unless the address has an SMTP server of its own.
    pub fn find_sending_mailbox(&self, from: &EmailAddress) -> Option<&MailboxConnection> {
        self.find_mailbox(from).filter(|mailbox| mailbox.smtp.is_some())
    }

    /// It also sends for the site's other addresses, if the operator has no SMTP server.
    pub fn first_sending_mailbox(&self) -> Option<&MailboxConnection> {
        self.mailboxes.iter().find(|mailbox| mailbox.smtp.is_some())
    }

    fn sends_only_through_own_servers(&self) -> bool {
        let has_server = |from: &EmailAddress| self.find_sending_mailbox(from).is_some();
        self.email.sender_address.as_ref().is_some_and(has_server)
            && self.email.addresses.iter().all(|listed| has_server(&listed.address))
    }

    frontdesk_conversation::queue_lookups!();
}

/// An uploaded file. Its bytes are in the attachment store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    /// Such a file may belong to a note, so a visitor gets it only through a message.
    pub is_from_staff: bool,
}

impl AttachmentRecord {
    pub fn to_attachment(&self) -> Attachment {
        Attachment {
            id: self.id,
            name: self.file_name.as_str().into(),
            media_type: self.media_type.as_str().into(),
            size: self.size_bytes,
        }
    }
}

/// A file that no message names is removed after this time.
pub const UNSENT_ATTACHMENT_LIFETIME: Millis = Millis::from_mins(60);

/// A record exists before the first byte of its file is stored and after the last one is deleted.
/// No failure can therefore leave bytes that nobody finds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
