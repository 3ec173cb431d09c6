//! Keeps the outcome of the scheduled backups, for the API and `frontdesk doctor`.

use crate::api::{Call, Handlers};
use crate::error::DeskError;
use crate::feature::Feature;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_store::desk::{DeskDatabase, FeatureTables, Row, StoreResult, as_json};
use frontdesk_store::{schema, sql};
use serde::{Deserialize, Serialize};

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("backups")), personal_data: &[] },
    handlers: &[add_handlers],
    jobs: &[],
};

#[derive(Debug, Serialize, Deserialize)]
pub struct BackupStatus {
    /// The folder or the bucket.
    pub target: String,
    pub interval: Millis,
    pub last_backup_at: Option<Timestamp>,
    pub last_error: Option<String>,
}

impl BackupStatus {
    /// `None` while backups are off.
    pub async fn load(database: &DeskDatabase) -> StoreResult<Option<Self>> {
        let select = sql!("SELECT status FROM backup_status");
        Ok(database.fetch_optional(select, Row::read_json::<Option<Self>>).await?.flatten())
    }

    pub async fn store(status: Option<&Self>, database: &DeskDatabase) -> StoreResult<()> {
        let upsert = sql!(
            "INSERT INTO backup_status (id, status) VALUES (1, $1)
            ON CONFLICT (id) DO UPDATE SET status = $1",
            as_json(&status),
        );
        database.execute(upsert).await
    }

    /// A backup that is due has half an interval to finish.
    pub fn is_overdue(&self, now: Timestamp) -> bool {
        self.last_backup_at.is_none_or(|at| now.since(at).get() > self.interval.get() * 3 / 2)
    }
}

fn add_handlers(handlers: &mut Handlers) {
    handlers.add(get_backup_status);
}

async fn get_backup_status(
    call: Call,
    _: v1::GetBackupStatusRequest,
) -> Result<v1::GetBackupStatusResponse, DeskError> {
    let to_response = |status: BackupStatus| v1::GetBackupStatusResponse {
        scheduled: true,
        last_backup_at: status.last_backup_at.map(timestamp_to_proto),
        overdue: status.is_overdue(call.author.at),
        last_error: status.last_error.unwrap_or_default(),
    };
    Ok(BackupStatus::load(&call.desk.store).await?.map(to_response).unwrap_or_default())
}
