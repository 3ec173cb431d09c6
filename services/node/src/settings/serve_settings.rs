//! The `[serve]` section of the settings.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct ServeSettings {
    /// The name at which people reach this server, such as `support.shop.example`.
    pub(crate) domain: String,
    /// A proxy serves HTTPS. Frontdesk gets no certificate, and listens on 127.0.0.1:8080.
    pub(crate) behind_proxy: bool,
    /// The certificate authority. By using it, you agree to its terms of service.
    pub(crate) acme_directory: String,
    /// An address to which the authority may write. It counts only at the first start.
    pub(crate) acme_email: Option<String>,
    /// A PEM file with the root certificate for `acme_directory`, instead of the system's.
    pub(crate) acme_ca_file: Option<PathBuf>,
}

impl Default for ServeSettings {
    fn default() -> Self {
        Self {
            domain: String::new(),
            behind_proxy: false,
            acme_directory: instant_acme::LetsEncrypt::Production.url().into(),
            acme_email: None,
            acme_ca_file: None,
        }
    }
}
