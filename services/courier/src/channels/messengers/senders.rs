//! Finds the customer and the conversation that belong to a sender's address at the platform.

use super::channel::Channel;
use super::store::SenderThread;
use frontdesk_conversation::SenderCheck;
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::ids::VisitorId;
use frontdesk_core::limits::Requester;
use frontdesk_rpc::ApiError;

impl Channel {
    pub(super) fn customer_address(&self, sender: &str) -> CustomerAddress {
        CustomerAddress::of_sender(&self.config.name, sender, self.sender_check())
    }

    pub(super) fn sender_check(&self) -> SenderCheck {
        if self.adapter.proves_sender() { SenderCheck::Verified } else { SenderCheck::Unverified }
    }

    /// The address's first owner. A messenger's sender is never a mere claim.
    pub(super) fn sender_id(&self, sender: &str) -> VisitorId {
        self.customer_address(sender).claim().owner_id(&self.site.id)
    }

    pub(super) async fn find_current_owner(&self, sender: &str) -> Result<VisitorId, ApiError> {
        self.context.find_current_owner(&self.site.id, self.sender_id(sender)).await
    }

    pub(super) fn customer_requester(&self, address: &str) -> Requester {
        self.site.remote_requester().with_person(self.sender_id(address).as_uuid())
    }

    pub(super) async fn find_thread(&self, sender: &str) -> Result<Option<SenderThread>, ApiError> {
        let owner = self.find_current_owner(sender).await?;
        self.context.store.find_sender_thread(&self.site.id, owner).await
    }
}
