//! Decides which outsiders besides the visitor's own token may get a conversation's content. It
//! remembers how the readers have changed, so several edits never achieve what one may not.
//! `addresses.rs` explains the whole model.

use super::activity::TRANSCRIPT_ACTIVITY;
use super::correspondents::verification_in_activity;
use super::email_facts::CC;
use super::{
    Conversation, ConversationSummary, Event, EventBody, MessageOrigin, OPENING_MESSAGE_SEQ,
    Recipients, is_messenger,
};
use crate::addresses::{CustomerAddress, SenderCheck};
use crate::ids::Seq;
use crate::principal::ParticipantKind;
use crate::visitor_ids::is_derived_uuid;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A way by which content reaches an outsider. Each has its own rule, because an outsider has a
/// different attack on each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disclosure<'a> {
    /// A reply, a survey, a rule's transcript or a link. The link opens all messages and files.
    /// The forger of an SMS could name an address for it (test
    /// `address_from_a_forgeable_sms_gets_no_link`).
    Email { to: &'a str },
    /// A reader has requested it at this `seq`. The stranger behind a removed address must not get
    /// one that still waits (test `removed_address_gets_a_transcript_only_on_a_new_request`).
    Transcript { to: &'a str, seq: Seq },
    /// The staff makes this the conversation's address. `is_chosen`: a person has picked this very
    /// conversation for it. A stranger can ask the staff to "correct" a customer's address (test
    /// `no_order_of_changes_gives_an_owners_conversation_to_another_reader`).
    Correction { to: &'a str, is_chosen: bool },
    /// A code with which any reader can join the customer's record, also a stranger in Cc (test
    /// `conversation_with_copies_gets_no_code`).
    JoinCode,
    /// The shop's data about the signed-in customer, which any reader can ask for, also the owner
    /// of a mistyped address (test
    /// `link_to_an_address_outside_the_account_gets_no_look_up_and_no_code`).
    LookUp,
}

/// The past of a conversation's outside readers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReaderHistory {
    /// The address is verified or its owner has written, so it was no typing mistake.
    pub is_address_final: bool,
    /// The staff has given the conversation another address at least once.
    pub was_redirected: bool,
    /// It began with a message that is not verified, or with one of the staff. A verified message
    /// of the customer ends this, and so does the staff's word for the address.
    pub lacks_verified_message: bool,
    /// The last address that the staff has taken away.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub removed_address: Option<Arc<str>>,
    /// The last event that may have changed the readers, except for the visitor's own new address.
    pub changed_seq: Seq,
    /// How often an address was replaced or removed. Each time ends all links for good.
    pub address_changes: u32,
}

impl ReaderHistory {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl ConversationSummary {
    /// `JoinCode` and `LookUp` need a summary with attributes.
    pub fn may_disclose(&self, disclosure: Disclosure<'_>) -> bool {
        let history = &self.reader_history;
        let is_current = |to| is_same_address(self.email_address.as_deref(), to);
        let was_removed = |to| is_same_address(history.removed_address.as_deref(), to);

        match disclosure {
            _ if self.erased => false,
            Disclosure::Email { to } => {
                is_current(to) && !self.has_address_from_forgeable_message()
            }
            Disclosure::Transcript { to, seq } => {
                // The history has only the last of several removed addresses.
                let may_be_removed = was_removed(to) || history.was_redirected;
                is_current(to) || !may_be_removed || seq >= history.changed_seq
            }
            Disclosure::Correction { to, is_chosen } => {
                let is_undone = self.email_address.is_none() && was_removed(to);
                let is_readers_own = self
                    .addresses
                    .iter()
                    .any(|own| own.equals_email(to) && own.sender_check().is_verified());
                // The conversation of an address's owner stays in that person's record.
                let may_be_typo = !history.is_address_final && self.email_of_visitor().is_none();
                is_undone || is_readers_own || is_chosen && may_be_typo
            }
            Disclosure::JoinCode => {
                (self.is_readable_in_widget() || self.has_known_owner())
                    && !self.addresses.iter().any(|own| own.is_email() && is_unchecked_sender(own))
                    && self.email_copies.is_empty()
                    && !history.was_redirected
                    && !self.has_address_outside_account()
            }
            // Each sent email leaves an activity, so no link exists before the first one.
            Disclosure::LookUp => !(self.has_activities && self.has_address_outside_account()),
        }
    }

    /// The text to which a link is bound. `None` if no link may open the conversation.
    pub fn link_binding(&self) -> Option<String> {
        let to = self.email_address.as_deref()?;
        self.may_disclose(Disclosure::Email { to })
            .then(|| format!("{} {}", to.to_lowercase(), self.reader_history.address_changes))
    }

    /// A forged SMS can answer a question for an email address.
    fn has_address_from_forgeable_message(&self) -> bool {
        self.addresses.iter().any(|own| !own.is_email() && is_unchecked_sender(own))
            && self.verified_email().is_none()
    }

    /// Whether a signed-in customer's emails go to an address that may be a stranger's.
    fn has_address_outside_account(&self) -> bool {
        let both = self.customer.as_ref().zip(self.email_address.as_deref());
        both.is_some_and(|(customer, to)| !customer.email.eq_ignore_ascii_case(to))
            && self.verified_email().is_none()
    }
}

fn is_same_address(known: Option<&str>, address: &str) -> bool {
    known.is_some_and(|known| known.eq_ignore_ascii_case(address))
}

fn is_unchecked_sender(address: &CustomerAddress) -> bool {
    matches!(address.sender_check(), SenderCheck::Relayed | SenderCheck::Unverified)
}

impl Conversation {
    /// Applies the event to the correspondents, the recipients and their history.
    pub(super) fn update_readers(&mut self, event: &Event) {
        let old_address = match event.body {
            EventBody::ContactProvided(_)
            | EventBody::CustomerIdentified(_)
            | EventBody::RecipientsChanged(_) => self.visitor_address().cloned(),
            _ => None,
        };

        self.update_reader_history(event);
        self.update_recipients(event);
        self.correspondents.apply_event(event);

        if let Some(old) = old_address
            && self.visitor_address().is_none_or(|new| !new.eq_ignore_ascii_case(&old))
        {
            self.reader_history.address_changes += 1;
        }
    }

    /// Must be called before the event changes the address.
    fn update_reader_history(&mut self, event: &Event) {
        let history = &mut self.reader_history;
        if may_change_readers(event) {
            history.changed_seq = event.seq;
        }

        let is_opening = event.seq == OPENING_MESSAGE_SEQ;
        let follows_sign_in = self.correspondents.customer().is_some()
            && event.seq.get() == OPENING_MESSAGE_SEQ.get() + 1;
        let is_by_visitor = event.by.kind == ParticipantKind::Visitor;
        match &event.body {
            EventBody::Message { origin: Some(origin), .. } if is_opening => {
                // A form has no sender. Its caller has named the customer.
                let Some(sender) = origin.sender_address() else { return };
                history.is_address_final = sender.sender_check() > SenderCheck::Relayed;
                history.lacks_verified_message = !sender.sender_check().is_verified();
            }
            EventBody::Message { delivery: Some(_), .. } if is_opening => {
                history.lacks_verified_message = true;
            }
            // The staff writes first in the widget. Only a call derives a conversation's id, so
            // this is no greeting in a visitor's own chat.
            EventBody::Message { .. }
                if follows_sign_in && !is_by_visitor && is_derived_uuid(self.id.as_uuid()) =>
            {
                history.lacks_verified_message = true;
            }
            EventBody::Message { origin: Some(origin), .. } => {
                self.remember_received_message(origin)
            }
            EventBody::Message { .. } if is_by_visitor => {
                // In a chat the visitor's own token has written. An email's link may be forwarded.
                history.lacks_verified_message &= self.correspondents.has_opening_address();
                self.remember_writing_through_link();
            }
            EventBody::Rated { .. } if is_by_visitor => self.remember_writing_through_link(),
            EventBody::CustomerIdentified(customer) => {
                history.is_address_final |= customer.email_verification.is_some();
                history.removed_address = None;
            }
            EventBody::Activity(activity) if verification_in_activity(activity).is_some() => {
                history.is_address_final = true;
                // After a redirection, the word may be for the owner of the other address.
                history.lacks_verified_message &= history.was_redirected;
            }
            EventBody::RecipientsChanged(recipients) => self.remember_correction(recipients),
            EventBody::Erased { .. } => *history = ReaderHistory::default(),
            _ => {}
        }
    }

    fn remember_received_message(&mut self, origin: &MessageOrigin) {
        // A forger can put his own address in Cc, and then pass DMARC with it.
        let is_from_reader = is_messenger(&origin.channel)
            || is_same_address(self.visitor_address().map(|to| &**to), &origin.sender);

        let history = &mut self.reader_history;
        history.is_address_final = true;
        if origin.sender_check.is_verified() && is_from_reader && !history.was_redirected {
            history.lacks_verified_message = false;
        }
    }

    /// In a conversation that a widget shows, the visitor's token may have written instead.
    fn remember_writing_through_link(&mut self) {
        let is_email = self.correspondents.opening_email().is_some();
        let has_no_widget = self.correspondents.customer().is_none()
            && (is_email || is_derived_uuid(self.visitor.id));

        self.reader_history.is_address_final |= has_no_widget;
    }

    fn remember_correction(&mut self, recipients: &Recipients) {
        let old = self.visitor_address().cloned();
        let history = &mut self.reader_history;
        if let Some(to) = &recipients.to {
            let last = old.as_deref().or(history.removed_address.as_deref());
            if is_same_address(last, to.as_str()) {
                return;
            }
            history.was_redirected = true;
        }

        if old.is_some() {
            history.removed_address = old;
        }
    }
}

fn may_change_readers(event: &Event) -> bool {
    match &event.body {
        // A removed email no longer tells who was in Cc.
        EventBody::RecipientsChanged(_) | EventBody::MessageRemoved { .. } => true,
        EventBody::CustomerIdentified(_) => event.seq > OPENING_MESSAGE_SEQ,
        body if body.blind_copies_of_reply().is_some() => true,
        EventBody::Activity(activity) => &*activity.kind == TRANSCRIPT_ACTIVITY,
        // "Reply to all" quotes our email to the others.
        body => !body.origin_fact(CC).is_empty(),
    }
}
