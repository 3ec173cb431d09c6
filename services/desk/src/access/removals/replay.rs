//! Removes the access again that an older database has brought back.

use super::facts::{LoggedFacts, LoggedRemovals};
use super::recording::{RemovalLog, log_error};
use crate::access::audit::repeated_removals_audit_entry;
use crate::shared::error::DeskError;
use frontdesk_core::ids::{AuditId, SiteId};
use frontdesk_desk_store::erasure_log::ErasureLog;
use frontdesk_desk_store::sql;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A desk starts without a log that takes longer, because a bucket that is away must not stop chats.
const LISTING_DEADLINE: Duration = Duration::from_secs(20);

/// The ids begin with their time, so the oldest entry comes first.
type EntriesById = BTreeMap<AuditId, LoggedRemovals>;
type FactsByKind = BTreeMap<String, LoggedFacts>;

impl RemovalLog {
    /// For the start of a server, after the encryption keys are loaded. The erasure of a customer
    /// needs `sessions`, which starts later, so the staff waits for that instead.
    pub(crate) async fn replay_before_serving(&self) {
        let Some(files) = &self.files else { return };
        if let Err(error) = self.list_and_replay(files).await {
            tracing::warn!(
                event = "desk.removals_not_checked",
                location = %files.location(),
                %error,
                "failed to replay the erasure log, starting anyway and retrying; if the database \
                 was restored, removed access may be back until then"
            );
        }
    }

    async fn list_and_replay(&self, files: &ErasureLog) -> Result<(), DeskError> {
        let listing = async {
            // A folder that cannot be written shows in Health as soon as an entry has to wait.
            files.create_folder().await.ok();
            files.list_entries().await
        };
        let listed = tokio::time::timeout(LISTING_DEADLINE, listing).await;
        let entries = listed.map_err(log_error)?.map_err(log_error)?;
        let replayed = self.replay_lost_entries(files, &entries).await;

        let rows = self.list_rows().await?;
        if entries.iter().any(|id| rows.get(id) != Some(&true)) {
            self.desk.staff_gate.close_for_a_while();
        }
        replayed
    }

    /// The entries that the database knows, and whether each is done.
    pub(crate) async fn list_rows(&self) -> Result<BTreeMap<AuditId, bool>, DeskError> {
        let select = sql!("SELECT id, is_done FROM logged_erasures").long_read();
        let rows: Vec<(AuditId, bool)> =
            self.desk.store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        Ok(BTreeMap::from_iter(rows))
    }

    /// Leaves the entries that are not about access to `visitor_data`, which also reports damaged
    /// ones. A failure does not stop the other entries. Returns the first error.
    pub(crate) async fn replay_lost_entries(
        &self,
        files: &ErasureLog,
        entries: &BTreeSet<AuditId>,
    ) -> Result<(), DeskError> {
        let rows = self.list_rows().await?;
        let mut result = Ok(());
        let mut lost_by_site: BTreeMap<SiteId, EntriesById> = BTreeMap::new();
        for &id in entries {
            if rows.contains_key(&id) {
                continue;
            }
            match files.read_entry(id).await {
                Ok(json) => {
                    if let Ok(entry) = serde_json::from_slice::<LoggedRemovals>(&json) {
                        lost_by_site.entry(entry.site.clone()).or_default().insert(id, entry);
                    }
                }
                Err(error) => result = result.and(Err(log_error(error))),
            }
        }

        for (site, lost) in &lost_by_site {
            result = result.and(self.replay_entries_of_site(site, lost).await);
        }
        result
    }

    /// The rows come last, so that a desk which crashes here begins again.
    async fn replay_entries_of_site(
        &self,
        site: &SiteId,
        lost: &EntriesById,
    ) -> Result<(), DeskError> {
        let store = &self.desk.store;
        if let Some(stored) = store.find_site(site).await? {
            let newer = self.load_entries_after(lost.keys().next().copied()).await?;
            let rounds = plan_replay(&stored.value.widget_key, lost, &newer);

            let kinds = Vec::from_iter(rounds[0].keys().cloned());
            if !kinds.is_empty() {
                let entry = repeated_removals_audit_entry(site, &kinds, SystemClock.now());
                self.desk.write_audit_entry(entry).await?;
            }
            for round in rounds {
                self.remove_facts_again(site, round).await?;
            }
        }

        for (id, entry) in lost {
            store.execute(entry.insert_statement(*id)).await?;
        }
        Ok(())
    }

