//! The customers' phones. A token belongs to one visitor at a time, because a phone must not show
//! the messages of its previous user.

mod endings;

pub use endings::EndedRegistration;

use super::database::DeskDatabase;
use super::error::StoreResult;
use super::{
    CustomerExport, DataErasure, ErasureTarget, ExportedCustomer, FeatureTables, PersonalData, Row,
    Statement, as_list, as_name,
};
use crate::sql;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::customers::app_push::{
    AppDevice, DeviceTokenHash, PushPlatform, hash_device_token,
};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use prost::Message as _;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("devices")),
    personal_data: &[
        PersonalData::Erased {
            tables: &["customer_devices"],
            export: CustomerExport::With(|database, customer| {
                Box::pin(export_devices(database, customer))
            }),
            erase: |database, erasure| Box::pin(erase_devices(database, erasure)),
        },
        PersonalData::Kept {
            tables: &["ended_registrations"],
            reason: "they name no customer, and keep a restore from undoing a sign-out",
        },
    ],
};

/// An app registers at each start, so this device has not been used for so long.
const DEVICE_LIFETIME: Millis = Millis::from_mins(270 * 24 * 60);
/// A further device ends the one that has not been registered for the longest time.
const MAX_DEVICES_OF_VISITOR: u32 = 10;
const COLUMNS: &str = "platform, token, language, registered_at, badge";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredDevice {
    pub device: AppDevice,
    pub registered_at: Timestamp,
    /// `None` if it is unknown what the phone shows.
    pub badge: Option<u32>,
}

impl DeskDatabase {
    pub async fn put_device(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        device: &AppDevice,
        now: Timestamp,
    ) -> StoreResult<()> {
        let token_hash = hash_device_token(&device.token);
        let upsert = sql!(
            "INSERT INTO customer_devices AS known
                (site, token_hash, visitor, platform, registered_at, token, language)
            VALUES ($1, $2, $3, $4, $5, $6, $7)
            ON CONFLICT (site, token_hash) DO UPDATE SET
                badge = CASE WHEN known.visitor = $3 THEN known.badge END,
                visitor = $3, platform = $4, registered_at = $5, token = $6, language = $7",
            site,
            token_hash,
            visitor,
            as_name(&device.platform),
            now,
            device.token,
            device.language,
        );
        let note = endings::note_previous_user(site, visitor, token_hash, now);
        self.transaction(vec![note, upsert, trim_devices(site, visitor)]).await.map(drop)
    }

    pub async fn move_devices(
        &self,
        site: &SiteId,
        from: VisitorId,
        to: VisitorId,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE customer_devices SET visitor = $3, badge = NULL WHERE site = $1 AND visitor = $2",
            site,
            from,
            to,
        );
        self.transaction(vec![update, trim_devices(site, to)]).await.map(drop)
    }

    pub async fn list_devices(
        &self,
        site: &SiteId,
        visitors: &[VisitorId],
    ) -> StoreResult<Vec<StoredDevice>> {
        // An empty token is being erased.
        let select = sql!(
            "SELECT {COLUMNS} FROM customer_devices
            WHERE site = $1 AND visitor = ANY($2) AND token <> '' ORDER BY registered_at",
            site,
            as_list(visitors),
        );
        self.fetch_all(select, read_device).await
    }

    pub async fn count_devices(&self, site: &SiteId) -> StoreResult<Vec<(PushPlatform, u32)>> {
        let select = sql!(
            "SELECT platform, count(*) FROM customer_devices WHERE site = $1 GROUP BY platform",
            site
        );
        self.fetch_all(select.long_read(), |row| Ok((row.read_name()?, row.read()?))).await
    }

    /// Returns false if the device is no longer this visitor's.
    pub async fn set_device_badge(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        device: DeviceTokenHash,
        badge: Option<u32>,
    ) -> StoreResult<bool> {
        let update = sql!(
            "UPDATE customer_devices SET badge = $4
            WHERE site = $1 AND visitor = $2 AND token_hash = $3",
            site,
            visitor,
            device,
            badge,
        );
        Ok(self.count_changed_rows(update).await? > 0)
    }

    /// Spares a device that has been registered again since `registered_until`.
    pub async fn remove_dead_device(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        device: DeviceTokenHash,
        registered_until: Timestamp,
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM customer_devices
            WHERE site = $1 AND visitor = $2 AND token_hash = $3 AND registered_at <= $4",
            site,
            visitor,
            device,
            registered_until,
        );
        self.execute(delete).await
    }

    pub async fn sign_out_devices_of(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        now: Timestamp,
    ) -> StoreResult<()> {
        self.execute(endings::note_all_devices(site, visitor, now)).await?;
        self.erase_devices_of(site, visitor).await
    }

    async fn erase_devices_of(&self, site: &SiteId, visitor: VisitorId) -> StoreResult<()> {
        const ROWS: &str = "WHERE site = $1 AND visitor = $2";
        let clear =
            sql!("UPDATE customer_devices SET token = '', language = '' {ROWS}", site, visitor);
        self.erase_rows(clear, sql!("DELETE FROM customer_devices {ROWS}", site, visitor)).await
    }

    async fn erase_devices_before(&self, site: &SiteId, time: Timestamp) -> StoreResult<()> {
        const ROWS: &str = "WHERE site = $1 AND registered_at < $2";
        let clear =
            sql!("UPDATE customer_devices SET token = '', language = '' {ROWS}", site, time);
        self.erase_rows(clear, sql!("DELETE FROM customer_devices {ROWS}", site, time)).await
    }
}

