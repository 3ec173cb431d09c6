//! One channel of a site: its token, its state, and its timers. Every call to a platform passes
//! `call_platform`, which keeps secrets out of errors.

use super::account_health::RecentReplies;
use super::conversations::hash_fields;
use super::{Adapter, ChannelSetup, Platform, PlatformError, PlatformResult, SettingType};
use crate::CourierContext;
use crate::backoff::Backoff;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::{ChannelConfig, clean_reason};
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_desk_rpc::channels::ChannelValues;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::OutboundClient;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

pub(super) const UNREADABLE_SECRETS: &str = "cannot read the channel's settings: enter them again";
const CHECK_WHILE_BROKEN: Millis = Millis::from_secs(30);
const CHECK_WHILE_WORKING: Millis = Millis::from_mins(60);
const TEST_DEADLINE: Duration = Duration::from_secs(20);
const MIN_PULL_PAUSE: Millis = Millis::new(100);

/// A stored text with a time. An absent entry is empty, and has the time 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
pub(super) enum ChannelEntry {
    /// With the time for its renewal.
    Token,
    Cursor,
    /// With the time of the last successful test.
    Account,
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
    new_token: tokio::sync::Notify,
    noted_at: Mutex<BTreeMap<ChannelEntry, Timestamp>>,
}

impl From<ApiError> for PlatformError {
    fn from(error: ApiError) -> Self {
        match error.is_retryable() {
            true => Self::Later(error.to_string(), None),
            false => Self::Never(error.to_string()),
        }
    }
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
            ChannelEntry::Token | ChannelEntry::FailedStep | ChannelEntry::LastGenuine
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

        let renew_after = match self.adapter.renew_token(platform).await {
            Ok(None) => return Ok(()),
            Ok(Some(token)) => {
                platform.token = token.value;
                token.renew_after
            }
            // The previous token lasts a while longer.
            Err(PlatformError::Later(..)) if !is_rejected && !platform.token.is_empty() => {
                CHECK_WHILE_BROKEN
            }
            Err(error @ PlatformError::Later(..)) => return Err(error),
            Err(error) => return Err(PlatformError::Broken(error.to_string())),
        };
        self.write_entry(ChannelEntry::Token, &platform.token, platform.now + renew_after).await?;
        self.memory.new_token.notify_one();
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
        let client = self.client.clone();
        let max_file_bytes = self.context.settings.channel_file_max_bytes;
        let mut platform =
            Platform { setup, token: String::new(), adapter, client, max_file_bytes };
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

    /// A routine test overlooks a passing failure.
    pub(super) async fn test_connection(&self, is_routine: bool) -> Result<(), ApiError> {
        let test =
            self.call_platform(|platform| async move { self.adapter.connect(&platform).await });
        let silence = PlatformError::Later("the platform does not answer".into(), None);
        let account = match timeout(TEST_DEADLINE, test).await.unwrap_or(Err(silence)) {
            Err(PlatformError::Later(..)) if is_routine => return Ok(()),
            Err(error) => return self.note_failed_test(&error.to_string()).await,
            Ok(account) => clean_reason(&account),
        };
        self.write_entry(ChannelEntry::Account, &account, self.context.clock.now()).await?;
        self.note_passed_test(is_routine).await?;

        // A retry from here resets the age of a failure, which the operator's alert needs.
        if is_routine {
            return Ok(());
        }
        let subscriber = subscriber_name(&self.config.name);
        self.context.cursors.retry_now(&self.site.id, &subscriber, None).await.map(drop)
    }

    /// Renews the token, and finds a revoked one while nobody writes. Never returns.
    pub(super) async fn keep_checking(&self) {
        loop {
            if let Err(error) = self.check_when_due().await {
                tracing::debug!(%error, "failed to check a channel, retrying");
                sleep(CHECK_WHILE_BROKEN.to_duration()).await;
            }
        }
    }

