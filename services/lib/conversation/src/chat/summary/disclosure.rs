//! Decides which outsiders besides the visitor's own token may get a conversation's content, and
//! which customer an action runs for. `addresses.rs` explains the whole model.
//!
//! A visitor's token reads by `may_read_conversation`, on every transport. Every other way out is a
//! `Disclosure`, and must pass `may_disclose`. That reads the `ReaderHistory`, which is folded from
//! the events, so no edit of a customer's record can reset it. For example, if the staff corrects a
//! mistyped address, the links that went to the old one stop working.
//!
//! Two readers need no rule here. A person in Cc gets only the replies that name them, and no link.
//! A messenger's replies and file links go to its sender.
//!
//! An address that is only claimed may be mistyped, so its owner is no reader. Its emails contain the
//! replies, and links that each grant one thing: a file of such a reply, or a rating. If the visitor
//! has given it for the answer, the first reply also quotes the question. The owner can answer by
//! email, which starts a linked conversation that the chat's visitor cannot read.

use super::fields::ConversationSummary;
use crate::automation::actions::ActionCustomer;
use crate::automation::rules::QuestionKind;
use crate::chat::parts::readers::is_same_address;
use crate::chat::values::{MessageOrigin, is_messenger};
use frontdesk_core::addresses::{CustomerAddress, SenderCheck, VerifiedAddress};
use frontdesk_core::ids::{Seq, VisitorId};
use frontdesk_core::visitor_ids::is_derived_uuid;

