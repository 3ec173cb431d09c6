//! The change log. A transaction with a statement that is marked as `changing` adds to it, and
//! announces the change after its commit.

#[cfg(test)]
mod tests;

use super::{
    DeskDatabase, DeskStoreError, FeatureTables, Row, Statement, StatementOutcome, StoreResult,
    as_name,
};
use crate::sql;
use frontdesk_runtime::changes::{Change, ChangeFeed, ChangeLogTail, ChangeVersion};
use futures::future::BoxFuture;
use std::collections::BTreeSet;

pub(super) const TABLES: FeatureTables =
    FeatureTables { schema: Some(frontdesk_store::schema!("changes")), personal_data: &[] };

/// A process that has missed more changes loads everything again.
const MAX_LOGGED_CHANGES: u32 = 1_000;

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

fn read_change(row: &mut Row) -> StoreResult<Change> {
    Ok(Change { site: row.read()?, topic: row.read_name()?, version: ChangeVersion(row.read()?) })
}