    async fn check_when_due(&self) -> Result<(), ApiError> {
        let clock = &self.context.clock;
        let (token, renew_at) = self.read_entry(ChannelEntry::Token).await?;
        let until_renewal = Some(renew_at.since(clock.now())).filter(|time| *time > Millis::ZERO);
        let pause = until_renewal.unwrap_or(CHECK_WHILE_BROKEN).min(CHECK_WHILE_BROKEN);
        // A new token has its own time for the renewal.
        if tokio::time::timeout(pause.to_duration(), self.memory.new_token.notified()).await.is_ok()
        {
            return Ok(());
        }

        self.note_time_without_receipts().await?;
        let is_due = !token.is_empty() && renew_at <= clock.now()
            || self.find_outage().await?.is_some()
            || self.read_entry(ChannelEntry::Account).await?.1 + CHECK_WHILE_WORKING <= clock.now();
        if is_due { self.test_connection(true).await } else { Ok(()) }
    }

    /// Returns only if the channel does not pull.
    pub(super) async fn keep_pulling(&self) {
        let Some(usual_pause) = self.adapter.pull_pause(&self.setup()) else { return };
        let mut hints = self.memory.pull_hint.subscribe();
        let mut hint = String::new();
        let mut failures = 0;
        loop {
            let result = self.pull_all_pages(&std::mem::take(&mut hint)).await;
            failures = if result.is_ok() { 0 } else { (failures + 1).min(7) };
            let growing = Backoff::USUAL.pause(failures.max(1) - 1);
            let pause = match result {
                Ok(()) => usual_pause.max(MIN_PULL_PAUSE),
                Err(PlatformError::Later(_, asked)) if failures < 7 => {
                    growing.max(asked.unwrap_or_default())
                }
                Err(error) => {
                    let _again_with_the_next_failure = self.mark_broken(&error.to_string()).await;
                    growing
                }
            };
            if timeout(pause.to_duration(), hints.changed()).await.is_ok() {
                hint = hints.borrow_and_update().clone();
            }
        }
    }

    async fn pull_all_pages(&self, hint: &str) -> PlatformResult<()> {
        loop {
            let cursor = &self.read_entry(ChannelEntry::Cursor).await?.0;
            let pull = |platform| async move { self.adapter.pull(&platform, cursor, hint).await };
            let page = self.call_platform(pull).await?;
            if !page.items.is_empty() {
                self.receive_items(page.items, true).await?;
            }
            if page.cursor != *cursor {
                self.write_entry(ChannelEntry::Cursor, &page.cursor, Timestamp::ZERO).await?;
            }
            if !page.has_more {
                return Ok(());
            }
            sleep(MIN_PULL_PAUSE.to_duration()).await;
        }
    }

    pub(super) async fn describe(&self) -> Result<v1::SiteChannel, ApiError> {
        let to_time = |at: Timestamp| (at != Timestamp::ZERO).then(|| timestamp_to_proto(at));
        let (error, broken_since) = self
            .find_outage()
            .await?
            .map(|outage| (outage.words, outage.since))
            .unwrap_or_default();
        let mut settings = self.values.clone();
        let hidden = self.adapter.profile().settings.iter().filter(|(_, s, _)| s.is_hidden());
        let stored_secrets =
            hidden.filter_map(|(name, ..)| Some(settings.remove_entry(*name)?.0)).collect();
        let ChannelConfig { name, kind, title, queue, language, .. } = self.config.clone();
        Ok(v1::SiteChannel {
            name,
            kind,
            title,
            queue_id: queue.map(|queue| queue.to_string()).unwrap_or_default(),
            language,
            settings: settings.into_iter().collect(),
            stored_secrets,
            can_write_first: self.adapter.number_prefix().is_some(),
            has_templates: self.adapter.limits(&self.setup()).has_templates,
            webhook_url: self.setup().url,
            account: self.read_entry(ChannelEntry::Account).await?.0,
            error,
            broken_since: to_time(broken_since),
            last_received_at: to_time(self.read_entry(ChannelEntry::LastReceived).await?.1),
            last_rejected_at: to_time(self.read_entry(ChannelEntry::LastRejected).await?.1),
        })
    }
}
