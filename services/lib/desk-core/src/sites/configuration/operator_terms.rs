//! The operator's decisions about a site. No document contains them, so no account of the site
//! can change them.

use frontdesk_core::limits::SiteLimits;
use frontdesk_core::time::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct OperatorTerms {
    pub is_suspended: bool,
    /// The end of the last suspension. The courier then sends what has waited.
    pub resumed_at: Option<Timestamp>,
    pub limits: SiteLimits,
    /// In lower case. They count like the grants of `desk.domain_grants`.
    pub granted_domains: BTreeSet<String>,
    /// Stands for the request of the operator's API that has created the site, so that its
    /// repetition can be told from another request for the same name.
    pub creation_digest: Option<String>,
}

impl OperatorTerms {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
