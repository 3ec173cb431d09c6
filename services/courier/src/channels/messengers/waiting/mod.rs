//! Holds the messages that are over their sender's limit, or whose conversation a bug holds up. They
//! cannot wait at the platform: some never repeat a request, and others hold up all customers.

pub(crate) mod store;

use super::IncomingMessage;
use super::channel::Channel;
use super::incoming::PLATFORM_TIME;
use crate::follow::FailureStreak;
use crate::shared::conversations::{hashed_message_id, record_activity};
use frontdesk_conversation::content::payment_cards::MaskCardNumbers as _;
use frontdesk_conversation::{Activity, MAX_TEXT_BYTES};
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::channels::messengers::OptChoice;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use store::WaitingMessage;
use tokio::time::{Instant, sleep, timeout};

/// For each sender: 10 minutes at the default limit, and about 7 MB at most.
const MAX_WAITING_MESSAGES: u32 = 200;
const SHORTEST_PAUSE: Duration = Duration::from_secs(3);
/// Also the pause after a bug. It is longer than the time for which `sessions` counts a panic.
const LONGEST_PAUSE: Duration = Duration::from_secs(10 * 60);

impl Channel {
    pub(super) async fn receive_or_hold_message(
        &self,
        mut message: IncomingMessage,
        deadline: Instant,
    ) -> Result<(), ApiError> {
        let store = &self.context.store;
        let site = &self.site.id;
        let sender = self.sender_id(&message.sender);
        let ahead = store.count_waiting_messages(site, sender).await?;
        if ahead == 0 {
            match self.receive_message(message.clone(), deadline).await {
                Err(ApiError::RateLimited { .. } | ApiError::Internal(_)) => {}
                result => return result,
            }
        }

        // An opt-out must not wait, or be cut off with a flood.
        self.obey_keyword(&message, OptChoice::OptOut).await?;

        let thread = self.find_thread(&message.sender).await?;
        let thread =
            thread.ok_or_else(|| ApiError::unavailable("the sender has no conversation yet"))?;
        if ahead >= MAX_WAITING_MESSAGES {
            return self.record_cut_off_flood(thread.conversation).await;
        }

        // More waits than a message can have, so that the staff is told when the text is cut later.
        message.text = Shortened::to_bytes(&message.text, 2 * MAX_TEXT_BYTES).sample().to_owned();
        if !self.site.privacy.keep_card_numbers {
            message.text.mask_card_numbers();
            message.name.mask_card_numbers();
            message.phone.mask_card_numbers();
            message.files.iter_mut().for_each(|file| file.name.mask_card_numbers());
        }

        let channel = &self.config.name;
        let received_at = self.context.clock.now();
        let waiting = WaitingMessage { channel, sender, thread, message: &message, received_at };
        store.add_waiting_message(site, waiting).await?;
        self.memory.new_waiting_message.notify_one();
        Ok(())
    }

    /// The conversation gets one notice in an hour.
    async fn record_cut_off_flood(&self, conversation: ConversationId) -> Result<(), ApiError> {
        let hour = self.context.clock.now().as_millis() / 3_600_000;
        let id = hashed_message_id("flood", &[&hour.to_be_bytes()]);
        let text = "the customer writes too many messages, and some are not stored";
        let notice = Activity::for_staff(id, "channel_flood", &[], text);
        record_activity(&self.context, conversation, notice).await
    }

    /// Never returns.
    pub(super) async fn keep_releasing_messages(&self) {
        let mut failures = FailureStreak::default();
        loop {
            let released = self.release_messages().await.inspect(|_| failures.reset());
            let pause =
                released.unwrap_or_else(|error| failures.record_failure("channels", &error));

            let _ended_early = timeout(pause, self.memory.new_waiting_message.notified()).await;
            sleep(SHORTEST_PAUSE).await;
        }
    }

    /// Returns the time until the next attempt.
    async fn release_messages(&self) -> Result<Duration, ApiError> {
        let senders =
            self.context.store.list_waiting_senders(&self.site.id, &self.config.name).await;
        let mut pause = LONGEST_PAUSE;
        for sender in senders? {
            if let Err(error) = self.release_messages_of(sender).await {
                pause = pause.min(error.retry_after().unwrap_or(pause));
            }
        }
        Ok(pause)
    }

    async fn release_messages_of(&self, sender: VisitorId) -> Result<(), ApiError> {
        let store = &self.context.store;
        let site = &self.site.id;
        loop {
            let first = store.find_first_waiting_message(site, sender).await?;
            let Some(message) = first else { return Ok(()) };

            match self.receive_message(message.clone(), Instant::now() + PLATFORM_TIME).await {
                Ok(()) => {}
                Err(error @ ApiError::Internal(_)) => {
                    if let Some(thread) = self.find_thread(&message.sender).await? {
                        store
                            .report_bug(site, Some(thread.conversation), self.context.clock.now())
                            .await;
                    }
                    return Err(error);
                }
                Err(error) if error.is_retryable() => return Err(error),
                Err(error) => self.log_dropped_item(&error),
            }
            store.remove_waiting_message(site, sender, &message).await?;
        }
    }
}
