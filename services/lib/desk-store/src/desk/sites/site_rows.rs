//! Counts and deletes a site's rows in the tables of all features. A table with the column `site`
//! needs no line here.

use crate::desk::database::DeskDatabase;
use crate::desk::error::{DeskStoreError, StoreResult};
use crate::desk::value::{Row, ToValue as _};
use crate::desk::{DeskTable, SqlText, Statement};
use frontdesk_core::ids::SiteId;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// On SQLite, other sites may have to wait for one step.
const ROWS_PER_STEP: u32 = 1_000;

/// The condition that selects the rows of the site `$1`. `None` if the table's rows stay.
fn select_rows_of_site(table: &DeskTable) -> StoreResult<Option<&'static str>> {
    Ok(Some(match table.name.as_str() {
        // These belong to the installation.
        "change_counter" | "change_log" | "email_key" | "setup" => return Ok(None),
        "encryption_keys" | "encryption_key_holders" | "next_format" => return Ok(None),
        "stream_positions" => return Ok(None),
        // These record that data is gone.
        "audit" | "deleted_conversations" | "deleted_sites" | "logged_erasures" => return Ok(None),
        // Its rows go with their conversations.
        "pending_removals" => return Ok(None),

        "sites" => "id = $1",
        "queued_tasks" => "site = $1 AND NOT outlasts_site",
        "health_entries" => "scope = $1",
        "room_reads" => "room IN (SELECT id FROM rooms WHERE site = $1)",
        "mailbox_cursors" => "mailbox LIKE ($1::text || ' %')",
        "postponed_emails" => "(site = $1 OR mailbox LIKE ($1::text || ' %'))",
        _ if table.columns.iter().any(|column| column == "site") => "site = $1",
        name => {
            let reason =
                format!("the table {name} needs the column `site`, or a line in {}", file!());
            return Err(DeskStoreError::Damaged(reason));
        }
    }))
}

impl DeskDatabase {
    /// The rows that `delete_site_rows` would delete, by table.
    pub async fn count_site_rows(&self, site: &SiteId) -> StoreResult<BTreeMap<String, u64>> {
        let mut counts = BTreeMap::new();
        for table in self.list_tables().await? {
            let Some(of_site) = select_rows_of_site(&table)? else { continue };
            let text = format!("SELECT count(*) FROM {} WHERE {of_site}", table.name);
            let count = self.fetch_one(build_statement(text, site).long_read(), Row::read).await?;
            counts.insert(table.name, count);
        }
        Ok(counts)
    }

    /// Delete the site's conversations and files first. Repeating it is harmless.
    pub async fn delete_site_rows(&self, site: &SiteId) -> StoreResult<()> {
        for table in self.list_tables().await?.into_iter().rev() {
            let Some(of_site) = select_rows_of_site(&table)? else { continue };
            let DeskTable { name, sqlite_key, .. } = table;
            let some_rows = format!("FROM {name} WHERE {of_site} LIMIT {ROWS_PER_STEP}");
            // Rows of two partitions may have the same `ctid`, so the condition is repeated.
            let text = format!(
                "DELETE FROM {name} WHERE /*sqlite ({sqlite_key}) IN (SELECT {sqlite_key} {some_rows})*/
                /*postgres {of_site} AND ctid = ANY(ARRAY(SELECT ctid {some_rows}))*/"
            );

            let delete = build_statement(text, site);
            while self.count_changed_rows(delete.clone()).await? > 0 {}
        }
        self.search_index().forget_indexed_site(site).await?;
        self.driver.forget_overwritten_data().await
    }
}

/// Connections keep their prepared statements for ever. There are two texts for each table.
fn build_statement(text: String, site: &SiteId) -> Statement {
    static TEXTS: Mutex<BTreeMap<String, &'static SqlText>> = Mutex::new(BTreeMap::new());

    fn translate(text: &str) -> &'static SqlText {
        Box::leak(Box::new(SqlText::translate(format_args!("{text}"))))
    }
    let text = *TEXTS.lock().entry(text).or_insert_with_key(|text| translate(text));
    Statement::new(text, vec![site.to_value()])
}
