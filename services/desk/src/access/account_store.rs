//! The tables of accounts and of their password links. Email addresses must be in lower case. A
//! change of an account that the site does not have fails with `Missing`.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::oidc_identity::OidcIdentity;
use frontdesk_desk_core::access::identity::open_sign_ins::{OpenSignIns, SignInId};
use frontdesk_desk_core::access::identity::password_link::{LinkTokenHash, PasswordLinkRecord};
use frontdesk_desk_core::conversations::attention::{PossibleAssignee, PossibleAssignees};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::sign_in::TokenRevocations;
use frontdesk_desk_store::desk::{
    DeskStoreError, Row, Statement, StoreResult, as_json, as_list, as_name, confirm_if_unanswered,
};
use frontdesk_desk_store::sql;
use frontdesk_presence_core::AgentProfile;
use frontdesk_runtime::changes::ChangeTopic;
use std::collections::BTreeMap;

pub(crate) const SELECT_ACCOUNTS: &str =
    "SELECT id, site, email, role, profile, disabled, generation,
        CASE WHEN last_sign_in > sign_in_floor THEN last_sign_in ELSE sign_in_floor END,
        (SELECT string_agg(s.id::text, ',') FROM sign_ins s WHERE s.account = accounts.id),
        password_hash FROM accounts";
/// A link ends with all its creator's tokens, because an intruder may have made it.
const SELECT_LINKS: &str =
    "SELECT site, account, token_hash, purpose, creator, generation, expires_at FROM password_links
    WHERE NOT EXISTS (SELECT 1 FROM accounts a
        WHERE a.id = creator AND a.generation <> creator_generation)";

impl DeskStore {
    pub(crate) async fn list_accounts(&self, site: &SiteId) -> StoreResult<Vec<AgentAccount>> {
        let select = sql!("{SELECT_ACCOUNTS} WHERE site = $1 ORDER BY email", site);
        self.fetch_all(select, read_account).await
    }

    pub(crate) async fn list_possible_assignees(
        &self,
        site: &SiteId,
    ) -> StoreResult<PossibleAssignees> {
        let select = sql!(
            "SELECT id, role, profile, queues_changed_at FROM accounts
            WHERE site = $1 AND NOT disabled AND role <> 'collaborator'",
            site
        );
        Ok(self.fetch_all(select, read_possible_assignee).await?.into_iter().collect())
    }

