//! The facts that one conversation has about its customer.

use frontdesk_conversation::{ConversationSummary, Event, EventBody, is_messenger};
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_core::visitor_ids::is_derived_uuid;
use serde::{Deserialize, Serialize};

/// The things that are known about one visitor. Each text may be empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct CustomerFacts {
    pub visitor: VisitorId,
    pub at: Timestamp,
    /// The conversation that tells them, if any.
    pub conversation: Option<ConversationId>,
    pub name: String,
    /// `visitor` is derived from it.
    pub external_id: String,
    pub phone: String,
    pub addresses: Vec<CustomerAddress>,
}

impl CustomerFacts {
    pub fn nothing_about(visitor: VisitorId, at: Timestamp) -> Self {
        let (name, external_id, phone, addresses) = Default::default();
        Self { visitor, at, conversation: None, name, external_id, phone, addresses }
    }

    pub fn of_conversation(summary: &ConversationSummary, events: &[Event]) -> Self {
        let visitor = VisitorId::from_uuid(summary.visitor.id);
        let mut facts = Self {
            conversation: Some(summary.id),
            name: summary.visitor.name.to_string(),
            external_id: summary.customer.iter().map(|signed| &*signed.id).collect(),
            addresses: summary.addresses.clone(),
            ..Self::nothing_about(visitor, summary.started_at)
        };

        for event in events {
            if let EventBody::Message { origin: Some(origin), .. } = &event.body
                && is_messenger(&origin.channel)
            {
                facts.addresses.extend(origin.sender_address());
            }
            if let EventBody::ContactProvided(contact) = &event.body {
                if !contact.phone.is_empty() {
                    facts.phone = contact.phone.to_string();
                }
                // A summary names only an address to which Frontdesk can send.
                if !contact.email.is_ascii() {
                    facts.addresses.push(CustomerAddress::claimed_email(&contact.email));
                }
            }
        }
        facts
    }

    pub fn is_empty(&self) -> bool {
        let texts = [&self.name, &self.external_id, &self.phone];
        texts.iter().all(|text| text.is_empty()) && self.addresses.is_empty()
    }

    /// False for a split and for the staff's calls, which may repeat old evidence at a new time.
    /// Only they derive a conversation's id.
    pub(super) fn are_from_customer(&self) -> bool {
        self.conversation.is_some_and(|id| !is_derived_uuid(id.as_uuid()))
    }
}
