//! The access that signing in gives, for the erasure log: single sign-ins, two-factor
//! authentication, and the links to identities at a provider.

use crate::access::removals::{AccessFacts, AccessKind, LoggedFact, LoggedFacts, digest_of};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::access::identity::open_sign_ins::{OpenSignIns, SignInId};
use frontdesk_desk_core::access::identity::two_factor::TwoFactorState;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::{as_json, as_list};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;
use serde::{Deserialize, Serialize};
use serde_json::json;

pub(crate) struct EndedSignIns;

/// Leaves out the sign-ins after the last one that has ended, so that a new one changes no fact.
fn up_to_last_ended(mut sign_ins: OpenSignIns) -> OpenSignIns {
    while sign_ins.open_ids.remove(&sign_ins.last_id) {
        sign_ins.last_id = SignInId(sign_ins.last_id.0.saturating_sub(1));
    }
    sign_ins
}

#[async_trait]
impl AccessKind for EndedSignIns {
    fn name(&self) -> &'static str {
        "sign_ins"
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let mut facts = AccessFacts::new();
        for (account, revocations) in store.list_token_revocations(&site.id).await? {
            let ended = up_to_last_ended(revocations.sign_ins);
            if ended.last_id.0 > 0 {
                facts.insert(account.to_string(), json!(ended));
            }
        }
        Ok(facts)
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for account in store.list_accounts(site).await? {
            let Some(fact) = logged.get(&account.id.to_string()) else { continue };
            let Some(ended) = fact.new_value::<OpenSignIns>() else { continue };
            let mut ids = Vec::from_iter(account.sign_ins.open_ids.iter().map(|id| id.0));
            ids.retain(|id| ended.has_ended(SignInId(*id)));

            // A token whose sign-in is newer than the counter would be accepted.
            let count = sql!(
                "UPDATE accounts SET last_sign_in = $3
                WHERE site = $1 AND id = $2 AND last_sign_in < $3",
                site,
                account.id,
                ended.last_id.0,
            );
            let delete = sql!(
                "DELETE FROM sign_ins WHERE account = $1 AND id = ANY($2)",
                account.id,
                as_list(ids),
            );
            store.transaction(vec![count.changing(site, ChangeTopic::SignIns), delete]).await?;
        }
        Ok(())
    }
}

/// The default is a factor that no code passes, until an administrator resets it.
#[derive(Default, Serialize, Deserialize)]
struct LoggedTwoFactor {
    encrypted_secret: Vec<u8>,
    recovery_hashes: Vec<String>,
}

/// Setting one up ends the access of the password alone, and a recovery code works only once.
pub(crate) struct EnabledTwoFactors;

#[async_trait]
impl AccessKind for EnabledTwoFactors {
    fn name(&self) -> &'static str {
        "two_factors"
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    fn has_secrets(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let select = sql!(
            "SELECT account, secret, state FROM two_factors WHERE site = $1 AND enabled",
            site.id
        );
        let facts = store.fetch_all(select, |row| {
            let account: AgentId = row.read()?;
            let encrypted_secret = row.read()?;
            let recovery_hashes = row.read_json::<TwoFactorState>()?.recovery_hashes;
            let factor = LoggedTwoFactor { encrypted_secret, recovery_hashes };
            Ok((account.to_string(), json!(factor)))
        });
        Ok(facts.await?.into_iter().collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (name, fact) in logged {
            let account: AgentId = name.parse()?;
            let change = if *fact == LoggedFact::Removed {
                sql!("DELETE FROM two_factors WHERE site = $1 AND account = $2", site, account)
            } else {
                let factor: LoggedTwoFactor = fact.new_value().unwrap_or_default();
                let mut state = TwoFactorState::default();
                state.recovery_hashes.extend(factor.recovery_hashes);
                sql!(
                    "INSERT INTO two_factors AS f (site, account, secret, enabled, state, revision)
                    SELECT site, id, $3, true, $4, 1 FROM accounts WHERE site = $1 AND id = $2
                    ON CONFLICT (account) DO UPDATE
                    SET secret = $3, enabled = true, state = $4, revision = f.revision + 1",
                    site,
                    account,
                    factor.encrypted_secret,
                    as_json(&state),
                )
            };
            store.execute(change.changing(site, ChangeTopic::Access)).await?;
        }
        Ok(())
    }
}

pub(crate) struct LinkedIdentities;

struct IdentityBinding {
    account: AgentId,
    issuer: String,
    subject: String,
}

impl IdentityBinding {
    fn fact_name(&self) -> String {
        format!("{} {}", self.account, digest_of(&json!(self.issuer)))
    }

    fn subject_digest(&self) -> String {
        digest_of(&json!(self.subject))
    }
}

async fn list_bindings(
    store: &DeskStore,
    site: &SiteId,
) -> Result<Vec<IdentityBinding>, DeskError> {
    let select =
        sql!("SELECT account, issuer, subject FROM identity_bindings WHERE site = $1", site);
    let bindings = store.fetch_all(select, |row| {
        Ok(IdentityBinding { account: row.read()?, issuer: row.read()?, subject: row.read()? })
    });
    Ok(bindings.await?)
}

#[async_trait]
impl AccessKind for LinkedIdentities {
    fn name(&self) -> &'static str {
        "identities"
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let bindings = list_bindings(store, &site.id).await?;
        Ok(bindings.iter().map(|one| (one.fact_name(), json!(one.subject_digest()))).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for binding in list_bindings(store, site).await? {
            let Some(fact) = logged.get(&binding.fact_name()) else { continue };
            if fact.new_value::<String>() != Some(binding.subject_digest()) {
                let delete = sql!(
                    "DELETE FROM identity_bindings WHERE account = $1 AND issuer = $2",
                    binding.account,
                    binding.issuer,
                );
                store.execute(delete.changing(site, ChangeTopic::Access)).await?;
            }
        }
        Ok(())
    }
}
