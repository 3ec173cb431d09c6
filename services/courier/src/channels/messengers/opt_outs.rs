//! Remembers who wants no more messages. An opt-out holds for all channels of one kind in a site,
//! and only the customer can end it.

use super::IncomingMessage;
use super::adapters::ADAPTERS;
use super::channel::Channel;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::channels::messengers::{OptChoice, comparable_address};
use frontdesk_rpc::ApiError;
use ring::hmac;

impl Channel {
    /// Stores `choice` if the message is one of its keywords.
    pub(super) async fn obey_keyword(
        &self,
        message: &IncomingMessage,
        choice: OptChoice,
    ) -> Result<(), ApiError> {
        if self.read_keyword(message) == Some(choice) || message.keyword == Some(choice) {
            self.store_opt_choice(&message.sender, choice, message.sent_at).await?;
            self.store_opt_choice(&message.phone, choice, message.sent_at).await?;
        }
        Ok(())
    }

    /// A command is meant for the platform, so it asks the team nothing. Twilio also reports "Yes"
    /// as an opt-in, which may well answer an agent.
    pub(super) fn is_command(&self, message: &IncomingMessage) -> bool {
        message.keyword == Some(OptChoice::OptOut) || self.read_keyword(message).is_some()
    }

    fn read_keyword(&self, message: &IncomingMessage) -> Option<OptChoice> {
        // A button of our own answers its question, whatever its label is.
        if self.adapter.number_prefix().is_none() || !message.button.is_empty() {
            return None;
        }
        self.adapter.limits(&self.setup()).read_opt_keyword(&message.text)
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

    /// It shares its key with unsubscribed email addresses.
    async fn hash_for_opt_out(&self, address: &str) -> Result<[u8; 16], ApiError> {
        let load = || self.context.store.load_or_create_email_key(rand::random());
        let secret = self.memory.hash_secret.get_or_try_init(load).await?;
        Ok(hash_number(secret, &self.site.id, &self.config.kind, address))
    }
}

pub(crate) fn list_kinds_with_opt_outs() -> impl Iterator<Item = &'static str> {
    let adapters = ADAPTERS.iter().filter(|adapter| adapter.number_prefix().is_some());
    adapters.map(|adapter| adapter.profile().kind)
}

pub(crate) fn hash_number(secret: &[u8], site: &SiteId, kind: &str, address: &str) -> [u8; 16] {
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret);
    let text = format!("number {site} {kind} {}", comparable_address(address));
    let tag = hmac::sign(&key, text.as_bytes());
    std::array::from_fn(|index| tag.as_ref()[index])
}
