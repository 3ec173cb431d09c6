//! The settings of the courier role.

use frontdesk_rpc::NetworkRange;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CourierSettings {
    /// Seconds between two checks for events of which no notice has arrived, 1–3,600. Search and
    /// mail see the plain messages of a live chat within this time.
    pub check_secs: u64,
    /// The address at which people reach the gateway, for links in mails.
    pub public_url: String,
    /// `smtps://USER:PASSWORD@HOST` or `smtp://USER:PASSWORD@HOST?tls=required`. Empty: no server.
    pub smtp_url: String,
    /// A PEM file with authorities that are trusted for the SMTP server, besides the system's.
    pub smtp_ca_file: Option<PathBuf>,
    /// Set only by `frontdesk dev`, which learns its own address after the courier has started.
    #[serde(skip)]
    pub dev_url: Option<Arc<OnceLock<String>>>,
    /// Networks that webhooks may reach although they are not public. If it is absent, `dev` allows
    /// this machine and a cluster allows none.
    pub webhook_allowed_networks: Option<Vec<NetworkRange>>,
    /// An HTTP proxy for webhooks. It must refuse names that have private addresses.
    pub webhook_proxy_url: Option<String>,
}

impl Default for CourierSettings {
    fn default() -> Self {
        Self {
            check_secs: 60,
            public_url: String::new(),
            smtp_url: String::new(),
            smtp_ca_file: None,
            dev_url: None,
            webhook_allowed_networks: None,
            webhook_proxy_url: None,
        }
    }
}
