//! The statements that track the deletion of a site.

use crate::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::{Row, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;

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
        let mark = sql!(
            "INSERT INTO deleted_sites (id, due_at) VALUES ($1, $2) ON CONFLICT DO NOTHING",
            site,
            due_at
        );
        let sign_out = sql!(
            "UPDATE accounts SET disabled = TRUE, generation = generation + 1 WHERE site = $1",
            site
        );

        let changes = vec![
            mark.changing(site, ChangeTopic::Settings),
            sign_out.changing(site, ChangeTopic::Accounts),
        ];
        self.transaction(changes).await.map(drop)
    }

    pub(super) async fn list_unfinished_site_deletions(&self) -> StoreResult<Vec<SiteDeletion>> {
        let select = sql!(
            "SELECT id, due_at, last_error FROM deleted_sites WHERE NOT is_finished ORDER BY id"
        );
        self.fetch_all(select, |row| {
            Ok(SiteDeletion { site: row.read()?, due_at: row.read()?, last_error: row.read()? })
        })
        .await
    }

    pub(super) async fn list_due_site_deletions(&self, now: Timestamp) -> StoreResult<Vec<SiteId>> {
        let select = sql!("SELECT id FROM deleted_sites WHERE due_at <= $1 ORDER BY due_at", now);
        self.fetch_all(select, Row::read).await
    }

    /// Returns whether it was due by `due_by`.
    pub(super) async fn postpone_site_deletion(
        &self,
        site: &SiteId,
        due_by: Timestamp,
        until: Timestamp,
    ) -> StoreResult<bool> {
        let update = sql!(
            "UPDATE deleted_sites SET due_at = $3, last_error = NULL WHERE id = $1 AND due_at <= $2",
            site,
            due_by,
            until
        );
        Ok(self.count_changed_rows(update).await? > 0)
    }

    pub(super) async fn note_failed_site_deletion(
        &self,
        site: &SiteId,
        error: &str,
    ) -> StoreResult<()> {
        self.execute(sql!("UPDATE deleted_sites SET last_error = $2 WHERE id = $1", site, error))
            .await
    }

    pub(super) async fn finish_site_deletion(
        &self,
        site: &SiteId,
        second_pass_at: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE deleted_sites
            SET is_finished = TRUE, due_at = CASE WHEN NOT is_finished THEN $2::bigint END
            WHERE id = $1",
            site,
            second_pass_at
        );
        self.execute(update.changing(site, ChangeTopic::Accounts)).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::TestStore;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_desk_store::desk::{DeskStoreError, as_list};
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
        deletion_spares_other_sites_and_retires_the_id,
        one_desk_at_a_time_makes_two_passes
    );

    async fn deletion_spares_other_sites_and_retires_the_id(desk: &mut TestStore) {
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

    async fn one_desk_at_a_time_makes_two_passes(desk: &mut TestStore) {
        let site = site_id("one");
        let at = Timestamp::from_millis;
        desk.mark_site_as_deleted(&site, at(1)).await.unwrap();

        for now in [1, 11] {
            assert_eq!(desk.postpone_site_deletion(&site, at(now), at(now + 5)).await, Ok(true));
            assert_eq!(desk.postpone_site_deletion(&site, at(now), at(now + 5)).await, Ok(false));
            desk.finish_site_deletion(&site, at(now + 10)).await.unwrap();
        }

        assert_eq!(desk.list_due_site_deletions(at(99)).await, Ok(vec![]));
    }
}
