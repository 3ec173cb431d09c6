//! Tests groups of one and of three voters in one process, through the public API.

mod support;

use frontdesk_presence::{
    GroupError, GroupSettings, PresenceGroup, RaftTransport, VoterRequest, VoterRequestKind,
};
use frontdesk_presence_core::{PresenceRejection, PresenceReply};
use frontdesk_rpc::api::voter::MembershipChange;
use std::sync::atomic::Ordering;
use std::time::Duration;
use support::{
    VoterCluster, agent_key, bring_agent_online, new_request_id, propose, reserve_action,
    retry_until_some, used_slots,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_voter_restores_state_after_restart() {
    let mut cluster = VoterCluster::with_voter_count(1);
    let group = cluster.start_voter(1).await;
    bring_agent_online(&group, 3).await;
    let first = new_request_id();
    let reserved = group.propose_action(first, reserve_action(0)).await.unwrap();
    assert_eq!(reserved, PresenceReply::Done);
    cluster.stop_voter(1).await;
    assert_eq!(
        group.propose_action(new_request_id(), reserve_action(1)).await,
        Err(GroupError::Stopped)
    );
    assert!(!group.is_running());

    let group = cluster.start_voter(1).await;
    let load = group.read_latest_state(used_slots).await.unwrap();
    assert_eq!(load, Some(1));
    // The request id was stored too, so a retry changes nothing.
    let before = group.read_local_state(|s| s.find_agent(&agent_key()).map(|a| a.revision));
    group.propose_action(first, reserve_action(7)).await.unwrap();
    assert_eq!(group.read_local_state(|s| s.find_agent(&agent_key()).map(|a| a.revision)), before);
    cluster.stop_voter(1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_changes_survive_crash() {
    let mut cluster = VoterCluster::with_voter_count(1);
    let group = cluster.start_voter(1).await;
    bring_agent_online(&group, 100).await;
    for n in 0..20 {
        propose(&group, reserve_action(n)).await;
    }
    // The files that a crash at this moment would leave on the disk.
    let crash_files = cluster.copy_voter_files(1);
    cluster.stop_voter(1).await;
    cluster.replace_voter_files(1, crash_files);

    let group = cluster.start_voter(1).await;
    let load = group.read_local_state(used_slots);
    assert_eq!(load, Some(20), "a ready voter has applied everything");
    cluster.stop_voter(1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn compacted_log_restores_from_snapshot() {
    let settings = GroupSettings {
        snapshot_interval_entries: 50,
        entries_kept_after_snapshot: 5,
        ..GroupSettings::default()
    };
    let mut cluster = VoterCluster::with_settings(1, settings);
    let group = cluster.start_voter(1).await;
    bring_agent_online(&group, 100).await;
    for n in 0..99 {
        propose(&group, reserve_action(n)).await;
    }
    group.compact_log().await.unwrap();
    cluster.stop_voter(1).await;
    assert!(
        cluster.count_log_entries(1) < 60,
        "entries in the snapshot must be removed from the log"
    );

    let group = cluster.start_voter(1).await;
    assert_eq!(group.read_local_state(used_slots), Some(99));
    cluster.stop_voter(1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_action_returns_reply_and_changes_are_published() {
    let mut cluster = VoterCluster::with_voter_count(1);
    let group = cluster.start_voter(1).await;
    let mut changes = group.subscribe_agent_changes();
    bring_agent_online(&group, 1).await;
    let proposals = [0, 1].map(|n| (new_request_id(), reserve_action(n)));
    let replies = vec![PresenceReply::Done, PresenceReply::Rejected(PresenceRejection::NoRoom)];
    assert_eq!(group.propose_actions(proposals.into()).await, Ok(replies));
    let mut loads = Vec::new();
    while let Ok(change) = changes.try_recv() {
        loads.push(change.agent.used_slots);
    }
    assert_eq!(loads, [0, 0, 1], "connect, status, reservation");
    assert!(group.subscribe_next_deadline().borrow().is_some());
    cluster.stop_voter(1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_voters_continue_after_leader_stops() {
    let mut cluster = VoterCluster::with_voter_count(3);
    cluster.start_all_voters().await;
    let leader = cluster.wait_for_leader().await;
    let follower = cluster.other_voters(leader)[0];
    // Sent to a follower, which forwards the commands to the leader and reads linearizably.
    bring_agent_online(&cluster.presence_group(follower), 3).await;
    let agent_exists = cluster
        .presence_group(follower)
        .read_latest_state(|s| s.find_agent(&agent_key()).is_some())
        .await;
    assert_eq!(agent_exists, Ok(true));

    cluster.stop_voter(leader).await;
    let group = cluster.presence_group(follower);
    let reply = retry_until_some(|| async {
        group.propose_action(new_request_id(), reserve_action(0)).await.ok()
    })
    .await;
    assert_eq!(reply, PresenceReply::Done);

    // The old leader returns and receives the changes.
    let restarted = cluster.start_voter(leader).await;
    let load = restarted.read_latest_state(used_slots).await;
    assert_eq!(load, Ok(Some(1)));
    cluster.stop_all_voters().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn minority_is_rejected_then_catches_up_by_snapshot() {
    let settings = GroupSettings {
        snapshot_interval_entries: 40,
        entries_kept_after_snapshot: 0,
        request_timeout: Duration::from_secs(2),
        ..GroupSettings::default()
    };
    let mut cluster = VoterCluster::with_settings(3, settings);
    cluster.start_all_voters().await;
    let leader = cluster.wait_for_leader().await;
    bring_agent_online(&cluster.presence_group(leader), 100).await;

    let isolated_voter = cluster.other_voters(leader)[0];
    cluster.network.disconnected_voters.lock().insert(isolated_voter);
    let isolated_result = cluster
        .presence_group(isolated_voter)
        .propose_action(new_request_id(), reserve_action(0))
        .await;
    assert_eq!(isolated_result, Err(GroupError::Timeout(Duration::from_secs(2))));
    for n in 0..99 {
        propose(&cluster.presence_group(leader), reserve_action(n)).await;
    }
    // The next leader has the whole state, but has already removed the old log entries.
    let next_leader = cluster.other_voters(leader).into_iter().find(|id| *id != isolated_voter);
    let next_leader = cluster.presence_group(next_leader.expect("there are three voters"));
    let wait_for_all_changes = async |group: &PresenceGroup| {
        retry_until_some(|| async { group.read_local_state(used_slots).filter(|n| *n == 99) }).await
    };
    wait_for_all_changes(&next_leader).await;
    next_leader.compact_log().await.unwrap();
    cluster.stop_voter(leader).await;
    cluster.network.disconnected_voters.lock().clear();
    let group = cluster.presence_group(isolated_voter);
    wait_for_all_changes(&group).await;
    assert!(
        cluster.network.transferred_snapshots.load(Ordering::Relaxed) > 0,
        "the missing log entries were removed, so a snapshot is needed"
    );
    assert_eq!(
        next_leader.read_local_state(Clone::clone),
        group.read_latest_state(Clone::clone).await.unwrap()
    );
    cluster.stop_all_voters().await;
}

#[tokio::test]
async fn unknown_voter_is_rejected() {
    let cluster = VoterCluster::with_voter_count(1);
    let request = VoterRequest { kind: VoterRequestKind::Vote, body: Vec::new() };
    let peer = support::voter_address(9);
    let deadline = Duration::from_secs(1);
    assert!(cluster.network.router.call_voter(&peer, request, deadline).await.is_err());
    let opened = cluster.open_voter(2).await;
    assert!(matches!(opened, Err(GroupError::Settings(_))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn address_added_twice_concurrently_gets_one_id() {
    let mut cluster = VoterCluster::with_voter_count(1);
    let group = cluster.start_voter(1).await;
    let add = || {
        let address = "10.0.0.9:7100".to_owned();
        group.change_voters(MembershipChange::AddLearner { address })
    };
    let (one, other) = tokio::join!(add(), add());
    assert_eq!(one.unwrap(), other.unwrap());
    assert_eq!(group.read_group_status().voters.len(), 2);
    cluster.stop_voter(1).await;
}
