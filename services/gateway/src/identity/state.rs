//! The state of the layer that knows who calls.

use super::block_checks::{BlockChecks, start_block_checks};
use super::oidc::OidcClient;
use super::rejected_pages::RejectedPages;
use super::security_log::SecurityLog;
use super::tokens::TokenIssuer;
use crate::admission::AdmissionState;
use derive_more::Deref;
use std::sync::Arc;

#[derive(Deref)]
pub(crate) struct IdentityState {
    #[deref(forward)]
    pub(crate) admission: Arc<AdmissionState>,
    pub(crate) token_issuer: TokenIssuer,
    /// Signs staff in with an OpenID provider, if one is set.
    pub(crate) oidc: Option<Arc<OidcClient>>,
    pub(crate) rejected_pages: RejectedPages,
    pub(crate) security_log: SecurityLog,
    pub(super) block_checks: BlockChecks,
}

impl IdentityState {
    pub(crate) fn new(
        admission: Arc<AdmissionState>,
        token_issuer: TokenIssuer,
        oidc: Option<Arc<OidcClient>>,
    ) -> Arc<Self> {
        let block_checks = start_block_checks(admission.clone());
        let rejected_pages = RejectedPages::default();
        let security_log = SecurityLog::default();
        Arc::new(Self { admission, token_issuer, oidc, rejected_pages, security_log, block_checks })
    }
}
