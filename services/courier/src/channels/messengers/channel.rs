//! One channel of a site: its token and its stored state. Every call to a platform passes
//! `call_platform`, which keeps secrets out of errors.

use super::{
    Adapter, ChannelSetup, Platform, PlatformAnswer, PlatformError, PlatformResult, SettingType,
    TokenExpiry,
};
use crate::CourierContext;
use crate::shared::conversations::hash_fields;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::{ChannelConfig, clean_reason};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::expiry::Expiry;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_rpc::channels::ChannelValues;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::OutboundClient;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::watch;

pub(super) const UNREADABLE_SECRETS: &str = "cannot read the channel's settings: enter them again";
pub(super) const CHECK_WHILE_BROKEN: Millis = Millis::from_secs(30);
/// Instagram renews no token in its first day, so an earlier rejection is not worth a notice.
const YOUNG_TOKEN_TIME: Millis = Millis::from_mins(25 * 60);

/// A stored text with a time. An absent entry is empty, and has the time 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
pub(super) enum ChannelEntry {
    /// With the time for its renewal.
    Token,
    /// Has only a time: the end of the token, as far as it is known.
    TokenEnd,
    Cursor,
    /// With the time of the last successful test.
    Account,
    /// From `Adapter::fetch_account_id`. A new token may be that of another account.
    AccountId,
    /// With the time of its last failure. Health has the words.
    FailedStep,
    LastReceived,
    LastRejected,
    /// The last item that has arrived with the present secrets.
    LastGenuine,
}

pub(super) struct Channel {
    pub(super) context: CourierContext,
    pub(super) client: OutboundClient,
    pub(super) site: Arc<SiteConfig>,
    pub(super) config: ChannelConfig,
    pub(super) adapter: &'static dyn Adapter,
    /// Empty if the encryption key cannot read them.
    pub(super) values: ChannelValues,
    pub(super) memory: Arc<ChannelMemory>,
}

/// Outlasts changes of the site.
#[derive(Default)]
pub(super) struct ChannelMemory {
    pub(super) pull_hint: watch::Sender<String>,
    pub(super) recent_replies: Mutex<RecentReplies>,
    pub(super) new_waiting_message: tokio::sync::Notify,
    pub(super) hash_secret: tokio::sync::OnceCell<Vec<u8>>,
    token_renewal: tokio::sync::Mutex<()>,
    pub(super) new_token: tokio::sync::Notify,
    noted_at: Mutex<BTreeMap<ChannelEntry, Timestamp>>,
}

#[derive(Default)]
pub(super) struct RecentReplies {
    /// One customer who has blocked the account counts once.
    pub(super) last_failed: Option<ConversationId>,
    /// The first reply since the last failed receipt.
    pub(super) accepted_at: Option<Timestamp>,
}

pub(super) fn subscriber_name(channel: &str) -> String {
    format!("channel:{channel}")
}

impl Channel {
    pub(super) fn setup(&self) -> ChannelSetup {
        let Self { context, site, config, .. } = self;
        let now = context.clock.now();
        let mut values = self.values.clone();
        for &(name, setting, _) in self.adapter.profile().settings {
            values.entry(name.into()).or_insert_with(|| setting.default_value().into());
        }

        let base = context.settings.url_for_links().unwrap_or_default().trim_end_matches('/');
        let queue = site.queue_or_default(config.queue.as_ref().unwrap_or(&site.default_queue));
        let hours = queue.and_then(|queue| site.opening_hours_of_queue(queue));
        let of_site = site.languages.first().filter(|_| config.language.is_empty());
        ChannelSetup {
            values,
            url: format!("{base}/v1/hooks/{}/{}", site.id, config.name),
            language: of_site.map_or(config.language.as_str(), |first| first.as_str()).into(),
            is_open: hours.is_none_or(|hours| hours.is_open(now)),
            created_at: config.created_at,
            now,
        }
    }

    /// Has the values on which the entry depends. After a change of one, the entry is unreadable and
    /// counts as absent, also if a late call with the old values writes it.
    fn entry_context(&self, entry: ChannelEntry) -> String {
        let needs_secrets = matches!(
            entry,
            ChannelEntry::Token
                | ChannelEntry::TokenEnd
                | ChannelEntry::AccountId
                | ChannelEntry::FailedStep
                | ChannelEntry::LastGenuine
        );
        let settings = self.adapter.profile().settings.iter().filter(|(name, setting, _)| {
            *setting == SettingType::Required
                || name.ends_with("url")
                || needs_secrets && setting.is_hidden()
        });
        let values = settings.filter_map(|(name, ..)| Some(self.values.get(*name)?.as_bytes()));
        let name = <&str>::from(entry);
        let hash = hash_fields(&Vec::from_iter(values));
        format!("{name} of channel {} of {} {hash}", self.config.name, self.site.id)
    }

    pub(super) async fn read_entry(
        &self,
        entry: ChannelEntry,
    ) -> Result<(String, Timestamp), ApiError> {
        let store = &self.context.store;
        let found =
            store.find_channel_entry((&self.site.id, &self.config.name, entry.into())).await?;
        let readable = found.and_then(|(sealed, at)| {
            let plain = store.decrypt_secret(&self.entry_context(entry), &sealed).ok()?;
            Some((String::from_utf8(plain).ok()?, at))
        });
        Ok(readable.unwrap_or_default())
    }

    pub(super) async fn write_entry(
        &self,
        entry: ChannelEntry,
        text: &str,
        at: Timestamp,
    ) -> Result<(), ApiError> {
        let store = &self.context.store;
        let sealed = store.encrypt_secret(&self.entry_context(entry), text.as_bytes());
        store.put_channel_entry((&self.site.id, &self.config.name, entry.into()), sealed, at).await
    }

