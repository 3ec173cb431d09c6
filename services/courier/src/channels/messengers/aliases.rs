//! Follows a customer to another number or id. Numbers change hands, so neither the next owner of
//! the old one nor the last owner of the new one may meet this customer.

use super::channel::Channel;
use super::store::SenderThread;
use crate::shared::conversations::{hash_fields, hashed_message_id, submit_unless_erased};
use frontdesk_conversation::{Command, ConversationSummary};
use frontdesk_desk_core::channels::messengers::CHANNEL_PATIENCE;
use frontdesk_desk_core::customers::records::{CustomerFacts, CustomerRecord};
use frontdesk_rpc::ApiError;

impl Channel {
    pub(super) async fn receive_alias(&self, old: &str, new: &str) -> Result<(), ApiError> {
        let store = &self.context.store;
        let site = &self.site.id;
        let now = self.context.clock.now();
        // A repeated notice must not move the next owner of `old` too.
        let notice =
            hash_fields(&["alias", self.config.name.as_str(), old, new].map(str::as_bytes));
        if old == new || store.has_channel_removal(site, notice.clone()).await? {
            return Ok(());
        }

        self.copy_opt_out(old, new).await?;
        let Some(thread) = self.find_thread(old).await? else {
            return store.add_channel_removal(site, &notice, now).await;
        };

        // A young record comes from a message that has overtaken the notice.
        if let Some(holder) = self.find_record_of_sender(new).await?
            && !holder.visitors.contains(&thread.visitor)
            && now.since(holder.created_at) >= CHANNEL_PATIENCE
        {
            self.release_sender(holder, new).await?;
        }

        store.advance_sender_thread(site, self.find_current_owner(new).await?, thread).await?;
        self.record_address(thread, new).await?;
        if let Some(own) = self.find_record_of_sender(old).await? {
            self.release_sender(own, old).await?;
        }
        store.add_channel_removal(site, &notice, now).await
    }

    /// Sends later answers to this address, and adds it to the customer's record.
    pub(super) async fn record_address(
        &self,
        thread: SenderThread,
        address: &str,
    ) -> Result<(), ApiError> {
        let client_msg_id = hashed_message_id("alias", &[address.as_bytes()]);
        let command = Command::SetMessengerAddress { client_msg_id, address: address.into() };
        submit_unless_erased(&self.context, thread.conversation, command).await?;
        let facts = CustomerFacts {
            conversation: Some(thread.conversation),
            addresses: vec![self.customer_address(address)],
            ..CustomerFacts::nothing_about(thread.visitor, self.context.clock.now())
        };
        self.context.store.learn_customer_facts(&self.site.id, &facts).await?;
        Ok(())
    }

    /// Whether the conversation's customer has given this address up.
    pub(super) async fn is_former_address(
        &self,
        summary: &ConversationSummary,
        address: &str,
    ) -> Result<bool, ApiError> {
        if self.find_current_owner(address).await? == self.sender_id(address) {
            return Ok(false);
        }
        let thread = self.find_thread(address).await?;
        Ok(thread.is_none_or(|thread| thread.visitor.as_uuid() != summary.visitor.id))
    }

    pub(super) async fn find_record_of_sender(
        &self,
        sender: &str,
    ) -> Result<Option<CustomerRecord>, ApiError> {
        let owner = self.find_current_owner(sender).await?;
        let found = self.context.store.find_customer(&self.site.id, owner).await?;
        Ok(found.filter(|record| !record.is_being_erased))
    }

    pub(super) async fn release_sender(
        &self,
        old: CustomerRecord,
        sender: &str,
    ) -> Result<(), ApiError> {
        let site = &self.site.id;
        let mut record = old.clone();
        record.release_address(site, self.customer_address(sender).claim());

        let now = self.context.clock.now();
        let is_stored =
            self.context.store.replace_customers(site, &[old], &mut record, now).await?;
        is_stored.then_some(()).ok_or_else(|| ApiError::unavailable("the customer has changed"))
    }
}
