//! Remembers the notices to administrators, so that a restart repeats none.

use crate::shared::store::CourierStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::team::health::{HealthEntry, NOTICE_PAUSE};
use frontdesk_desk_store::desk::{FeatureTables, Row, StoreResult, as_name};
use frontdesk_desk_store::sql;
use frontdesk_store::schema;

pub(crate) const TABLES: FeatureTables =
    FeatureTables { schema: Some(schema!("health_notices")), personal_data: &[] };

/// Each is remembered by itself, because either may be the thing that is broken.
#[derive(Clone, Copy, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(super) enum NoticeMedium {
    Push,
    Email,
}

impl CourierStore {
    pub(super) async fn select_due_notices(
        &self,
        site: &SiteId,
        medium: NoticeMedium,
        entries: &[HealthEntry],
        now: Timestamp,
    ) -> StoreResult<Vec<HealthEntry>> {
        let mut due = Vec::new();
        for entry in entries {
            let select = sql!(
                "SELECT sent_at FROM health_notices
                WHERE site = $1 AND medium = $2 AND kind = $3 AND name = $4",
                site,
                <&str>::from(medium),
                as_name(&entry.subject.kind),
                entry.subject.name,
            );
            if entry.needs_notice(self.fetch_optional(select, Row::read).await?, now) {
                due.push(entry.clone());
            }
        }
        Ok(due)
    }

    /// Also forgets the site's old notices about entries that are gone.
    pub(super) async fn record_notices(
        &self,
        site: &SiteId,
        medium: NoticeMedium,
        entries: &[HealthEntry],
        now: Timestamp,
    ) -> StoreResult<()> {
        let mut statements = vec![sql!(
            "DELETE FROM health_notices WHERE site = $1 AND sent_at < $2
            AND (kind, name) NOT IN (SELECT kind, name FROM health_entries WHERE scope IN ($1, ''))",
            site,
            now - NOTICE_PAUSE,
        )];

        for entry in entries {
            statements.push(sql!(
                "INSERT INTO health_notices (site, medium, kind, name, sent_at)
                VALUES ($1, $2, $3, $4, $5)
                ON CONFLICT (site, medium, kind, name) DO UPDATE SET sent_at = $5",
                site,
                <&str>::from(medium),
                as_name(&entry.subject.kind),
                entry.subject.name,
                now,
            ));
        }
        self.transaction(statements).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::NoticeMedium::{Email, Push};
    use crate::shared::store::CourierTestStore;
    use frontdesk_core::health_kind::HealthKind;
    use frontdesk_desk_core::team::health::HealthSubject;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_fakes::at_minute;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::COURIER_SCHEMAS; notice_counts_for_one_site_and_medium);

    async fn notice_counts_for_one_site_and_medium(desk: &mut CourierTestStore) {
        add_sites(desk, &["one", "two"]).await;
        desk.report_broken(&HealthSubject::of_server(HealthKind::Mailbox), "no", at_minute(1))
            .await;
        let broken = desk.list_health_of_all_sites().await.unwrap();
        let later = at_minute(999);

        desk.record_notices(&site_id("one"), Push, &broken, at_minute(2)).await.unwrap();
        desk.record_notices(&site_id("one"), Email, &[], later).await.unwrap();

        for (site, medium, count) in [("one", Push, 0), ("one", Email, 1), ("two", Push, 1)] {
            let due = desk.select_due_notices(&site_id(site), medium, &broken, later).await;
            assert_eq!(due.unwrap().len(), count);
        }
    }
}
