//! Tests the timing and recipients of boards, and that a board agrees with the lists.

use super::BoardWatcher;
use crate::live::delivery::conversation_follower::take_pushed_frames;
use crate::live::frames::codec::WireFormat;
use crate::live::frames::outbox::FrameDurability;
use crate::live::registry::ReaderConnection;
use crate::live::watchers::board_content;
use crate::live::watchers::board_content::{BoardData, SiteBoard};
use crate::live::watchers::board_updates::BoardWatchers;
use crate::live::watchers::site_watchers::SiteWatcher as _;
use crate::testing::*;
use frontdesk_conversation_proto::agent_view_to_agent_state;
use frontdesk_conversation_rpc::api::queueing::{QueueKey, QueueView};
use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_core::team::team_roster::{NameQuery, SiteAccounts, TeamRoster};
use frontdesk_desk_fakes::TestSite;
use frontdesk_desk_rpc::convert::queue_view_to_proto;
use frontdesk_presence_core::{
    AgentProfile, AgentStatus, AgentView, Reservation, ReservationState,
};
use frontdesk_proto::v1::{self, ErrorCode, client_frame::Request, server_frame::Frame};
use frontdesk_rpc::ApiError;
use proptest::prelude::*;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::time::{sleep, timeout};
use uuid::Uuid;

/// Slightly more than a second, so that everything due within it is done.
const JUST_OVER_A_SECOND: Duration = Duration::from_millis(1_010);

fn new_watcher() -> Arc<ReaderConnection> {
    new_reader(UserRole::Supervisor, Uuid::now_v7())
}

/// Empties the outbox. Returns the number of waiting conversations on each board in it.
fn take_waiting_counts(reader: &ReaderConnection) -> Vec<u32> {
    let waiting_count = |frame| match frame {
        Frame::Board(board) => Some(board.queues[0].state.as_ref().unwrap().waiting),
        _ => None,
    };
    take_pushed_frames(reader).into_iter().filter_map(waiting_count).collect()
}

/// A site with a settable number of waiting conversations. It counts how often its data is
/// collected.
#[derive(Default)]
struct BoardFixture {
    watchers: BoardWatchers,
    waiting_count: AtomicU32,
    load_count: AtomicU32,
}

/// Simulates a failed call for the number of waiting conversations.
const FAILED_CALL: u32 = u32::MAX;

impl BoardFixture {
    async fn load_board(&self) -> Result<Arc<SiteBoard>, ApiError> {
        let load_number = self.load_count.fetch_add(1, Ordering::Relaxed);
        let waiting = self.waiting_count.load(Ordering::Relaxed);
        if waiting == FAILED_CALL {
            return Err(ApiError::unavailable("simulated failure"));
        }
        let mut data = board_data(Vec::new());
        data.queues[0].waiting = waiting;
        // A new time alone must not count as a change.
        data.loaded_at = Timestamp::from_millis(load_number.into());
        Ok(Arc::new(board_content::build_board(data)))
    }

    /// Returns whether the updates must be started.
    fn watch(&self, reader: &Arc<ReaderConnection>) -> bool {
        self.watchers.add_watcher(reader, BoardWatcher::new(NameQuery::default(), 0))
    }

    /// Runs `script` while one reader watches from the start.
    async fn run_with_watcher(script: impl AsyncFnOnce(&Self, Arc<ReaderConnection>)) {
        let fixture = Self::default();
        let first = new_watcher();
        assert!(fixture.watch(&first));
        let site = demo_site();
        // The order matters: a change by the script must be visible to an update at the same
        // moment.
        tokio::select! {
            biased;
            () = script(&fixture, first) => {}
            () = fixture.watchers.update_until_unwatched(&site, || fixture.load_board()) => {}
        }
    }

    fn set_waiting_count(&self, waiting: u32) {
        self.waiting_count.store(waiting, Ordering::Relaxed);
    }
}

