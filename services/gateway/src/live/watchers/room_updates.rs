//! Decides which changes of rooms a watcher gets. A direct message must cause no push to a third
//! person, and a restricted agent must not hear of a team room to which they were not added.

use super::site_watchers::{SiteWatcher, SiteWatchers};
use crate::live::connection_table::POLLER_LINGER;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_desk_rpc::desk::RoomChanges;
use frontdesk_proto::v1;
use frontdesk_proto::v1::server_frame::Frame;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub(crate) type RoomWatchers = SiteWatchers<RoomWatcher>;

type TeamRoomHeads = Arc<Vec<v1::TeamRoomHead>>;

#[derive(Default)]
pub(crate) struct SiteRooms {
    pub(crate) revision: u32,
    pub(crate) is_outdated: AtomicBool,
    /// Keeps its address while no team room changes.
    pub(crate) team_rooms: TeamRoomHeads,
    own_revisions: BTreeMap<AgentId, u32>,
    members: Vec<(AgentId, String)>,
}

pub(crate) struct RoomWatcher {
    agent: AgentId,
    role: UserRole,
    sent_own_revision: Option<u32>,
    sent_team_rooms: TeamRoomHeads,
}

impl RoomWatchers {
    /// The reader of the site's lists sees the revision anyway, so rooms need no poll.
    pub(crate) fn note_revision(&self, site: &SiteId, revision: u32) {
        if let Some(rooms) = self.latest_state(site).filter(|rooms| rooms.revision != revision) {
            rooms.is_outdated.store(true, Ordering::Relaxed);
        }
    }
}

impl SiteRooms {
    pub(crate) fn with_changes(&self, changes: RoomChanges) -> Self {
        let RoomChanges { revision, team_rooms, own_revisions: changed, members } = changes;
        let is_same = *self.team_rooms == team_rooms;
        let team_rooms = if is_same { self.team_rooms.clone() } else { Arc::new(team_rooms) };
        if revision < self.revision {
            // The database has lost commits, so the next load reads everything.
            return Self { is_outdated: true.into(), team_rooms, members, ..Self::default() };
        }

        let mut own_revisions = self.own_revisions.clone();
        own_revisions.extend(changed);
        Self { revision, is_outdated: false.into(), team_rooms, own_revisions, members }
    }
}

impl RoomWatcher {
    pub(crate) fn new(agent: AgentId, role: UserRole) -> Self {
        Self { agent, role, sent_own_revision: None, sent_team_rooms: Arc::default() }
    }

    /// Keeps its address while none of these rooms changes.
    fn visible_team_rooms(&self, rooms: &SiteRooms) -> TeamRoomHeads {
        if self.role != UserRole::RestrictedAgent {
            return rooms.team_rooms.clone();
        }

        let own_ids: Vec<&String> = rooms
            .members
            .iter()
            .filter(|(agent, _)| *agent == self.agent)
            .map(|(_, id)| id)
            .collect();
        let mut own = rooms.team_rooms.to_vec();
        own.retain(|room| own_ids.contains(&&room.room_id));
        if own == *self.sent_team_rooms { self.sent_team_rooms.clone() } else { Arc::new(own) }
    }
}

impl SiteWatcher for RoomWatcher {
    type State = SiteRooms;
    const SUBJECT: &'static str = "rooms";
    const UPDATE_INTERVAL: Duration = Duration::from_millis(500);
    /// Other pushes end a poll at once, so the rooms must be ready when it begins.
    const LINGER: Duration = POLLER_LINGER;

    fn take_difference(&mut self, rooms: &SiteRooms) -> Option<Frame> {
        let own_revision = rooms.own_revisions.get(&self.agent).copied().unwrap_or(0);
        let sent_revision = self.sent_own_revision.replace(own_revision);
        let visible = self.visible_team_rooms(rooms);
        let sent = std::mem::replace(&mut self.sent_team_rooms, visible.clone());
        if sent_revision == Some(own_revision) && Arc::ptr_eq(&sent, &visible) {
            return None;
        }

        let sent_ids = sent.iter().map(|room| &room.room_id);
        let is_update =
            sent_revision.is_some() && sent_ids.eq(visible.iter().map(|room| &room.room_id));
        let team_rooms = if is_update {
            let pairs = visible.iter().zip(sent.iter());
            pairs.filter(|(new, old)| new != old).map(|(new, _)| new.clone()).collect()
        } else {
            visible.to_vec()
        };
        Some(Frame::Rooms(v1::RoomsPush { own_revision, is_update, team_rooms }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_fakes::agent_id;

    fn head(id: &str, last_seq: u32) -> v1::TeamRoomHead {
        v1::TeamRoomHead { room_id: id.into(), last_seq, ..Default::default() }
    }

    fn push(own_revision: u32, is_update: bool, team_rooms: Vec<v1::TeamRoomHead>) -> Frame {
        Frame::Rooms(v1::RoomsPush { own_revision, is_update, team_rooms })
    }

    #[test]
    fn direct_message_is_pushed_to_no_third_person() {
        let before = SiteRooms::default();
        let mut member = RoomWatcher::new(agent_id(1), UserRole::Agent);
        let mut third = RoomWatcher::new(agent_id(2), UserRole::Agent);
        assert!(member.take_difference(&before).is_some());
        assert!(third.take_difference(&before).is_some());

        let own_revisions = [(agent_id(1), 7)].into();
        let after =
            before.with_changes(RoomChanges { revision: 7, own_revisions, ..Default::default() });

        assert_eq!(member.take_difference(&after), Some(push(7, true, vec![])));
        assert_eq!(third.take_difference(&after), None);
    }

    #[test]
    fn restricted_agent_hears_only_of_their_own_team_rooms() {
        let mut watcher = RoomWatcher::new(agent_id(1), UserRole::RestrictedAgent);
        let mut show = |heads: Vec<v1::TeamRoomHead>| {
            let members = vec![(agent_id(1), "a".to_owned()), (agent_id(2), "b".to_owned())];
            let rooms = SiteRooms { team_rooms: Arc::new(heads), members, ..Default::default() };
            watcher.take_difference(&rooms)
        };

        assert_eq!(
            show(vec![head("a", 1), head("b", 1)]),
            Some(push(0, false, vec![head("a", 1)]))
        );
        assert_eq!(show(vec![head("a", 1), head("b", 2)]), None);
    }

    #[test]
    fn only_changed_team_rooms_are_pushed_until_one_is_deleted() {
        let mut watcher = RoomWatcher::new(agent_id(1), UserRole::Agent);
        let mut show = |heads: Vec<v1::TeamRoomHead>| {
            watcher
                .take_difference(&SiteRooms { team_rooms: Arc::new(heads), ..Default::default() })
        };
        show(vec![head("a", 1), head("b", 1)]);

        assert_eq!(show(vec![head("a", 1), head("b", 2)]), Some(push(0, true, vec![head("b", 2)])));
        assert_eq!(show(vec![head("a", 1)]), Some(push(0, false, vec![head("a", 1)])));
    }
}