async fn export_devices(
    database: DeskDatabase,
    customer: ExportedCustomer<'_>,
) -> StoreResult<Vec<u8>> {
    let mut page = v1::ExportCustomerPage::default();
    for stored in database.list_devices(customer.site, customer.visitors).await? {
        let platform = match stored.device.platform {
            PushPlatform::Apns => v1::DevicePlatform::Apns,
            PushPlatform::ApnsSandbox => v1::DevicePlatform::ApnsSandbox,
            PushPlatform::Fcm => v1::DevicePlatform::Fcm,
        };
        page.devices.push(v1::RegisteredDevice {
            platform: platform.into(),
            token: stored.device.token,
            language: stored.device.language,
            registered_at: Some(timestamp_to_proto(stored.registered_at)),
        });
    }
    Ok(page.encode_to_vec())
}

async fn erase_devices(database: DeskDatabase, erasure: DataErasure<'_>) -> StoreResult<()> {
    let site = erasure.site;
    match erasure.target {
        ErasureTarget::Visitor(visitor) => database.erase_devices_of(site, visitor).await,
        ErasureTarget::Record(record) => {
            for &visitor in &record.visitors {
                database.erase_devices_of(site, visitor).await?;
            }
            Ok(())
        }
        ErasureTarget::Expired { now, .. } => {
            database.forget_old_endings(site, now).await?;
            database.erase_devices_before(site, now - DEVICE_LIFETIME).await
        }
        ErasureTarget::Message { .. } | ErasureTarget::Conversations { .. } => Ok(()),
    }
}

fn trim_devices(site: &SiteId, visitor: VisitorId) -> Statement {
    sql!(
        "DELETE FROM customer_devices WHERE site = $1 AND visitor = $2 AND token_hash NOT IN (
            SELECT token_hash FROM customer_devices WHERE site = $1 AND visitor = $2
            ORDER BY registered_at DESC LIMIT {MAX_DEVICES_OF_VISITOR})",
        site,
        visitor,
    )
}

fn read_device(row: &mut Row) -> StoreResult<StoredDevice> {
    let device =
        AppDevice { platform: row.read_name()?, token: row.read()?, language: row.read()? };
    Ok(StoredDevice { device, registered_at: row.read()?, badge: row.read()? })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::desk::{TestDatabase, add_sites};
    use frontdesk_store::conformance::sample_data::site_id;

    crate::test_on_both_databases!(&[]; device_has_one_visitor_who_has_few_devices);

    async fn device_has_one_visitor_who_has_few_devices(desk: &mut TestDatabase<DeskDatabase>) {
        add_sites(desk, &["one"]).await;
        let site = site_id("one");
        let [ada, ben] = [1, 2].map(|id| VisitorId::from_uuid(uuid::Uuid::from_u128(id)));
        let at = Timestamp::from_millis;
        let device = |number: u64| AppDevice {
            platform: PushPlatform::Fcm,
            token: format!("token-{number}"),
            language: "de".into(),
        };
        let list = async |visitor| {
            let stored = desk.list_devices(&site, &[visitor]).await.unwrap();
            Vec::from_iter(stored.iter().map(|one| (one.registered_at.as_millis(), one.badge)))
        };

        for number in 1..=11 {
            desk.put_device(&site, ada, &device(number), at(number)).await.unwrap();
        }
        assert_eq!(list(ada).await, Vec::from_iter((2..=11).map(|time| (time, None))));
        assert_eq!(desk.count_devices(&site).await, Ok(vec![(PushPlatform::Fcm, 10)]));

        let last = hash_device_token("token-11");
        assert_eq!(desk.set_device_badge(&site, ada, last, Some(3)).await, Ok(true));
        desk.put_device(&site, ada, &device(11), at(20)).await.unwrap();
        assert_eq!(list(ada).await.pop(), Some((20, Some(3))));
        desk.put_device(&site, ben, &device(11), at(21)).await.unwrap();
        assert_eq!(desk.set_device_badge(&site, ada, last, Some(4)).await, Ok(false));
        desk.remove_dead_device(&site, ben, last, at(20)).await.unwrap();
        assert_eq!(list(ben).await, [(21, None)]);

        desk.erase_devices_before(&site, at(10)).await.unwrap();
        desk.move_devices(&site, ada, ben).await.unwrap();
        assert_eq!(list(ben).await, [(10, None), (21, None)]);
        desk.erase_devices_of(&site, ben).await.unwrap();
        assert_eq!(desk.count_devices(&site).await, Ok(vec![]));
    }
}