#[tokio::test(start_paused = true)]
async fn board_is_sent_at_once_and_after_changes() {
    BoardFixture::run_with_watcher(async |fixture, reader| {
        sleep(Duration::from_millis(1)).await;
        assert_eq!(take_waiting_counts(&reader), [0]);
        sleep(Duration::from_secs(10)).await;
        assert_eq!(take_waiting_counts(&reader), [0; 0], "nothing has changed");

        for waiting in 1..=5 {
            fixture.set_waiting_count(waiting + 100);
            sleep(Duration::from_millis(10)).await;
            fixture.set_waiting_count(waiting);
            sleep(JUST_OVER_A_SECOND).await;
            assert_eq!(take_waiting_counts(&reader), [waiting]);
        }

        sleep(Duration::from_secs(16)).await;
        assert_eq!(take_waiting_counts(&reader), [5], "an unchanged board is sent again");
        let loads = fixture.load_count.load(Ordering::Relaxed);
        assert!((25..=33).contains(&loads), "{loads} loads in 31 s");
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn watchers_share_one_board_load() {
    BoardFixture::run_with_watcher(async |fixture, first| {
        sleep(Duration::from_millis(100)).await;
        let others: Vec<_> = (0..50).map(|_| new_watcher()).collect();
        assert!(others.iter().all(|other| !fixture.watch(other)));
        take_waiting_counts(&others[0]);
        assert!(!fixture.watch(&others[0]), "a second call replaces the watcher");

        sleep(Duration::from_millis(1)).await;
        assert_eq!(
            fixture.load_count.load(Ordering::Relaxed),
            1,
            "the latest board is sent without loading it again"
        );

        fixture.set_waiting_count(7);
        sleep(JUST_OVER_A_SECOND).await;
        assert_eq!(take_waiting_counts(&first), [0, 7]);
        for other in &others {
            assert_eq!(take_waiting_counts(other), [0, 7]);
        }
        assert_eq!(fixture.load_count.load(Ordering::Relaxed), 2);
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn slow_watcher_receives_only_newest_board() {
    BoardFixture::run_with_watcher(async |fixture, quick| {
        let slow = new_watcher();
        slow.outbox.push_frame(&vec![0; 100_000], FrameDurability::Durable);
        fixture.watch(&slow);
        for waiting in 1..=4 {
            fixture.set_waiting_count(waiting);
            sleep(JUST_OVER_A_SECOND).await;
        }
        assert_eq!(take_waiting_counts(&quick), [1, 2, 3, 4]);
        assert_eq!((slow.outbox.depth(), slow.outbox.close_code()), (1, None));
        assert_eq!(take_waiting_counts(&slow), [0; 0], "only the data that filled the outbox");
        sleep(JUST_OVER_A_SECOND).await;
        assert_eq!(take_waiting_counts(&slow), [4]);
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn board_loading_stops_without_watchers() {
    let fixture = BoardFixture::default();
    let first = new_watcher();
    let second = new_watcher();
    assert!(fixture.watch(&first));
    assert!(!fixture.watch(&second));

    let site = demo_site();
    let updates = fixture.watchers.update_until_unwatched(&site, || fixture.load_board());
    let leaving = async {
        sleep(JUST_OVER_A_SECOND).await;
        fixture.watchers.remove_watcher(&first);
        sleep(JUST_OVER_A_SECOND).await;
        assert!(fixture.load_count.load(Ordering::Relaxed) >= 2, "one still watches");
        fixture.watchers.remove_watcher(&second);
        fixture.watchers.remove_watcher(&second);
    };

    timeout(Duration::from_secs(5) + BoardWatcher::LINGER, async {
        tokio::join!(updates, leaving)
    })
    .await
    .expect("the updates end");
    assert!(fixture.watch(&first), "the next watcher starts the updates again");
}

#[tokio::test(start_paused = true)]
async fn board_is_sent_after_failed_loads() {
    BoardFixture::run_with_watcher(async |fixture, reader| {
        fixture.set_waiting_count(FAILED_CALL);
        sleep(Duration::from_secs(3)).await;
        assert_eq!(take_waiting_counts(&reader), [0; 0]);
        fixture.set_waiting_count(3);
        sleep(JUST_OVER_A_SECOND).await;
        fixture.set_waiting_count(FAILED_CALL);
        sleep(Duration::from_secs(3)).await;
        assert_eq!(take_waiting_counts(&reader), [3], "the latest board is sent");
    })
    .await;
}

#[tokio::test]
async fn only_supervisors_may_watch_board() {
    let fixture = GatewayFixture::start().await;
    let mut visitor = fixture.connect_with_json(fixture.new_visitor_token()).await;
    let mut agent = fixture.connect_with_json(fixture.agent_token()).await;
    let watch = |on| Request::WatchBoard(v1::WatchBoard { enabled: on, ..Default::default() });
    for client in [&mut visitor, &mut agent] {
        assert_eq!(client.rejection_of(watch(true)).await, ErrorCode::PermissionDenied);
    }

    for json in [true, false] {
        let (mut supervisor, _) =
            fixture.send_hello(json, fixture.supervisor_token(), vec![]).await;
        supervisor.send_request(900, watch(true)).await;
        let board = supervisor.wait_for(|frame| matches!(frame, Frame::Board(_))).await;
        assert!(matches!(board, Frame::Board(board) if board.agents.len() == 2));
        assert!(matches!(supervisor.send_and_wait(watch(false)).await, Frame::Done(_)));
    }
    // This also waits for the collecting task.
    fixture.gateway.stop().await;
}

fn agent_view(
    n: u128,
    status: AgentStatus,
    capacity: u32,
    chats: u32,
    queues: &[&str],
) -> Arc<AgentView> {
    let reservation = |n: u32| Reservation {
        conversation: ConversationId::from_uuid(Uuid::from_u128(u128::from(n) + 1)),
        weight: 1,
        queue_limit: None,
        state: if n.is_multiple_of(3) {
            ReservationState::WrapUp(Timestamp::ZERO)
        } else {
            ReservationState::Active
        },
    };
    let gateway = ("gateway-1".parse().unwrap(), 1);
    Arc::new(AgentView {
        site: demo_site(),
        id: AgentId::from_uuid(Uuid::from_u128(n + 1)),
        profile: AgentProfile {
            name: format!("Agent {}", n % 7).into(),
            capacity,
            queues: queues.iter().map(|queue| queue.parse().unwrap()).collect(),
            supervisor: n.is_multiple_of(5),
            ..AgentProfile::default()
        },
        status,
        status_reason: "".into(),
        status_since: Timestamp::ZERO,
        used_slots: chats,
        reservations: (0..chats).map(reservation).collect(),
        idle_since: Timestamp::ZERO,
        gateways: if status == AgentStatus::Offline { vec![] } else { vec![gateway] },
        revision: 1,
        last_assigned_at: Timestamp::ZERO,
        missed_offers: 0,
        omitted_chats: 0,
        on_call: false,
    })
}

fn any_agents() -> impl Strategy<Value = Vec<Arc<AgentView>>> {
    use AgentStatus::{Away, Busy, Offline, Online};
    let status = prop::sample::select(vec![Online, Busy, Away, Offline]);
    let queues = prop_oneof![Just(vec![]), Just(vec!["sales"]), Just(vec!["other"])];
    let one = (status, 1..6_u32, 0..6_u32, queues);
    prop::collection::vec(one, 0..40).prop_map(|all| {
        let numbered = all.into_iter().zip(0..);
        numbered
            .map(|((status, capacity, chats, queues), n)| {
                agent_view(n, status, capacity, chats.min(capacity), &queues)
            })
            .collect()
    })
}

fn board_data(agents: Vec<Arc<AgentView>>) -> BoardData {
    let config = Arc::new(TestSite::default().config);
    let key = QueueKey { site: demo_site(), queue: "sales".parse().unwrap() };
    let view = QueueView {
        queue: key,
        title: None,
        waiting: 3,
        offered: 1,
        longest_wait_since: Some(Timestamp::from_millis(5_000)),
        estimated_wait: Some(Millis::from_secs(90)),
        agents_online: 2,
        assigned: 4,
        estimated_wait_p90: Some(Millis::from_secs(120)),
    };

    let sample = TestSite::default().accounts.remove(0);
    let account_of = |view: &Arc<AgentView>| {
        let account = AgentAccount { id: view.id, profile: view.profile.clone(), ..sample.clone() };
        (view.id, Arc::new(account))
    };
    let accounts: SiteAccounts = agents.iter().map(account_of).collect();
    BoardData {
        loaded_at: system_time(),
        config,
        queues: vec![view],
        roster: Arc::new(TeamRoster::new(&accounts, agents)),
        day_counts: Arc::default(),
    }
}

fn next_push(watcher: &mut BoardWatcher, data: BoardData) -> Option<v1::BoardPush> {
    match watcher.take_difference(&board_content::build_board(data))? {
        Frame::Board(push) => Some(push),
        other => panic!("{other:?} is no board"),
    }
}

fn first_push(data: BoardData, agent_limit: u32) -> v1::BoardPush {
    next_push(&mut BoardWatcher::new(NameQuery::default(), agent_limit), data).unwrap()
}

fn agents_by_id(push: v1::BoardPush) -> BTreeMap<String, v1::BoardAgent> {
    push.agents.into_iter().map(|one| (one.state.clone().unwrap().agent.unwrap().id, one)).collect()
}

proptest! {
    #[test]
    fn differences_add_up_to_the_board(
        teams in prop::collection::vec(any_agents(), 1..4),
        limit in 1..50_u32,
    ) {
        let mut watcher = BoardWatcher::new(NameQuery::default(), limit);
        let mut shown = BTreeMap::<String, v1::BoardAgent>::new();
        for agents in teams {
            let push = next_push(&mut watcher, board_data(agents.clone())).unwrap_or_default();
            shown.retain(|id, _| !push.removed_agent_ids.contains(id));
            shown.extend(agents_by_id(push));

            prop_assert_eq!(&shown, &agents_by_id(first_push(board_data(agents), limit)));
        }
    }

    /// The board must contain the same values as `ListQueues` and `ListAgents`, and their sums.
    #[test]
    fn board_matches_queue_and_agent_lists(agents in any_agents()) {
        let data = board_data(agents.clone());
        let queues: Vec<_> = data.queues.iter().map(queue_view_to_proto).collect();
        let board = first_push(data, 0);
        let states: Vec<_> = board.queues.iter().map(|q| q.state.clone().unwrap()).collect();
        prop_assert_eq!(states, queues);

        let by_id = |states: Vec<v1::AgentState>| -> BTreeMap<String, v1::AgentState> {
            states.into_iter().map(|state| (state.agent.clone().unwrap().id, state)).collect()
        };
        let board_agents: Vec<_> = board.agents.iter().map(|a| a.state.clone().unwrap()).collect();
        let offline = |state: &v1::AgentState| state.status() == v1::AgentStatus::Offline;
        prop_assert!(board_agents.is_sorted_by_key(offline), "connected agents come first");
        let listed = agents.iter().map(|agent| agent_view_to_agent_state(agent)).collect();
        prop_assert_eq!(by_id(board_agents), by_id(listed));

        let queue = &board.queues[0];
        let serves = |agent: &&Arc<AgentView>| agent.serves_queue(&"sales".parse().unwrap());
        let count_agents = |status| {
            agents.iter().filter(serves).filter(|a| a.status == status).count() as u32
        };
        prop_assert_eq!(queue.agents_online, count_agents(AgentStatus::Online));
        prop_assert_eq!(queue.agents_busy, count_agents(AgentStatus::Busy));
        prop_assert_eq!(queue.agents_away, count_agents(AgentStatus::Away));
        let free: u32 = agents.iter().filter(serves).map(|a| a.free_slots()).sum();
        prop_assert_eq!(queue.free_slots, free);
        prop_assert_eq!((queue.assigned, queue.is_open), (4, true));
    }
}

#[tokio::test]
async fn largest_board_fits_into_outbox() {
    let agents: Vec<_> =
        (0..5_000).map(|n| agent_view(n, AgentStatus::Online, 4, 4, &[])).collect();
    let board = first_push(board_data(agents), u32::MAX);
    assert_eq!((board.agents.len(), board.agent_count), (500, 5_000));
    let reader = new_watcher();
    let frame = crate::live::frames::codec::build_push_frame(Frame::Board(board));
    let encoded_frame = crate::live::frames::codec::encode_frame(WireFormat::Json, &frame);
    reader.outbox.push_frame(&encoded_frame, FrameDurability::Hint);
    assert_eq!(reader.outbox.close_code(), None, "{} bytes", encoded_frame.len());
}

#[test]
fn large_board_arrives_in_parts_and_then_only_its_changes() {
    let mut agents: Vec<_> =
        (0..700).map(|n| agent_view(n, AgentStatus::Online, 4, 4, &[])).collect();
    let mut watcher = BoardWatcher::new(NameQuery::default(), 1_000);
    let mut show = |agents: &[Arc<AgentView>]| {
        let push = next_push(&mut watcher, board_data(agents.to_vec()));
        push.map(|push| (push.is_update, push.agents.len()))
    };
    assert_eq!(show(&agents), Some((false, 500)));
    assert_eq!(show(&agents), Some((true, 200)));
    assert_eq!(show(&agents), None);

    agents[9] = agent_view(9, AgentStatus::Online, 4, 3, &[]);

    assert_eq!(show(&agents), Some((true, 1)));
}
