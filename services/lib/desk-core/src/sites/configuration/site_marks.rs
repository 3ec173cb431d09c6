//! The facts by which a site can be found without reading the settings of all others.
//!
//! The store keeps each site's marks in an index beside its settings. A search by marks may return
//! too many sites, so its caller must still judge each of them by its settings.

use super::SiteConfig;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

const SHORT_RETENTION: Millis = Millis::from_mins(30 * 24 * 60);

/// The index stores the text of a mark, so that must never change.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, JsonSchema, derive_more::Display)]
#[serde(rename_all = "snake_case")]
pub enum SiteMark {
    /// The operator's own site, or the platform's record.
    #[display("own")]
    Own,
    /// The courier has work for it even while nobody writes, such as reading a mailbox.
    #[display("always_awake")]
    AlwaysAwake,
    #[display("address {_0}")]
    Address(String),
    #[display("email_domain {_0}")]
    EmailDomain(String),
    #[display("help_domain {_0}")]
    HelpDomain(String),
    #[display("sending_mailbox")]
    SendingMailbox,
    #[display("built_in_model")]
    BuiltInModel,
    /// A key or a secret has a last day.
    #[display("expiry")]
    Expiry,
    /// It keeps conversations or files for less than 30 days.
    #[display("short_retention")]
    ShortRetention,
}

impl SiteMark {
    pub fn of_address(address: &EmailAddress) -> Self {
        Self::Address(address.without_plus_tag().as_str().to_ascii_lowercase())
    }
}

impl SiteConfig {
    pub fn is_always_awake(&self) -> bool {
        !self.is_further_site || !self.mailboxes.is_empty() || !self.channels.is_empty()
    }

    pub fn list_address_marks(&self) -> Vec<SiteMark> {
        let incoming = self.email.addresses.iter().map(|incoming| &incoming.address);
        incoming.chain(&self.email.sender_address).map(SiteMark::of_address).collect()
    }

    pub fn list_marks(&self) -> BTreeSet<SiteMark> {
        let mut marks = BTreeSet::from_iter(self.list_address_marks());
        for incoming in &self.email.addresses {
            marks.insert(SiteMark::EmailDomain(incoming.address.domain().to_owned()));
        }
        marks.extend(self.help_centre.domain.clone().map(SiteMark::HelpDomain));

        let retention = self.privacy.retention;
        let periods = [retention.resolved_conversations, retention.attachments];
        let has_short_retention = periods.into_iter().flatten().any(|one| one < SHORT_RETENTION);

        for (mark, applies) in [
            (SiteMark::ShortRetention, has_short_retention),
            (SiteMark::Own, !self.is_further_site),
            (SiteMark::AlwaysAwake, self.is_always_awake()),
            (SiteMark::SendingMailbox, self.first_sending_mailbox().is_some()),
            (SiteMark::BuiltInModel, self.models.uses_built_in_model),
            (SiteMark::Expiry, !self.list_expiries().is_empty()),
        ] {
            if applies {
                marks.insert(mark);
            }
        }
        marks
    }
}
