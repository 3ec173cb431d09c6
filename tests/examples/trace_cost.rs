//! Measures the cost of traces: the instructions that the whole server needs for a message. It runs
//! `frontdesk dev` under callgrind without traces, at the default ratio and at ratio 1, in turn.
//! Instructions are counted because times depend on other programs. Instructions of the kernel are
//! not counted. The kernel does little for traces and much for messages, so the real share of
//! traces is slightly lower than reported.
//!
//! The server also works without messages, mainly on timers. This idle cost is measured separately
//! and subtracted. It is reported too, because traces may affect it. Each measurement has several
//! parts, and the median counts, because occasional clean-up work can cost more than all messages
//! of a part.
//!
//! `trace_cost [RUNS [ROUNDS]]` (5, 100): in each round of each of the five parts, 20 visitors send
//! 128 bytes, and each receives them on two connections. Needs valgrind and an optimised program:
//!
//! ```sh
//! cargo build --release --locked -p frontdesk-node
//! FRONTDESK_TEST_BINARY=target/release/frontdesk \
//!   cargo run --locked -p frontdesk-tests --example trace_cost
//! ```

use frontdesk_client::{GatewayAddress, Transport};
use frontdesk_proto::v1::Token;
use frontdesk_tests::http_client::TestHttpClient;
use frontdesk_tests::process::TestProcess;
use frontdesk_tests::ready_message::ServerReadyMessage;
use frontdesk_tests::server::frontdesk_dev_command;
use frontdesk_tests::test_connection::TestConnection;
use frontdesk_tests::trace_collector::TraceCollector;
use futures::future::join_all;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

const CONVERSATION_COUNT: usize = 20;
/// Rounds before the measurement, after which pools and buffers have reached their full size.
const WARM_UP_ROUNDS: usize = 20;
/// Parts of the measurement with messages.
const MEASURED_PART_COUNT: usize = 5;
/// Parts of the idle measurement, and the length of each. Each part is long enough to contain all
/// periodic work equally often.
const IDLE_PART_COUNT: usize = 3;
const IDLE_PART_DURATION: Duration = Duration::from_secs(15);
/// Spans are sent after a second, which takes several seconds under callgrind.
const SPAN_EXPORT_DELAY: Duration = Duration::from_secs(5);
const TRANSPORT: Transport = Transport::WebSocketProtobuf;

/// The compared settings and their trace ratios; `None` runs without a collector.
const TRACE_SETTINGS: [(&str, Option<f64>); 3] =
    [("no traces", None), ("ratio 0.01", Some(0.01)), ("ratio 1", Some(1.0))];

/// A visitor and a second connection of the same visitor.
struct VisitorConnections {
    sender: TestConnection,
    receiver: TestConnection,
    conversation_id: String,
}

impl VisitorConnections {
    async fn start_conversation(
        http: &TestHttpClient,
        gateway: &GatewayAddress,
        site_key: &str,
    ) -> Self {
        let response = http.post_json("/v1/visitor/token", &json!({ "siteKey": site_key })).await;
        let token = response.expect_ok().parse_json_body::<Token>().token;
        let mut sender = TestConnection::connect_to_gateway(gateway, TRANSPORT, &token).await;
        let mut receiver = TestConnection::connect_to_gateway(gateway, TRANSPORT, &token).await;
        let conversation_id = sender.start_conversation("Hello").await.conversation_id;
        receiver.subscribe_to_conversation(&conversation_id).await;
        Self { sender, receiver, conversation_id }
    }

    async fn send_and_receive_message(&mut self, round: usize) {
        let text = format!("{round:0>128}");
        self.sender.send_message(&self.conversation_id, &text).await;
        self.receiver.wait_for_message(&text).await;
        self.sender.wait_for_message(&text).await;
    }
}

async fn run_rounds(visitors: &mut [VisitorConnections], numbers: std::ops::Range<usize>) {
    for n in numbers {
        join_all(visitors.iter_mut().map(|visitor| visitor.send_and_receive_message(n))).await;
    }
}

fn callgrind_command(server_command: &Command, counts_file: &Path) -> Command {
    let mut command = Command::new("valgrind");
    let file = format!("--callgrind-out-file={}", counts_file.display());
    command.args(["-q", "--tool=callgrind", &file]).arg(server_command.get_program());
    command.args(server_command.get_args());
    for (name, value) in server_command.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command
}

