//! Plays a plan: chats go on during its faults, and then the couriers get time to finish.

use crate::memory_journal::MemoryJournal;
use crate::simulated_time_and_randomness::{
    elapsed_ms, simulate_on_this_thread, simulated_unix_ms,
};
use crate::stream::checks::{FaultHistory, find_broken_stream_promises, list_leftover_rows};
use crate::stream::known_bugs::StreamBug;
use crate::stream::plan::{StreamFault, StreamPlan};
use crate::stream::processes::{COURIER_COUNT, MAX_PUSH_DELAY_MS, StreamCluster, TICK_MS};
use crate::stream::receiver::SimulatedReceiver;
use crate::stream::traffic::ChatTraffic;
use crate::week::week_run::STACK_BYTES;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::format::DataFormat;
use frontdesk_fakes::conversation_id;
use frontdesk_rpc::learn_active_format;
use frontdesk_runtime::simulation::simulate_surroundings;
use frontdesk_runtime::supervision::{find_fatal_failure, list_supervised_tasks};
use rand::seq::SliceRandom as _;
use rusqlite::Connection;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

pub(crate) const STREAM_DIGEST_PREFIX: &str = "digest of the stream";
/// On average, so there are five commands in a second.
const TICKS_PER_COMMAND: u32 = 10;
/// The failing conversation waits up to 96 s for its last retry.
const MAX_SECONDS_TO_FINISH: u32 = 120;

struct StreamRun {
    cluster: StreamCluster,
    traffic: ChatTraffic,
    has_traffic: bool,
    history: FaultHistory,
}

/// Returns the broken promises.
pub(crate) fn simulate_stream(plan: StreamPlan) -> Vec<String> {
    // Before the seed applies, because the folder's name must differ between runs.
    let temporary = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir());
    let temporary = temporary.expect("cannot create the data folder");

    // A new thread has not used any random numbers yet.
    let builder = std::thread::Builder::new().stack_size(STACK_BYTES);
    let thread = builder.spawn(move || play_stream_plan(plan, temporary.path()));
    thread.expect("cannot start a thread").join().expect("the simulation has panicked")
}

fn play_stream_plan(plan: StreamPlan, folder: &Path) -> Vec<String> {
    simulate_on_this_thread(plan.seed);
    learn_active_format(DataFormat::NEWEST);
    let receiver = Arc::new(SimulatedReceiver {
        failing_chat: conversation_id(rand::random()),
        fails_for_all_chats: plan.bug == Some(StreamBug::FailureHoldsUpOthers),
        has_recovered: Default::default(),
        rejections: Default::default(),
        accepted: Default::default(),
    });
    simulate_surroundings(receiver.clone());

    let damage_log_page = plan.bug.and_then(StreamBug::damage_of_log_pages);
    let journal = MemoryJournal { damage_log_page, ..MemoryJournal::default() };
    let cluster = StreamCluster::start(folder, journal).expect("cannot start the cluster");
    let tables = Connection::open(folder.join("desk.db")).expect("cannot open the database");
    if let Some(trigger) = plan.bug.and_then(StreamBug::database_trigger) {
        tables.execute_batch(trigger).expect("cannot put the bug in");
    }

    let mut run = StreamRun {
        cluster,
        traffic: ChatTraffic::new(receiver.failing_chat),
        has_traffic: true,
        history: FaultHistory { allows_repeats: plan.allows_repeats(), ..FaultHistory::default() },
    };
    run.play_faults(plan.faults);
    receiver.has_recovered.store(true, Ordering::Relaxed);
    run.let_couriers_finish(&tables);

    print_digest(&receiver);
    assert!(receiver.rejections.load(Ordering::Relaxed) > 0, "no conversation has failed");
    assert_eq!(find_fatal_failure(), None);
    for task in list_supervised_tasks() {
        assert_eq!(task.restarts, 0, "a task has failed: {task:?}");
    }
    find_broken_stream_promises(&run.cluster, &tables, &receiver, &run.history)
}

/// Covers every delivery with its time and its content.
fn print_digest(receiver: &SimulatedReceiver) {
    let accepted = receiver.accepted.lock();
    let mut hasher = DefaultHasher::new();
    accepted.as_slice().hash(&mut hasher);

    let digest = hasher.finish();
    let count = accepted.len();
    println!("{STREAM_DIGEST_PREFIX}: {digest:016x}; {count} deliveries in {} ms", elapsed_ms());
}

