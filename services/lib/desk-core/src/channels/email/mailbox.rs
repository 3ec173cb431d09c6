//! The connection of a site's address to its own mail servers. No document contains it.

use crate::team::health::HealthSubject;
use core::net::IpAddr;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use strum::{Display, EnumString};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct MailboxConnection {
    pub address: EmailAddress,
    /// `None` if the mailbox forwards its emails.
    pub imap: Option<MailEndpoint>,
    /// `None` for the operator's server.
    pub smtp: Option<MailEndpoint>,
    pub user: String,
    pub folder: String,
    /// `None` with a password.
    pub oauth: Option<MailOauthClient>,
    /// In Base64. Only the courier reads them.
    pub encrypted_secrets: String,
    pub read_since: Timestamp,
    pub connected_at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct MailEndpoint {
    pub host: String,
    pub port: u16,
    pub encryption: MailEncryption,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Serialize, Deserialize, Display, EnumString, schemars::JsonSchema)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum MailEncryption {
    Tls,
    StartTls,
    /// Only for a server on this machine.
    #[strum(serialize = "none")]
    Plain,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct MailOauthClient {
    pub token_url: String,
    pub client_id: String,
    /// As the administrator has entered it, because no provider reveals it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_expires_at: Option<Timestamp>,
}

/// Only such a host may get a secret without TLS.
pub fn is_this_machine(host: &str) -> bool {
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

impl MailboxConnection {
    /// A stored secret never goes to another server.
    pub fn may_keep_secrets_of(&self, old: &Self) -> bool {
        let is_known =
            |new: &Option<MailEndpoint>, old: &Option<MailEndpoint>| new.is_none() || new == old;
        self.user == old.user && is_known(&self.imap, &old.imap) && is_known(&self.smtp, &old.smtp)
    }

    pub fn reads_same_folder_as(&self, other: &Self) -> bool {
        let [host, other_host] = [self, other].map(|it| it.imap.as_ref().map(|imap| &imap.host));
        host == other_host && self.user == other.user && self.folder == other.folder
    }

    /// Names the stored cursor. Another folder or date gets a new one.
    pub fn cursor_name(&self, site: &SiteId) -> String {
        let [since, connected] = [self.read_since, self.connected_at].map(|at| at.as_millis());
        format!("{site} {} {since} {connected}", self.address)
    }

    /// Whether an email was there before the connection. The server's times have whole seconds.
    pub fn is_backlog(&self, arrived_at: Timestamp) -> bool {
        arrived_at + Millis::from_secs(1) <= self.connected_at
    }

    pub fn receiving_health(&self, site: &SiteId) -> HealthSubject {
        HealthSubject::of_site(site, HealthKind::Mailbox, self.address.as_str())
    }

    pub fn stuck_emails_health(&self, site: &SiteId) -> HealthSubject {
        let name = format!("{}/{}", self.address, self.folder);
        HealthSubject::of_site(site, HealthKind::Mailbox, &name)
    }

    pub fn sending_health(&self, site: &SiteId) -> HealthSubject {
        HealthSubject::of_site(site, HealthKind::MailServer, self.address.as_str())
    }

    pub(crate) fn has_health_subject(&self, site: &SiteId, subject: &HealthSubject) -> bool {
        let of_imap = [self.receiving_health(site), self.stuck_emails_health(site)];
        self.imap.is_some() && of_imap.contains(subject)
            || self.smtp.is_some() && self.sending_health(site) == *subject
    }
}
