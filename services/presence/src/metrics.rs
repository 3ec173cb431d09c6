//! The role's metrics. All labels have a fixed set of values: command names, their outcomes, and
//! agent statuses.

use frontdesk_telemetry::metric_catalog;

/// The outcome of a command.
#[derive(Debug, Clone, Copy, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum ProposalOutcome {
    #[strum(serialize = "done")]
    Accepted,
    Rejected,
    Failed,
}

pub(crate) fn record_command(name: &'static str, outcome: ProposalOutcome) {
    metric_catalog::PRESENCE_COMMANDS.with_labels([name, outcome.into()]).increment(1);
}

pub(crate) fn set_agent_count(status: &'static str, count: u64) {
    metric_catalog::PRESENCE_AGENTS.with_labels([status]).set(count as f64);
}

pub(crate) fn set_slot_usage(used_slots: u64, capacity: u64) {
    metric_catalog::PRESENCE_SLOTS_USED.set(used_slots as f64);
    metric_catalog::PRESENCE_SLOTS_CAPACITY.set(capacity as f64);
    let occupancy = if capacity == 0 { 0.0 } else { used_slots as f64 / capacity as f64 };
    metric_catalog::PRESENCE_OCCUPANCY_RATIO.set(occupancy);
}