impl StreamRun {
    fn play_faults(&mut self, faults: &[StreamFault]) {
        let mut faults = faults.to_vec();
        faults.shuffle(&mut rand::rng());

        self.run_for_ms(5_000);
        for fault in faults {
            // After a short pause, a fault meets couriers that still recover from the last one.
            self.run_for_ms(rand::random_range(0..8_000));
            println!("{} ms: {fault:?}", elapsed_ms());
            let began_at = simulated_unix_ms();
            self.play_fault(fault);
            if fault != StreamFault::OrderlyMove {
                self.history.outages.push(began_at..simulated_unix_ms());
            }
        }
        self.run_for_ms(5_000);
    }

    fn let_couriers_finish(&mut self, tables: &Connection) {
        self.has_traffic = false;
        self.run_for_ms(10_000);

        // By now all unfinished work has a row, except for the words that search keeps in memory.
        for _ in 0..MAX_SECONDS_TO_FINISH {
            if list_leftover_rows(tables).is_empty() {
                return;
            }
            self.run_for_ms(1_000);
        }
    }

    fn run_for_ms(&mut self, ms: u64) {
        for _ in 0..ms / TICK_MS {
            if self.has_traffic && rand::random_range(0..TICKS_PER_COMMAND) == 0 {
                self.cluster.submit_command(self.traffic.draw_command());
            }
            self.cluster.run_tick();
        }
    }

    fn play_fault(&mut self, fault: StreamFault) {
        let victim = self.cluster.draw_owner();
        let other = (victim + rand::random_range(1..COURIER_COUNT)) % COURIER_COUNT;
        let shards = self.cluster.list_shards_of(victim);
        let some_shards = Vec::from_iter(shards.iter().copied().filter(|_| rand::random::<bool>()));

        match fault {
            StreamFault::OrderlyMove => {
                self.release_shards(victim, &some_shards);
                self.cluster.assign_shards(other, &some_shards);
            }
            StreamFault::ForcedMove => {
                self.cluster.assign_shards(other, &some_shards);
                self.run_for_ms(rand::random_range(1_000..6_000));
                self.release_shards(victim, &some_shards);
            }
            StreamFault::KilledCourier => {
                self.cluster.kill_courier(victim);
                self.run_for_ms(rand::random_range(0..3_000));
                self.cluster.start_courier_without_shards(victim);
                self.cluster.assign_shards(rand::random_range(0..COURIER_COUNT), &shards);
            }
            StreamFault::KilledWhileWorkWaits => {
                // The courier's own position passes the last messages, whose work still waits.
                self.has_traffic = false;
                self.run_for_ms(2_500);
                (0..COURIER_COUNT).for_each(|number| self.cluster.kill_courier(number));
                self.cluster.start_all_couriers();
                self.has_traffic = true;
            }
            StreamFault::UnreachableSessions => {
                self.cluster.cut_off.insert(victim);
                self.run_for_ms(rand::random_range(2_000..8_000));
                self.cluster.cut_off.clear();
            }
            StreamFault::FailoverAfterPosition => {
                self.cluster.cut_off.extend(0..COURIER_COUNT);
                self.fail_over();
            }
            StreamFault::FailoverBeforePosition => self.fail_over(),
            StreamFault::TrimmedLog => self.trim_log_without_couriers(),
        }
    }

    fn release_shards(&mut self, courier: usize, shards: &[ShardId]) {
        let release = self.cluster.begin_release(courier, shards.to_vec());
        while !release.is_finished() {
            self.run_for_ms(TICK_MS);
        }
    }

    /// The replica falls behind, and then takes over. The desk's tables lose nothing, as if they
    /// had a database of their own. The chats go on, and give the lost `seq`s to other events.
    fn fail_over(&mut self) {
        let replicated_commits = self.count_commits();
        self.run_for_ms(2_000);

        // A promotion takes longer than any push is on its way.
        self.cluster.cut_off.extend(0..COURIER_COUNT);
        self.has_traffic = false;
        self.run_for_ms(MAX_PUSH_DELAY_MS + 500);

        let lost_commits = self.count_commits() - replicated_commits;
        let mut model = self.cluster.journal.model.lock();
        let earlier_records = model.records.clone();
        model.lose_newest_commits(lost_commits as usize);
        for (id, records) in earlier_records {
            if model.records_of(id).len() < records.len() {
                self.history.chats_with_lost_commits.insert(id);
            }
        }

        self.cluster.cut_off.clear();
        self.has_traffic = true;
    }

    fn count_commits(&self) -> u64 {
        let end = self.cluster.journal.model.lock().commit_log.read_end();
        end.0.values().map(|mark| mark.number).sum()
    }

    fn trim_log_without_couriers(&mut self) {
        for number in 0..COURIER_COUNT {
            self.cluster.kill_courier(number);
        }
        self.run_for_ms(3_000);

        self.cluster.journal.model.lock().commit_log.trim_all_tracks();
        self.cluster.start_all_couriers();
    }
}
