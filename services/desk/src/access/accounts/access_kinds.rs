//! The access that accounts give, for the erasure log: rights, tokens, passwords and their links.

use crate::access::account_store::change_accounts_statement;
use crate::access::removals::{AccessFacts, AccessKind, LoggedFacts, change_site_again, digest_of};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, QueueId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// Its output is all zeros, which no password gives.
const HASH_OF_NO_PASSWORD: &str = "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$\
                                   AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

#[derive(Serialize, Deserialize)]
struct AccountRights {
    role: UserRole,
    disabled: bool,
    bot: bool,
    /// `None` unless the site limits agents to their own queues.
    queues: Option<Vec<QueueId>>,
}

impl AccountRights {
    /// A promotion is lost with the restore, as is every other new right.
    fn limit_account(self, mut account: AgentAccount) -> AgentAccount {
        if !self.role.includes_role(account.role) {
            account.role = self.role;
            account.profile.supervisor = self.role.may_supervise();
        }
        account.disabled |= self.disabled;
        account.profile.bot = self.bot;

        // An empty list means all queues.
        if let Some(queues) = self.queues.filter(|queues| !queues.is_empty()) {
            account.profile.queue_limits.retain(|queue, _| queues.contains(queue));
            account.profile.queues = queues;
        }
        account
    }
}

pub(crate) struct RightsOfAccounts;

#[async_trait]
impl AccessKind for RightsOfAccounts {
    fn name(&self) -> &'static str {
        "accounts"
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let mut facts = AccessFacts::new();
        for account in store.list_accounts(&site.id).await? {
            let rights = AccountRights {
                role: account.role,
                disabled: account.disabled,
                bot: account.profile.bot,
                queues: site.privacy.limit_agents_to_own_queues.then_some(account.profile.queues),
            };
            facts.insert(account.id.to_string(), json!(rights));
        }
        Ok(facts)
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        let mut changed = Vec::new();
        for account in store.list_accounts(site).await? {
            let Some(fact) = logged.get(&account.id.to_string()) else { continue };
            changed.push(match fact.new_value::<AccountRights>() {
                Some(rights) => rights.limit_account(account),
                None => AgentAccount { disabled: true, ..account },
            });
        }

        change_site_again(store, site, |config| {
            config.update_reply_limits(&changed);
            Ok(vec![change_accounts_statement(site, &changed)])
        })
        .await
    }
}

/// A sign-out on all devices raises the generation, and so does every other loss of rights.
pub(crate) struct TokenGenerations;

#[async_trait]
impl AccessKind for TokenGenerations {
    fn name(&self) -> &'static str {
        "tokens"
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let select =
            sql!("SELECT id, generation FROM accounts WHERE site = $1 AND generation > 0", site.id);
        let rows: Vec<(AgentId, u32)> =
            store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        Ok(rows.into_iter().map(|(id, generation)| (id.to_string(), json!(generation))).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (name, fact) in logged {
            let Some(generation) = fact.new_value::<u32>() else { continue };
            let update = sql!(
                "UPDATE accounts SET generation = $3 WHERE site = $1 AND id = $2 AND generation < $3",
                site,
                name.parse::<AgentId>()?,
                generation,
            );
            store.execute(update.changing(site, ChangeTopic::Accounts)).await?;
        }
        Ok(())
    }
}

/// The log has the new hash, because otherwise a restore would lock out everybody who has changed
/// their password.
pub(crate) struct PasswordHashes;

#[async_trait]
impl AccessKind for PasswordHashes {
    fn name(&self) -> &'static str {
        "passwords"
    }

    fn has_secrets(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let select = sql!("SELECT id, password_hash FROM accounts WHERE site = $1", site.id);
        let rows: Vec<(AgentId, String)> =
            store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        Ok(rows.into_iter().map(|(id, hash)| (id.to_string(), json!(hash))).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (name, fact) in logged {
            let hash = fact.new_value::<String>().unwrap_or_else(|| HASH_OF_NO_PASSWORD.to_owned());
            let update = sql!(
                "UPDATE accounts SET password_hash = $3 WHERE site = $1 AND id = $2",
                site,
                name.parse::<AgentId>()?,
                hash,
            );
            store.execute(update.changing(site, ChangeTopic::Accounts)).await?;
        }
        Ok(())
    }
}

/// Invitations and links for a new password. A new link ends the account's previous one.
pub(crate) struct OpenPasswordLinks;

/// The name of each link's fact, with the hash of its token.
async fn list_links(store: &DeskStore, site: &SiteId) -> Result<Vec<(String, Vec<u8>)>, DeskError> {
    let select =
        sql!("SELECT account, is_requested, token_hash FROM password_links WHERE site = $1", site);
    let links = store.fetch_all(select, |row| {
        let account: AgentId = row.read()?;
        let is_requested: bool = row.read()?;
        Ok((format!("{account} {is_requested}"), row.read::<Vec<u8>>()?))
    });
    Ok(links.await?)
}

#[async_trait]
impl AccessKind for OpenPasswordLinks {
    fn name(&self) -> &'static str {
        "password_links"
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let links = list_links(store, &site.id).await?;
        Ok(links.into_iter().map(|(name, hash)| (name, json!(digest_of(&json!(hash))))).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (name, hash) in list_links(store, site).await? {
            let Some(fact) = logged.get(&name) else { continue };
            if fact.new_value::<String>() != Some(digest_of(&json!(hash))) {
                let delete = sql!("DELETE FROM password_links WHERE token_hash = $1", hash);
                store.execute(delete.changing(site, ChangeTopic::Access)).await?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(account_rights: AccountRights);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::passwords::PasswordChecker;
    use crate::tests::cheap_hash_settings;

    #[tokio::test]
    async fn unreadable_password_is_replaced_by_one_that_nothing_matches() {
        let checker = PasswordChecker::new(&cheap_hash_settings()).await.unwrap();

        let checked = checker.check_password("", Some(HASH_OF_NO_PASSWORD.into())).await;

        assert!(matches!(checked, Ok(Ok(false))));
    }
}
