//! Reads and changes which presence group owns a database. `frontdesk_core::presence` decides who may.

use super::connection_pool::PostgresConnection;
use super::error::{PostgresOpenError, StatementError, to_unreachable_error};
use super::pooler_check::connect_with_own_session;
use super::schema_migration::migrate_schemas;
use super::settings::PostgresSettings;
use async_trait::async_trait;
use frontdesk_core::cluster::shard::{SHARD_COUNT, ShardId};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{Epoch, PresenceGroupId};
use frontdesk_presence_core::StoredOwner;
use std::time::Duration;
use tokio::time::sleep;

/// Also reads the table as version 0.1 left it, because another group's database is not migrated.
const SELECT_SHARDS: &str = "SELECT shard, epoch, to_jsonb(s) ->> 'presence_group' FROM shards s";
/// `read_presence_group` waits for this lock.
const BEGIN_CHANGE: &str = "BEGIN; SELECT pg_advisory_xact_lock(17493, 0)";
const SESSION_END_PAUSE: Duration = Duration::from_millis(50);
const SESSION_END_CHECKS: usize = 100;

/// How a group becomes the owner of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwnerChange {
    /// The database has no other owner.
    Adopt,
    /// Every shard gets this epoch, and the former owner loses its sessions.
    TakeOver(Epoch),
}

/// A database that belongs to one presence group.
#[async_trait]
pub trait OwnedDatabase: Send + Sync {
    /// For messages, such as "the database of postgres.url".
    fn name(&self) -> &'static str;

    /// Writes nothing, not even a migration.
    async fn read_owner(&self) -> Result<StoredOwner, PostgresOpenError>;

    /// Fails if a third group has become the owner since `seen` was read.
    async fn write_owner(
        &self,
        seen: &StoredOwner,
        owner: PresenceGroupId,
        change: OwnerChange,
    ) -> Result<(), PostgresOpenError>;
}

struct OwnedPostgres {
    name: &'static str,
    settings: PostgresSettings,
}

/// The journal's database and, if the settings name one, the desk's.
pub fn list_owned_databases(settings: &PostgresSettings) -> Vec<Box<dyn OwnedDatabase>> {
    let journal =
        OwnedPostgres { name: "the database of postgres.url", settings: settings.clone() };
    let mut databases: Vec<Box<dyn OwnedDatabase>> = vec![Box::new(journal)];
    if let Some(settings) = settings.separate_desk_settings() {
        let name = "the database of postgres.desk_url";
        databases.push(Box::new(OwnedPostgres { name, settings }));
    }
    databases
}

#[async_trait]
impl OwnedDatabase for OwnedPostgres {
    fn name(&self) -> &'static str {
        self.name
    }

    async fn read_owner(&self) -> Result<StoredOwner, PostgresOpenError> {
        let connection = connect_with_own_session(&self.settings).await?;
        select_owner(&connection).await.map_err(to_unreachable_error)
    }

    async fn write_owner(
        &self,
        seen: &StoredOwner,
        owner: PresenceGroupId,
        change: OwnerChange,
    ) -> Result<(), PostgresOpenError> {
        migrate_schemas(&self.settings, &[]).await?;
        let connection = connect_with_own_session(&self.settings).await?;
        change_owner(&connection, seen, owner, change).await.map_err(to_unreachable_error)
    }
}

async fn select_owner(connection: &PostgresConnection) -> Result<StoredOwner, StatementError> {
    let mut stored = StoredOwner::default();
    if connection.query_text_unprepared("SELECT to_regclass('shards') IS NULL").await? == "t" {
        return Ok(stored);
    }

    for row in connection.query_rows(SELECT_SHARDS, &[]).await? {
        let shard = u16::try_from(row.get::<_, i16>(0)).ok().and_then(ShardId::new);
        let epoch = u64::try_from(row.get::<_, i64>(1)).ok().map(Epoch::new);
        stored.epochs.extend(shard.zip(epoch));
        if let Some(group) = row.get::<_, Option<&str>>(2) {
            stored.group = group.parse().ok();
        }
    }
    Ok(stored)
}

/// This is one transaction, which an early return undoes with the connection.
async fn change_owner(
    connection: &PostgresConnection,
    seen: &StoredOwner,
    owner: PresenceGroupId,
    change: OwnerChange,
) -> Result<(), StatementError> {
    connection.execute_sql_batch(BEGIN_CHANGE).await?;
    let stored = select_owner(connection).await?;
    if stored.group == Some(owner) {
        // Another process of the same group was faster.
        return Ok(());
    }
    if stored.group != seen.group || stored.epochs.is_empty() != seen.epochs.is_empty() {
        return Err(StatementError::NotApplied("its owner has just changed".into()));
    }

    // This row outlasts backups. Version 0.1 ignores the owner, but does not start after it.
    let note_format = format!(
        "WITH added AS (INSERT INTO migrations VALUES ('presence_group', 1, '', {})
            ON CONFLICT DO NOTHING RETURNING 1) SELECT count(*) FROM added",
        DataFormat::SECOND
    );
    let had_owner_before = connection.query_text_unprepared(&note_format).await? == "0";

    if let OwnerChange::TakeOver(epoch) = change {
        let claim = format!(
            "SELECT count(*) FROM claim_shards(
                ARRAY(SELECT generate_series(0, {SHARD_COUNT} - 1))::smallint[],
                array_fill({}::bigint, ARRAY[{SHARD_COUNT}]))",
            epoch.get()
        );
        if connection.query_text_unprepared(&claim).await? != "0" {
            return Err(StatementError::NotApplied("its epochs have just risen".into()));
        }
    }
    let name_owner = format!(
        "INSERT INTO shards (shard, epoch, presence_group) VALUES (0, 0, '{owner}')
        ON CONFLICT (shard) DO UPDATE SET presence_group = excluded.presence_group"
    );
    connection.execute_sql_batch(&name_owner).await?;

    // Somebody may have emptied `shards` while its owner was still running.
    let may_have_former_owner = had_owner_before && stored.epochs.is_empty();
    if change != OwnerChange::Adopt || may_have_former_owner {
        end_other_sessions(connection).await?;
    }
    connection.execute_sql_batch("COMMIT").await
}

/// Returns when they have ended. Sessions that begin meanwhile wait for the transaction.
async fn end_other_sessions(connection: &PostgresConnection) -> Result<(), StatementError> {
    let others = "FROM pg_stat_activity WHERE datname = current_database()
        AND application_name = 'frontdesk' AND pid <> pg_backend_pid()";
    // A login that acts as another role may end its own sessions only under its own name.
    connection.execute_sql_batch("SET LOCAL ROLE NONE").await?;
    let list = format!("SELECT coalesce(array_agg(pid), '{{}}') {others}");
    let sessions = connection.query_text_unprepared(&list).await?;

    let end =
        format!("SELECT count(pg_terminate_backend(pid)) {others} AND pid = ANY('{sessions}')");
    for _ in 0..SESSION_END_CHECKS {
        // A transaction otherwise keeps seeing its first list of sessions.
        connection.execute_sql_batch("SELECT pg_stat_clear_snapshot()").await?;
        let remaining = connection.query_text_unprepared(&end).await.map_err(|error| {
            StatementError::NotApplied(format!(
                "cannot end the sessions of the former cluster ({error}): stop that cluster, or \
                 use its login"
            ))
        })?;
        if remaining == "0" {
            return Ok(());
        }
        sleep(SESSION_END_PAUSE).await;
    }
    Err(StatementError::NotApplied("the sessions of the former cluster do not end".into()))
}
