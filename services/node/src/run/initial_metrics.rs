//! Decides which metrics a process shows at 0 before it has recorded anything.

use crate::shared::process_role::ProcessRole::{
    self, Assistant, Courier, Desk, Gateway, Node, Presence, Queueing, Routing, Sessions,
};
use frontdesk_telemetry::metric_catalog::{Metric, MetricKind};

/// For the gauges of these parts, 0 would be a false measurement, such as an expired certificate.
/// Each part sets its gauges when it starts.
const MEASURED_PARTS: [&str; 5] = ["backup", "bus", "journal", "raft", "tls"];

/// A process without a `role` runs all roles.
pub(crate) fn metric_starts_at_zero(metric: &Metric, role: Option<ProcessRole>) -> bool {
    // The other metrics are read from the system.
    let Some(name) = metric.name.strip_prefix("frontdesk_") else { return false };
    let part = name.split('_').next().unwrap_or(name);

    let needs_measurement = metric.kind == MetricKind::Gauge && MEASURED_PARTS.contains(&part);
    !needs_measurement && role.is_none_or(|role| role == Node || role_records_part(role, part))
}

/// A part that is not listed belongs to every role, so a new metric is never missing.
fn role_records_part(role: ProcessRole, part: &str) -> bool {
    match part {
        "gateway" => role == Gateway,
        "sessions" | "journal" => role == Sessions,
        "presence" | "raft" => role == Presence,
        "queueing" => role == Queueing,
        "routing" => role == Routing,
        "desk" => role == Desk,
        "courier" | "health" => role == Courier,
        "model" => matches!(role, Assistant | Courier),
        "rejected" => matches!(role, Gateway | Courier),
        "placement" => matches!(role, Sessions | Queueing | Routing | Courier),
        "bus" => role.uses_redis(),
        "file" => role.uses_postgres(),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_starts_with_the_series_of_its_role() {
        let is_chosen = |metric: &Metric| metric_starts_at_zero(metric, Some(Assistant));

        let page = frontdesk_telemetry::init_metrics(is_chosen).unwrap().render_prometheus_text();

        for line in [
            r#"frontdesk_tls_reloads_total{outcome="failed"} 0"#,
            r#"frontdesk_model_calls_total{model="speech",outcome="unusable"} 0"#,
            r#"frontdesk_model_call_seconds_count{model="chat"} 0"#,
        ] {
            assert!(page.contains(line), "{line}");
        }
        assert!(!page.contains("frontdesk_tls_expiry") && !page.contains("frontdesk_routing"));
    }
}
