//! The state that all ways to sign in share. Each way adds its methods in a file of its own.

use super::known_networks::KnownNetworks;
use super::rejection_log::RejectedSignInLog;
use super::throttle::AccountLoginThrottle;
use crate::access::accounts::Accounts;
use crate::access::passwords::PasswordChecker;
use crate::shared::site_records::SiteRecords;
use crate::sites::configuration::SiteDocuments;
use derive_more::Deref;
use std::sync::Arc;

/// Checks sign-ins, and remembers the recent attempts at this process.
#[derive(Deref)]
pub struct SignIns {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    pub(super) password_checker: Arc<PasswordChecker>,
    pub(super) documents: Arc<SiteDocuments>,
    pub(super) accounts: Arc<Accounts>,
    pub(super) login_throttle: AccountLoginThrottle,
    pub(super) known_networks: Arc<KnownNetworks>,
    pub(super) rejected_sign_in_log: RejectedSignInLog,
}

impl SignIns {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        password_checker: Arc<PasswordChecker>,
        documents: Arc<SiteDocuments>,
        accounts: Arc<Accounts>,
    ) -> Self {
        Self {
            desk,
            password_checker,
            documents,
            accounts,
            login_throttle: AccountLoginThrottle::default(),
            known_networks: Arc::default(),
            rejected_sign_in_log: RejectedSignInLog::default(),
        }
    }

    #[cfg(test)]
    pub(crate) async fn wait_for_audit_writes(&self) {
        self.rejected_sign_in_log.wait_for_writes().await;
    }
}
