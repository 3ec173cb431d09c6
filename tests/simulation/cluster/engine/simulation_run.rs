//! Runs a plan step by step on the simulated network.

use super::client_records::SharedClientRecords;
use super::simulated_broker::SimulatedBroker;
use super::simulated_clients;
use super::simulated_crowd::run_crowd;
use super::simulated_customers::{Device, prepare_site_for_customers, run_device};
use super::simulated_desk::build_desk;
use super::simulated_journal::SimulatedJournal;
use super::simulated_processes::{
    SimulatedServices, run_gateway, run_node, run_queueing_process, run_routing_process,
    run_sessions_process, run_voter,
};
use super::simulation_plan::{
    ClusterShape, FAULTS_END_MS, GATEWAY_PROCESSES, QUEUEING_PROCESSES, ROUTING_PROCESSES,
    SESSIONS_PROCESSES, SIMULATION_END_MS, SimulatedFault, SimulationPlan, VOTER_PROCESSES,
};
use crate::simulated_time_and_randomness;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence::MemoryDisk;
use frontdesk_presence_core::{NodeRole, ReservationState, RoleShard};
use parking_lot::Mutex;
use rand::SeedableRng as _;
use rand::rngs::SmallRng;
use std::collections::BTreeMap;
use std::hash::{Hash as _, Hasher as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use turmoil::Sim;

/// Length of one time step.
const TIME_STEP_MS: u64 = 5;
/// The longest delay of a network packet.
const MAX_PACKET_DELAY: Duration = Duration::from_millis(6);

/// The results of a simulation.
pub(crate) struct ClusterSimulationResult {
    pub(crate) plan: SimulationPlan,
    pub(crate) client_records: SharedClientRecords,
    pub(crate) journal: SimulatedJournal,
}

/// Time between two checks of the voters' states.
const PRESENCE_CHECK_INTERVAL_MS: u64 = 500;
/// An offer may reserve a slot for at most this time. It stays open for 5 s.
const MAX_RESERVATION_DURATION: Millis = Millis::from_secs(60);

/// Prefix of a summary line.
pub(crate) const SUMMARY_PREFIX: &str = "run:";

impl ClusterSimulationResult {
    /// Counts, and a digest of everything that all participants received and when.
    pub(crate) fn summary_with_digest(&self) -> String {
        let records = self.client_records.lock_records();
        let received_count: usize = records.received_events.values().map(Vec::len).sum();
        let mut digest = std::hash::DefaultHasher::new();
        format!("{records:?} {:?}", self.journal.lock_data().applied_appends).hash(&mut digest);
        format!(
            "{SUMMARY_PREFIX} {} conversations, {} messages, {received_count} received events, digest {:016x}",
            records.started_conversations.len(),
            records.sent_messages.len(),
            digest.finish()
        )
    }
}

/// Runs a plan to its end. Must be called in a new thread.
pub(crate) fn run_simulation(plan: SimulationPlan) -> ClusterSimulationResult {
    simulated_time_and_randomness::simulate_on_this_thread(plan.seed);
    let mut cluster = SimulatedCluster::new(&plan);
    let mut active_faults = Vec::new();
    for ms in (0..SIMULATION_END_MS).step_by(TIME_STEP_MS as usize) {
        simulated_time_and_randomness::set_elapsed_ms(ms);
        if ms == FAULTS_END_MS {
            cluster.end_all_faults();
        }
        for (n, scheduled_fault) in plan.scheduled_faults.iter().enumerate() {
            if (ms..ms + TIME_STEP_MS).contains(&scheduled_fault.from_ms) {
                active_faults.push((n, cluster.begin_fault(&scheduled_fault.fault)));
            }
        }

        let has_ended = |(n, _): &(usize, SimulatedFault)| plan.scheduled_faults[*n].until_ms <= ms;
        for (_, fault) in active_faults.extract_if(.., |active_fault| has_ended(active_fault)) {
            cluster.set_fault_active(&fault, false);
        }
        if let Err(error) = cluster.sim.step() {
            cluster.client_records.record_error(format!("a process failed at {ms} ms: {error}"));
            break;
        }

        cluster.services.journal.apply_due_appends();
        cluster.services.broker.deliver_due_batches();
        if ms % PRESENCE_CHECK_INTERVAL_MS == 0 {
            cluster.check_reservations();
        }
    }
    cluster.check_placement();

    ClusterSimulationResult {
        plan,
        client_records: cluster.client_records.clone(),
        journal: cluster.services.journal.clone(),
    }
}

struct SimulatedCluster {
    sim: Sim<'static>,
    shape: ClusterShape,
    services: SimulatedServices,
    client_records: SharedClientRecords,
    stop_senders: BTreeMap<&'static str, watch::Sender<bool>>,
}

impl SimulatedCluster {
    fn new(plan: &SimulationPlan) -> Self {
        let mut builder = turmoil::Builder::new();
        builder
            .rng_seed(plan.seed)
            .tick_duration(Duration::from_millis(TIME_STEP_MS))
            .simulation_duration(Duration::from_millis(2 * SIMULATION_END_MS))
            .max_message_latency(MAX_PACKET_DELAY)
            .tcp_capacity(65_536)
            .enable_random_order();

        let mut sim = builder.build();
        let rng = |n| SmallRng::seed_from_u64(plan.seed.wrapping_mul(4).wrapping_add(n));
        let disk = |_| MemoryDisk::new().expect("cannot create the in-memory disk");
        let services = SimulatedServices {
            journal: SimulatedJournal::new(plan.bug, rng(1)),
            broker: SimulatedBroker::new(plan.bug, rng(2)),
            desk: build_desk(plan.agents, plan.capacity),
            voter_disks: VOTER_PROCESSES.iter().map(disk).collect(),
            presence_groups: Arc::new(Mutex::new(vec![None; VOTER_PROCESSES.len()])),
            last_leader: Arc::new(AtomicUsize::new(0)),
            are_pushes_lossy: Arc::default(),
            bug: plan.bug,
            has_busy_staff: plan.has_busy_staff,
            has_customers: plan.customers > 0,
        };
        if services.has_customers {
            prepare_site_for_customers(&mut services.desk.site.lock());
        }

        let shape = plan.shape;
        let stop_senders =
            shape.processes().into_iter().map(|name| (name, watch::Sender::new(false))).collect();
        let client_records = SharedClientRecords::default();
        start_processes(&mut sim, shape, &services, &stop_senders);
        start_clients(&mut sim, plan, &client_records);
        if plan.has_spike {
            services.journal.lock_data().busy_until_ms = Some(0);
            sim.client("crowd", run_crowd(shape, client_records.clone()));
        }
        Self { sim, shape, services, client_records, stop_senders }
    }

    /// Checks that no agent exceeds its capacity and no offer reserves a slot forever.
    fn check_reservations(&self) {
        let now = Timestamp::from_millis(simulated_time_and_randomness::simulated_unix_ms());
        let presence_groups = self.services.presence_groups.lock();
        for group in presence_groups.iter().flatten() {
            let error = group.read_local_state(|state| {
                state.agents().find_map(|agent| {
                    let is_endless = |reservation: &ReservationState| {
                        matches!(reservation, ReservationState::Reserved(expires_at) if *expires_at > now + MAX_RESERVATION_DURATION)
                    };
                    if agent.used_slots > agent.profile.capacity {
                        Some(format!(
                            "P6: {} uses {} slots of {}",
                            agent.profile.name, agent.used_slots, agent.profile.capacity
                        ))
                    } else if agent.reservations.iter().any(|r| is_endless(&r.state)) {
                        Some(format!("P6: {} has a reservation that does not expire", agent.profile.name))
                    } else {
                        None
                    }
                })
            });
            if let Some(error) = error {
                self.client_records.record_error(error);
            }
        }
    }

    /// Long after the last fault, no shard may still move. On nodes, the routing and the queueing of a
    /// site must also be apart.
    fn check_placement(&self) {
        let presence_groups = self.services.presence_groups.lock();
        let Some(group) = &presence_groups[self.services.last_leader.load(Ordering::Relaxed)]
        else {
            return;
        };
        let error = group.read_local_state(|state| {
            let owner_of =
                |role, shard| Some(&state.placement_of(RoleShard { role, shard })?.owner);
            state.all_placements().find_map(|(RoleShard { role, shard }, placement)| {
                let shares_node = role == NodeRole::Routing
                    && owner_of(NodeRole::Queueing, shard) == Some(&placement.owner);
                (shares_node || placement.pending_move.is_some()).then(|| {
                    format!("the placement has not settled: {role:?} {shard:?} {placement:?}")
                })
            })
        });
        if let Some(error) = error {
            self.client_records.record_error(error);
        }
    }

    /// Starts a fault. Returns it with the process that was chosen.
    fn begin_fault(&mut self, fault: &SimulatedFault) -> SimulatedFault {
        let fault = match fault {
            SimulatedFault::CrashLeader => SimulatedFault::Crash(
                VOTER_PROCESSES[self.services.last_leader.load(Ordering::Relaxed)],
            ),
            other => other.clone(),
        };
        self.set_fault_active(&fault, true);
        fault
    }

    fn set_fault_active(&mut self, fault: &SimulatedFault, is_active: bool) {
        match fault {
            SimulatedFault::CrashLeader => {}
            SimulatedFault::Crash(name) if is_active => self.crash_process(name),
            SimulatedFault::Crash(name) => self.start_process_if_stopped(name),
            SimulatedFault::Freeze(name) => {
                self.set_process_isolated(name, is_active);
                self.services.journal.lock_data().set_process_frozen(name, is_active);
            }
            SimulatedFault::Isolate(name) => self.set_process_isolated(name, is_active),
            SimulatedFault::Partition(first_group, second_group) => {
                self.set_partitioned(first_group, second_group, is_active)
            }
            SimulatedFault::StopAndRestart(name) if is_active => {
                self.stop_senders[name].send_replace(true);
            }
            SimulatedFault::StopAndRestart(name) => {
                // Orchestrators also kill processes that do not stop in time.
                self.crash_process(name);
                self.start_process_if_stopped(name);
            }
            SimulatedFault::BrokerDown => self.services.broker.set_is_down(is_active),
            SimulatedFault::BrokerLossy => {
                self.services.broker.set_lost_per_thousand(if is_active { 333 } else { 0 })
            }
            SimulatedFault::BrokerSilent => {
                self.services.broker.set_lost_per_thousand(if is_active { 1_000 } else { 0 })
            }
            SimulatedFault::PushesLossy => {
                self.services.are_pushes_lossy.store(is_active, Ordering::Relaxed)
            }
            SimulatedFault::JournalDown => self.services.journal.lock_data().is_down = is_active,
            SimulatedFault::StallClient(client) => {
                for &gateway in self.shape.gateways() {
                    match is_active {
                        true => self.sim.hold(*client, gateway),
                        false => self.sim.release(*client, gateway),
                    }
                }
            }
        }
    }

    fn end_all_faults(&mut self) {
        let processes = self.shape.processes();
        for (n, first) in processes.iter().enumerate() {
            for other in &processes[n + 1..] {
                self.sim.repair(*first, *other);
            }
            self.services.journal.lock_data().set_process_frozen(first, false);
            self.start_process_if_stopped(first);
        }
        self.services.broker.set_lost_per_thousand(0);
        self.services.journal.lock_data().is_down = false;
    }

    fn crash_process(&mut self, name: &str) {
        if self.sim.is_host_running(name) {
            self.sim.crash(name);
            self.services.journal.lose_appends_of_dead_process(name);
        }
    }

    fn start_process_if_stopped(&mut self, name: &str) {
        self.stop_senders[name].send_replace(false);
        if !self.sim.is_host_running(name) {
            self.sim.bounce(name);
        }
    }

    fn set_process_isolated(&mut self, name: &str, is_isolated: bool) {
        let mut others = self.shape.processes();
        others.retain(|other| *other != name);
        self.set_partitioned(&[name], &others, is_isolated);
    }

    fn set_partitioned(
        &mut self,
        first_group: &[&str],
        second_group: &[&str],
        is_partitioned: bool,
    ) {
        for first in first_group {
            for second in second_group {
                if is_partitioned {
                    self.sim.partition(*first, *second);
                } else {
                    self.sim.repair(*first, *second);
                }
            }
        }
    }
}

type StopSenders = BTreeMap<&'static str, watch::Sender<bool>>;

fn start_processes(
    sim: &mut Sim<'static>,
    shape: ClusterShape,
    services: &SimulatedServices,
    stop_senders: &StopSenders,
) {
    if shape == ClusterShape::Nodes {
        return start_role(sim, services, stop_senders, VOTER_PROCESSES, run_node);
    }

    for (n, name) in VOTER_PROCESSES.into_iter().enumerate() {
        let services = services.clone();
        sim.host(name, move || run_voter(services.clone(), n));
    }
    start_role(sim, services, stop_senders, SESSIONS_PROCESSES, run_sessions_process);
    start_role(sim, services, stop_senders, QUEUEING_PROCESSES, run_queueing_process);
    start_role(sim, services, stop_senders, ROUTING_PROCESSES, run_routing_process);
    start_role(sim, services, stop_senders, GATEWAY_PROCESSES, run_gateway);
}

fn start_role<F: Future<Output = turmoil::Result> + 'static>(
    sim: &mut Sim<'static>,
    services: &SimulatedServices,
    stop_senders: &StopSenders,
    names: impl IntoIterator<Item = &'static str>,
    run_process: fn(SimulatedServices, &'static str, watch::Receiver<bool>) -> F,
) {
    for name in names {
        let services = services.clone();
        let stop_sender = stop_senders[name].clone();
        sim.host(name, move || run_process(services.clone(), name, stop_sender.subscribe()));
    }
}

fn start_clients(
    sim: &mut Sim<'static>,
    plan: &SimulationPlan,
    client_records: &SharedClientRecords,
) {
    for n in 0..plan.visitors {
        sim.client(
            format!("visitor{n}"),
            simulated_clients::run_visitor(plan.clone(), client_records.clone(), n),
        );
    }
    for n in 0..plan.agents {
        let agent = simulated_clients::run_agent(plan.clone(), client_records.clone(), n);
        sim.client(format!("agent{n}"), agent);
    }
    for n in 0..plan.customers {
        for device in Device::ALL {
            let app = run_device(plan.shape, client_records.clone(), n, device);
            sim.client(format!("{}{n}", device.name()), app);
        }
    }
}
