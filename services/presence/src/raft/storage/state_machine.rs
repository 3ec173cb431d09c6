//! Applies the log to the state and creates snapshots. The state is only in memory; the log and the
//! last snapshot are on disk.

use super::file_writer::RaftFileWriter;
use super::sqlite_file::StorageChange;
use crate::raft::applied_state::AppliedState;
use crate::raft::encoding::{decode_json, encode_json};
use crate::raft::types::{
    LogId, RaftSnapshot, RaftSnapshotMeta, SnapshotBytes, StoredMembership, TypeConfig,
};
use frontdesk_core::format::DataFormat;
use frontdesk_presence_core::{PresenceReply, PresenceState};
use frontdesk_rpc::learn_active_format;
use frontdesk_runtime::tasks::spawn_blocking;
use futures::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use std::io;
use std::sync::Arc;

/// The applied state and the index of its last entry.
pub(crate) struct StateMachine {
    applied_state: Arc<AppliedState>,
    applied_meta: RaftSnapshotMeta,
    /// The file is marked with at least this format.
    recorded_format: DataFormat,
    writer: RaftFileWriter,
}

impl StateMachine {
    /// Starts from the last snapshot, or from an empty state.
    pub(super) fn from_snapshot(
        snapshot: Option<(RaftSnapshotMeta, SnapshotBytes)>,
        writer: RaftFileWriter,
    ) -> io::Result<(Self, Arc<AppliedState>)> {
        let (applied_meta, state) = match snapshot {
            Some((meta, bytes)) => (meta, decode_json(&bytes)?),
            None => (RaftSnapshotMeta::default(), PresenceState::default()),
        };
        let recorded_format = PresenceState::active_format(&state);
        learn_active_format(recorded_format);
        let applied_state = Arc::new(AppliedState::new(state));
        let machine =
            Self { applied_state: applied_state.clone(), applied_meta, recorded_format, writer };
        Ok((machine, applied_state))
    }

    /// Marks the file, so that an older program rejects it, and opens the gate of this process.
    async fn record_active_format(&mut self, format: DataFormat) -> io::Result<()> {
        if format > self.recorded_format {
            self.writer.write_durably(StorageChange::Format(format)).await?;
            self.recorded_format = format;
            learn_active_format(format);
        }
        Ok(())
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotBytes;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.applied_meta.last_log_id, self.applied_meta.last_membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            self.applied_meta.last_log_id = Some(entry.log_id);
            let reply = match entry.payload {
                EntryPayload::Blank => PresenceReply::Done,
                EntryPayload::Normal(command) => {
                    self.applied_state.apply_command(entry.log_id.index, command)
                }
                EntryPayload::Membership(membership) => {
                    self.applied_meta.last_membership =
                        StoredMembership::new(Some(entry.log_id), membership);
                    PresenceReply::Done
                }
            };

            let format = self.applied_state.read_state(PresenceState::active_format);
            self.record_active_format(format).await?;
            if let Some(responder) = responder {
                responder.send(reply);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder {
            // A copy, so that the log can be applied while the snapshot is built.
            state: self.applied_state.read_state(Clone::clone),
            meta: self.applied_meta.clone(),
            writer: self.writer.clone(),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &RaftSnapshotMeta,
        snapshot: SnapshotBytes,
    ) -> io::Result<()> {
        let state: PresenceState = decode_json(&snapshot)?;
        self.record_active_format(state.active_format()).await?;
        self.writer.write_durably(StorageChange::Snapshot(meta.clone(), snapshot)).await?;
        self.applied_state.replace_state(state);
        self.applied_meta = meta.clone();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<RaftSnapshot>> {
        let stored = self.writer.read_snapshot().await?;
        Ok(stored.map(|(meta, snapshot)| RaftSnapshot { meta, snapshot }))
    }
}

/// A copy of the state that will be serialized and stored.
pub(crate) struct SnapshotBuilder {
    state: PresenceState,
    meta: RaftSnapshotMeta,
    writer: RaftFileWriter,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotBytes;

    async fn build_snapshot(&mut self) -> io::Result<RaftSnapshot> {
        let state = std::mem::take(&mut self.state);
        let encoded = spawn_blocking(move || encode_json(&state));
        let snapshot: SnapshotBytes = encoded.await.map_err(io::Error::other)??.into();
        let meta = self.meta.clone();
        self.writer.write_durably(StorageChange::Snapshot(meta.clone(), snapshot.clone())).await?;
        Ok(RaftSnapshot { meta, snapshot })
    }
}
