//! The data model of a run's result, which is written as JSON and read again.

use crate::message_payload::MessagePayload;
use crate::results::LatencyDistribution;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use strum::{Display, VariantArray};

/// Identifies the JSON format. It changes when older readers would misunderstand the new one.
pub const RESULT_SCHEMA: &str = "frontdesk-loadtest/result/v1";

/// The result of a run. Ignore unknown fields, because later versions may add some.
///
/// Times are seconds since the start of the run unless their name says otherwise. `counters` and
/// `latencies` contain only the measured period (see [`MeasuredPeriod`]):
///
/// | counter | meaning |
/// |---|---|
/// | `sent` | messages sent for the first time |
/// | `acknowledged` | messages that the server acknowledged, after it had stored them |
/// | `delivered` | messages that arrived at the other person, each counted once |
/// | `started`, `assigned`, `resolved`, `rated`, `transferred` | conversations |
/// | `picked`, `reassigned`, `snoozed`, `reopened` | changes of conversations in the inbox |
/// | `attachments`, `typing`, `read_receipts` | files, typing signals and read receipts |
/// | `retried` | requests that the client sent again after a temporary error |
/// | `rejected` | requests that the server refused permanently |
/// | `unsent` | messages that were due but not sent, because too many were unanswered |
/// | `turned_away`, `postponed_starts` | refused sign-ins and starts in an overload; the starts |
/// | `failed_sign_ins` | sign-ins that failed otherwise |
/// | `connected`, `reconnects` | connections, and those that replaced a lost one |
///
/// | latency | from → to |
/// |---|---|
/// | `ack` | planned time of a message → its acknowledgement |
/// | `receipt` | planned time of a message → its arrival at the other person |
/// | `service` | actual sending of a message → its acknowledgement |
/// | `send_delay` | planned time of a message → actual sending |
/// | `conversation_start` | planned arrival of a visitor → the conversation is stored |
/// | `assignment` | planned arrival of a visitor → an agent has the conversation |
/// | `connect` | start of the connection → the server's welcome |
/// | `supervisor_receipt` | planned time of a message → its arrival at a watching supervisor |
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RunResult {
    pub schema: String,
    /// Version of this program.
    pub version: String,
    /// Eight hexadecimal digits, which are also part of every message text.
    pub run_id: String,
    pub scenario: ScenarioInfo,
    /// RFC 3339.
    pub started_at: String,
    pub targets: Vec<String>,
    /// Number of processes that generated the load.
    pub worker_count: u32,
    pub machine: MachineInfo,
    /// The most serious of `reasons`, or passed.
    pub verdict: RunVerdict,
    /// Exit status of the program.
    pub exit_status: u8,
    /// Empty when the run passed.
    pub reasons: Vec<VerdictReason>,
    pub measured_period: MeasuredPeriod,
    /// Totals of the measured period.
    pub counters: BTreeMap<String, u64>,
    /// Distributions of the measured period.
    pub latencies: BTreeMap<String, LatencyDistribution>,
    /// In order, including the warm-up.
    pub phases: Vec<PhaseResult>,
    /// Values for each second of the whole run.
    pub series: ResultTimeSeries,
    /// Ordered by time.
    pub faults: Vec<FaultResult>,
    pub audit: AuditResult,
    /// Measurements of the generator itself.
    pub generator: GeneratorStatistics,
    /// `None` when the server's CPU time and memory were not read.
    pub server: Option<ServerResourceUsage>,
    /// The scenario's thresholds with the measured values.
    pub thresholds: Vec<ThresholdResult>,
    /// The threshold that ended the run early, with its value at that time.
    pub aborted_by: Option<ThresholdResult>,
    /// One for each metrics page of the server, the busiest first.
    pub processes: Vec<ProcessCpuUsage>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ProcessCpuUsage {
    /// The name that was given with its metrics page, or else the page's address.
    pub role: String,
    /// CPUs used in the measured period.
    pub cores: f64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScenarioInfo {
    pub name: String,
    /// One sentence; may be empty.
    pub description: String,
    /// Hexadecimal digest of everything that affects the load. Name, description and thresholds are
    /// not part of it. Runs with equal digests can be compared.
    pub digest: String,
    /// Determines the random schedule.
    pub seed: u64,
    pub model: LoadModel,
    pub purpose: RunPurpose,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum RunPurpose {
    /// Measure performance. An overloaded generator or machine makes the run invalid.
    #[default]
    Performance,
    /// Check that everything works, on any machine. Only the audit and the thresholds decide; the
    /// measured values are not meaningful.
    Function,
}

/// Decides when new work begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum LoadModel {
    /// A schedule that is fixed before the run.
    Open,
    /// The server: the next message waits for its answer. Such latencies are not what users see.
    Closed,
}

/// The machine of the generator. Results of different machines cannot be compared.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MachineInfo {
    pub cpu: String,
    pub cores: u32,
    pub memory_mib: u64,
    pub kernel: String,
    /// Whether the server ran on this machine.
    pub server_is_local: bool,
}

/// The outcome of a run, from the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, JsonSchema, Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum RunVerdict {
    /// No problem was found.
    Passed,
    /// Worse than the baseline by more than the tolerance.
    Regressed,
    /// A threshold was missed, or the server did not handle the whole load.
    Failed,
    /// The run was stopped or disturbed, for example by an overloaded generator. The measurements
    /// are not valid.
    Invalid,
    /// The server broke a promise, such as losing a message. All other results do not matter.
    Violated,
}