    pub(crate) async fn find_account(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> StoreResult<Option<AgentAccount>> {
        let select = sql!("{SELECT_ACCOUNTS} WHERE site = $1 AND id = $2", site, id);
        self.fetch_optional(select, read_account).await
    }

    /// The hash is a PHC string.
    pub(crate) async fn find_account_and_password_hash(
        &self,
        site: &SiteId,
        email: &str,
    ) -> StoreResult<Option<(AgentAccount, String)>> {
        let select = sql!("{SELECT_ACCOUNTS} WHERE site = $1 AND email = $2", site, email);
        self.fetch_optional(select, read_account_and_hash).await
    }

    pub(crate) async fn find_account_by_email(
        &self,
        site: &SiteId,
        email: &str,
    ) -> StoreResult<Option<AgentAccount>> {
        Ok(self.find_account_and_password_hash(site, email).await?.map(|(account, _)| account))
    }

    /// Accounts of all sites, with the hashes of their passwords.
    pub(crate) async fn list_accounts_with_email(
        &self,
        email: &str,
        limit: u32,
    ) -> StoreResult<Vec<(AgentAccount, String)>> {
        let select = sql!("{SELECT_ACCOUNTS} WHERE email = $1 ORDER BY id LIMIT $2", email, limit);
        self.fetch_all(select, read_account_and_hash).await
    }

    pub(crate) async fn add_account(
        &self,
        account: AgentAccount,
        password_hash: String,
    ) -> StoreResult<()> {
        let added = self.execute(add_accounts_statement(&[(account.clone(), password_hash)])).await;
        let is_stored =
            async { Ok(self.find_account(&account.site, account.id).await? == Some(account)) };
        confirm_if_unanswered(added, is_stored).await
    }

    #[cfg(test)]
    pub(crate) async fn change_account(&self, account: AgentAccount) -> StoreResult<()> {
        let update = change_accounts_statement(&account.site, std::slice::from_ref(&account));
        self.execute(update.or_missing("account")).await
    }

    /// Replaces only the name. It can therefore not undo an administrator's change that was stored
    /// after `account` was read.
    pub(crate) async fn change_account_name(&self, account: AgentAccount) -> StoreResult<()> {
        let update = sql!(
            "UPDATE accounts SET profile = /*sqlite json_set(profile, '$.name', $4)*/
                /*postgres jsonb_set(profile::jsonb, ARRAY['name'], to_jsonb($4::text))::text*/
            WHERE site = $1 AND id = $2 AND generation = $3",
            account.site,
            account.id,
            account.token_generation,
            account.profile.name,
        );
        self.execute(update.or_missing("account").changing(&account.site, ChangeTopic::Accounts))
            .await
    }

    pub(crate) async fn set_password_hash(
        &self,
        site: &SiteId,
        id: AgentId,
        password_hash: String,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE accounts SET password_hash = $3,
                generation = generation + CASE WHEN password_hash <> $3 THEN 1 ELSE 0 END
            WHERE site = $1 AND id = $2",
            site,
            id,
            password_hash,
        );
        self.execute(update.or_missing("account").changing(site, ChangeTopic::Accounts)).await
    }

    /// Returns the new token generation.
    pub(crate) async fn revoke_account_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> StoreResult<u32> {
        self.fetch_one(revoke_tokens_statement(site, id), Row::read).await
    }

    pub(crate) async fn list_token_revocations(
        &self,
        site: &SiteId,
    ) -> StoreResult<BTreeMap<AgentId, TokenRevocations>> {
        let select = sql!(
            "SELECT a.id, a.generation, a.last_sign_in, string_agg(s.id::text, ',')
            FROM accounts a LEFT JOIN sign_ins s ON s.account = a.id WHERE a.site = $1
            GROUP BY a.id HAVING a.generation > 0 OR a.last_sign_in > count(s.id)",
            site
        );
        let found = self.fetch_all(select, |row| {
            let id = row.read()?;
            let generation = row.read()?;
            Ok((id, TokenRevocations { generation, sign_ins: read_open_sign_ins(row)? }))
        });
        Ok(found.await?.into_iter().collect())
    }

