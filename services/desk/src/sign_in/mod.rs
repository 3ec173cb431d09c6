//! Signs staff in, with a password or through an identity provider.

mod known_networks;
mod open_sign_ins;
mod rejections;
mod store;
#[cfg(test)]
mod store_tests;
mod throttle;
mod two_factor;
mod with_link;
mod with_password;
mod with_provider;
pub(crate) mod without_site;

use crate::accounts::Accounts;
use crate::configuration::SiteDocuments;
use crate::feature::Feature;
use crate::passwords::PasswordChecker;
use crate::state::DeskState;
use derive_more::Deref;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;
use known_networks::KnownNetworks;
use rejections::RejectedSignInLog;
use std::sync::Arc;
use throttle::AccountLoginThrottle;

pub(crate) const FEATURE: Feature<SignIns> = Feature {
    tables: FeatureTables { schema: Some(schema!("sign_in")), personal_data: &[] },
    handlers: &[open_sign_ins::add_handlers, two_factor::add_handlers],
    jobs: &[],
};

/// Checks sign-ins, and remembers the recent attempts at this process.
#[derive(Deref)]
pub struct SignIns {
    #[deref(forward)]
    desk: Arc<DeskState>,
    password_checker: Arc<PasswordChecker>,
    documents: Arc<SiteDocuments>,
    accounts: Arc<Accounts>,
    login_throttle: AccountLoginThrottle,
    known_networks: Arc<KnownNetworks>,
    rejected_sign_in_log: RejectedSignInLog,
}

impl SignIns {
    pub(crate) fn new(
        desk: Arc<DeskState>,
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
