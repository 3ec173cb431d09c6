//! Says which `Authentication-Results` field of an email a mailbox may believe.
//!
//! A sender can write this field too, and under any server's name. But the mailbox's provider puts
//! its own on top of every email, so only the topmost field counts, and only if it has the
//! provider's name. A mailbox whose provider writes none must believe nothing, because the topmost
//! field is then the sender's.

use super::authentication_results::{AuthenticationResults, RESULTS_FIELD, is_in_domain};
use super::email_headers::EmailHeaders;
use serde::{Deserialize, Serialize};

/// The authserv-ids under which a server writes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ServerNames {
    Any,
    /// A server removes forged fields only if they have exactly its own name (RFC 8601, section 5).
    Exactly(String),
    /// Each machine of a large provider has its own name.
    InDomain(String),
    /// Older emails have no name, and newer ones have `mx.microsoft.com`.
    Microsoft,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TrustedServer {
    names: ServerNames,
    /// The server writes fields about other checks above the one about the sender.
    has_leading_fields: bool,
}

impl TrustedServer {
    /// The operator says that the topmost field is always genuine.
    pub(crate) const ANY: Self = Self { names: ServerNames::Any, has_leading_fields: false };

    /// For an email that was verified when it arrived. It finds the same field again.
    pub(crate) const AS_ON_ARRIVAL: Self =
        Self { names: ServerNames::Any, has_leading_fields: true };

    /// The large providers are known in advance, because a test email to the mailbox itself may
    /// stay inside the provider and pass no check. `host` is in lower case.
    pub(crate) fn of_imap_host(host: &str) -> Option<Self> {
        let in_domain = |domain: &str| ServerNames::InDomain(domain.to_owned());
        let names = match host {
            "imap.gmail.com" | "imap.googlemail.com" => in_domain("mx.google.com"),
            "outlook.office365.com" => ServerNames::Microsoft,
            "imap.fastmail.com" => in_domain("messagingengine.com"),
            "imap.mail.me.com" => in_domain("icloud.com"),
            "imap.mail.yahoo.com" => in_domain("yahoo.com"),
            "imap.gmx.net" => in_domain("gmx.net"),
            "imap.qq.com" => in_domain("mx.qq.com"),
            "imap.zoho.com" | "imappro.zoho.com" => in_domain("mx.zohomail.com"),
            "imap.zoho.eu" | "imappro.zoho.eu" => in_domain("mx.zohomail.eu"),
            _ => return None,
        };
        let has_leading_fields = matches!(host, "imap.fastmail.com" | "imap.mail.me.com");
        Some(Self { names, has_leading_fields })
    }

    /// Frontdesk writes no such field into its test email, so all that it has come from servers.
    pub(crate) fn learn_from_test_email(headers: &EmailHeaders) -> Option<Self> {
        // A server that writes below the sender's fields would leave the top to a forger.
        let added: EmailHeaders =
            headers.names_and_values().take_while(|(name, _)| *name != "from").collect();
        let topmost = AuthenticationResults::parse(added.values_of(RESULTS_FIELD).next()?);
        let server = Self {
            has_leading_fields: !topmost.is_about_sender(),
            names: ServerNames::Exactly(topmost.server),
        };

        // A server that reports only signatures may write nothing on a forger's unsigned email.
        let field = server.find_own_field(&added)?;
        let checks_every_email =
            field.has_method("dmarc") || field.has_method("spf") || field.has_verdict("dkim=none");
        checks_every_email.then_some(server)
    }

    /// The one field in which this server judges the sender.
    pub(super) fn find_own_field(&self, headers: &EmailHeaders) -> Option<AuthenticationResults> {
        // The fields below the next `Received` were already there when the email reached the server.
        let mut own_fields = headers
            .names_and_values()
            .skip_while(|(name, _)| *name != RESULTS_FIELD)
            .take_while(|(name, _)| *name != "received")
            .filter(|(name, _)| *name == RESULTS_FIELD)
            .map(|(_, value)| AuthenticationResults::parse(value))
            .take_while(|field| self.has_name(&field.server));
        own_fields.find(|field| !self.has_leading_fields || field.is_about_sender())
    }

    fn has_name(&self, name: &str) -> bool {
        match &self.names {
            ServerNames::Any => true,
            ServerNames::Exactly(own) => name == own.as_str(),
            ServerNames::InDomain(domain) => is_in_domain(name, domain),
            ServerNames::Microsoft => name.is_empty() || name == "mx.microsoft.com",
        }
    }
}
