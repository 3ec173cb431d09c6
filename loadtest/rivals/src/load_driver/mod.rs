//! Drives every system in the same way: pairs send as fast as messages are acknowledged and
//! answered, and every message is checked at the end. This closed model saturates a system, so
//! latencies have no meaning here.

mod comparison_load;
mod driver_connection;
mod pair_side;

pub use pair_side::DeliveryErrors;

use self::driver_connection::DriverConnection;
use self::pair_side::PairSide;
use crate::ComparisonResult;
use crate::client_protocol::{ClientProtocol, PlannedClient};
pub use comparison_load::ComparisonLoad;
use driver_connection::{DriverCounters, DriverPhase};
use frontdesk_loadtest::resource_usage::{self, CpuTimeShares, MachineCpuTime};
use serde::Serialize;
use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// All pairs must be ready within this time.
const READY_TIMEOUT: Duration = Duration::from_secs(120);
/// Extra time at the end in which duplicates can still arrive.
const DUPLICATE_WAIT: Duration = Duration::from_millis(300);
/// Pause before the first message, in which subscriptions on other nodes become active.
const SUBSCRIPTION_WAIT: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Debug, Clone, Serialize)]
pub struct DriverResult {
    /// Length of the measurement.
    pub measured_seconds: f64,
    /// Messages received during the measurement.
    pub delivered_messages: u64,
    /// CPU seconds of each server process during the measurement.
    pub server_cpu_seconds: Vec<f64>,
    /// CPU seconds of this process during the measurement.
    pub generator_cpu_seconds: f64,
    pub machine_cpu_shares: CpuTimeShares,
    /// Errors of the whole run, not only of the measurement.
    pub delivery_errors: DeliveryErrors,
}

type ConnectionTasks = JoinSet<ComparisonResult<Vec<PairSide>>>;

/// Drives a system whose server processes have these ids. `new_client` returns the WebSocket URL
/// and the protocol of a client.
pub async fn drive_load<P: ClientProtocol>(
    load: &ComparisonLoad,
    server_pids: &[u32],
    mut new_client: impl AsyncFnMut(PlannedClient) -> ComparisonResult<(String, P)>,
) -> ComparisonResult<DriverResult> {
    let counters = Arc::new(DriverCounters::default());
    let (phase, phase_changes) = watch::channel(DriverPhase::Connecting);
    // Dropping this future drops the set and so closes every connection.
    let mut connection_tasks = JoinSet::new();
    for (side, agent, pairs) in load.planned_connections() {
        let (url, protocol) = new_client(PlannedClient { side, agent, pairs }).await?;
        let driver =
            DriverConnection::connect(&url, protocol, side, *load, counters.clone()).await?;
        connection_tasks.spawn(driver.run_until_finished(phase_changes.clone()));
    }
    wait_until_all_ready(load, &counters, &mut connection_tasks).await?;
    tokio::time::sleep(SUBSCRIPTION_WAIT).await;

    phase.send_replace(DriverPhase::Sending);
    sleep_while_connected(load.warm_up, &mut connection_tasks).await?;
    let first_reading = DriverReading::take_reading(server_pids, &counters)?;
    sleep_while_connected(load.measured_time, &mut connection_tasks).await?;
    let last_reading = DriverReading::take_reading(server_pids, &counters)?;
    phase.send_replace(DriverPhase::Draining);
    wait_for_last_messages(load.arrival_timeout, &counters).await;
    phase.send_replace(DriverPhase::Finished);

    let mut pair_sides = Vec::new();
    while let Some(joined) = connection_tasks.join_next().await {
        pair_sides.extend(joined??);
    }
    Ok(last_reading.result_since_reading(&first_reading, sum_delivery_errors(&pair_sides)))
}

