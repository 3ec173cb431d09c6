//! Chooses the address at which a customer answers. Real replies and test emails share this code.

use super::mailer::EmailDraft;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::QueueId;
use frontdesk_desk_core::sites::configuration::SiteConfig;

impl EmailDraft {
    /// The address to which the customer has written, or else that of the queue.
    pub(super) fn choose_reply_address(
        &self,
        site: &SiteConfig,
        queue: &QueueId,
    ) -> Option<EmailAddress> {
        self.addressed.as_ref().or(site.email.reply_address_for_queue(queue)).cloned()
    }

    /// A long address has no room for the tag. The Message-ID then finds the conversation.
    pub(super) fn ask_for_answers(&mut self, site: &SiteConfig, queue: &QueueId, plus_tag: &str) {
        let address = self.choose_reply_address(site, queue);
        self.reply_to = address.map(|plain| plain.with_plus_tag(plus_tag).unwrap_or(plain));
    }
}
