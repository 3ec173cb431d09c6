//! Matches receipts and echoes with the parts that Frontdesk has sent. Both may arrive before the
//! platform has answered the call, or instead of that answer.

use super::account_health::FailedStep;
use super::channel::Channel;
use super::outgoing::{part_id, problem_of_error};
use super::{IncomingMessage, ReceiptState, ReceiptTarget};
use frontdesk_conversation::DeliveryState;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_desk_core::channels::messengers::{
    ChannelHistory, DeliveryRecord, DeliveryStep, PlannedPart, PlannedPartContent,
};
use frontdesk_desk_rpc::link_secret::LINK_SECRET_PREFIX;
use frontdesk_rpc::ApiError;
use std::time::Duration;
use tokio::time::Instant;

const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(100);

impl Channel {
    fn part_under_way(&self, history: &ChannelHistory) -> Option<PlannedPart> {
        match history.next_step(Seq::ZERO, self.context.clock.now()) {
            DeliveryStep::Send(part) => Some(*part),
            _ => None,
        }
    }

    /// Reads the history once it has a sent part that `is_meant`, or no part is under way. A part
    /// under way that `has_arrived` counts as sent with `external_id`, and is not repeated.
    async fn wait_for_part(
        &self,
        conversation: ConversationId,
        deadline: Instant,
        is_meant: &(dyn Fn(&DeliveryRecord) -> bool + Sync),
        has_arrived: &(dyn Fn(&PlannedPart) -> bool + Sync),
        external_id: &str,
    ) -> Result<ChannelHistory, ApiError> {
        loop {
            let history = self.read_latest_history(conversation).await?;
            let records = history.delivery_records(Seq::ZERO);
            let is_known =
                records.iter().any(|record| record.sent_at.is_some() && is_meant(record));
            match self.part_under_way(&history).filter(|_| !is_known) {
                Some(part) if has_arrived(&part) => {
                    let record = part.record_of_success(external_id, self.context.clock.now());
                    self.record_delivery(conversation, &history, &record).await?;
                    return self.read_latest_history(conversation).await;
                }
                Some(_) if Instant::now() < deadline => tokio::time::sleep(LOOK_AGAIN_AFTER).await,
                _ => return Ok(history),
            }
        }
    }

    pub(super) async fn receive_receipt(
        &self,
        customer: &str,
        target: &ReceiptTarget,
        state: &ReceiptState,
        deadline: Instant,
    ) -> Result<(), ApiError> {
        let Some(thread) = self.find_thread(customer).await? else { return Ok(()) };
        let is_known = self.record_receipt(thread.conversation, target, state, deadline).await?;
        if let Some(earlier) = thread.earlier.filter(|_| !is_known) {
            self.record_receipt(earlier, target, state, deadline).await?;
        }
        Ok(())
    }

    /// Returns whether the receipt is about a part of this conversation.
    async fn record_receipt(
        &self,
        id: ConversationId,
        target: &ReceiptTarget,
        state: &ReceiptState,
        deadline: Instant,
    ) -> Result<bool, ApiError> {
        let is_meant = |record: &DeliveryRecord| match target {
            ReceiptTarget::PlatformId(told) => !told.is_empty() && record.external_id == *told,
            ReceiptTarget::PartId(told) => part_id(id, record) == *told,
            ReceiptTarget::Until(time) => record.sent_at.is_some_and(|at| at <= *time),
        };
        let has_arrived = |part: &PlannedPart| is_meant(&part.record);
        let history = self.wait_for_part(id, deadline, &is_meant, &has_arrived, "").await?;
        let is_known = history.delivery_records(Seq::ZERO).iter().any(is_meant);

        let (state, failure) = match state {
            ReceiptState::Sent => return Ok(is_known),
            ReceiptState::Delivered => (DeliveryState::Delivered, None),
            ReceiptState::Read => (DeliveryState::Read, None),
            ReceiptState::Failed(error) => (DeliveryState::Failed, Some(error)),
        };
        let problem = failure.map_or("", problem_of_error);
        let reason = failure.map(ToString::to_string).unwrap_or_default();
        for record in history.records_for_receipt(state, problem, &reason, is_meant) {
            match failure {
                Some(error) => {
                    self.note_failed_reply(id, &record, FailedStep::Receipt, error).await?
                }
                None => self.note_delivered_reply().await?,
            }
            self.record_delivery(id, &history, &record).await?;
        }
        Ok(is_known)
    }

    pub(super) async fn is_own_echo(
        &self,
        echo: &IncomingMessage,
        deadline: Instant,
    ) -> Result<bool, ApiError> {
        // The link that confirms an action must never reach the journal.
        if echo.text.contains(LINK_SECRET_PREFIX) {
            return Ok(true);
        }

        let Some(thread) = self.find_thread(&echo.sender).await? else { return Ok(false) };
        for conversation in [thread.conversation].into_iter().chain(thread.earlier) {
            if self.is_echo_from(conversation, echo, deadline).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn is_echo_from(
        &self,
        conversation: ConversationId,
        echo: &IncomingMessage,
        deadline: Instant,
    ) -> Result<bool, ApiError> {
        let is_meant = |record: &DeliveryRecord| record.external_id == echo.id;
        let has_arrived = |part: &PlannedPart| match &part.content {
            PlannedPartContent::Text(text) | PlannedPartContent::Buttons(text, _) => {
                *text == echo.text
            }
            _ => false,
        };
        let waiting = self.wait_for_part(conversation, deadline, &is_meant, &has_arrived, &echo.id);
        let history = waiting.await?;
        let under_way = self.part_under_way(&history).map(|part| part.content);
        Ok(history.delivery_records(Seq::ZERO).iter().any(is_meant)
            || !echo.files.is_empty() && matches!(under_way, Some(PlannedPartContent::File(_))))
    }
}
