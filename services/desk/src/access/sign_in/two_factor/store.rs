//! The table of 2FA secrets.

use crate::access::account_store::{SELECT_ACCOUNTS, read_account};
use crate::shared::store::DeskStore;
use frontdesk_desk_core::access::identity::two_factor::TwoFactorState;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_store::desk::{Statement, StoreResult, as_json};
use frontdesk_desk_store::sql;

#[derive(Default)]
pub(super) struct StoredTwoFactor {
    pub(super) encrypted_secret: Vec<u8>,
    pub(super) enabled: bool,
    pub(super) state: TwoFactorState,
    /// 0 if the account has none.
    pub(super) revision: u64,
}

impl DeskStore {
    pub(super) async fn load_two_factor(
        &self,
        account: &AgentAccount,
    ) -> StoreResult<StoredTwoFactor> {
        let select = sql!(
            "SELECT secret, enabled, state, revision FROM two_factors
            WHERE site = $1 AND account = $2",
            account.site,
            account.id,
        );
        let found = self.fetch_optional(select, |row| {
            let encrypted_secret = row.read()?;
            let enabled = row.read()?;
            let state = row.read_json()?;
            Ok(StoredTwoFactor { encrypted_secret, enabled, state, revision: row.read()? })
        });
        Ok(found.await?.unwrap_or_default())
    }

    pub(crate) async fn has_two_factor(&self, account: &AgentAccount) -> StoreResult<bool> {
        Ok(self.load_two_factor(account).await?.enabled)
    }

    /// False if another call has changed or removed it since it was loaded.
    pub(super) async fn put_two_factor(
        &self,
        account: &AgentAccount,
        factor: &StoredTwoFactor,
    ) -> StoreResult<bool> {
        let put = sql!(
            "INSERT INTO two_factors AS f (site, account, secret, enabled, state, revision)
            SELECT $1, $2::uuid, $3, $4, $5, 1
            WHERE $6::bigint = 0 OR EXISTS (SELECT 1 FROM two_factors WHERE account = $2)
            ON CONFLICT (account) DO UPDATE
            SET secret = $3, enabled = $4, state = $5, revision = $6 + 1 WHERE f.revision = $6",
            account.site,
            account.id,
            factor.encrypted_secret,
            factor.enabled,
            as_json(&factor.state),
            factor.revision,
        );
        Ok(self.count_changed_rows(put).await? == 1)
    }

    /// The accounts of all sites.
    pub(super) async fn list_accounts_with_two_factor(&self) -> StoreResult<Vec<AgentAccount>> {
        let select =
            sql!("{SELECT_ACCOUNTS} WHERE id IN (SELECT account FROM two_factors WHERE enabled)");
        self.fetch_all(select, read_account).await
    }
}

pub(super) fn delete_two_factor_statement(account: &AgentAccount) -> Statement {
    sql!("DELETE FROM two_factors WHERE site = $1 AND account = $2", account.site, account.id)
}
