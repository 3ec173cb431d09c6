//! The table of each site's subscribers, with their starts and their unfinished replays.

use super::records::{ScanProgress, SiteSubscription, UnfinishedReplay};
use super::store::{OF_SUBSCRIBER, ROWS_PER_STEP};
use crate::shared::store::CourierStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::{Row, StoreResult, as_json, as_list};
use frontdesk_desk_store::sql;

/// A courier whose settings are outdated must not remove a subscriber that has been added again.
/// Versions only rise, so the sum stands for both that of the site and that of the platform.
const HAS_SITE_VERSION: &str =
    "(SELECT sum(version) FROM sites WHERE id IN ($1, '_platform')) = $3::bigint";

impl CourierStore {
    pub(crate) async fn list_subscriptions(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<SiteSubscription>> {
        let select = sql!(
            "SELECT name, starts_at, replays, replay_from, replay_progress
            FROM subscriptions WHERE site = $1 ORDER BY name",
            site,
        );
        self.fetch_all(select, read_subscription).await
    }

    /// Each has a name and a start. An existing subscription stays as it is.
    pub(crate) async fn add_subscriptions(
        &self,
        site: &SiteId,
        added: &[(&str, Timestamp)],
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO subscriptions (site, name, starts_at)
            SELECT $1::text, unnest($2::text[]), unnest($3::bigint[]) /*sqlite WHERE true*/
            ON CONFLICT DO NOTHING",
            site,
            as_list(added.iter().map(|(name, _)| name)),
            as_list(added.iter().map(|(_, starts_at)| starts_at)),
        );
        self.execute(insert).await
    }

    /// Also removes its cursors. Does nothing unless the versions of the site and of the platform still
    /// have this sum.
    pub(crate) async fn remove_subscription(
        &self,
        site: &SiteId,
        name: &str,
        site_version: u64,
    ) -> StoreResult<()> {
        let delete_cursors = sql!(
            "DELETE FROM cursors WHERE {OF_SUBSCRIBER} AND {HAS_SITE_VERSION}
            AND conversation = ANY(ARRAY(SELECT conversation FROM cursors WHERE {OF_SUBSCRIBER}
                ORDER BY conversation LIMIT {ROWS_PER_STEP} /*postgres FOR UPDATE*/))",
            site,
            name,
            site_version,
        );
        self.change_in_steps(delete_cursors).await?;

        let delete = sql!(
            "DELETE FROM subscriptions WHERE site = $1 AND name = $2 AND {HAS_SITE_VERSION}",
            site,
            name,
            site_version,
        );
        self.execute(delete).await
    }

    /// Starts a replay for one subscriber, or for all. An unfinished earlier one stays included.
    ///
    /// # Errors
    /// `Missing` if there is no such subscription.
    pub(crate) async fn start_replay(
        &self,
        site: &SiteId,
        name: Option<&str>,
        from: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE subscriptions SET replays = replays + 1, replay_progress = $4,
                replay_from = least(coalesce(replay_from, $3::bigint), $3::bigint)
            WHERE site = $1 AND ($2::text IS NULL OR name = $2)",
            site,
            name,
            from,
            as_json(&ScanProgress::default()),
        );
        self.execute(update.or_missing("subscriber")).await
    }

    /// `None` ends the replay. Does nothing if a later replay has begun.
    pub(crate) async fn save_replay_progress(
        &self,
        site: &SiteId,
        name: &str,
        number: u32,
        progress: Option<ScanProgress>,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE subscriptions SET replay_progress = $4,
                replay_from = CASE WHEN $4::text IS NOT NULL THEN replay_from END
            WHERE site = $1 AND name = $2 AND replays = $3",
            site,
            name,
            number,
            progress.as_ref().map(as_json),
        );
        self.execute(update).await
    }
}

fn read_subscription(row: &mut Row) -> StoreResult<SiteSubscription> {
    let name = row.read()?;
    let starts_at = row.read()?;
    let number = row.read()?;
    let from: Option<Timestamp> = row.read()?;
    // A progress that cannot be read begins the replay again, which is harmless.
    let progress = row.read::<Option<String>>()?.and_then(|json| serde_json::from_str(&json).ok());
    let progress = progress.unwrap_or_default();
    let replay = from.map(|from| UnfinishedReplay { number, from, progress });
    Ok(SiteSubscription { name, starts_at, replay })
}
