//! The conversation's outside reader: the visitor, the addresses that it has learnt for them, and the
//! recipients of a reply by email. It also remembers how these have changed, so that several edits
//! never achieve what one may not. `addresses.rs` explains the whole model of who may read.
//!
//! A conversation moves from an anonymous visitor to a signed-in customer at most once, and never
//! from one customer to another. Only the staff chooses the copies, so a forged email can add no
//! reader by its `Cc`.

use super::correspondents::Correspondents;
use super::lifecycle::Lifecycle;
use super::phase::{ContactStatus, ConversationPhase};
use super::start::StartFacts;
use crate::chat::command::ReadersCommand;
use crate::chat::event::{Decision, Event, EventBody};
use crate::chat::values::{
    ContactDetails, CustomerSignIn, EMAIL_ATTRIBUTE, MessageOrigin, OPENING_MESSAGE_SEQ,
    QueuedReason, Recipients, SUBJECT_ATTRIBUTE, is_messenger, parse_typed_contact,
};
use crate::content::email_address::{EmailAddress, is_address_text};
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, SenderCheck};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::{Seq, VisitorId};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::rejection;
use frontdesk_core::visitor_ids::is_derived_uuid;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Readers {
    visitor: Participant,
    /// Pre-chat attributes.
    attributes: BTreeMap<Arc<str>, Arc<str>>,
    correspondents: Correspondents,
    #[serde(default)]
    recipients: ChosenRecipients,
    #[serde(default, skip_serializing_if = "ReaderHistory::is_empty")]
    reader_history: ReaderHistory,
    /// See `ConversationSummary::has_email_events`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_email_events: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChosenRecipients {
    /// Overrules the customer's own address. Empty if the staff has removed that.
    address: Option<Arc<str>>,
    copies: Vec<EmailAddress>,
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
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl Readers {
    pub(crate) fn new(visitor: Participant, attributes: BTreeMap<Arc<str>, Arc<str>>) -> Self {
        Self {
            visitor,
            attributes,
            correspondents: Correspondents::default(),
            recipients: ChosenRecipients::default(),
            reader_history: ReaderHistory::default(),
            has_email_events: false,
        }
    }

    pub(crate) fn visitor(&self) -> &Participant {
        &self.visitor
    }

    pub(crate) fn attributes(&self) -> &BTreeMap<Arc<str>, Arc<str>> {
        &self.attributes
    }

    pub(crate) fn correspondents(&self) -> &Correspondents {
        &self.correspondents
    }

    pub(crate) fn reader_history(&self) -> &ReaderHistory {
        &self.reader_history
    }

    pub(crate) fn has_email_events(&self) -> bool {
        self.has_email_events
    }

    pub(crate) fn visitor_id(&self) -> VisitorId {
        VisitorId::from_uuid(self.visitor.id)
    }

    /// The visitor's address, as it was given or corrected. It can be parsed as an `EmailAddress`.
    pub(crate) fn visitor_address(&self) -> Option<&Arc<str>> {
        if let Some(corrected) = self.corrected_address() {
            return Some(corrected).filter(|address| !address.is_empty());
        }

        let candidates = [
            self.correspondents.contact().map(|contact| &contact.email),
            self.correspondents.customer().map(|customer| &customer.email),
            self.attributes.get(EMAIL_ATTRIBUTE),
        ];
        candidates.into_iter().flatten().find(|text| self.correspondents.can_write_to(text))
    }

    /// Empty if the staff has removed the address without a replacement.
    fn corrected_address(&self) -> Option<&Arc<str>> {
        self.recipients.address.as_ref()
    }

    /// See `ConversationSummary::addresses`. Other attributes may name other people.
    pub(crate) fn list_addresses(&self) -> Vec<CustomerAddress> {
        let Correspondents { customer, opening_address, confirmed, .. } = &self.correspondents;
        let opening = opening_address.as_deref();
        let typed = self.attributes.get(EMAIL_ATTRIBUTE).map(|text| text.trim());
        let candidates = [
            opening.filter(|address| !address.is_email()).cloned(),
            self.visitor_address().map(|address| CustomerAddress::claimed_email(address)),
            opening.cloned(),
            customer.as_ref().and_then(|customer| customer.address()),
            confirmed.as_deref().cloned(),
            typed.filter(|text| is_address_text(text)).map(CustomerAddress::claimed_email),
        ];

        let mut addresses = Vec::new();
        candidates.into_iter().flatten().for_each(|address| address.add_to_list(&mut addresses));
        addresses
    }

    pub(crate) fn is_read_only_by_email(&self) -> bool {
        let opening = self.correspondents.opening_email();
        opening.is_some_and(|own| self.visitor_address().is_some_and(|to| own.equals_email(to)))
    }

    pub(crate) fn current_recipients(&self) -> Recipients {
        let to = self.visitor_address().and_then(|address| address.parse().ok());
        let copies = self
            .recipients
            .copies
            .iter()
            .filter(|copy| Some(*copy) != to.as_ref())
            .cloned()
            .collect();
        Recipients { to, copies }
    }

    /// The visitor after the sign-in. A customer without a name keeps the one that they have typed.
    pub(crate) fn visitor_after_sign_in(&self, sign_in: &CustomerSignIn) -> Participant {
        let signed_name = &sign_in.customer.name;
        let name = if signed_name.is_empty() { &self.visitor.name } else { signed_name };
        Participant::visitor_participant(sign_in.visitor, name.clone())
    }
}

impl Readers {
    pub(crate) fn decide(&self, lifecycle: &Lifecycle, command: ReadersCommand<'_>) -> Decision {
        let recorded = match command {
            ReadersCommand::ProvideContact(contact) => {
                return self.events_for_contact_details(lifecycle, contact);
            }
            ReadersCommand::IdentifyCustomer(sign_in) => {
                return self.events_for_customer_sign_in(lifecycle, sign_in);
            }
            ReadersCommand::SetVerification(address) => {
                return Ok(self.events_for_verification(address));
            }
            ReadersCommand::RequestTranscript { client_msg_id, email } => {
                EventBody::TranscriptRequested {
                    client_msg_id: client_msg_id.clone(),
                    email: email.clone(),
                }
            }
            ReadersCommand::SetMessengerAddress { client_msg_id, address } => {
                EventBody::MessengerAddressChanged {
                    client_msg_id: client_msg_id.clone(),
                    opening_channel: None,
                    address: address.clone(),
                }
            }
            ReadersCommand::UseJoinCode { client_msg_id } => {
                EventBody::JoinCodeUsed { client_msg_id: client_msg_id.clone() }
            }
        };
        Ok(vec![recorded])
    }

    pub(crate) fn events_for_contact_details(
        &self,
        lifecycle: &Lifecycle,
        contact: &ContactDetails,
    ) -> Decision {
        let contact = parse_typed_contact(contact)?;
        let known = self.correspondents.contact();
        let rejoins_queue =
            !lifecycle.phase().is_live() && lifecycle.contact_status() == ContactStatus::Requested;
        if known == Some(&contact) && !rejoins_queue {
            return Ok(vec![]);
        }

        let is_accepted = match lifecycle.phase() {
            // The visitor may notice a typing mistake after an agent has joined.
            ConversationPhase::Assigned { .. } => known.is_some(),
            ConversationPhase::Resolved { .. } => rejoins_queue,
            _ => true,
        };
        if !is_accepted {
            return Err(CommandError::InvalidState(rejection::CONTACT_TOO_LATE));
        }

        let mut bodies = Vec::from_iter(
            lifecycle.is_resolved().then_some(EventBody::Reopened { continues: true }),
        );
        bodies.push(EventBody::ContactProvided(contact));
        if rejoins_queue {
            let queue = lifecycle.queue().clone();
            bodies.push(EventBody::Queued { queue, reason: QueuedReason::ContactProvided });
        }
        Ok(bodies)
    }

    /// A resolved conversation stays anonymous: on a shared computer it may be somebody else's.
    pub(crate) fn events_for_customer_sign_in(
        &self,
        lifecycle: &Lifecycle,
        sign_in: &CustomerSignIn,
    ) -> Decision {
        if self.visitor_id() == sign_in.visitor {
            return Ok(vec![]);
        }
        if self.visitor_id() != sign_in.anonymous_visitor
            || self.correspondents.customer().is_some()
        {
            return Err(CommandError::NotFound);
        }
        if lifecycle.is_resolved() {
            return Err(CommandError::InvalidState(rejection::CONVERSATION_RESOLVED));
        }
        Ok(vec![EventBody::CustomerIdentified { customer: sign_in.customer.clone() }])
    }

    /// The visitor may have changed the address since the caller has read it.
    pub(crate) fn events_for_verification(&self, address: &CustomerAddress) -> Vec<EventBody> {
        let is_current = self.visitor_address().is_some_and(|to| address.equals_email(to));
        let verifies_it = |known: &CustomerAddress| {
            known.claim() == address.claim() && known.verified().is_some()
        };
        let is_change = match address {
            CustomerAddress::Verified(_) => {
                let history = &self.reader_history;
                history.lacks_verified_message && !history.was_redirected
                    || !self.list_addresses().iter().any(verifies_it)
            }
            CustomerAddress::Claimed(_) => {
                self.correspondents.confirmed.as_deref().is_some_and(verifies_it)
            }
        };
        if !(is_current && is_change) {
            return vec![];
        }

        vec![EventBody::VerificationChanged { address: Some(Box::new(address.clone())) }]
    }
}

impl Readers {
    pub(crate) fn apply_event(&mut self, start: &StartFacts, event: &Event) {
        self.update_readers(event);
        self.has_email_events |= concerns_email(&event.body);

        match &event.body {
            EventBody::Message { delivery: Some(_), .. } if event.seq == OPENING_MESSAGE_SEQ => {
                self.remember_address_from_staff(start)
            }
            EventBody::Imported(run)
                if run.after_seq == Seq::ZERO && run.reply_channel.is_some() =>
            {
                self.remember_address_from_staff(start)
            }
            EventBody::CustomerIdentified { customer } => {
                self.visitor = event.by.clone();
                self.attributes.retain(|key, _| !customer.attributes.contains_key(key));
            }
            EventBody::MessageRemoved { seq, .. } if *seq == OPENING_MESSAGE_SEQ => {
                self.attributes.remove(SUBJECT_ATTRIBUTE);
            }
            EventBody::Erased { .. } => {
                self.visitor.name = Arc::default();
                self.attributes.clear();
                self.recipients = ChosenRecipients::default();
            }
            _ => {}
        }
    }

    /// Applies the event to the correspondents, the recipients and their history.
    pub(crate) fn update_readers(&mut self, event: &Event) {
        let old_address = match event.body {
            EventBody::ContactProvided(_)
            | EventBody::CustomerIdentified { .. }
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

    /// Must be called before the event changes the contact details.
    fn update_recipients(&mut self, event: &Event) {
        match &event.body {
            EventBody::RecipientsChanged(new) => {
                if new.to != self.current_recipients().to {
                    self.recipients.address =
                        Some(new.to.as_ref().map_or("", EmailAddress::as_str).into());
                }
                self.recipients.copies.clone_from(&new.copies);
            }
            EventBody::CustomerIdentified { customer } if customer.can_receive_email() => {
                self.recipients = ChosenRecipients::default();
            }
            // A new phone number comes with the old address.
            EventBody::ContactProvided(contact)
                if !contact.email.is_empty()
                    && self
                        .correspondents
                        .contact()
                        .is_none_or(|old| old.email != contact.email) =>
            {
                self.recipients.address = None;
            }
            _ => {}
        }
    }

    /// Must be called before the event changes the address.
    fn update_reader_history(&mut self, event: &Event) {
        let history = &mut self.reader_history;
        if may_change_readers(event) {
            history.changed_seq = event.seq;
        }

        let is_opening = event.seq == OPENING_MESSAGE_SEQ;
        let follows_sign_in =
            self.correspondents.customer().is_some() && event.seq == OPENING_MESSAGE_SEQ.next();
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
                if follows_sign_in
                    && !is_by_visitor
                    && is_derived_uuid(event.conversation.as_uuid()) =>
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
            EventBody::CustomerIdentified { customer } => {
                history.is_address_final |= customer.email_verification.is_some();
                history.removed_address = None;
            }
            body if body.verifies_address() => {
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

    /// For a conversation that the staff has written first or imported. Its address is verified
    /// only if the visitor is the one that nobody but the address's owner can be.
    pub(crate) fn remember_address_from_staff(&mut self, start: &StartFacts) {
        let claim = self.visitor_address().map(|address| ClaimedAddress::email(address));
        let own = claim.filter(|claim| claim.has_or_had_owner(start.site(), self.visitor_id()));
        self.correspondents.opening_address =
            own.map(|own| Box::new(CustomerAddress::Verified(own.verify_by_staff())));
    }
}

fn may_change_readers(event: &Event) -> bool {
    match &event.body {
        // A removed email no longer tells who was in Cc.
        EventBody::RecipientsChanged(_) | EventBody::MessageRemoved { .. } => true,
        EventBody::CustomerIdentified { .. } => event.seq > OPENING_MESSAGE_SEQ,
        EventBody::BlindCopiesSent { .. } | EventBody::TranscriptRequested { .. } => true,
        // "Reply to all" quotes our email to the others.
        body => body.email_facts().is_some_and(|email| !email.cc.is_empty()),
    }
}

/// Whether the courier may have to send an email because of this event, or has sent one.
fn concerns_email(body: &EventBody) -> bool {
    match body {
        EventBody::RuleFired(fired) => fired.email_template.is_some() || fired.sends_transcript(),
        EventBody::DeliveryAttempted(_)
        | EventBody::RecipientsChanged(_)
        | EventBody::TranscriptRequested { .. }
        | EventBody::Imported(_)
        // Followers get emails, also those of a merged conversation.
        | EventBody::FollowingChanged { .. }
        | EventBody::Linked(_) => true,
        _ => false,
    }
}

pub(crate) fn is_same_address(known: Option<&str>, address: &str) -> bool {
    known.is_some_and(|known| known.eq_ignore_ascii_case(address))
}