    /// Replaces the account's previous link of the same kind.
    pub(crate) async fn put_password_link(&self, link: PasswordLinkRecord) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO password_links (site, account, token_hash, purpose, generation, expires_at,
                is_requested, creator, creator_generation)
            SELECT site, id, $3, $4, $5, $6,
                $7::uuid IS NULL, $7, (SELECT generation FROM accounts WHERE id = $7)
            FROM accounts WHERE site = $1 AND id = $2
            ON CONFLICT (account, is_requested) DO UPDATE
            SET token_hash = $3, purpose = $4, generation = $5, expires_at = $6,
                creator = $7, creator_generation = excluded.creator_generation",
            link.site,
            link.account,
            link.token_hash,
            as_name(&link.purpose),
            link.token_generation,
            link.expires_at,
            link.creator,
        );
        self.execute(insert.or_missing("account").changing(&link.site, ChangeTopic::Access)).await
    }

    pub(crate) async fn find_password_link(
        &self,
        token_hash: LinkTokenHash,
    ) -> StoreResult<Option<PasswordLinkRecord>> {
        let select = sql!("{SELECT_LINKS} AND token_hash = $1", token_hash);
        self.fetch_optional(select, read_link).await
    }

    pub(crate) async fn remove_password_links(&self, hashes: &[LinkTokenHash]) -> StoreResult<()> {
        for &hash in hashes {
            let select = sql!("SELECT site FROM password_links WHERE token_hash = $1", hash);
            let site: Option<SiteId> = self.fetch_optional(select, Row::read).await?;
            let Some(site) = site else { continue };

            let delete = sql!("DELETE FROM password_links WHERE token_hash = $1", hash);
            self.execute(delete.changing(&site, ChangeTopic::Access)).await?;
        }
        Ok(())
    }

    /// Includes expired links, but no requested ones.
    pub(crate) async fn list_password_links(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<PasswordLinkRecord>> {
        let select =
            sql!("{SELECT_LINKS} AND site = $1 AND NOT is_requested ORDER BY account", site);
        self.fetch_all(select, read_link).await
    }

    /// Removes the account's links, and sets its password unless it has another token generation by
    /// now. Returns the new generation.
    pub(crate) async fn use_password_link(
        &self,
        site: &SiteId,
        token_hash: LinkTokenHash,
        password_hash: String,
    ) -> StoreResult<u32> {
        let update = sql!(
            "UPDATE accounts SET password_hash = $2, generation = generation + 1
            WHERE (id, generation) IN
                (SELECT account, generation FROM password_links WHERE token_hash = $1)
            RETURNING generation",
            token_hash,
            password_hash,
        );

        let delete = sql!(
            "DELETE FROM password_links
            WHERE account = (SELECT account FROM password_links WHERE token_hash = $1)",
            token_hash
        );
        let update = update.changing(site, ChangeTopic::Accounts);
        let mut updated = self.transaction(vec![update, delete]).await?;
        updated.pop().ok_or(DeskStoreError::Missing("link"))?.read()
    }

    pub(crate) async fn list_account_identities(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> StoreResult<Vec<OidcIdentity>> {
        let select = sql!(
            "SELECT issuer, subject FROM identity_bindings WHERE site = $1 AND account = $2
            ORDER BY issuer",
            site,
            id,
        );
        self.fetch_all(select, |row| Ok(OidcIdentity { issuer: row.read()?, subject: row.read()? }))
            .await
    }

    /// Does both or neither. Returns the new token generation.
    pub(crate) async fn unbind_identities_and_revoke_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> StoreResult<u32> {
        let delete = sql!("DELETE FROM identity_bindings WHERE account = $1", id);
        let mut updated = self.transaction(vec![revoke_tokens_statement(site, id), delete]).await?;
        updated.pop().ok_or(DeskStoreError::Missing("account"))?.read()
    }
}

/// The accounts belong to one site. Each comes with the hash of its password. The token generation
/// begins at 0.
pub(crate) fn add_accounts_statement(accounts: &[(AgentAccount, String)]) -> Statement {
    let insert = sql!(
        "INSERT INTO accounts (id, site, email, role, profile, disabled, password_hash)
        SELECT unnest($1::uuid[]), unnest($2::text[]), unnest($3::text[]), unnest($4::text[]),
            unnest($5::text[]), unnest($6::boolean[]), unnest($7::text[])",
        as_list(accounts.iter().map(|(account, _)| account.id)),
        as_list(accounts.iter().map(|(account, _)| &account.site)),
        as_list(accounts.iter().map(|(account, _)| &account.email)),
        as_list(accounts.iter().map(|(account, _)| as_name(&account.role))),
        as_list(accounts.iter().map(|(account, _)| as_json(&account.profile))),
        as_list(accounts.iter().map(|(account, _)| account.disabled)),
        as_list(accounts.iter().map(|(_, password_hash)| password_hash)),
    );
    let insert = insert.or_taken("account");
    let Some((first, _)) = accounts.first() else { return insert };
    insert.changing(&first.site, ChangeTopic::Accounts)
}

/// The token generation rises if an account is disabled or gets another role.
pub(crate) fn change_accounts_statement(site: &SiteId, accounts: &[AgentAccount]) -> Statement {
    let update = sql!(
        "UPDATE accounts AS a SET role = u.role, profile = u.profile, disabled = u.disabled,
            generation = a.generation
                + CASE WHEN a.role <> u.role OR (u.disabled AND NOT a.disabled) THEN 1 ELSE 0 END
        FROM (SELECT unnest($2::uuid[]) AS id, unnest($3::text[]) AS role,
            unnest($4::text[]) AS profile, unnest($5::boolean[]) AS disabled) AS u
        WHERE a.site = $1 AND a.id = u.id /*sqlite AND a.id = $2*/",
        site,
        as_list(accounts.iter().map(|account| account.id)),
        as_list(accounts.iter().map(|account| as_name(&account.role))),
        as_list(accounts.iter().map(|account| as_json(&account.profile))),
        as_list(accounts.iter().map(|account| account.disabled)),
    );
    if accounts.is_empty() { update } else { update.changing(site, ChangeTopic::Accounts) }
}

/// The accounts then lose the conversations outside their new queues, see `attention`.
pub(crate) fn mark_changed_queues_statement(
    site: &SiteId,
    ids: &[AgentId],
    now: Timestamp,
) -> Statement {
    sql!(
        "UPDATE accounts SET queues_changed_at = $3 WHERE site = $1 AND id = ANY($2)",
        site,
        as_list(ids.iter().copied()),
        now,
    )
}

pub(crate) fn revoke_tokens_statement(site: &SiteId, id: AgentId) -> Statement {
    let update = sql!(
        "UPDATE accounts SET generation = generation + 1 WHERE site = $1 AND id = $2
        RETURNING generation",
        site,
        id,
    );
    update.or_missing("account").changing(site, ChangeTopic::Accounts)
}

pub(crate) fn read_account(row: &mut Row) -> StoreResult<AgentAccount> {
    Ok(AgentAccount {
        id: row.read()?,
        site: row.read()?,
        email: row.read()?,
        role: row.read_name()?,
        profile: row.read_json()?,
        disabled: row.read()?,
        token_generation: row.read()?,
        sign_ins: read_open_sign_ins(row)?,
    })
}

fn read_possible_assignee(row: &mut Row) -> StoreResult<(AgentId, PossibleAssignee)> {
    let id = row.read()?;
    let role = row.read_name()?;
    let queues = row.read_json::<AgentProfile>()?.queues;
    Ok((id, PossibleAssignee { role, queues, queues_changed_at: row.read()? }))
}

fn read_open_sign_ins(row: &mut Row) -> StoreResult<OpenSignIns> {
    let last_id = SignInId(row.read()?);
    let list = row.read::<Option<String>>()?.unwrap_or_default();
    let open_ids = list.split(',').flat_map(str::parse::<u32>).map(SignInId).collect();
    Ok(OpenSignIns { last_id, open_ids })
}

fn read_account_and_hash(row: &mut Row) -> StoreResult<(AgentAccount, String)> {
    Ok((read_account(row)?, row.read()?))
}

fn read_link(row: &mut Row) -> StoreResult<PasswordLinkRecord> {
    Ok(PasswordLinkRecord {
        site: row.read()?,
        account: row.read()?,
        token_hash: row.read()?,
        purpose: row.read_name()?,
        creator: row.read()?,
        token_generation: row.read()?,
        expires_at: row.read()?,
    })
}

/// Setting up two-factor authentication ends all earlier sign-ins, so the remaining ones have used
/// it.
pub(crate) fn end_password_only_sign_ins_statement(site: &SiteId) -> Statement {
    sql!(
        "DELETE FROM sign_ins WHERE site = $1 AND NOT with_provider
            AND account NOT IN (SELECT account FROM two_factors WHERE site = $1 AND enabled)",
        site
    )
    .changing(site, ChangeTopic::Accounts)
}