    async fn load_entries_after(&self, id: Option<AuditId>) -> Result<EntriesById, DeskError> {
        let select = sql!("SELECT id, erasure FROM logged_erasures WHERE id > $1", id).long_read();
        let rows: Vec<(AuditId, String)> =
            self.desk.store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;
        let entries = rows.into_iter().filter_map(|(id, json)| {
            serde_json::from_str::<LoggedRemovals>(&json).ok().map(|entry| (id, entry))
        });
        Ok(entries.collect())
    }

    async fn remove_facts_again(
        &self,
        site: &SiteId,
        mut facts: FactsByKind,
    ) -> Result<(), DeskError> {
        let mut result = Ok(());
        for kind in &self.kinds {
            let Some(mut logged) = facts.remove(kind.name()) else { continue };
            for (name, fact) in &mut logged {
                if let Some(readable) = self.decrypt_fact(name, fact) {
                    *fact = readable;
                }
            }
            result = result.and(kind.remove_again(&self.desk.store, site, &logged).await);
        }

        // The entry must stay lost for the version that has written it.
        match facts.keys().next() {
            Some(kind) => Err(log_error(format!("only a newer version can replay {kind}"))),
            None => result,
        }
    }
}

/// The first round has the newest lost state of each fact. After a failover, people may have
/// changed such a fact again, such as a password, so the second round has these later states.
fn plan_replay(widget_key: &str, lost: &EntriesById, known: &EntriesById) -> [FactsByKind; 2] {
    let mut entries = Vec::from_iter(lost.iter().chain(known));
    entries.retain(|(_, entry)| entry.widget_key == widget_key);
    entries.sort_by_key(|(id, _)| **id);

    let mut first = FactsByKind::new();
    let mut second = FactsByKind::new();
    for (id, entry) in entries {
        for (kind, facts) in &entry.access {
            for (name, fact) in facts {
                if lost.contains_key(id) {
                    first.entry(kind.clone()).or_default().insert(name.clone(), fact.clone());
                    if let Some(later) = second.get_mut(kind) {
                        later.remove(name);
                    }
                } else if first.get(kind).is_some_and(|earlier| earlier.contains_key(name)) {
                    second.entry(kind.clone()).or_default().insert(name.clone(), fact.clone());
                }
            }
        }
    }
    [first, second]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::removals::facts::LoggedFact;
    use crate::tests::demo_site_id;
    use uuid::Uuid;

    fn password_facts(password: &str) -> FactsByKind {
        let facts = LoggedFacts::from([("ann".to_owned(), LoggedFact::Changed(password.into()))]);
        FactsByKind::from([("passwords".to_owned(), facts)])
    }

    fn entry(number: u128, widget_key: &str, password: &str) -> (AuditId, LoggedRemovals) {
        let access = password_facts(password);
        let entry = LoggedRemovals { site: demo_site_id(), widget_key: widget_key.into(), access };
        (AuditId::from_uuid(Uuid::from_u128(number)), entry)
    }

    #[test]
    fn change_after_a_failover_wins_over_a_lost_one() {
        let lost = EntriesById::from([entry(1, "pk", "first"), entry(2, "pk", "second")]);
        let known = EntriesById::from([entry(3, "pk", "third")]);

        let rounds = plan_replay("pk", &lost, &known);

        assert_eq!(rounds, [password_facts("second"), password_facts("third")]);
    }

    #[test]
    fn entry_spares_another_site_of_the_same_name() {
        let lost = EntriesById::from([entry(1, "pk_old", "first")]);

        let rounds = plan_replay("pk_new", &lost, &EntriesById::new());

        assert!(rounds.iter().all(BTreeMap::is_empty));
    }
}
