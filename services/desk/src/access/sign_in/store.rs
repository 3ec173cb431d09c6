//! The table of links between accounts and their identities at providers.

use crate::access::account_store::{SELECT_ACCOUNTS, read_account};
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::access::identity::oidc_identity::OidcIdentity;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;

impl DeskStore {
    pub(crate) async fn find_account_by_identity(
        &self,
        site: &SiteId,
        identity: &OidcIdentity,
    ) -> StoreResult<Option<AgentAccount>> {
        let select = sql!(
            "{SELECT_ACCOUNTS} WHERE id = (SELECT account FROM identity_bindings
                WHERE site = $1 AND issuer = $2 AND subject = $3)",
            site,
            identity.issuer,
            identity.subject,
        );
        self.fetch_optional(select, read_account).await
    }

    /// Also uses up the invitation. Repeating this changes nothing.
    ///
    /// # Errors
    /// `Taken` if another account of the site has the identity, or if this account has another
    /// identity of the same provider. `Missing` if the site has no account with this id.
    pub(crate) async fn bind_identity(
        &self,
        site: &SiteId,
        id: AgentId,
        identity: &OidcIdentity,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO identity_bindings (site, issuer, subject, account)
            SELECT site, $3, $4, id FROM accounts WHERE site = $1 AND id = $2",
            site,
            id,
            identity.issuer,
            identity.subject,
        );

        let insert = insert.or_taken("identity").or_missing("account");
        let insert = insert.changing(site, ChangeTopic::Access);
        let delete = sql!("DELETE FROM password_links WHERE account = $1", id);

        let Err(error) = self.transaction(vec![insert, delete]).await else {
            return Ok(());
        };
        // The link may have existed before, or the answer was lost.
        let bound = self.find_account_by_identity(site, identity).await?;
        if bound.is_some_and(|account| account.id == id) { Ok(()) } else { Err(error) }
    }
}
