//! Runs several voters in one process, over a network that tests can interrupt.

#![allow(unreachable_pub, reason = "`pub` marks what the tests use")]

use async_trait::async_trait;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, NodeId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence::{
    GroupError, GroupSettings, LocalRouter, PresenceGroup, RaftTransport, RaftTransportError,
    VoterAddress, VoterDisk, VoterRequest, VoterRequestKind,
};
use frontdesk_presence_core::{
    AgentKey, AgentProfile, AgentStatus, NodeRole, PresenceAction, PresenceReply, PresenceState,
    RequestId, build_node_id,
};
use frontdesk_rpc::api::voter::VoterId;
use frontdesk_runtime::clock::SystemClock;
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tempfile::TempDir;
use uuid::Uuid;

/// Limit for any step in these tests. It only stops tests that hang and does not measure speed.
const STEP_TIMEOUT: Duration = Duration::from_secs(30);

/// The network of all voters. A disconnected voter neither sends nor receives.
#[derive(Default)]
pub struct InterruptibleNetwork {
    pub router: LocalRouter,
    pub disconnected_voters: Mutex<HashSet<VoterId>>,
    pub transferred_snapshots: AtomicU64,
}

/// The transport of one voter.
struct VoterTransport {
    own_id: VoterId,
    network: Arc<InterruptibleNetwork>,
}

#[async_trait]
impl RaftTransport for VoterTransport {
    async fn call_voter(
        &self,
        peer: &VoterAddress,
        request: VoterRequest,
        deadline: Duration,
    ) -> Result<Vec<u8>, RaftTransportError> {
        let is_disconnected = |id| self.network.disconnected_voters.lock().contains(&id);
        if is_disconnected(self.own_id) || is_disconnected(peer.id) {
            return Err(RaftTransportError::Unreachable(peer.id));
        }
        if request.kind == VoterRequestKind::Snapshot {
            self.network.transferred_snapshots.fetch_add(1, Ordering::Relaxed);
        }
        self.network.router.call_voter(peer, request, deadline).await
    }
}

pub struct VoterCluster {
    settings: GroupSettings,
    pub network: Arc<InterruptibleNetwork>,
    folders: BTreeMap<VoterId, TempDir>,
    running_voters: BTreeMap<VoterId, PresenceGroup>,
}

impl VoterCluster {
    pub fn with_voter_count(voters: VoterId) -> Self {
        Self::with_settings(voters, GroupSettings::default())
    }

    pub fn with_settings(voters: VoterId, settings: GroupSettings) -> Self {
        let folder = |id| (id, tempfile::tempdir().expect("cannot create a folder"));
        Self {
            settings,
            network: Arc::default(),
            folders: (1..=voters).map(folder).collect(),
            running_voters: BTreeMap::new(),
        }
    }

    pub async fn open_voter(&self, id: VoterId) -> Result<PresenceGroup, GroupError> {
        let members = self.folders.keys().map(|id| voter_address(*id)).collect();
        let folder = self.folders.get(&id).unwrap_or(&self.folders[&1]);
        let transport = VoterTransport { own_id: id, network: self.network.clone() };
        PresenceGroup::open_voter(
            self.settings.clone(),
            VoterDisk::Folder(folder.path().to_owned()),
            id,
            members,
            Arc::new(transport),
            Arc::new(SystemClock),
        )
        .await
    }

    pub async fn start_voter(&mut self, id: VoterId) -> PresenceGroup {
        let group = self.start_voter_without_waiting(id).await;
        group.wait_until_ready(STEP_TIMEOUT).await.expect("the voter did not become ready");
        group
    }

    pub async fn start_all_voters(&mut self) {
        for id in self.folders.keys().copied().collect::<Vec<_>>() {
            self.start_voter_without_waiting(id).await;
        }
        for group in self.running_voters.values() {
            group.wait_until_ready(STEP_TIMEOUT).await.expect("the voter did not become ready");
        }
    }

    async fn start_voter_without_waiting(&mut self, id: VoterId) -> PresenceGroup {
        let group = self.open_voter(id).await.expect("cannot open the voter");
        self.network.router.add_voter(group.clone());
        self.running_voters.insert(id, group.clone());
        group
    }

    pub async fn stop_voter(&mut self, id: VoterId) {
        self.network.router.remove_voter(id);
        self.running_voters.remove(&id).expect("the voter is not running").shutdown().await;
    }

