//! State shared by all simulated users of one worker.

use super::api_connections::ApiConnections;
use super::precise_timer::PreciseTimer;
use crate::load_plan::LoadPlan;
use crate::measurements::MeasurementRecorder;
use crate::message_audit::{AuditFindings, ParticipantRecord};
use crate::message_payload::MessagePayload;
use crate::results::{CountedEvent, MeasuredLatency};
use crate::scenario::Scenario;
use crate::test_accounts::TargetSystem;
use crate::worker_protocol::WorkerMessage;
use frontdesk_client::{ClientSession, GatewayAddress};
use parking_lot::Mutex;
use std::net::IpAddr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

/// Notes kept between two reports. More are dropped.
const MAX_PENDING_NOTES: usize = 20;

/// The stage of the run, which all simulated users follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RunStage {
    /// Agents and supervisors sign in.
    SigningIn,
    Running,
    /// No new messages; those in transit still arrive.
    Draining,
    /// Conversations are resolved and all users disconnect.
    Ending,
}

/// Current levels, and totals since the start.
#[derive(Debug, Default)]
pub(super) struct WorkerGauges {
    pub(super) open_connections: AtomicU64,
    pub(super) open_conversations: AtomicU64,
    pub(super) waiting_conversations: AtomicU64,
    pub(super) sent_messages: AtomicU64,
    /// Messages that were finally accepted or refused.
    pub(super) answered_messages: AtomicU64,
    pub(super) delivered_messages: AtomicU64,
}

pub(super) struct SearchedMessage {
    pub(super) conversation_id: String,
    pub(super) payload: MessagePayload,
}

pub(super) struct WorkerContext {
    pub(super) scenario: Scenario,
    pub(super) plan: LoadPlan,
    pub(super) run_id: u32,
    pub(super) worker_index: u32,
    pub(super) worker_count: u32,
    pub(super) target_systems: Vec<TargetSystem>,
    pub(super) source_addresses: Vec<IpAddr>,
    pub(super) staff_source_ip: Option<IpAddr>,
    /// The last delivered message, until a supervisor begins to search for it.
    pub(super) newest_message: Mutex<Option<SearchedMessage>>,
    pub(super) timer: Option<PreciseTimer>,
    pub(super) measurements: MeasurementRecorder,
    pub(super) gauges: WorkerGauges,
    pub(super) findings: Mutex<AuditFindings>,
    pub(super) notes: Mutex<Vec<String>>,
    /// Each workspace holds a receiver until its lists are audited.
    pub(super) list_audit_start: watch::Sender<bool>,
    pub(super) api_connections: ApiConnections,
    pub(super) started_at: OnceLock<Instant>,
    pub(super) report_sender: mpsc::Sender<WorkerMessage>,
    /// Conversations offered to supervisors for watching: id and number.
    pub(super) watch_sender: mpsc::Sender<(String, u32)>,
}

impl WorkerContext {
    pub(super) fn simulates_user(&self, user_number: u32) -> bool {
        user_number % self.worker_count == self.worker_index
    }

    /// The gateway as agents and supervisors reach it from their office.
    pub(super) fn staff_address(&self, gateway: &GatewayAddress) -> GatewayAddress {
        match self.staff_source_ip {
            Some(source_ip) => gateway.clone().with_source_ip(source_ip),
            None => gateway.clone(),
        }
    }

    /// Time since the start of the run; zero before it.
    pub(super) fn time_since_start(&self) -> Duration {
        self.started_at.get().map_or(Duration::ZERO, Instant::elapsed)
    }

    /// Converts a time of the plan.
    pub(super) fn instant_at(&self, since_start: Duration) -> Instant {
        self.started_at.get().map_or_else(Instant::now, |started_at| *started_at + since_start)
    }

    pub(super) fn count_event(&self, shard: u32, event: CountedEvent) {
        let gauge = match event {
            CountedEvent::MessageSent => Some(&self.gauges.sent_messages),
            CountedEvent::MessageAcknowledged => Some(&self.gauges.answered_messages),
            CountedEvent::MessageDelivered => Some(&self.gauges.delivered_messages),
            _ => None,
        };
        if let Some(gauge) = gauge {
            gauge.fetch_add(1, Ordering::Relaxed);
        }
        self.measurements.count_event(shard, event, self.time_since_start());
    }

    pub(super) fn record_latency_until_now(
        &self,
        shard: u32,
        latency: MeasuredLatency,
        planned_at: Duration,
    ) {
        let duration = self.time_since_start().saturating_sub(planned_at);
        self.measurements.record_latency(shard, latency, planned_at, duration);
    }

    /// Counts a welcome, and records how long the connection was down if that is known.
    pub(super) fn record_welcome(
        &self,
        shard: u32,
        session: &ClientSession,
        disconnected_since: Option<Instant>,
    ) {
        self.count_event(shard, CountedEvent::ConnectionOpened);
        if session.welcome_count() > 1 {
            self.count_event(shard, CountedEvent::ConnectionReopened);
        }
        if let Some(duration) = disconnected_since.map(|since| since.elapsed()) {
            let started_at = self.time_since_start().saturating_sub(duration);
            let latency = MeasuredLatency::ConnectingToWelcome;
            self.measurements.record_latency(shard, latency, started_at, duration);
        }
    }

    /// Adds violations found by the audit.
    pub(super) fn add_findings(&self, findings: AuditFindings) {
        if findings.total_violations() > 0 {
            self.findings.lock().merge(findings);
        }
    }

    /// Adds a note for the user. Dropped when there are too many.
    pub(super) fn add_note(&self, note: String) {
        let mut notes = self.notes.lock();
        if notes.len() < MAX_PENDING_NOTES && !notes.contains(&note) {
            notes.push(note);
        }
    }

    /// Reports that a connection ended or could not be opened, unless the plan cut it. The client's
    /// reason then ends with "on purpose".
    pub(super) fn report_lost_connection(&self, reason: &str) {
        if !reason.ends_with("on purpose") {
            self.add_note(format!(
                "a connection ended or could not be opened, reconnecting: {reason}"
            ));
        }
    }

    /// Sends one participant's record of a conversation to the audit.
    pub(super) async fn send_audit_record(&self, record: ParticipantRecord) {
        send_to_coordinator(&self.report_sender, WorkerMessage::ParticipantRecord(record)).await;
    }
}

/// Increases a gauge by one until it is dropped.
pub(super) struct GaugeGuard<'a>(&'a AtomicU64);

impl<'a> GaugeGuard<'a> {
    pub(super) fn new(gauge: &'a AtomicU64) -> Self {
        gauge.fetch_add(1, Ordering::Relaxed);
        Self(gauge)
    }
}

impl Drop for GaugeGuard<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

pub(super) async fn send_to_coordinator(
    reports: &mpsc::Sender<WorkerMessage>,
    message: WorkerMessage,
) {
    // Fails only when the coordinator has ended; then the next message ends the worker.
    let _ = reports.send(message).await;
}
