//! The tables of platform ids and of sign-in links.

use crate::access::account_store::{SELECT_ACCOUNTS, read_account, revoke_tokens_statement};
use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::password_link::LinkTokenHash;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_store::desk::{Row, Statement, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_runtime::changes::ChangedSites;
use std::ops::Range;

/// The platform id of the account `$2` of the site `$1`.
const OWN_PLATFORM_ID: &str =
    "(SELECT platform_id FROM platform_accounts WHERE site = $1 AND account = $2)";

pub(crate) fn link_account_statement(
    site: &SiteId,
    account: AgentId,
    platform_id: &str,
) -> Statement {
    let insert = sql!(
        "INSERT INTO platform_accounts (account, site, platform_id) VALUES ($1, $2, $3)",
        account,
        site,
        platform_id
    );
    insert.or_taken("platform id")
}

impl DeskStore {
    pub(super) async fn find_platform_id(
        &self,
        site: &SiteId,
        account: AgentId,
    ) -> StoreResult<Option<String>> {
        self.fetch_one(sql!("SELECT {OWN_PLATFORM_ID}", site, account), Row::read).await
    }

    pub(super) async fn list_platform_ids(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<(AgentId, String)>> {
        let select =
            sql!("SELECT account, platform_id FROM platform_accounts WHERE site = $1", site);
        self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await
    }

    /// Also ends the account's tokens and links.
    pub(super) async fn replace_platform_id(
        &self,
        site: &SiteId,
        account: AgentId,
        platform_id: Option<&str>,
    ) -> StoreResult<()> {
        let mut changes = vec![
            revoke_tokens_statement(site, account),
            sql!("DELETE FROM platform_accounts WHERE site = $1 AND account = $2", site, account),
        ];
        changes.extend(platform_id.map(|id| link_account_statement(site, account, id)));
        self.transaction(changes).await.map(drop)
    }

    /// Also removes the links that have expired.
    pub(super) async fn add_sign_in_link(
        &self,
        site: &SiteId,
        platform_id: &str,
        token_hash: LinkTokenHash,
        lifetime: Range<Timestamp>,
    ) -> StoreResult<()> {
        let expire = sql!("DELETE FROM sign_in_links WHERE expires_at <= $1", lifetime.start);
        let insert = sql!(
            "INSERT INTO sign_in_links (token_hash, site, account, generation, expires_at)
            SELECT $3, a.site, a.id, a.generation, $4
            FROM platform_accounts p JOIN accounts a ON a.id = p.account
            WHERE p.site = $1 AND p.platform_id = $2 AND NOT a.disabled
            ON CONFLICT (token_hash) DO UPDATE SET expires_at = sign_in_links.expires_at",
            site,
            platform_id,
            token_hash,
            lifetime.end,
        );
        self.transaction(vec![insert.or_missing("account"), expire]).await.map(drop)
    }

    /// Returns the link's account with the token generation that it had then.
    pub(super) async fn mark_sign_in_link_used(
        &self,
        token_hash: LinkTokenHash,
        attempt: [u8; 32],
        now: Timestamp,
    ) -> StoreResult<Option<(SiteId, AgentId, u32)>> {
        let update = sql!(
            "UPDATE sign_in_links SET used_by = $2
            WHERE token_hash = $1 AND expires_at > $3 AND (used_by IS NULL OR used_by = $2)
            RETURNING site, account, generation",
            token_hash,
            attempt,
            now,
        );
        self.fetch_optional(update, |row| Ok((row.read()?, row.read()?, row.read()?))).await
    }

    pub(super) async fn find_linked_account(
        &self,
        site: &SiteId,
        account: AgentId,
        target: &SiteId,
    ) -> StoreResult<Option<AgentAccount>> {
        let select = sql!(
            "{SELECT_ACCOUNTS} WHERE NOT disabled AND id = (SELECT account FROM platform_accounts
                WHERE site = $3 AND platform_id = {OWN_PLATFORM_ID})",
            site,
            account,
            target,
        );
        self.fetch_optional(select, read_account).await
    }

    pub(crate) async fn list_linked_sites(
        &self,
        site: &SiteId,
        account: AgentId,
    ) -> StoreResult<Vec<v1::OwnSite>> {
        let select = sql!(
            "SELECT p.site FROM platform_accounts p JOIN accounts a ON a.id = p.account
            WHERE p.platform_id = {OWN_PLATFORM_ID} AND NOT a.disabled",
            site,
            account,
        );
        let ids: Vec<SiteId> = self.fetch_all(select, Row::read).await?;

        let mut sites = Vec::new();
        for stored in
            self.list_changed_sites(&ChangedSites::Only(ids.into_iter().collect())).await?
        {
            let site = stored.value;
            let suspended = site.terms.is_suspended;
            sites.push(v1::OwnSite { site: site.id.to_string(), title: site.title, suspended });
        }
        sites.sort_by(|one, other| one.site.cmp(&other.site));
        Ok(sites)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::accounts::store_tests::{add_account, sample_account};
    use crate::shared::store::TestDeskStore;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_desk_store::desk::DeskStoreError;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
        link_serves_one_attempt_until_it_expires,
        only_an_equal_platform_id_links_accounts,
    );

    async fn add_test_account(desk: &DeskStore, site: &str, email: &str) -> AgentId {
        let account = sample_account(site, uuid::Uuid::now_v7().as_u128(), email);
        let account = AgentAccount { disabled: false, ..account };
        add_account(desk, &account).await.unwrap();
        account.id
    }

    async fn link_serves_one_attempt_until_it_expires(desk: &mut TestDeskStore) {
        add_sites(desk, &["tea"]).await;
        let tea = site_id("tea");
        let at = Timestamp::from_millis;
        let add_link = async |hash| desk.add_sign_in_link(&tea, "kim", hash, at(0)..at(9)).await;
        let kim = add_test_account(desk, "tea", "kim@a.example").await;
        assert_eq!(add_link([1; 32]).await, Err(DeskStoreError::Missing("account")));
        desk.replace_platform_id(&tea, kim, Some("kim")).await.unwrap();

        for hash in [[1; 32], [1; 32], [2; 32]] {
            add_link(hash).await.unwrap();
        }

        for (link, attempt, now, is_usable) in
            [(1, 7, 8, true), (1, 7, 8, true), (1, 8, 8, false), (2, 7, 9, false)]
        {
            let used = desk.mark_sign_in_link_used([link; 32], [attempt; 32], at(now)).await;
            assert_eq!(used.unwrap().is_some(), is_usable, "link {link}, attempt {attempt}");
        }
    }

    async fn only_an_equal_platform_id_links_accounts(desk: &mut TestDeskStore) {
        add_sites(desk, &["tea", "toys", "tools"]).await;
        let [tea, toys, tools] = ["tea", "toys", "tools"].map(site_id);
        let in_tea = add_test_account(desk, "tea", "kim@a.example").await;
        let in_toys = add_test_account(desk, "toys", "other@a.example").await;
        let in_tools = add_test_account(desk, "tools", "kim@a.example").await;
        desk.replace_platform_id(&tea, in_tea, Some("kim")).await.unwrap();
        desk.replace_platform_id(&toys, in_toys, Some("kim")).await.unwrap();

        let linked = desk.list_linked_sites(&tea, in_tea).await.unwrap();

        assert_eq!(Vec::from_iter(linked.iter().map(|own| &own.site)), ["tea", "toys"]);
        assert_eq!(desk.list_linked_sites(&tools, in_tools).await, Ok(vec![]));
        assert_eq!(desk.find_linked_account(&tea, in_tea, &tools).await, Ok(None));
        let found = desk.find_linked_account(&tea, in_tea, &toys).await.unwrap();
        assert_eq!(found.map(|account| account.id), Some(in_toys));
    }
}