    pub async fn stop_all_voters(&mut self) {
        for id in self.running_voters.keys().copied().collect::<Vec<_>>() {
            self.stop_voter(id).await;
        }
    }

    pub fn presence_group(&self, id: VoterId) -> PresenceGroup {
        self.running_voters[&id].clone()
    }

    pub async fn wait_for_leader(&self) -> VoterId {
        let find = || async {
            self.running_voters
                .iter()
                .find(|(_, g)| *g.subscribe_leadership().borrow())
                .map(|(id, _)| *id)
        };
        retry_until_some(find).await
    }

    pub fn other_voters(&self, id: VoterId) -> Vec<VoterId> {
        self.running_voters.keys().copied().filter(|other| *other != id).collect()
    }

    pub fn copy_voter_files(&self, id: VoterId) -> TempDir {
        let copy = tempfile::tempdir().expect("cannot create a folder");
        copy_folder(self.folders[&id].path(), copy.path());
        copy
    }

    pub fn replace_voter_files(&mut self, id: VoterId, files: TempDir) {
        self.folders.insert(id, files);
    }

    /// Number of entries in the file of a stopped voter.
    pub fn count_log_entries(&self, id: VoterId) -> i64 {
        let path = self.folders[&id].path().join("raft.sqlite");
        let db = rusqlite::Connection::open(path).expect("cannot open the voter's file");
        db.query_row("SELECT COUNT(*) FROM log", [], |row| row.get(0))
            .expect("cannot count the log entries")
    }
}

fn copy_folder(from: &Path, to: &Path) {
    for file in std::fs::read_dir(from).expect("cannot read the folder") {
        let file = file.expect("cannot read the folder");
        std::fs::copy(file.path(), to.join(file.file_name())).expect("cannot copy the file");
    }
}

/// Repeats a call until it returns `Some`.
pub async fn retry_until_some<T, F: Future<Output = Option<T>>>(attempt: impl Fn() -> F) -> T {
    let answer_loop = async {
        loop {
            if let Some(answer) = attempt().await {
                return answer;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(STEP_TIMEOUT, answer_loop).await.expect("timed out")
}

pub fn voter_address(id: VoterId) -> VoterAddress {
    VoterAddress { id, address: format!("voter-{id}") }
}

pub fn new_request_id() -> RequestId {
    RequestId::from_uuid(Uuid::now_v7())
}

pub fn agent_key() -> AgentKey {
    let agent = AgentId::from_uuid(Uuid::from_u128(1));
    AgentKey { site: "acme".parse().expect("not a valid name"), agent }
}

pub fn conversation_id(n: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(n + 1))
}

pub fn gateway_id(incarnation: u64) -> NodeId {
    build_node_id("gw", incarnation).expect("not a valid name")
}

/// Reserves capacity for a conversation, for longer than any test runs.
pub fn reserve_action(n: u128) -> PresenceAction {
    PresenceAction::Reserve {
        key: agent_key(),
        conversation: conversation_id(n),
        weight: 1,
        expires_at: Timestamp::from_millis(u64::MAX / 2),
        queue_limit: None,
    }
}

pub async fn propose(group: &PresenceGroup, action: PresenceAction) -> PresenceReply {
    group.propose_action(new_request_id(), action).await.expect("cannot propose the action")
}

pub fn used_slots(state: &PresenceState) -> Option<u32> {
    state.find_agent(&agent_key()).map(|agent| agent.used_slots)
}

/// Brings the agent online with this capacity.
pub async fn bring_agent_online(group: &PresenceGroup, capacity: u32) {
    let profile = AgentProfile { name: Arc::from("Ann"), capacity, ..AgentProfile::default() };
    let connection = ConnectionId::from_uuid(Uuid::from_u128(1));
    let steps = [
        PresenceAction::JoinNode {
            node: gateway_id(1),
            role: NodeRole::Gateway,
            address: "".into(),
            delivery_key: None,
            newest_format: DataFormat::NEWEST,
        },
        PresenceAction::Connect { key: agent_key(), profile, gateway: gateway_id(1), connection },
        PresenceAction::SetStatus {
            key: agent_key(),
            status: AgentStatus::Online,
            reason: Arc::from(""),
        },
    ];
    for step in steps {
        propose(group, step).await;
    }
}
