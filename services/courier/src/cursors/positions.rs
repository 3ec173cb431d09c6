//! Stores how far each courier has followed the commit log, and hands that over with the shards.
//!
//! A row of `stream_positions` says: for these shards, every event up to this position has been
//! handled, or its conversation has a row in `cursors`. A courier rewrites its one row about once a
//! second, in the same transaction as those cursors. For lists, search and reports, the row says that
//! only of their lagging positions (`follow::held_work`).
//!
//! Whenever its shards change, a courier claims them with a new row of the next generation, and closes
//! all rows that name one of them. A closed row rejects further saves, so a former owner can no
//! longer change a cursor. It still tells the new owner where to go on: each shard continues from the
//! newest row that names it and has a position.
//!
//! A courier that is cut off from `presence` may still believe that it owns a shard. The two would
//! close each other's rows for ever, so a row names the epochs, and the courier with the lower one
//! gives way. It does that only from its second claim on, because epochs begin again after a restore.
//!
//! A failover of this database may take back the latest list rows and cursors, which a courier believes
//! to be stored. A claim therefore ends when the database restarts. The courier then starts again from
//! the position that is left, and so repeats the lost writes.

use super::records::{CursorKey, SubscriberCursor};
use super::store::build_cursor_changes;
use crate::shared::store::CourierStore;
use frontdesk_conversation::commit_log::LogPosition;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::{DeskStoreError, Row, StoreResult, as_json, as_list};
use frontdesk_desk_store::sql;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const DATABASE_RUN: &str = "/*sqlite 0*/
    /*postgres (extract(epoch FROM pg_postmaster_start_time()) * 1000)::bigint*/";
/// `DATABASE_RUN` must follow.
const IS_CLAIMED_IN_RUN: &str = "generation = $1 AND NOT is_closed AND database_run =";
/// Two couriers that claim at the same time choose the same generation, and one must try again.
const MAX_CLAIM_ATTEMPTS: u32 = 8;
/// The object of the statements that find no row when their claim is lost.
const OPEN_CLAIM: &str = "claim";

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ClaimError {
    /// Another courier has closed the claim, or the database has restarted. Nothing was stored, and
    /// the caller's memory may be outdated.
    Lost,
    Store(DeskStoreError),
}

impl From<DeskStoreError> for ClaimError {
    fn from(error: DeskStoreError) -> Self {
        if error == DeskStoreError::Missing(OPEN_CLAIM) { Self::Lost } else { Self::Store(error) }
    }
}

/// The right to store the position and the cursors of some shards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ShardClaim {
    generation: u64,
}

pub(crate) type ShardEpochs = BTreeMap<ShardId, Epoch>;

/// A position in the log, and the time at which it was the log's end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StreamPosition {
    pub(crate) log: LogPosition,
    pub(crate) read_at: Timestamp,
}

/// The subscribers that have a lagging position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum HeldWorkKind {
    Lists,
    Search,
    Reports,
}

