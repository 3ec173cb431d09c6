//! The one answer to "where does my reply go?", and the fate of a reply that reaches nobody.
//!
//! The summary carries the `ReplyRoute`. The composer, the customer panel and the courier read it
//! there, and none of them may work it out again from the events or from the customer's record.
//!
//! A reply to an anonymous visitor without an address can only wait in the widget. Once the chat is
//! no longer live, such a reply is "not seen" until the visitor reads it, and a request that ends
//! like this has the outcome `Unreachable`. Most of these visitors never return, and the team can do
//! nothing about that, so the conversation does not bother anybody again.
//!
//! That is different if the team has overlooked a way. For example, Olga writes "mail me at
//! olga@firm.example" and leaves, and Ben replies in the chat. Five minutes later the conversation
//! is the team's turn again, and the composer offers her address. This happens only once, because
//! Ben may have had a reason. A reply in an imported conversation that has no way at all stays the
//! team's turn each time.

use super::disclosure::Disclosure;
use super::fields::ConversationSummary;
use crate::chat::parts::readers::is_same_address;
use crate::chat::parts::request::Turn;
use crate::chat::state::Conversation;
use crate::chat::values::{ReplyRoute, is_messenger};
use frontdesk_core::ids::Seq;
use frontdesk_core::time::{Millis, Timestamp};
use std::sync::Arc;

/// A visitor has this long to read a reply before the team is asked to use another way.
const READING_TIME: Millis = Millis::from_mins(5);

impl Conversation {
    /// Fills in the fields that depend on the rest of the summary. They are stored, because lists
    /// leave out the signed-in customer, and so could not compute them.
    pub(super) fn add_reply_route(&self, summary: &mut ConversationSummary) {
        let route = summary.find_reply_route();
        summary.ticket.reply_route = route;
        if route == ReplyRoute::ChatThenEmail {
            summary.ticket.mentioned_address = self.find_corrected_address(summary);
        }
        if route.is_by_email() || route == ReplyRoute::Messenger {
            return;
        }

        let removed = summary.reader_history.removed_address.as_deref();
        let mentioned = self.thread.unread_reply().mentioned_address();
        let unused = mentioned.filter(|address| !is_same_address(removed, address.as_str()));
        summary.ticket.mentioned_address = unused.map(|address| address.as_str().into());

        // A signed-in customer finds the reply on any device, and the site can send a push for it.
        if route == ReplyRoute::Nowhere || summary.customer.is_none() {
            summary.ticket.unseen_reply = self.unread_reply_outside_live_chat();
            summary.ticket.unseen_reply_returns_at = self.find_time_of_return(summary);
        }
    }

    /// Another address in the visitor's words, while replies go to one that may be mistyped.
    fn find_corrected_address(&self, summary: &ConversationSummary) -> Option<Arc<str>> {
        let unread_reply = self.thread.unread_reply();
        let to = unread_reply.mentioned_address()?.as_str();
        let history = &summary.reader_history;
        let has_staff_decided =
            history.was_redirected && Some(history.changed_seq) > unread_reply.mention_seq();

        let is_offered = !has_staff_decided
            && !is_same_address(summary.email_address.as_deref(), to)
            && summary.verified_email().is_none()
            && summary.may_disclose(Disclosure::Correction { to, is_chosen: true });
        if is_offered { Some(to.into()) } else { None }
    }

    /// Cheap, so callers ask this before they build a summary.
    pub(crate) fn unread_reply_outside_live_chat(&self) -> Option<Seq> {
        self.thread.find_unread_reply().filter(|_| self.phase().is_open_and_not_live())
    }

    fn find_time_of_return(&self, summary: &ConversationSummary) -> Option<Timestamp> {
        let ticket = &summary.ticket;
        let is_put_away = ticket.unseen_reply.is_some()
            && ticket.next_reply_at.is_none()
            && summary.request.turn() == Turn::Customer;
        let replied_at = summary.request.last_reply_at().filter(|_| is_put_away)?;

        // An integration may pass on the replies of a conversation that it has started itself.
        if ticket.reply_route == ReplyRoute::Nowhere && ticket.import.is_some() {
            return Some(replied_at);
        }
        self.has_overlooked_address(summary).then_some(replied_at + READING_TIME)
    }

    /// Whether an unread reply would bring the conversation back.
    pub(crate) fn has_overlooked_address(&self, summary: &ConversationSummary) -> bool {
        summary.ticket.mentioned_address.is_some()
            && !summary.ticket.reply_route.is_by_email()
            && summary.customer.is_none()
            && !self.thread.unread_reply().has_returned()
    }

    /// A change of these must store a summary, although a plain message in a live chat causes it.
    pub fn reply_route_inputs(&self) -> (bool, Option<Seq>) {
        (self.delivery.reply_channel().is_some(), self.thread.unread_reply().mention_seq())
    }
}

impl ConversationSummary {
    fn find_reply_route(&self) -> ReplyRoute {
        let has_address = self.email_address.is_some();
        // A customer who follows the link in an email chats in the portal.
        let is_in_chat = self.phase.is_live()
            || self.is_readable_in_widget() && !self.is_imported_from_messenger();

        match self.ticket.reply_channel.as_deref() {
            _ if self.erased => ReplyRoute::Nowhere,
            Some(channel) if is_messenger(channel) => ReplyRoute::Messenger,
            None if is_in_chat && has_address => ReplyRoute::ChatThenEmail,
            None if is_in_chat => ReplyRoute::Chat,
            _ if has_address => ReplyRoute::Email,
            _ => ReplyRoute::Nowhere,
        }
    }

    /// Its customer may have an account, but waits in the messenger and not in the widget.
    fn is_imported_from_messenger(&self) -> bool {
        let Some(import) = &self.ticket.import else { return false };
        self.channel.as_deref().is_some_and(is_messenger)
            && self.last_customer_message.as_ref().is_none_or(|last| last.seq <= import.seq)
    }
}
