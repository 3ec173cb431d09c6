//! The statements that track the deletion of a site.

use crate::shared::store::DeskStore;
use crate::shared::task_queue::{QueuedTaskKind, TaskOutcome};
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_store::desk::{Row, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;
use std::time::Duration;

/// A site has one such task, whose name is empty.
pub(super) const SITE_DELETIONS: QueuedTaskKind = QueuedTaskKind {
    name: "desk.site_deletion",
    lease: Millis::from_secs(15),
    // The operator's command is another process, so it cannot wake the worker.
    poll_interval: Duration::from_secs(5),
    runs_per_desk: 1,
    runs_per_site: 1,
    outlasts_site: true,
    // Nobody can open the Health of a deleted site. The operator's command shows the last error.
    health: None,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SiteDeletion {
    pub site: SiteId,
    /// Stays in the future while a desk works on it.
    pub due_at: Timestamp,
    pub last_error: Option<String>,
}

impl DeskStore {
    pub(super) async fn mark_site_as_deleted(
        &self,
        site: &SiteId,
        due_at: Timestamp,
    ) -> StoreResult<()> {
        let mark = sql!("INSERT INTO deleted_sites (id) VALUES ($1) ON CONFLICT DO NOTHING", site);
        let sign_out = sql!(
            "UPDATE accounts SET disabled = TRUE, generation = generation + 1 WHERE site = $1",
            site
        );

        let changes = vec![
            SITE_DELETIONS.schedule(site, "", Some(due_at)),
            mark.changing(site, ChangeTopic::Settings),
            sign_out.changing(site, ChangeTopic::Accounts),
        ];
        self.transaction(changes).await.map(drop)
    }

    pub(super) async fn list_unfinished_site_deletions(&self) -> StoreResult<Vec<SiteDeletion>> {
        let select = sql!(
            "SELECT id, due_at, last_error FROM deleted_sites JOIN queued_tasks ON site = id
            WHERE kind = $1 AND NOT is_finished ORDER BY id",
            SITE_DELETIONS.name
        );
        self.fetch_all(select, |row| {
            Ok(SiteDeletion { site: row.read()?, due_at: row.read()?, last_error: row.read()? })
        })
        .await
    }

    /// The deletion counts as finished after its first pass, and the second one ends the task.
    pub(super) async fn conclude_deletion_pass(
        &self,
        site: &SiteId,
        second_pass_at: Timestamp,
    ) -> StoreResult<TaskOutcome> {
        let select = sql!("SELECT is_finished FROM deleted_sites WHERE id = $1", site);
        let is_second_pass: bool = self.fetch_one(select, Row::read).await?;

        let update = sql!("UPDATE deleted_sites SET is_finished = TRUE WHERE id = $1", site);
        Ok(TaskOutcome {
            last_writes: vec![update.changing(site, ChangeTopic::Accounts)],
            next_run_at: (!is_second_pass).then_some(second_pass_at),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::TestDeskStore;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_desk_store::desk::{DeskStoreError, as_list};
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
        deletion_spares_other_sites_and_retires_the_id,
        one_desk_at_a_time_makes_two_passes
    );

    async fn deletion_spares_other_sites_and_retires_the_id(desk: &mut TestDeskStore) {
        add_sites(desk, &["one", "one-2"]).await;
        let [deleted, other] = ["one", "one-2"].map(site_id);
        for site in [&deleted, &other] {
            let insert = sql!(
                "INSERT INTO api_key_uses SELECT $1::text, unnest($2::bigint[]), 0",
                site,
                as_list(0..2_500_u32)
            );
            desk.execute(insert).await.unwrap();
        }
        let config = desk.find_site(&deleted).await.unwrap().unwrap().value;

        desk.mark_site_as_deleted(&deleted, Timestamp::ZERO).await.unwrap();
        assert_eq!(desk.find_site_by_widget_key(&config.widget_key).await, Ok(None));
        assert_eq!(desk.list_site_versions().await, Ok(vec![(other.clone(), 1)]));
        desk.delete_site_rows(&deleted).await.unwrap();

        assert_eq!(desk.count_site_rows(&deleted).await.unwrap().values().sum::<u64>(), 0);
        assert_eq!(desk.count_site_rows(&other).await.unwrap()["api_key_uses"], 2_500);
        let created = desk.put_site_if_unchanged(config, 0).await;
        assert!(matches!(created, Err(DeskStoreError::Taken(_))), "{created:?}");
    }

    async fn one_desk_at_a_time_makes_two_passes(desk: &mut TestDeskStore) {
        let site = site_id("one");
        let at = Timestamp::from_millis;
        desk.mark_site_as_deleted(&site, at(1)).await.unwrap();

        let unfinished = SiteDeletion { site: site.clone(), due_at: at(1), last_error: None };
        assert_eq!(desk.list_unfinished_site_deletions().await, Ok(vec![unfinished]));

        assert!(desk.claim_task_due_at(SITE_DELETIONS, at(1)).await.is_some());
        assert!(desk.claim_task_due_at(SITE_DELETIONS, at(1)).await.is_none());

        for next_run_at in [Some(at(10)), None] {
            let outcome = desk.conclude_deletion_pass(&site, at(10)).await.unwrap();
            desk.transaction(outcome.last_writes).await.unwrap();

            assert_eq!(outcome.next_run_at, next_run_at);
            assert_eq!(desk.list_unfinished_site_deletions().await, Ok(vec![]));
        }
    }
}