impl RunVerdict {
    pub fn exit_status(self) -> u8 {
        match self {
            Self::Passed => 0,
            Self::Failed => 2,
            Self::Regressed => 3,
            Self::Violated => 4,
            Self::Invalid => 5,
        }
    }
}

/// One problem of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VerdictReason {
    /// The verdict that this problem causes.
    pub verdict: RunVerdict,
    pub text: String,
}

/// The part of a run that is measured: after the warm-up and before the end.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct MeasuredPeriod {
    pub from_s: f64,
    pub to_s: f64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PhaseKind {
    /// The load changes from one level to another.
    Ramp,
    /// The load stays constant.
    Steady,
    /// The load rises to a peak and falls again.
    Spike,
    /// The load stays constant for a long time.
    Soak,
    /// Many connections are cut at once and reconnect.
    Storm,
    /// Connections are cut and reopened all the time.
    Churn,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PhaseResult {
    pub name: String,
    pub kind: PhaseKind,
    /// The phase is not part of the measurement.
    pub warm_up: bool,
    pub from_s: f64,
    pub to_s: f64,
    /// As in [`RunResult`].
    pub counters: BTreeMap<String, u64>,
    /// As in [`RunResult`].
    pub latencies: BTreeMap<String, LatencyDistribution>,
}

/// Columns with one value for each second; `None` where nothing was measured.
///
/// Columns: every counter of [`RunResult`] as `NAME_per_s`; every measured latency of the
/// actions that were planned for that second as `NAME_p50_ms`, `NAME_p99_ms` and `NAME_max_ms`;
/// `connections`, `conversations` and `waiting` (not yet assigned) at its end; `server_cores_used`,
/// `server_mib`, `courier_lag_s`, `generator_cores_used` and `stolen_cpu_share` (0–1).
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, JsonSchema)]
pub struct ResultTimeSeries {
    /// End of each interval.
    pub at_s: Vec<f64>,
    /// By name; each column has as many values as `at_s`.
    pub columns: BTreeMap<String, Vec<Option<f64>>>,
}

/// A fault that the scenario caused on purpose.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FaultResult {
    pub name: String,
    pub command: String,
    pub at_s: f64,
    /// Run time of the command.
    pub command_duration_s: f64,
    /// `None` when a signal or the timeout ended the command.
    pub exit_status: Option<i32>,
    /// Time from the fault until delivery was back to normal; `None` when it did not recover before
    /// the end.
    pub recovery_s: Option<f64>,
    /// The most reconnects in one second after the fault.
    pub reconnect_peak_per_s: u64,
}

