//! Writes rejected sign-ins to the audit log.
//!
//! Only the first rejection of a series is written, and only for existing accounts. Otherwise
//! anybody could fill the log, and Frontdesk never deletes its entries. The entry is written in the
//! background, so that the answer does not take longer for an existing account.

use super::rejection_log::warn_audit_write_failed;
use super::sign_ins::SignIns;
use crate::access::audit::{self, SignInMethod, SignInRejectionReason};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;

impl SignIns {
    /// Records a rejected sign-in.
    pub(crate) fn audit_rejected_sign_in(
        &self,
        account: AgentAccount,
        reason: SignInRejectionReason,
        method: &SignInMethod,
        origin: &SignInTimeAndAddress,
    ) {
        let entry = audit::rejected_sign_in_audit_entry(&account, reason, method, origin);
        let store = self.store.clone();
        let series = self.rejected_sign_in_log.series.clone();
        let write = async move { series.write_if_first(&store, (account.id, reason), entry).await };
        self.rejected_sign_in_log.spawn_write_task(write);
    }

    /// Records a sign-in that came too soon after failures, if the account exists. Also restores
    /// the account's known networks, which matter from now on.
    pub(crate) fn audit_throttled_sign_in(
        &self,
        site: SiteId,
        email: String,
        origin: SignInTimeAndAddress,
    ) {
        let store = self.store.clone();
        let series = self.rejected_sign_in_log.series.clone();
        let known_networks = self.known_networks.clone();
        self.rejected_sign_in_log.spawn_write_task(async move {
            match store.find_account_by_email(&site, &email).await {
                Ok(Some(account)) => {
                    let restored =
                        known_networks.restore_from_audit_log(&store, &account, origin.at);
                    if let Err(error) = restored.await {
                        tracing::warn!(
                            event = "sign_in.known_networks_failed",
                            %error,
                            "failed to read an account's earlier sign-ins, its owner may be delayed"
                        );
                    }

                    let reason = SignInRejectionReason::TooManyFailures;
                    let entry = audit::rejected_sign_in_audit_entry(
                        &account,
                        reason,
                        &SignInMethod::Password,
                        &origin,
                    );
                    series.write_if_first(&store, (account.id, reason), entry).await;
                }
                Ok(None) => {}
                Err(error) => warn_audit_write_failed(&error),
            }
        });
    }
}
