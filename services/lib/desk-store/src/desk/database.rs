//! Runs statements through the driver of SQLite or PostgreSQL. A transaction with a statement that
//! is marked as `changing` also adds to the change log, and announces the change after its commit.

use super::error::{DeskStoreError, StoreResult};
use super::keyring::EncryptionKeyring;
use super::search_index::SearchIndexStore;
use super::statement::{Statement, StatementOutcome};
use super::value::{Row, as_name};
use crate::sql;
use async_trait::async_trait;
use frontdesk_runtime::changes::{Change, ChangeFeed, ChangeVersion};
use frontdesk_store::dialect::Dialect;
use frontdesk_store::migrations::Schema;
use futures::future::BoxFuture;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A process that has missed more changes loads everything again.
pub(super) const MAX_LOGGED_CHANGES: u32 = 1_000;

/// The part that differs between the two databases.
#[async_trait]
pub(crate) trait DeskDriver: SearchIndexStore + 'static {
    fn dialect(&self) -> Dialect;

    /// Runs the statements in order, all or none. Returns the outcome of the one that is marked as
    /// `answering`, or else that of the first.
    async fn run_statements(&self, statements: Vec<Statement>) -> StoreResult<StatementOutcome>;

    /// Removes earlier versions of rows from the files that this process controls.
    async fn forget_overwritten_data(&self) -> StoreResult<()> {
        Ok(())
    }

    fn close(&self) {}
}

/// Answered changes are on stable storage. Any number of processes may share a database on
/// PostgreSQL, so a change must check its conditions in its own statements.
#[derive(Clone)]
pub struct DeskDatabase {
    pub(super) driver: Arc<dyn DeskDriver>,
    pub(super) keyring: EncryptionKeyring,
    pub(super) change_feed: ChangeFeed,
    pub(super) schemas: Arc<[Schema]>,
}

impl DeskDatabase {
    /// Completes the running calls on SQLite. Later calls are `Unavailable`. This function blocks.
    pub fn close(&self) {
        self.driver.close();
    }

    pub async fn execute(&self, statement: Statement) -> StoreResult<()> {
        self.count_changed_rows(statement).await.map(drop)
    }

    pub async fn count_changed_rows(&self, statement: Statement) -> StoreResult<u64> {
        Ok(self.run_statements(vec![statement]).await?.row_count)
    }

    pub async fn fetch_all<T>(
        &self,
        statement: Statement,
        read_row: impl Fn(&mut Row) -> StoreResult<T>,
    ) -> StoreResult<Vec<T>> {
        self.transaction(vec![statement]).await?.iter_mut().map(read_row).collect()
    }

    pub async fn fetch_optional<T>(
        &self,
        statement: Statement,
        read_row: impl Fn(&mut Row) -> StoreResult<T>,
    ) -> StoreResult<Option<T>> {
        Ok(self.fetch_all(statement, read_row).await?.into_iter().next())
    }

    /// For a statement that always returns a row.
    pub async fn fetch_one<T>(
        &self,
        statement: Statement,
        read_row: impl Fn(&mut Row) -> StoreResult<T>,
    ) -> StoreResult<T> {
        let found = self.fetch_optional(statement, read_row).await?;
        found.ok_or_else(|| DeskStoreError::Damaged("a statement returned no row".into()))
    }

    /// Runs the statements in order, all or none, and returns the rows of the first. On PostgreSQL,
    /// each statement is a round trip, and a process runs one transaction of a site at a time.
    pub async fn transaction(&self, statements: Vec<Statement>) -> StoreResult<Vec<Row>> {
        Ok(self.run_statements(statements).await?.rows)
    }

    /// Removes personal data, also from SQLite's log. `clear` overwrites it, and `delete` removes
    /// the cleared rows. The rows go last, so that a call that failed finds them again. On SQLite,
    /// the table needs a column of padding: see `overwrite_removed_data`.
    pub async fn erase_rows(&self, clear: Statement, delete: Statement) -> StoreResult<()> {
        if self.count_changed_rows(clear).await? > 0 {
            self.driver.forget_overwritten_data().await?;
            self.execute(delete).await?;
        }
        Ok(())
    }

    pub fn search_index(&self) -> &dyn SearchIndexStore {
        &*self.driver
    }

    /// Without the box, the future of every query would contain `commit_and_announce`.
    pub(super) fn run_statements(
        &self,
        statements: Vec<Statement>,
    ) -> BoxFuture<'_, StoreResult<StatementOutcome>> {
        if statements.iter().all(|statement| statement.changed_topic.is_none()) {
            return self.driver.run_statements(statements);
        }
        Box::pin(self.commit_and_announce(statements))
    }

    async fn commit_and_announce(
        &self,
        mut statements: Vec<Statement>,
    ) -> StoreResult<StatementOutcome> {
        let topics: BTreeSet<_> = statements.iter().flat_map(|s| s.changed_topic.clone()).collect();
        let to_change = |(site, topic)| Change { site, topic, version: random_version() };
        let mut changes: Vec<_> = topics.into_iter().map(to_change).collect();
        // They come last, so the holder of the counter's lock waits for no other lock.
        statements.extend(changes.iter().flat_map(log_change_statements));

        let outcome = self.driver.run_statements(statements).await;
        match outcome {
            Ok(_) => {}
            // The commit may have happened, or may still happen. Readers must load now, and again
            // when they find the real version in the log.
            Err(DeskStoreError::Unavailable(_)) => {
                changes.iter_mut().for_each(|change| change.version = random_version());
            }
            Err(_) => return outcome,
        }
        self.change_feed.announce(&changes).await;
        outcome
    }
}

fn random_version() -> ChangeVersion {
    ChangeVersion(rand::random())
}

fn log_change_statements(change: &Change) -> [Statement; 3] {
    let count = sql!(
        "INSERT INTO change_counter AS c (is_only_row, number) VALUES (TRUE, 1)
        ON CONFLICT (is_only_row) DO UPDATE SET number = c.number + 1"
    );
    let insert = sql!(
        "INSERT INTO change_log (number, version, changed_site, topic)
        VALUES ((SELECT number FROM change_counter), $1, $2, $3)",
        change.version.0,
        change.site,
        as_name(&change.topic),
    );

    let trim = sql!(
        "DELETE FROM change_log
        WHERE number <= (SELECT number FROM change_counter) - {MAX_LOGGED_CHANGES}"
    );
    [count, insert, trim]
}
