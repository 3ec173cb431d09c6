//! The customer's identity, contact details and company, as a conversation learns them.

use super::email_facts::SENDER_ATTRIBUTES;
use crate::automation::queue_routes::{COMPANY_ATTRIBUTE_PREFIX, COMPANY_NAME_ATTRIBUTE};
use crate::content::email_address::{EmailAddress, is_address_text};
use crate::content::files::file_name::changes_text_direction;
use crate::content::text::fold_words;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, Verification};
use frontdesk_core::ids::VisitorId;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The only pre-chat attribute that names the visitor's own address.
pub const EMAIL_ATTRIBUTE: &str = "email";

/// The attribute with the subject of a form, or of an email that the staff has written first.
pub const SUBJECT_ATTRIBUTE: &str = "subject";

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
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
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

    pub(crate) fn can_receive_email(&self) -> bool {
        self.email.parse::<EmailAddress>().is_ok()
    }

    pub fn address(&self) -> Option<CustomerAddress> {
        let claim = ClaimedAddress::email(&self.email);
        let address = CustomerAddress::from_stored_verification(claim, self.email_verification);
        is_address_text(address.as_str()).then_some(address)
    }
}

/// An anonymous visitor has signed in. The gateway has verified both identities.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomerSignIn {
    pub anonymous_visitor: VisitorId,
    /// The customer's id as a visitor.
    pub visitor: VisitorId,
    pub customer: Arc<SignedCustomer>,
}

/// A visitor's consent to a text of the site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consent {
    pub version: Arc<str>,
    /// By the server's clock.
    pub accepted_at: Timestamp,
}

/// Contact details of a visitor. `email` and `phone` are never both empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContactDetails {
    pub email: Arc<str>,
    pub phone: Arc<str>,
    /// The visitor's question.
    pub text: Arc<str>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct CompanyFacts {
    pub name: Arc<str>,
    pub priority_minutes: i32,
    /// Each key begins with `company.`.
    pub fields: BTreeMap<Arc<str>, Arc<str>>,
}

impl CompanyFacts {
    pub fn attributes_for_rules(&self) -> BTreeMap<Arc<str>, Arc<str>> {
        let mut attributes = self.fields.clone();
        attributes.insert(COMPANY_NAME_ATTRIBUTE.into(), self.name.clone());
        attributes
    }
}