/// A way by which content reaches an outsider. Each has its own rule, because an outsider has a
/// different attack on each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disclosure<'a> {
    /// A reply, a survey or a rule's template. The forger of an SMS could name an address for it,
    /// and would get the replies to the number's owner (test
    /// `address_from_a_forgeable_sms_gets_no_link`).
    Email { to: &'a str },
    /// A rule's transcript, or a link that opens all messages and files. The stranger behind a
    /// mistyped address would read the visitor's words (test
    /// `typed_address_gets_the_replies_and_no_way_into_the_chat`).
    History { to: &'a str },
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
    /// The link of a call, which the first device takes, also that of a stranger in Cc (test
    /// `conversation_with_copies_gets_no_call`).
    CallLink,
}

impl ConversationSummary {
    /// `JoinCode` needs a summary with attributes.
    pub fn may_disclose(&self, disclosure: Disclosure<'_>) -> bool {
        let history = &self.reader_history;
        let is_current = |to| is_same_address(self.email_address.as_deref(), to);
        let was_removed = |to| is_same_address(history.removed_address.as_deref(), to);

        match disclosure {
            _ if self.erased => false,
            Disclosure::Email { to } => {
                is_current(to) && !self.has_address_from_forgeable_message()
            }
            Disclosure::History { to } => is_current(to) && self.verified_email().is_some(),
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
            Disclosure::CallLink => self.email_copies.is_empty(),
            Disclosure::JoinCode => {
                (self.is_readable_in_widget() || self.has_known_owner())
                    && !self.addresses.iter().any(|own| own.is_email() && is_unchecked_sender(own))
                    && self.email_copies.is_empty()
                    && !history.was_redirected
                    && !self.has_address_outside_account()
            }
        }
    }

    /// The text to which a link is bound. `None` if no link may open the conversation.
    pub fn link_binding(&self) -> Option<String> {
        let to = self.email_address.as_deref()?;
        self.may_disclose(Disclosure::History { to }).then(|| self.address_binding(to))
    }

    /// The same for a link that only gives a rating on this scale. It never equals `link_binding`.
    pub fn rating_binding(&self, scale: QuestionKind) -> Option<String> {
        let to = self.email_address.as_deref()?;
        let scale = if scale == QuestionKind::Score { "score" } else { "stars" };
        self.may_disclose(Disclosure::Email { to })
            .then(|| format!("{} {scale}", self.address_binding(to)))
    }

    fn address_binding(&self, to: &str) -> String {
        format!("{} {}", to.to_lowercase(), self.reader_history.address_changes)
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

    /// An anonymous browser never gets the token of a visitor whose id is derived.
    pub fn is_readable_in_widget(&self) -> bool {
        self.customer.is_some() || !(self.is_read_only_by_email || is_derived_uuid(self.visitor.id))
    }

    /// The account in a messenger and `email_address`. Other addresses of the visitor get nothing.
    pub fn reply_addresses(&self) -> impl Iterator<Item = &CustomerAddress> {
        let to = self.email_address.as_deref().unwrap_or_default();
        self.addresses.iter().filter(move |one| !one.is_email() || one.equals_email(to))
    }

    /// Whether one of the visitor's addresses is more than a claim.
    pub fn has_known_owner(&self) -> bool {
        self.addresses.iter().any(|address| address.verified().is_some())
    }

    /// `email_address`, if the conversation's reader is known to own it.
    pub fn verified_email(&self) -> Option<&VerifiedAddress> {
        let to = self.email_address.as_deref()?;
        self.addresses.iter().find(|address| address.equals_email(to))?.verified()
    }

    /// How `email_address` was checked.
    pub fn email_check(&self) -> SenderCheck {
        self.verified_email().map_or(SenderCheck::Claimed, VerifiedAddress::sender_check)
    }

    /// The address whose owner is the visitor. It stays after the staff has changed the recipient.
    pub fn email_of_visitor(&self) -> Option<&VerifiedAddress> {
        let visitor = VisitorId::from_uuid(self.visitor.id);
        let emails = self.addresses.iter().filter(|address| address.is_email());
        emails
            .filter(|address| address.claim().has_or_had_owner(&self.site, visitor))
            .find_map(CustomerAddress::verified)
    }

    /// Anybody can write through a relay or with an unchecked `From`. Such a conversation must
    /// therefore not count against a sender with better evidence.
    pub fn has_weaker_evidence_than(&self, check: SenderCheck) -> bool {
        self.email_of_visitor().is_some_and(|own| own.sender_check() < check)
    }

    /// Whether only the owner of `email_address` can read the conversation. Another person may
    /// still have written in it.
    pub fn is_private_to_address(&self) -> bool {
        self.is_read_only_by_email || self.verified_email().is_some()
    }
}

fn is_unchecked_sender(address: &CustomerAddress) -> bool {
    matches!(address.sender_check(), SenderCheck::Relayed | SenderCheck::Unverified)
}

#[derive(Debug, PartialEq, Eq)]
pub struct VerifiedCustomer<'s> {
    external_id: Option<&'s str>,
    email: Option<VerifiedAddress>,
}

impl<'s> VerifiedCustomer<'s> {
    /// In a chat the evidence is the site's JWT. An email needs its own, because anybody can forge
    /// one in a verified conversation.
    pub fn of_asker(
        summary: &'s ConversationSummary,
        origin: Option<&MessageOrigin>,
    ) -> Option<Self> {
        let fit_for_look_ups = |address: CustomerAddress| {
            address.verified().filter(|own| own.sender_check().is_verified()).cloned()
        };
        let Some(origin) = origin else {
            // An unread answer goes out by email, so the shop's data could reach a mistyped address.
            let is_only_reader = !summary.erased && !summary.has_address_outside_account();
            let customer = summary.customer.as_ref().filter(|_| is_only_reader)?;
            let email = customer.address().and_then(fit_for_look_ups);
            return Some(Self { external_id: Some(&customer.id), email });
        };

        let reader =
            summary.email_address.as_deref().filter(|_| summary.is_private_to_address())?;
        let sender = origin.sender_address().filter(|sender| sender.equals_email(reader))?;
        Some(Self { external_id: None, email: Some(fit_for_look_ups(sender)?) })
    }

    pub fn external_id(&self) -> Option<&str> {
        self.external_id
    }

    pub fn email(&self) -> Option<&str> {
        self.email.as_ref().map(VerifiedAddress::as_str)
    }
}

impl ActionCustomer {
    /// The author of a message with this origin.
    pub fn of_asker(summary: &ConversationSummary, origin: Option<&MessageOrigin>) -> Option<Self> {
        if let Some(origin) = origin.filter(|origin| is_messenger(&origin.channel)) {
            let sender = origin.sender_address()?.verified()?.clone();
            // An answer may go out by email, so the shop's data could reach a mistyped address.
            let is_only_reader =
                summary.email_address.is_none() || summary.verified_email().is_some();
            return Self::from_stored(None, None, is_only_reader.then_some(sender));
        }

        let verified = VerifiedCustomer::of_asker(summary, origin)?;
        Self::from_stored(
            verified.external_id().map(str::to_owned),
            verified.email().map(str::to_owned),
            None,
        )
    }
}