/// Sends a command to callgrind.
fn run_callgrind_control(option: &str, process: u32) {
    let output = Command::new("callgrind_control").args([option, &process.to_string()]).output();
    let output = output.expect("cannot run callgrind_control; install valgrind");
    assert!(output.status.success(), "callgrind_control {option} failed: {output:?}");
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Counts the instructions of a server between two moments.
struct InstructionCounter {
    process_id: u32,
    counts_file: PathBuf,
    dump_count: u32,
    measuring_since: Instant,
}

impl InstructionCounter {
    /// Starts now.
    fn start(process_id: u32, counts_file: PathBuf) -> Self {
        run_callgrind_control("-z", process_id);
        Self { process_id, counts_file, dump_count: 0, measuring_since: Instant::now() }
    }

    /// Instructions and seconds since the last call.
    fn measure_since_last_call(&mut self) -> (f64, f64) {
        let seconds = self.measuring_since.elapsed().as_secs_f64();
        run_callgrind_control("-d", self.process_id);
        self.measuring_since = Instant::now();
        self.dump_count += 1;
        let dump =
            std::fs::read_to_string(self.counts_file.with_extension(self.dump_count.to_string()));
        let dump = dump.expect("cannot read the callgrind dump");
        let total = dump.lines().rev().find_map(|line| line.strip_prefix("totals: "));
        let total = total.and_then(|total| total.trim().parse().ok());
        (total.expect("the callgrind dump has no total"), seconds)
    }
}

/// Instructions measured on one server.
#[derive(Debug, Clone, Copy)]
struct InstructionCost {
    per_message: f64,
    /// Per second without messages.
    per_idle_second: f64,
}

async fn measure_server(ratio: Option<f64>, rounds_per_part: usize) -> InstructionCost {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let collector = TraceCollector::start();
    let mut settings: Vec<(String, String)> =
        ratio.map(|ratio| collector.trace_settings(ratio).to_vec()).unwrap_or_default();
    // No client is disconnected while it is idle.
    settings.push(("gateway.ping_interval_seconds".into(), "1000000".into()));
    settings.push(("log.level".into(), "error".into()));
    let server_command =
        frontdesk_dev_command(&folder.path().join("data"), "127.0.0.1:0", &settings);
    let counts_file = folder.path().join("counts");
    let mut process = TestProcess::start(&mut callgrind_command(&server_command, &counts_file));
    let line = process.next_stdout_line().await.expect("the server ended before it was ready");
    let ready: ServerReadyMessage = serde_json::from_str(&line).expect("invalid ready message");
    let gateway: GatewayAddress =
        ready.listen.parse().expect("the server printed an invalid address");
    let http = TestHttpClient::new(ready.listen_address());
    let mut visitors = Vec::new();
    for _ in 0..CONVERSATION_COUNT {
        visitors
            .push(VisitorConnections::start_conversation(&http, &gateway, &ready.site_key).await);
    }
    run_rounds(&mut visitors, 0..WARM_UP_ROUNDS).await;
    tokio::time::sleep(SPAN_EXPORT_DELAY).await;
    let mut counter = InstructionCounter::start(process.process_id(), counts_file);
    let mut per_idle_second = Vec::new();
    for _ in 0..IDLE_PART_COUNT {
        tokio::time::sleep(IDLE_PART_DURATION).await;
        let (instructions, seconds) = counter.measure_since_last_call();
        per_idle_second.push(instructions / seconds);
    }
    let per_idle_second = median(per_idle_second);
    let mut per_message = Vec::new();
    for part in 0..MEASURED_PART_COUNT {
        let first_round = WARM_UP_ROUNDS + part * rounds_per_part;
        // Spans that have not been sent yet count in the next part, as those of the previous part
        // count here.
        run_rounds(&mut visitors, first_round..first_round + rounds_per_part).await;
        let (instructions, seconds) = counter.measure_since_last_call();
        per_message.push(
            (instructions - per_idle_second * seconds)
                / (rounds_per_part * CONVERSATION_COUNT) as f64,
        );
    }
    process.kill();
    InstructionCost { per_message: median(per_message), per_idle_second }
}

/// The mean, and half of its 95 % confidence interval (Student's t).
fn mean_with_error(values: &[f64]) -> (f64, f64) {
    const STUDENT_T_95: [f64; 9] = [12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26];
    let n = values.len() as f64;
    let mean = values.iter().sum::<f64>() / n;
    if values.len() < 2 {
        return (mean, f64::INFINITY);
    }
    let variance = values.iter().map(|value| (value - mean).powi(2)).sum::<f64>() / (n - 1.0);
    (mean, STUDENT_T_95.get(values.len() - 2).unwrap_or(&STUDENT_T_95[8]) * (variance / n).sqrt())
}

/// The additional cost compared with no traces, calculated for each run separately, because slow
/// changes of the machine affect all measurements of a run equally.
fn print_comparison(
    label: &str,
    costs: &[InstructionCost],
    base: &[InstructionCost],
    value_of: impl Fn(&InstructionCost) -> f64,
) {
    let (mean_value, _) = mean_with_error(&costs.iter().map(&value_of).collect::<Vec<_>>());
    let overhead_of = |(with, without): (&InstructionCost, &InstructionCost)| {
        value_of(with) / value_of(without) - 1.0
    };
    let (overhead, error) =
        mean_with_error(&costs.iter().zip(base).map(overhead_of).collect::<Vec<_>>());
    println!(
        "  {label}: {mean_value:.0} instructions, {:+.2} ± {:.2} %",
        overhead * 100.0,
        error * 100.0
    );
}

#[tokio::main]
async fn main() {
    let arguments: Vec<usize> = std::env::args().skip(1).map_while(|a| a.parse().ok()).collect();
    let (runs, rounds_per_part) =
        (arguments.first().copied().unwrap_or(5), arguments.get(1).copied().unwrap_or(100));
    let mut costs_by_setting = [const { Vec::new() }; TRACE_SETTINGS.len()];
    for run in 1..=runs {
        for (setting_costs, (name, ratio)) in costs_by_setting.iter_mut().zip(TRACE_SETTINGS) {
            let cost = measure_server(ratio, rounds_per_part).await;
            let InstructionCost { per_message, per_idle_second } = cost;
            println!(
                "run {run}, {name}: {per_message:.0} per message, {per_idle_second:.0} per idle second"
            );
            setting_costs.push(cost);
        }
    }
    let base = &costs_by_setting[0];
    for (costs, (name, _)) in costs_by_setting.iter().zip(TRACE_SETTINGS) {
        println!("{name}");
        print_comparison("per message", costs, base, |cost| cost.per_message);
        print_comparison("per idle second", costs, base, |cost| cost.per_idle_second);
    }
}