    /// Stores the present time, at most once a minute. Returns whether it did.
    pub(super) async fn note_time(&self, entry: ChannelEntry) -> Result<bool, ApiError> {
        let now = self.context.clock.now();
        let minute = |time: Timestamp| time.as_millis() / 60_000;
        let previous = self.memory.noted_at.lock().insert(entry, now);
        if previous.map(minute) == Some(minute(now)) {
            return Ok(false);
        }
        self.write_entry(entry, "", now).await.map(|()| true)
    }

    /// Renews the token if it is due, or if it is the one that the platform has rejected.
    async fn load_token(&self, platform: &mut Platform, is_rejected: bool) -> PlatformResult<()> {
        let _only_one = self.memory.token_renewal.lock().await;
        let (stored, renew_at) = self.read_entry(ChannelEntry::Token).await?;
        let is_rejected = is_rejected && stored == platform.token;
        platform.token = stored;
        if !is_rejected && platform.now < renew_at {
            return Ok(());
        }

        let (renew_after, expiry) = match self.adapter.renew_token(platform).await {
            Ok(None) => return Ok(()),
            Ok(Some(token)) => {
                platform.token = token.value;
                (token.renew_after, token.expiry)
            }
            // The previous token lasts a while longer.
            Err(PlatformError::Later(..)) if !is_rejected && !platform.token.is_empty() => {
                (CHECK_WHILE_BROKEN, None)
            }
            Err(error @ PlatformError::Later(..)) => return Err(error),
            Err(error) => return Err(PlatformError::Broken(error.to_string())),
        };
        self.write_entry(ChannelEntry::Token, &platform.token, platform.now + renew_after).await?;
        self.memory.new_token.notify_one();

        if let Some(expiry) = expiry {
            self.report_token_expiry(expiry, &platform.token).await?;
        }
        Ok(())
    }

    /// Warns in Health while the token's end is near, or while its renewal fails.
    pub(super) async fn report_token_expiry(
        &self,
        expiry: TokenExpiry,
        token: &str,
    ) -> Result<(), ApiError> {
        let store = &self.context.store;
        let now = self.context.clock.now();
        let subject =
            HealthSubject::of_site(&self.site.id, HealthKind::ChannelToken, &self.config.name);

        match expiry {
            TokenExpiry::Never => store.report_validity(&subject, None, now).await,
            TokenExpiry::At(end) => {
                self.write_entry(ChannelEntry::TokenEnd, "", end).await?;
                store.report_validity(&subject, Some(Expiry::new(end)), now).await;
            }
            TokenExpiry::NotRenewed { error, lifetime } => {
                // Nobody has told us the end of a token that was never renewed.
                let (_, known_end) = self.read_entry(ChannelEntry::TokenEnd).await?;
                let end = if known_end == Timestamp::ZERO { now + lifetime } else { known_end };
                self.write_entry(ChannelEntry::TokenEnd, "", end).await?;

                // An outage of the platform will probably pass, but a rejection needs a person.
                let mut warning = Expiry::new(end);
                if !matches!(error, PlatformError::Later(..)) {
                    warning.notice_at = end - lifetime + YOUNG_TOKEN_TIME;
                }
                let words = self.hide_secrets(error.to_string(), token);
                store.report_expiry(&subject, warning, &words, now).await;
            }
        }
        Ok(())
    }

    /// Runs an operation of the adapter. Never returns `RenewToken`.
    pub(super) async fn call_platform<T, F: Future<Output = PlatformResult<T>>>(
        &self,
        operation: impl Fn(Platform) -> F,
    ) -> PlatformResult<T> {
        use PlatformError::{Broken, Later, Never, RenewToken, WindowClosed};
        if self.values.is_empty() {
            return Err(Broken(UNREADABLE_SECRETS.into()));
        }

        let setup = self.setup();
        let adapter = self.adapter;
        let classify = Arc::new(move |answer: &PlatformAnswer| adapter.classify(answer));
        let client = self.client.clone();
        let max_file_bytes = self.context.settings.channel_file_max_bytes;
        let mut platform =
            Platform { setup, token: String::new(), classify, client, max_file_bytes };
        let attempts = async {
            self.load_token(&mut platform, false).await?;
            match operation(platform.clone()).await {
                Err(RenewToken(_)) => {}
                result => return result,
            }
            self.load_token(&mut platform, true).await?;
            operation(platform.clone()).await
        };

        let result = attempts.await;
        let hide = |words| self.hide_secrets(words, &platform.token);
        result.map_err(|error| match error {
            Later(words, pause) => Later(hide(words), pause),
            WindowClosed(words) => WindowClosed(hide(words)),
            Never(words) => Never(hide(words)),
            RenewToken(words) | Broken(words) => Broken(hide(words)),
        })
    }

    fn hide_secrets(&self, mut words: String, token: &str) -> String {
        let settings = self.adapter.profile().settings.iter();
        let secret = settings.filter(|(_, s, _)| s.is_hidden() || *s == SettingType::Generated);
        let secrets = secret.filter_map(|(name, ..)| Some(self.values.get(*name)?.as_str()));
        for secret in secrets.chain([token]).filter(|secret| !secret.is_empty()) {
            let in_url = String::from_iter(url::form_urlencoded::byte_serialize(secret.as_bytes()));
            words = words.replace(secret, "[secret]").replace(&in_url, "[secret]");
        }
        clean_reason(if words.trim().is_empty() { "the platform gives no reason" } else { &words })
    }
}
