//! Tests a channel's connection on request and by timer, and describes it for the settings page.

use super::PlatformError;
use super::channel::{CHECK_WHILE_BROKEN, Channel, ChannelEntry, subscriber_name};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::{ChannelConfig, clean_reason};
use frontdesk_desk_core::shared::content_version::content_version;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const CHECK_WHILE_WORKING: Millis = Millis::from_mins(60);

const TEST_DEADLINE: Duration = Duration::from_secs(20);
const QUESTION_DEADLINE: Duration = Duration::from_secs(3);

impl Channel {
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
        tokio::try_join!(self.check_token_expiry(), self.learn_account_id())?;

        // A retry from here resets the age of a failure, which the operator's alert needs.
        if is_routine {
            return Ok(());
        }
        let subscriber = subscriber_name(&self.config.name);
        self.context.cursors.retry_now(&self.site.id, &subscriber, None).await.map(drop)
    }

    async fn check_token_expiry(&self) -> Result<(), ApiError> {
        let question = self.call_platform(|platform| async move {
            Ok(self.adapter.fetch_token_expiry(&platform).await)
        });
        match timeout(QUESTION_DEADLINE, question).await {
            Ok(Ok(Some(expiry))) => self.report_token_expiry(expiry, "").await,
            _ => Ok(()),
        }
    }

    async fn learn_account_id(&self) -> Result<(), ApiError> {
        let question = self.call_platform(|platform| async move {
            Ok(self.adapter.fetch_account_id(&platform).await)
        });
        match timeout(QUESTION_DEADLINE, question).await {
            Ok(Ok(Some(id))) => {
                self.write_entry(ChannelEntry::AccountId, &id, Timestamp::ZERO).await
            }
            _ => Ok(()),
        }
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
            version: content_version(&self.config),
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
