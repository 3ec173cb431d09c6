//! The settings of a site's help centre.

use frontdesk_core::setting_schema::Format;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "HelpCentre")]
pub struct HelpCentreSettings {
    /// The help centre's own domain, such as `help.shop.example`. It must lead to Frontdesk over
    /// HTTPS. Links to articles and the sitemap then use it.
    #[schemars(transform = Format::Domain)]
    pub domain: Option<String>,
}
