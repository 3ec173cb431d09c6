//! Judges a channel's account by its tests, answers and receipts, and tells Health. A failure ends
//! only when the same step succeeds: a platform may pass every test and deliver nothing.

use super::PlatformError;
use super::channel::{Channel, ChannelEntry, RecentReplies};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::DeliveryRecord;
use frontdesk_desk_core::team::health::{HealthEntry, HealthSubject};
use frontdesk_rpc::ApiError;

/// Longer than the pause between two retries.
const ALARM_TIME: Millis = Millis::from_secs(100);
/// While the platform accepts replies and loses them, one reply in this time looks for the repair.
const PROBE_PAUSE: Millis = Millis::from_mins(10);
/// Some platforms report only failures. A reply counts as delivered after this time without one.
const RECEIPT_TIME: Millis = Millis::from_mins(5);

#[derive(Clone, Copy, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
pub(super) enum FailedStep {
    /// A test repeats this step.
    Connection,
    /// The platform has rejected a reply at once.
    Answer,
    /// The platform has accepted a reply, and has reported its failure later.
    Receipt,
}

impl Channel {
    fn health_subject(&self) -> HealthSubject {
        HealthSubject::of_site(&self.site.id, HealthKind::Messenger, &self.config.name)
    }

    fn signature_subject(&self) -> HealthSubject {
        HealthSubject { kind: HealthKind::Signature, ..self.health_subject() }
    }

    /// Not every platform lets a test check the secret of its requests. Anybody can send a wrong
    /// signature, so it counts only until the secret has fitted once.
    pub(super) async fn note_wrong_signature(&self) -> Result<(), ApiError> {
        if self.note_time(ChannelEntry::LastRejected).await?
            && self.read_entry(ChannelEntry::LastGenuine).await?.1 == Timestamp::ZERO
        {
            let words = "requests arrive, but none has a matching signature";
            let now = self.context.clock.now();
            self.context.store.report_failure(&self.signature_subject(), words, now).await;
        }
        Ok(())
    }

    pub(super) async fn note_genuine_item(&self) -> Result<(), ApiError> {
        if self.note_time(ChannelEntry::LastGenuine).await? {
            self.context.store.remove_health_entry(&self.signature_subject()).await?;
        }
        Ok(())
    }

    /// `None` unless the account is broken.
    pub(super) async fn find_outage(&self) -> Result<Option<HealthEntry>, ApiError> {
        let entry = self.context.store.find_health_entry(&self.health_subject()).await?;
        Ok(entry.filter(HealthEntry::is_broken))
    }

    async fn read_failed_step(&self) -> Result<Option<(FailedStep, Timestamp)>, ApiError> {
        let (name, at) = self.read_entry(ChannelEntry::FailedStep).await?;
        Ok(name.parse().ok().map(|step| (step, at)))
    }

    async fn write_failed_step(&self, step: FailedStep, at: Timestamp) -> Result<(), ApiError> {
        self.write_entry(ChannelEntry::FailedStep, step.into(), at).await
    }

    /// For a failed send or pull, which may keep failing although the test passes.
    pub(super) async fn mark_broken(&self, words: &str) -> Result<(), ApiError> {
        self.note_failed_connection(words, self.context.clock.now()).await
    }

    /// A passed test must not end an earlier outage that only receipts show.
    async fn note_failed_connection(&self, words: &str, at: Timestamp) -> Result<(), ApiError> {
        let step = self.read_failed_step().await?;
        if !matches!(step, Some((FailedStep::Receipt, _))) || self.find_outage().await?.is_none() {
            self.write_failed_step(FailedStep::Connection, at).await?;
        }

        let now = self.context.clock.now();
        self.context.store.report_broken(&self.health_subject(), words, now).await;
        Ok(())
    }

    async fn mark_working(&self) -> Result<(), ApiError> {
        *self.memory.recent_replies.lock() = RecentReplies::default();
        if self.read_failed_step().await?.is_some() {
            self.write_entry(ChannelEntry::FailedStep, "", Timestamp::ZERO).await?;
        }
        self.context.store.report_working(&self.health_subject(), self.context.clock.now()).await;
        Ok(())
    }