async fn wait_until_all_ready(
    load: &ComparisonLoad,
    counters: &DriverCounters,
    connection_tasks: &mut ConnectionTasks,
) -> ComparisonResult {
    let deadline = Instant::now() + READY_TIMEOUT;
    loop {
        let ready = counters.ready_sides.load(Relaxed);
        let wanted = load.pair_side_count();
        if ready >= wanted {
            return Ok(());
        }
        if Instant::now() > deadline {
            return Err(
                format!("only {ready} of {wanted} sides of pairs were ready in time").into()
            );
        }
        sleep_while_connected(POLL_INTERVAL, connection_tasks).await?;
    }
}

/// Waits for `duration`. A connection that ends earlier is an error.
async fn sleep_while_connected(
    duration: Duration,
    connection_tasks: &mut ConnectionTasks,
) -> ComparisonResult {
    tokio::select! {
        Some(ended) = connection_tasks.join_next() => {
            ended??;
            Err("a connection ended early".into())
        }
        () = tokio::time::sleep(duration) => Ok(()),
    }
}

/// Waits until every message is acknowledged and received, or `timeout` is over.
async fn wait_for_last_messages(timeout: Duration, counters: &DriverCounters) {
    let deadline = Instant::now() + timeout;
    while Instant::now() < deadline {
        // Connections that are sending right now finish before the next check.
        tokio::time::sleep(POLL_INTERVAL).await;
        let sent = counters.sent_messages.load(Relaxed);
        let is_incomplete = |counter: &AtomicU64| counter.load(Relaxed) < sent;
        if !is_incomplete(&counters.acknowledged_messages)
            && !is_incomplete(&counters.received_messages)
        {
            break;
        }
    }
    tokio::time::sleep(DUPLICATE_WAIT).await;
}

/// Compares the messages that each side sent with those that the other side received.
fn sum_delivery_errors(pair_sides: &[PairSide]) -> DeliveryErrors {
    let sent_by_side: HashMap<_, _> =
        pair_sides.iter().map(|l| ((l.pair, l.chat_side), l.sent_messages)).collect();
    let mut errors = DeliveryErrors::default();
    for pair_side in pair_sides {
        let sent_by_other =
            sent_by_side.get(&(pair_side.pair, pair_side.chat_side.opposite_side()));
        errors.add_errors(pair_side.final_delivery_errors(sent_by_other.copied().unwrap_or(0)));
    }
    errors
}

/// All measurements at one instant.
struct DriverReading {
    taken_at: Instant,
    received_messages: u64,
    server_cpu: Vec<Duration>,
    generator_cpu: Duration,
    machine_cpu: MachineCpuTime,
}

impl DriverReading {
    fn take_reading(server_pids: &[u32], counters: &DriverCounters) -> io::Result<Self> {
        let taken_at = Instant::now();
        let received_messages = counters.received_messages.load(Relaxed);
        let server_cpu: Vec<Duration> = server_pids
            .iter()
            .map(|pid| resource_usage::process_tree_cpu_time(*pid))
            .collect::<Result<_, _>>()?;

        // The servers are children of this process.
        let all_cpu = resource_usage::process_tree_cpu_time(std::process::id())?;
        Ok(Self {
            taken_at,
            received_messages,
            generator_cpu: all_cpu.saturating_sub(server_cpu.iter().sum()),
            server_cpu,
            machine_cpu: MachineCpuTime::read_current()?,
        })
    }

    fn result_since_reading(self, earlier: &Self, delivery_errors: DeliveryErrors) -> DriverResult {
        let cpu = |after: Duration, before: Duration| after.saturating_sub(before).as_secs_f64();
        let server_processes = self.server_cpu.iter().zip(&earlier.server_cpu);
        DriverResult {
            measured_seconds: (self.taken_at - earlier.taken_at).as_secs_f64(),
            delivered_messages: self.received_messages - earlier.received_messages,
            server_cpu_seconds: server_processes
                .map(|(after, before)| cpu(*after, *before))
                .collect(),
            generator_cpu_seconds: cpu(self.generator_cpu, earlier.generator_cpu),
            machine_cpu_shares: self.machine_cpu.shares_since(earlier.machine_cpu),
            delivery_errors,
        }
    }
}
