//! The visitor's identity. A conversation moves from an anonymous visitor to a signed-in customer at
//! most once, and never from one customer to another.

use super::command::CommandError;
use super::email_facts::SENDER_ATTRIBUTES;
use super::event::EventBody;
use super::state::Conversation;
use crate::addresses::{ClaimedAddress, CustomerAddress, Verification};
use crate::email_address::{EmailAddress, is_address_text};
use crate::files::file_name::changes_text_direction;
use crate::ids::VisitorId;
use crate::principal::Participant;
use crate::queue_routes::COMPANY_ATTRIBUTE_PREFIX;
use crate::text::fold_words;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The only pre-chat attribute that names the visitor's own address.
pub const EMAIL_ATTRIBUTE: &str = "email";
/// Rules find an attribute of the JWT also with this prefix.
const SIGNED_ATTRIBUTE_PREFIX: &str = "customer.";

/// Rules trust these names, so no page, form or import may set them.
pub fn is_reserved_attribute(key: &str) -> bool {
    key.starts_with(SIGNED_ATTRIBUTE_PREFIX)
        || key.starts_with(COMPANY_ATTRIBUTE_PREFIX)
        || SENDER_ATTRIBUTES.contains(&key)
}

/// Removes email addresses and disguising characters from a name that an outsider has chosen. Staff
/// see an address in place of a missing name, and would take such a name for the sender's address.
pub fn clean_visitor_name(name: &str) -> Arc<str> {
    let is_address = |word: &str| {
        let folded = fold_words(word);
        folded.rsplit_once('@').is_some_and(|(local, host)| !local.is_empty() && host.contains('.'))
    };
    let visible = name.replace(|c: char| c.is_control() || changes_text_direction(c), "");
    Vec::from_iter(visible.split(' ').filter(|word| !is_address(word))).join(" ").into()
}

/// A visitor's identity, as the site's back end has signed it in a JWT.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedCustomer {
    /// The site's own id of the customer.
    pub id: Arc<str>,
    /// May be empty, like `email`.
    pub name: Arc<str>,
    pub email: Arc<str>,
    /// Without it `email` is a claim, because many shops let customers enter any address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email_verification: Option<Verification>,
    pub attributes: BTreeMap<Arc<str>, Arc<str>>,
}

impl SignedCustomer {
    /// Each attribute under its own name, which a page can set too, and under its reserved name.
    pub(crate) fn attributes_for_rules(&self) -> impl Iterator<Item = (Arc<str>, Arc<str>)> {
        self.attributes.iter().flat_map(|(key, value)| {
            let reserved = Arc::from(format!("{SIGNED_ATTRIBUTE_PREFIX}{key}"));
            [key.clone(), reserved].map(|key| (key, value.clone()))
        })
    }

    pub(super) fn can_receive_email(&self) -> bool {
        self.email.parse::<EmailAddress>().is_ok()
    }

    pub fn address(&self) -> Option<CustomerAddress> {
        let claim = ClaimedAddress::email(&self.email);
        let address = CustomerAddress::from_stored_verification(claim, self.email_verification);
        is_address_text(address.as_str()).then_some(address)
    }
}

/// An anonymous visitor has signed in. The gateway has verified both identities.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerSignIn {
    pub anonymous_visitor: VisitorId,
    /// The customer's id as a visitor.
    pub visitor: VisitorId,
    pub customer: Arc<SignedCustomer>,
}

impl Conversation {
    /// The visitor after the sign-in. A customer without a name keeps the one that they have typed.
    pub(super) fn visitor_after_sign_in(&self, sign_in: &CustomerSignIn) -> Participant {
        let signed_name = &sign_in.customer.name;
        let name = if signed_name.is_empty() { &self.visitor.name } else { signed_name };
        Participant::visitor_participant(sign_in.visitor, name.clone())
    }

    /// A resolved conversation stays anonymous: on a shared computer it may be somebody else's.
    pub(super) fn events_for_customer_sign_in(
        &self,
        sign_in: &CustomerSignIn,
    ) -> Result<Vec<EventBody>, CommandError> {
        if self.visitor_id() == sign_in.visitor {
            return Ok(vec![]);
        }
        if self.visitor_id() != sign_in.anonymous_visitor
            || self.correspondents.customer().is_some()
        {
            return Err(CommandError::NotFound);
        }
        if self.is_resolved() {
            return Err(CommandError::InvalidState("the conversation is resolved"));
        }
        Ok(vec![EventBody::CustomerIdentified(sign_in.customer.clone())])
    }

    pub(super) fn apply_customer(&mut self, visitor: &Participant, customer: &SignedCustomer) {
        // The customer's client may repeat messages that it has sent anonymously.
        self.recent_messages.replace_sender(self.visitor.id, visitor.id);
        self.visitor = visitor.clone();
        self.attributes.retain(|key, _| !customer.attributes.contains_key(key));
    }
}
