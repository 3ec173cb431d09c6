//! Passes each item that a platform has sent to the code for its kind. Each item is safe to repeat,
//! and one that can never be stored must not hold up the others.

use super::ChannelItem;
use super::channel::{Channel, ChannelEntry};
use super::incoming::{PLATFORM_TIME, check_id, count_item};
use frontdesk_conversation::MAX_EMAIL_BYTES;
use frontdesk_core::limits::Resource;
use frontdesk_rpc::ApiError;
use tokio::time::{Instant, timeout_at};

impl Channel {
    /// After an error, the platform must send all items again. Nobody waits for pulled items, so each
    /// gets its own time.
    pub(super) async fn receive_items(
        &self,
        items: Vec<ChannelItem>,
        is_pulled: bool,
    ) -> Result<(), ApiError> {
        let start = Instant::now();
        self.note_time(ChannelEntry::LastReceived).await?;
        if !items.is_empty() {
            self.note_genuine_item().await?;
        }

        for item in self.drop_items_of_other_accounts(items).await? {
            let deadline = (if is_pulled { Instant::now() } else { start }) + PLATFORM_TIME;
            match self.receive_item(item, deadline).await {
                Ok(()) => count_item("handled"),
                Err(error) if error.is_retryable() => {
                    count_item("postponed");
                    return Err(error);
                }
                Err(error) => self.log_dropped_item(&error),
            }
        }
        Ok(())
    }

    /// Their customers have written to somebody else, and this channel could not answer them.
    async fn drop_items_of_other_accounts(
        &self,
        items: Vec<ChannelItem>,
    ) -> Result<Vec<ChannelItem>, ApiError> {
        if !items.iter().any(|item| matches!(item, ChannelItem::Account { .. })) {
            return Ok(items);
        }

        let (own_id, _) = self.read_entry(ChannelEntry::AccountId).await?;
        let mut kept = Vec::new();
        let mut is_own = true;
        for item in items {
            match item {
                ChannelItem::Account { id } => is_own = own_id.is_empty() || id == own_id,
                item if is_own => kept.push(item),
                _ => {
                    let reason = "the item is for another account of the app";
                    self.log_dropped_item(&ApiError::InvalidArgument(reason.into()));
                }
            }
        }
        Ok(kept)
    }

    async fn receive_item(&self, item: ChannelItem, deadline: Instant) -> Result<(), ApiError> {
        match item {
            ChannelItem::Message(message) => {
                self.receive_or_hold_message(message, deadline).await?
            }
            ChannelItem::Echo(echo) if self.is_own_echo(&echo, deadline).await? => {}
            ChannelItem::Echo(echo) => self.receive_foreign_echo(echo).await?,
            ChannelItem::Receipt { customer, of, state } => {
                self.receive_receipt(&customer, &of, &state, deadline).await?
            }
            ChannelItem::Removal { customer, id } => self.remove_message(&customer, &id).await?,
            ChannelItem::Alias { old, new } => {
                check_id(&new, MAX_EMAIL_BYTES)?;
                self.receive_alias(&old, &new).await?;
            }
            ChannelItem::Number { customer, number } => {
                check_id(&customer, MAX_EMAIL_BYTES)?;
                self.identify_recipient(&number, &customer).await?;
            }
            ChannelItem::Preference { customer, choice, at } => {
                self.store_opt_choice(&customer, choice, at).await?;
            }
            ChannelItem::Account { .. } => {}
            ChannelItem::Pull { hint } => drop(self.memory.pull_hint.send_replace(hint)),
            ChannelItem::Acknowledge { ref customer, ref id } => {
                let answer =
                    |platform| async move { self.adapter.acknowledge(&platform, id).await };
                let requester = self.customer_requester(customer);
                if self.context.budgets.spend_budget(Resource::ButtonAnswers, &requester, 1).is_ok()
                {
                    let _only_for_looks = timeout_at(deadline, self.call_platform(answer)).await;
                }
            }
        }
        Ok(())
    }
}
