//! Decides by which name the placeholders of a conversation address its customer.
//!
//! A record learns the first name that it hears, which says nothing about the next person who writes
//! from a shared mailbox. So a record's name overrules that of a conversation only after the staff or
//! a program has chosen it. Rules run inside the conversation and cannot query, so the staff-only
//! event `CustomerRenamed` keeps such a name there.

use crate::customers::records::{CustomerEdit, CustomerRecord};
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::automation::rules::ReplyLimit;
use frontdesk_conversation::{Command, ConversationSummary};

impl CustomerRecord {
    /// Empty if the name was deleted.
    pub fn corrected_name(&self) -> Option<&str> {
        self.edits.contains(&CustomerEdit::Name).then_some(self.name.as_str())
    }

    /// The command that tells one of the record's conversations the corrected name, if it needs that.
    pub fn command_for_name(
        &self,
        site: &SiteConfig,
        summary: &ConversationSummary,
    ) -> Option<Command> {
        let name = self.corrected_name()?;
        let is_hidden =
            summary.reader_history.lacks_verified_message && site.may_hide_customer_names();
        if is_hidden || name == summary.customer_name() || summary.ticket.is_untouched_import() {
            return None;
        }
        Some(Command::RenameCustomer { name: name.into() })
    }
}

impl SiteConfig {
    /// Whether the site has agents who must not learn a record's name by forging an email.
    pub fn may_hide_customer_names(&self) -> bool {
        self.privacy.limit_agents_to_own_queues
            || self.reply_limits.values().any(|limit| *limit == ReplyLimit::OnlyAsAssignee)
    }
}
