//! Reads the change log. `database.rs` adds to it in each transaction that has a statement marked
//! as `changing`.

#[cfg(test)]
mod tests;

use super::database::DeskDatabase;
use super::error::StoreResult;
use super::{FeatureTables, Row};
use crate::sql;
use frontdesk_runtime::changes::{Change, ChangeFeed, ChangeLogTail, ChangeVersion};

pub(super) const TABLES: FeatureTables =
    FeatureTables { schema: Some(frontdesk_store::schema!("changes")), personal_data: &[] };

impl DeskDatabase {
    /// Gets the changes that are made through this value and its clones.
    pub fn change_feed(&self) -> &ChangeFeed {
        &self.change_feed
    }

    /// While nothing changes, this reads one row, however many sites there are.
    pub async fn read_change_log(
        &self,
        after: Option<ChangeVersion>,
    ) -> StoreResult<ChangeLogTail> {
        // Begins with the reader's own row, or with the newest if the log does not have that.
        let select = sql!(
            "SELECT changed_site, topic, version FROM change_log
            WHERE number >= coalesce((SELECT number FROM change_log WHERE version = $1),
                (SELECT max(number) FROM change_log))
            ORDER BY number",
            after.map(|version| version.0),
        );
        let mut changes = self.fetch_all(select, read_change).await?.into_iter();

        let first = changes.next().map(|change| change.version);
        if first != after {
            return Ok(ChangeLogTail::Gap { newest: first });
        }
        Ok(ChangeLogTail::Changes(changes.collect()))
    }
}

fn read_change(row: &mut Row) -> StoreResult<Change> {
    Ok(Change { site: row.read()?, topic: row.read_name()?, version: ChangeVersion(row.read()?) })
}
