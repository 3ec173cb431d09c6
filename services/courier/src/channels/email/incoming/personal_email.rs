//! An email that has passed the filters for robots and spam, together with its site and its sender.

use super::parsing::automatic_email::EmailAuthor;
use super::parsing::parsed_email::ParsedEmail;
use super::threads::EmailSender;
use crate::shared::conversations::hash_fields;
use crate::shared::files::FileNeed;
use frontdesk_conversation::SenderCheck;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::visitor_ids::derive_visitor_id;
use frontdesk_desk_core::channels::email::IncomingAddress;
use frontdesk_desk_core::sites::configuration::SiteConfig;

/// An email of a person to a site.
pub(super) struct PersonalEmail<'a> {
    pub(super) site: &'a SiteConfig,
    pub(super) email: &'a ParsedEmail,
    pub(super) from: &'a EmailAddress,
    pub(super) sender: EmailSender<'a>,
    pub(super) file_need: FileNeed,
    /// The address that the email is for, if its header does not decide that (`other_teams.rs`).
    pub(super) team: Option<&'a IncomingAddress>,
}

impl PersonalEmail<'_> {
    /// Each kind of evidence has budgets of its own, so that weak evidence uses up no others. All
    /// users of a form look alike, so there each thread or new text counts alone. That allows no
    /// larger flood than typing another address does.
    pub(super) fn budget_id(&self, thread: Option<ConversationId>) -> VisitorId {
        let EmailSender { visitor, check, .. } = self.sender;
        let may_be_form = check == SenderCheck::Relayed
            || check == SenderCheck::Claimed && self.email.author == EmailAuthor::Person;
        let share = match thread {
            _ if !may_be_form => String::new(),
            Some(thread) => thread.to_string(),
            None => hash_fields(&[self.email.whole_text.as_bytes()]),
        };
        derive_visitor_id(&format!("{visitor} {check:?} {share}"))
    }
}
