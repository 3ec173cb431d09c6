//! Ends the pushes to a phone so that a restore does not bring them back, because the phone may have
//! another user by then. The desk copies these rows to the erasure log, and they name no customer.

use crate::desk::database::DeskDatabase;
use crate::desk::error::StoreResult;
use crate::desk::{Row, Statement};
use crate::sql;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::customers::app_push::DeviceTokenHash;

/// Far longer than the desk needs to copy a row to the log.
const ENDING_LIFETIME: Millis = Millis::from_mins(24 * 60);
/// Anybody can register and sign out in a loop, and that must not fill the log or the memory.
const MAX_LISTED_ENDINGS: u32 = 10_000;
const INSERT_ENDING: &str = "INSERT INTO ended_registrations
    (site, token_hash, registered_from, registered_until, ended_at)";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndedRegistration {
    /// Empty for all devices of the site.
    pub token_hash: Vec<u8>,
    pub registered_from: Timestamp,
    pub registered_until: Timestamp,
}

impl EndedRegistration {
    fn delete_statement(&self, site: &SiteId) -> Statement {
        const IN_PERIOD: &str = "site = $1 AND registered_at BETWEEN $2 AND $3";
        let (from, until) = (self.registered_from, self.registered_until);
        if self.token_hash.is_empty() {
            return sql!("DELETE FROM customer_devices WHERE {IN_PERIOD}", site, from, until);
        }
        sql!(
            "DELETE FROM customer_devices WHERE {IN_PERIOD} AND token_hash = $4",
            site,
            from,
            until,
            &self.token_hash,
        )
    }
}

impl DeskDatabase {
    pub async fn sign_out_device(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        device: DeviceTokenHash,
        now: Timestamp,
    ) -> StoreResult<()> {
        const ROW: &str = "customer_devices WHERE site = $1 AND visitor = $2 AND token_hash = $3";
        let note = sql!(
            "{INSERT_ENDING} SELECT site, token_hash, 0, registered_at, $4::bigint FROM {ROW}
            ON CONFLICT DO NOTHING",
            site,
            visitor,
            device,
            now,
        );
        let delete = sql!("DELETE FROM {ROW}", site, visitor, device);
        self.transaction(vec![note, delete]).await.map(drop)
    }

    /// Signs out all devices of the site that have registered since that time.
    pub async fn sign_out_devices_since(
        &self,
        site: &SiteId,
        since: Timestamp,
        now: Timestamp,
    ) -> StoreResult<()> {
        let note = sql!(
            "{INSERT_ENDING} VALUES ($1, $2, $3, $4, $4) ON CONFLICT DO NOTHING",
            site,
            Vec::<u8>::new(),
            since,
            now,
        );
        let delete = sql!(
            "DELETE FROM customer_devices WHERE site = $1 AND registered_at >= $2",
            site,
            since
        );
        self.transaction(vec![note, delete]).await.map(drop)
    }

    pub async fn list_ended_registrations(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<EndedRegistration>> {
        let select = sql!(
            "SELECT token_hash, registered_from, registered_until FROM ended_registrations
            WHERE site = $1 ORDER BY ended_at DESC LIMIT {MAX_LISTED_ENDINGS}",
            site
        );
        self.fetch_all(select, read_ending).await
    }

    /// Spares a device that has registered again since.
    pub async fn end_registration_again(
        &self,
        site: &SiteId,
        ending: &EndedRegistration,
    ) -> StoreResult<()> {
        self.execute(ending.delete_statement(site)).await
    }

    pub(super) async fn forget_old_endings(
        &self,
        site: &SiteId,
        now: Timestamp,
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM ended_registrations WHERE site = $1 AND ended_at < $2",
            site,
            now - ENDING_LIFETIME,
        );
        self.execute(delete).await
    }
}

pub(super) fn note_all_devices(site: &SiteId, visitor: VisitorId, now: Timestamp) -> Statement {
    sql!(
        "{INSERT_ENDING} SELECT site, token_hash, 0, registered_at, $3::bigint
        FROM customer_devices WHERE site = $1 AND visitor = $2 ON CONFLICT DO NOTHING",
        site,
        visitor,
        now,
    )
}

/// A new user of a phone ends the registration of its previous one, who may not have signed out.
pub(super) fn note_previous_user(
    site: &SiteId,
    visitor: VisitorId,
    device: DeviceTokenHash,
    now: Timestamp,
) -> Statement {
    sql!(
        "{INSERT_ENDING} SELECT site, token_hash, 0, registered_at, $4::bigint FROM customer_devices
        WHERE site = $1 AND visitor <> $2 AND token_hash = $3 ON CONFLICT DO NOTHING",
        site,
        visitor,
        device,
        now,
    )
}

fn read_ending(row: &mut Row) -> StoreResult<EndedRegistration> {
    let token_hash = row.read()?;
    Ok(EndedRegistration {
        token_hash,
        registered_from: row.read()?,
        registered_until: row.read()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::desk::{TestDatabase, add_sites};
    use frontdesk_desk_core::customers::app_push::{AppDevice, PushPlatform, hash_device_token};
    use frontdesk_store::conformance::sample_data::site_id;

    crate::test_on_both_databases!(&[]; every_ending_can_be_repeated_and_spares_later_devices);

    async fn every_ending_can_be_repeated_and_spares_later_devices(
        desk: &mut TestDatabase<DeskDatabase>,
    ) {
        add_sites(desk, &["one"]).await;
        let site = site_id("one");
        let [ada, ben] = [1, 2].map(|id| VisitorId::from_uuid(uuid::Uuid::from_u128(id)));
        let at = Timestamp::from_millis;
        let put = async |visitor, token: &str, time| {
            let device = AppDevice {
                platform: PushPlatform::Fcm,
                token: token.into(),
                language: "de".into(),
            };
            desk.put_device(&site, visitor, &device, at(time)).await.unwrap();
        };
        let put_backup = async || {
            for token in ["kept", "signed-out", "sold", "signed-in-again"] {
                put(ada, token, 10).await;
            }
            put(ben, "stolen", 10).await;
            put(ada, "of-a-thief", 20).await;
        };

        put_backup().await;
        for token in ["signed-out", "signed-in-again"] {
            desk.sign_out_device(&site, ada, hash_device_token(token), at(30)).await.unwrap();
        }
        desk.sign_out_devices_of(&site, ben, at(30)).await.unwrap();
        desk.sign_out_devices_since(&site, at(15), at(30)).await.unwrap();
        put(ben, "sold", 40).await;
        let endings = desk.list_ended_registrations(&site).await.unwrap();

        put_backup().await;
        put(ada, "signed-in-again", 50).await;
        for ending in &endings {
            desk.end_registration_again(&site, ending).await.unwrap();
        }
        let left = desk.list_devices(&site, &[ada, ben]).await.unwrap();
        let tokens = Vec::from_iter(left.iter().map(|stored| stored.device.token.as_str()));
        assert_eq!(tokens, ["kept", "signed-in-again"]);

        desk.forget_old_endings(&site, at(41) + ENDING_LIFETIME).await.unwrap();
        assert_eq!(desk.list_ended_registrations(&site).await, Ok(vec![]));
    }
}