impl HeldWorkKind {
    pub(crate) const ALL: [Self; 3] = [Self::Lists, Self::Search, Self::Reports];
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LaggingPosition {
    /// The subscriber's next owner goes on from here.
    pub(crate) saved: StreamPosition,
    /// The subscriber has also seen the events up to here, but may have left some results unsaved.
    pub(crate) handled: LogPosition,
}

impl LaggingPosition {
    pub(crate) fn at(position: &StreamPosition) -> Self {
        Self { saved: position.clone(), handled: position.log.clone() }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LaggingPositions {
    pub(crate) by_kind: BTreeMap<HeldWorkKind, LaggingPosition>,
    /// All work of these shards has rows, so the positions do not apply to them.
    pub(crate) released_shards: BTreeSet<ShardId>,
}

/// Shards that continue from the same positions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ShardGroup {
    pub(crate) shards: BTreeSet<ShardId>,
    pub(crate) position: StreamPosition,
    /// Empty if no held work was lost.
    pub(crate) lagging: BTreeMap<HeldWorkKind, LaggingPosition>,
}

struct PositionRow {
    generation: u64,
    shards: ShardEpochs,
    is_closed: bool,
    position: Option<StreamPosition>,
    lagging: LaggingPositions,
}

impl PositionRow {
    fn list_shards(&self) -> BTreeSet<ShardId> {
        self.shards.keys().copied().collect()
    }
}

impl CourierStore {
    /// Those of the shards that another courier has claimed with a higher epoch.
    pub(crate) async fn list_superseded_shards(
        &self,
        shards: &ShardEpochs,
    ) -> StoreResult<BTreeSet<ShardId>> {
        let rows = self.list_positions().await?;
        let claimed = rows.into_iter().filter(|row| !row.is_closed).flat_map(|row| row.shards);
        let superseded =
            claimed.filter(|(shard, epoch)| shards.get(shard).is_some_and(|own| own < epoch));
        Ok(superseded.map(|(shard, _)| shard).collect())
    }

    /// A claim of no shards only closes the `previous` one. Returns where the shards continue.
    /// Those that no courier has had begin with the log.
    pub(crate) async fn claim_shards(
        &self,
        shards: &ShardEpochs,
        previous: Option<ShardClaim>,
    ) -> Result<(ShardClaim, Vec<ShardGroup>), ClaimError> {
        let mut attempts = 1;
        let generation = loop {
            match self.insert_claim(shards, previous).await {
                Err(DeskStoreError::Missing("generation")) if attempts < MAX_CLAIM_ATTEMPTS => {
                    attempts += 1
                }
                result => break result?,
            }
        };

        // The former owners may have saved until their rows were closed.
        let mut rows = self.list_positions().await?;
        let superseded = list_superseded_generations(&rows);
        if !superseded.is_empty() {
            let delete = sql!(
                "DELETE FROM stream_positions WHERE generation = ANY($1)",
                as_list(superseded)
            );
            self.execute(delete).await?;
        }

        // The caller still has the work that it has held under its previous claim.
        for row in &mut rows {
            if previous == Some(ShardClaim { generation: row.generation }) {
                row.lagging = LaggingPositions::default();
            }
        }
        Ok((ShardClaim { generation }, group_shards(shards.keys().copied().collect(), rows)))
    }

    async fn insert_claim(
        &self,
        shards: &ShardEpochs,
        previous: Option<ShardClaim>,
    ) -> StoreResult<u64> {
        let rows = self.list_positions().await?;
        let generation = rows.first().map_or(1, |newest| newest.generation + 1);
        let overlapping = rows.iter().filter(|row| {
            !row.is_closed && row.shards.keys().any(|shard| shards.contains_key(shard))
        });

        // The insert goes first, because its key lets only one claim at a time close rows. A slow claim
        // may have been overtaken by two others, of which the first is already removed.
        let insert = sql!(
            "INSERT INTO stream_positions (generation, shards, database_run)
            SELECT $1::bigint, $2::text, {DATABASE_RUN}
            WHERE NOT EXISTS (SELECT 1 FROM stream_positions WHERE generation >= $1)
            ON CONFLICT (generation) DO NOTHING",
            generation,
            as_json(shards),
        );
        let mut statements = vec![insert.or_missing("generation")];
        statements.extend(previous.map(|claim| {
            let close = sql!(
                "UPDATE stream_positions SET is_closed = true WHERE {IS_CLAIMED_IN_RUN} {DATABASE_RUN}",
                claim.generation,
            );
            close.or_missing(OPEN_CLAIM)
        }));
        statements.push(sql!(
            "UPDATE stream_positions SET is_closed = true WHERE generation = ANY($1)",
            as_list(overlapping.map(|row| row.generation)),
        ));
        self.transaction(statements).await?;
        Ok(generation)
    }