/// The kinds of promises that the server can break.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, JsonSchema, Display, VariantArray)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum AuditViolation {
    /// An acknowledged message was not stored.
    Lost,
    /// An acknowledged message had not reached a participant when the run ended.
    Undelivered,
    /// A message was received or stored more than once.
    Duplicated,
    /// A message came after a later one of the same sender, although it was not sent again.
    Reordered,
    /// A message was damaged or never sent in this run.
    UnknownMessage,
    /// A message arrived in another conversation.
    Misrouted,
    /// Events are missing in the middle of a conversation: the `previous_seq` of an event is not
    /// the event before it.
    Gap,
    /// A message was stored at another position (`seq`) than the server had acknowledged.
    WrongSeq,
    /// A conversation had two agents at the same time.
    TwoAgents,
    /// An agent had more conversations than its capacity.
    OverCapacity,
    /// A visitor received an internal event.
    Leaked,
    /// A workspace's list or count stayed wrong after the load had ended.
    WrongList,
}

/// One violation with its ids.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ViolationDetails {
    pub violation: AuditViolation,
    /// Id of the conversation, or of the agent when an agent has too many conversations.
    pub conversation_or_agent_id: String,
    /// `visitor` or `agent`, when the violation concerns a message.
    pub sender: Option<String>,
    /// The message's number among those of its sender in this conversation, from 1.
    pub message_number: Option<u32>,
    /// `seq` of the event, when known.
    pub seq: Option<u32>,
    /// Further details in words, such as who received the message.
    pub detail: String,
}

impl ViolationDetails {
    /// A violation that concerns no particular message or event.
    pub fn new(violation: AuditViolation, id: &str, detail: impl Into<String>) -> Self {
        Self {
            violation,
            conversation_or_agent_id: id.to_owned(),
            sender: None,
            message_number: None,
            seq: None,
            detail: detail.into(),
        }
    }

    pub fn at_seq(self, seq: u32) -> Self {
        Self { seq: Some(seq), ..self }
    }

    /// Names the sender and the number of the message, if its text could be decoded.
    pub fn of_message(self, payload: Option<MessagePayload>) -> Self {
        let sender = payload.map(|payload| payload.sender.side.to_string());
        Self { sender, message_number: payload.map(|payload| payload.message_number), ..self }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct AuditResult {
    /// Number of violations of each kind; kinds without any are absent.
    pub violations: BTreeMap<AuditViolation, u64>,
    /// The first violations, at most 100.
    pub first_violations: Vec<ViolationDetails>,
    /// Conversations that were read back completely.
    pub conversations_read: u64,
    pub messages_read: u64,
    /// Acknowledged messages that were compared with them.
    pub messages_acknowledged: u64,
}

/// Measurements of the generator itself.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GeneratorStatistics {
    /// How late its timers fired.
    pub timer_lag: LatencyDistribution,
    /// CPUs used.
    pub cores: f64,
    /// Unused share of the machine's CPU time, 0–1.
    pub idle_cpu_share: f64,
    /// Share of CPU time that the host gave to other machines, 0–1.
    pub stolen_cpu_share: f64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ServerResourceUsage {
    /// Source of the values: `process` (the kernel) or `metrics` (the server's metrics pages).
    pub source: String,
    /// CPU time of all server processes in the measured period, in seconds.
    pub cpu_s: f64,
    /// CPU time per delivered message, in microseconds.
    pub cpu_us_per_message: Option<f64>,
    /// CPU time per resolved conversation, in microseconds.
    pub cpu_us_per_conversation: Option<f64>,
    /// Resident memory at the end, in MiB.
    pub resident_mib: f64,
    /// Resident bytes for one more connection: the slope of a line fitted through
    /// `connection_memory_points`; `None` when the number of connections hardly changed.
    pub bytes_per_connection: Option<f64>,
    /// Connections and memory at several times of the run.
    pub connection_memory_points: Vec<ConnectionMemoryPoint>,
}

/// Connections and memory at the same time.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ConnectionMemoryPoint {
    pub connections: u64,
    /// Resident bytes of all server processes.
    pub resident_bytes: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ThresholdResult {
    /// As written in the scenario: `receipt.p99 < 50ms`.
    pub threshold: String,
    /// In the threshold's unit; `None` when it was not measured.
    pub measured: Option<f64>,
    /// Whether the run met the threshold. `false` when it was not measured.
    pub met: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn violation_names_match_json() {
        for violation in AuditViolation::VARIANTS {
            assert_eq!(serde_json::to_string(violation).unwrap(), format!("\"{violation}\""));
        }
    }
}
