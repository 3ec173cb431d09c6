//! The settings of the courier role.

use frontdesk_rpc::NetworkRange;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CourierSettings {
    /// Seconds between two checks for events of which no notice has arrived, 1–3,600. Search and
    /// mail see the plain messages of a live chat within this time.
    pub check_secs: u64,
    /// Networks that webhooks may reach although they are not public. If it is absent, `dev` allows
    /// this machine and a cluster allows none.
    pub webhook_allowed_networks: Option<Vec<NetworkRange>>,
    /// An HTTP proxy for webhooks. It must refuse names that have private addresses.
    pub webhook_proxy_url: Option<String>,
}

impl Default for CourierSettings {
    fn default() -> Self {
        Self { check_secs: 60, webhook_allowed_networks: None, webhook_proxy_url: None }
    }
}