    /// In each shard, the subscriber has seen the events up to one of these, unless they have a row.
    pub(crate) async fn list_handled_positions(
        &self,
        kind: HeldWorkKind,
    ) -> StoreResult<Vec<LogPosition>> {
        let groups = group_shards(ShardId::all().collect(), self.list_positions().await?);
        let positions = groups.into_iter().map(|mut group| {
            group.lagging.remove(&kind).map_or(group.position.log, |lagging| lagging.handled)
        });
        Ok(positions.collect())
    }

    /// The newest comes first.
    async fn list_positions(&self) -> StoreResult<Vec<PositionRow>> {
        let select = sql!(
            "SELECT generation, shards, is_closed, log_position, read_at, lagging_positions
            FROM stream_positions ORDER BY generation DESC"
        );
        self.fetch_all(select, read_position_row).await
    }

    /// Stores the cursors that wait, removes the rows of the others, and moves the positions.
    pub(crate) async fn save_progress(
        &self,
        claim: ShardClaim,
        positions: Option<(&StreamPosition, &LaggingPositions)>,
        cursors: Vec<(CursorKey<'_>, &SubscriberCursor)>,
    ) -> Result<(), ClaimError> {
        let update = sql!(
            "UPDATE stream_positions
            SET log_position = coalesce($2, log_position), read_at = coalesce($3, read_at),
                lagging_positions = coalesce($4, lagging_positions)
            WHERE {IS_CLAIMED_IN_RUN} {DATABASE_RUN}",
            claim.generation,
            positions.map(|(position, _)| as_json(&position.log)),
            positions.map(|(position, _)| position.read_at),
            positions.map(|(_, lagging)| as_json(lagging)),
        );
        let mut statements = vec![update.or_missing(OPEN_CLAIM)];
        statements.extend(build_cursor_changes(cursors));
        self.transaction(statements).await?;
        Ok(())
    }
}

fn read_position_row(row: &mut Row) -> StoreResult<PositionRow> {
    let generation = row.read()?;
    let shards = row.read_json()?;
    let is_closed = row.read()?;
    // A position that cannot be read counts as none, which only repeats events.
    let log = row.read::<Option<String>>()?.and_then(|json| serde_json::from_str(&json).ok());
    let read_at = row.read()?;
    let lagging = match row.read::<Option<String>>()? {
        Some(json) => serde_json::from_str(&json).ok(),
        None => Some(LaggingPositions::default()),
    };
    let position = lagging.as_ref().and(log).map(|log| StreamPosition { log, read_at });
    Ok(PositionRow {
        generation,
        shards,
        is_closed,
        position,
        lagging: lagging.unwrap_or_default(),
    })
}

/// `rows` begin with the newest.
fn group_shards(mut left: BTreeSet<ShardId>, rows: Vec<PositionRow>) -> Vec<ShardGroup> {
    let mut groups = Vec::new();
    for row in rows {
        let shards = row.list_shards();
        let Some(position) = row.position else { continue };
        let LaggingPositions { by_kind, released_shards } = row.lagging;
        let (released, others) =
            left.intersection(&shards).partition(|shard| released_shards.contains(shard));
        let lagging = BTreeMap::new();
        groups.push(ShardGroup { shards: released, position: position.clone(), lagging });
        groups.push(ShardGroup { shards: others, position, lagging: by_kind });
        left = &left - &shards;
    }

    groups.push(ShardGroup { shards: left, ..ShardGroup::default() });
    groups.retain(|group| !group.shards.is_empty());
    groups
}

/// The rows from which no shard will continue. The newest row stays, so that its generation is never
/// given out again.
fn list_superseded_generations(rows: &[PositionRow]) -> Vec<u64> {
    let mut covered = BTreeSet::new();
    let mut superseded = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        let is_needed = row.position.is_some() && !row.list_shards().is_subset(&covered);
        if is_needed {
            covered.extend(row.list_shards());
        } else if row.is_closed && index > 0 {
            superseded.push(row.generation);
        }
    }
    superseded
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(log_position: LogPosition);
