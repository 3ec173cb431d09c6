//! Decides whether a database belongs to a presence group.
//!
//! Epochs order the owners of a shard only within one group, because each group counts its own log.
//! Two clusters on one database could therefore both have epoch 7, and both write. So from format 2
//! on, a group has an id, and its database stores that id in the table `shards`.
//!
//! Version 0.1 stored only epochs. A database without an id is therefore adopted if its epochs are
//! those of the group's own placement, which makes an upgrade need no step. An empty `shards` means
//! that nobody owns the database, because backups leave that table out.
//!
//! When an operator gives a database to another group, the former group may still run, and may know
//! nothing but epochs. The new group therefore adds an offset to its epochs that the former group's
//! log will never reach.

use super::command::RequestId;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, PresenceGroupId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The epochs that each owner of a database gets. At 10,000 log entries a second, they last 55 years.
const EPOCHS_PER_OWNER: u64 = 1 << 44;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupIdentity {
    pub id: PresenceGroupId,
    /// Is added to a log index to give an epoch. It is 0 until the group takes a database over.
    pub epoch_offset: u64,
}

impl GroupIdentity {
    /// The state machine may draw no random number, but the id of a request is one.
    pub(super) fn from_request(request: RequestId, epoch_offset: u64) -> Self {
        Self { id: PresenceGroupId::from_uuid(request.as_uuid()), epoch_offset }
    }
}

/// The content of a database's table `shards`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredOwner {
    pub group: Option<PresenceGroupId>,
    pub epochs: BTreeMap<ShardId, Epoch>,
}

/// Why a group may use a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ownership {
    /// The database has the group's id.
    Named,
    /// It has no id, and its epochs are those of the group.
    Matching,
    /// It is new, or comes from a backup.
    Unowned,
}

/// Why a group must not use a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ForeignDatabase {
    #[error("belongs to another cluster, whose presence group has the id {0}")]
    OtherGroup(PresenceGroupId),
    #[error("belongs to another cluster, because its epochs are not those of this presence group")]
    OtherEpochs,
    #[error(
        "has newer epochs than this presence group, whose voters must have an older copy of their data"
    )]
    NewerEpochs,
}

/// `placed` has the epochs of the group's conversation shards. Read it after `stored`, because an
/// epoch reaches the database only after the group has assigned it.
pub fn judge_ownership(
    stored: &StoredOwner,
    identity: Option<GroupIdentity>,
    placed: &BTreeMap<ShardId, Epoch>,
) -> Result<Ownership, ForeignDatabase> {
    if stored.epochs.is_empty() {
        return Ok(Ownership::Unowned);
    }

    // A takeover stores the offset itself, before the group has assigned any shard.
    let offset = Epoch::new(identity.map_or(0, |own| own.epoch_offset));
    let has_newer_epoch = stored
        .epochs
        .iter()
        .any(|(shard, epoch)| *epoch > placed.get(shard).copied().unwrap_or(offset));

    let Some(group) = stored.group else {
        // A stored epoch may be lower, because a new owner claims its shard a moment later.
        let has_equal_epoch =
            stored.epochs.iter().any(|(shard, epoch)| placed.get(shard) == Some(epoch));
        if has_equal_epoch && !has_newer_epoch {
            return Ok(Ownership::Matching);
        }
        return Err(ForeignDatabase::OtherEpochs);
    };

    if identity.is_none_or(|own| own.id != group) {
        return Err(ForeignDatabase::OtherGroup(group));
    }
    if has_newer_epoch {
        return Err(ForeignDatabase::NewerEpochs);
    }
    Ok(Ownership::Named)
}

/// The offset for a group that takes these databases over.
pub fn choose_epoch_offset(databases: &[StoredOwner]) -> u64 {
    let epochs = databases.iter().flat_map(|stored| stored.epochs.values());
    let highest = epochs.max().map_or(0, |epoch| epoch.get());
    (highest / EPOCHS_PER_OWNER + 1).saturating_mul(EPOCHS_PER_OWNER)
}

#[cfg(test)]
mod tests {
    use super::ForeignDatabase::*;
    use super::Ownership::*;
    use super::*;
    use uuid::Uuid;

    const OWN: PresenceGroupId = PresenceGroupId::from_uuid(Uuid::from_u128(1));
    const OTHER: PresenceGroupId = PresenceGroupId::from_uuid(Uuid::from_u128(2));

    fn epochs(numbers: &[u64]) -> BTreeMap<ShardId, Epoch> {
        ShardId::all().zip(numbers.iter().copied().map(Epoch::new)).collect()
    }

    fn judge(
        (group, stored): (Option<PresenceGroupId>, &[u64]),
        (id, placed): (Option<PresenceGroupId>, &[u64]),
    ) -> Result<Ownership, ForeignDatabase> {
        let identity = id.map(|id| GroupIdentity { id, epoch_offset: 0 });
        judge_ownership(&StoredOwner { group, epochs: epochs(stored) }, identity, &epochs(placed))
    }

    #[test]
    fn database_without_an_id_is_adopted_only_with_matching_epochs() {
        for id in [None, Some(OWN)] {
            assert_eq!(judge((None, &[]), (id, &[])), Ok(Unowned));
            assert_eq!(judge((None, &[5, 5]), (id, &[5, 5])), Ok(Matching));
            assert_eq!(judge((None, &[5, 5]), (id, &[5, 9])), Ok(Matching));
            for placed in [&[][..], &[5], &[5, 4], &[9, 9]] {
                assert_eq!(judge((None, &[5, 5]), (id, placed)), Err(OtherEpochs), "{placed:?}");
            }
        }
    }

    #[test]
    fn id_decides_although_the_epochs_are_equal() {
        for id in [None, Some(OWN)] {
            assert_eq!(judge((Some(OTHER), &[5]), (id, &[5])), Err(OtherGroup(OTHER)));
        }
        assert_eq!(judge((Some(OWN), &[0]), (Some(OWN), &[])), Ok(Named));
        assert_eq!(judge((Some(OWN), &[5]), (Some(OWN), &[9])), Ok(Named));
        assert_eq!(judge((Some(OWN), &[9]), (Some(OWN), &[5])), Err(NewerEpochs));
    }

    #[test]
    fn each_takeover_leaves_the_former_owner_behind() {
        let offset_after = |highest| {
            choose_epoch_offset(&[StoredOwner { group: None, epochs: epochs(&[highest]) }])
        };
        let first = offset_after(7);

        assert_eq!(first, EPOCHS_PER_OWNER);
        assert_eq!([offset_after(first), offset_after(first + 7)], [2 * first; 2]);
    }
}
