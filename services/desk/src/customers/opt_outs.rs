//! The customers who want no more messages, for the erasure log. The courier writes their tables,
//! which have only keyed hashes, so the log never gets an address or a number.

use crate::access::removals::{AccessFacts, AccessKind, LoggedFacts};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The last STOP or START of an address.
#[derive(Serialize, Deserialize)]
struct LastOptChoice {
    is_opted_out: bool,
    chosen_at: Timestamp,
}

pub(crate) struct MessengerOptOuts;

#[async_trait]
impl AccessKind for MessengerOptOuts {
    fn name(&self) -> &'static str {
        "opt_outs"
    }

    fn needed_format(&self) -> DataFormat {
        DataFormat::SECOND
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let select = sql!(
            "SELECT address, is_opted_out, chosen_at FROM channel_opt_outs WHERE site = $1",
            site.id
        );
        let facts = store.fetch_all(select, |row| {
            let hash: Vec<u8> = row.read()?;
            let choice = LastOptChoice { is_opted_out: row.read()?, chosen_at: row.read()? };
            Ok((STANDARD.encode(hash), json!(choice)))
        });
        let facts: Vec<(String, Value)> = facts.await?;
        Ok(AccessFacts::from_iter(facts))
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (name, fact) in logged {
            let Ok(hash) = STANDARD.decode(name) else { continue };
            let Some(choice) = fact.new_value::<LastOptChoice>() else { continue };
            let upsert = sql!(
                "INSERT INTO channel_opt_outs AS c (site, address, is_opted_out, chosen_at)
                VALUES ($1, $2, $3, $4) ON CONFLICT (site, address)
                DO UPDATE SET is_opted_out = $3, chosen_at = $4 WHERE c.chosen_at <= $4",
                site,
                hash,
                choice.is_opted_out,
                choice.chosen_at,
            );
            store.execute(upsert).await?;
        }
        Ok(())
    }
}

pub(crate) struct UnsubscribedAddresses;

#[async_trait]
impl AccessKind for UnsubscribedAddresses {
    fn name(&self) -> &'static str {
        "unsubscribed"
    }

    fn needed_format(&self) -> DataFormat {
        DataFormat::SECOND
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let select = sql!("SELECT address FROM email_suppressions WHERE site = $1", site.id);
        let hashes: Vec<Vec<u8>> = store.fetch_all(select, Row::read).await?;
        Ok(hashes.into_iter().map(|hash| (STANDARD.encode(hash), Value::Bool(true))).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        // Unsubscribing is final, so the name says everything.
        for name in logged.keys() {
            let Ok(hash) = STANDARD.decode(name) else { continue };
            let insert = sql!(
                "INSERT INTO email_suppressions (site, address) VALUES ($1, $2)
                ON CONFLICT DO NOTHING",
                site,
                hash,
            );
            store.execute(insert).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(last_opt_choice: LastOptChoice);