    pub(super) async fn note_failed_test(&self, words: &str) -> Result<(), ApiError> {
        // The next successful test ends this at once.
        self.note_failed_connection(words, Timestamp::ZERO).await
    }

    pub(super) async fn note_passed_test(&self, is_routine: bool) -> Result<(), ApiError> {
        let now = self.context.clock.now();
        match self.read_failed_step().await? {
            Some((FailedStep::Connection, at)) if is_routine && now < at + ALARM_TIME => Ok(()),
            Some((FailedStep::Connection, _)) | None => self.mark_working().await,
            Some(_) if is_routine => Ok(()),
            // An administrator may have repaired the account, so the waiting replies try it.
            Some((step, _)) => self.write_failed_step(step, Timestamp::ZERO).await,
        }
    }

    /// For a final failure, in an answer or in a receipt. An unknown code counts only for the reply
    /// of a person, because anybody can cause automatic replies to numbers that do not exist.
    pub(super) async fn note_failed_reply(
        &self,
        conversation: ConversationId,
        part: &DeliveryRecord,
        step: FailedStep,
        error: &PlatformError,
    ) -> Result<(), ApiError> {
        let blames_account = matches!(error, PlatformError::Broken(_));
        // A first message may go to a mistyped number.
        let is_reply = part.reply_to != Seq::ZERO;
        let counts =
            is_reply && part.is_by_person && !matches!(error, PlatformError::WindowClosed(_));
        let step = match self.read_failed_step().await? {
            _ if !(blames_account || counts) => return Ok(()),
            Some((FailedStep::Connection, _)) if !blames_account => return Ok(()),
            Some((FailedStep::Receipt, _)) => FailedStep::Receipt,
            _ => step,
        };

        let now = self.context.clock.now();
        let recent = RecentReplies { last_failed: Some(conversation), accepted_at: None };
        let before = std::mem::replace(&mut *self.memory.recent_replies.lock(), recent);
        self.write_failed_step(step, now).await?;

        let store = &self.context.store;
        let words = format!("{error} (shown until a reply arrives)");
        if blames_account {
            store.report_broken(&self.health_subject(), &words, now).await;
        } else if before.last_failed != Some(conversation) {
            store.report_failure(&self.health_subject(), &words, now).await;
        }
        Ok(())
    }

    pub(super) async fn note_accepted_reply(&self) -> Result<(), ApiError> {
        match self.read_failed_step().await? {
            Some((FailedStep::Answer, _)) | None => return self.mark_working().await,
            Some((FailedStep::Receipt, _)) => {
                self.memory
                    .recent_replies
                    .lock()
                    .accepted_at
                    .get_or_insert(self.context.clock.now());
            }
            Some((FailedStep::Connection, _)) => {}
        }
        Ok(())
    }

    /// A late receipt for a reply from before the failure proves nothing.
    pub(super) async fn note_delivered_reply(&self) -> Result<(), ApiError> {
        self.end_failed_receipts_after(Millis::ZERO).await
    }

    pub(super) async fn note_time_without_receipts(&self) -> Result<(), ApiError> {
        self.end_failed_receipts_after(RECEIPT_TIME).await
    }

    async fn end_failed_receipts_after(&self, wait: Millis) -> Result<(), ApiError> {
        let accepted_at = self.memory.recent_replies.lock().accepted_at;
        if accepted_at.is_some_and(|at| at + wait <= self.context.clock.now())
            && let Some((FailedStep::Receipt, _)) = self.read_failed_step().await?
        {
            self.mark_working().await?;
        }
        Ok(())
    }

    /// The platform's words, while it would accept a reply and then lose it.
    pub(super) async fn find_reason_to_hold_replies(&self) -> Result<Option<String>, ApiError> {
        match self.read_failed_step().await? {
            Some((FailedStep::Receipt, at)) if self.context.clock.now() < at + PROBE_PAUSE => {
                Ok(self.find_outage().await?.map(|outage| outage.words))
            }
            _ => Ok(None),
        }
    }
}
