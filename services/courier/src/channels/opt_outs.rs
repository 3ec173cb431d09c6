//! Remembers who wants no more messages. An opt-out holds for all channels of one kind in a site,
//! and only the customer can end it.

use super::IncomingMessage;
use super::channel::Channel;
use crate::email::outgoing::EmailKey;
use frontdesk_core::channels::{OptChoice, comparable_address};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;

impl Channel {
    /// Stores `choice` if the message is one of its keywords.
    pub(super) async fn obey_keyword(
        &self,
        message: &IncomingMessage,
        choice: OptChoice,
    ) -> Result<(), ApiError> {
        // A button of our own answers its question, whatever its label is.
        let is_keyword = self.adapter.number_prefix().is_some()
            && message.button.is_empty()
            && self.adapter.limits(&self.setup()).read_opt_keyword(&message.text) == Some(choice);
        if is_keyword {
            self.store_opt_choice(&message.sender, choice, message.sent_at).await?;
            self.store_opt_choice(&message.phone, choice, message.sent_at).await?;
        }
        Ok(())
    }

    /// `address` is empty for a hidden number.
    pub(super) async fn store_opt_choice(
        &self,
        address: &str,
        choice: OptChoice,
        chosen_at: Option<Timestamp>,
    ) -> Result<(), ApiError> {
        if address.is_empty() {
            return Ok(());
        }

        let now = self.context.clock.now();
        let at = chosen_at.unwrap_or(now).min(now);
        let hash = self.hash_for_opt_out(address).await?;
        self.context.store.put_opt_choice(&self.site.id, hash, choice, at).await
    }

    pub(super) async fn is_opted_out(&self, address: &str) -> Result<bool, ApiError> {
        if self.adapter.number_prefix().is_none() {
            return Ok(false);
        }
        let hash = self.hash_for_opt_out(address).await?;
        self.context.store.has_opt_out(&self.site.id, hash).await
    }

    /// An opt-out follows its customer to a new address.
    pub(super) async fn copy_opt_out(&self, old: &str, new: &str) -> Result<(), ApiError> {
        if self.is_opted_out(old).await? {
            self.store_opt_choice(new, OptChoice::OptOut, Some(Timestamp::ZERO)).await?;
        }
        Ok(())
    }

    async fn hash_for_opt_out(&self, address: &str) -> Result<[u8; 16], ApiError> {
        let load = || EmailKey::load_from_store(&self.context.store);
        let key = self.memory.hash_key.get_or_try_init(load).await?;
        Ok(key.hash_number(&self.site.id, &self.config.kind, &comparable_address(address)))
    }
}
