//! Checks that the catalog contains exactly the metrics that the code records.

use crate::{assert_no_violations, read_files_with_endings};
use frontdesk_telemetry::metric_catalog::{self, MetricKind};
use std::collections::{BTreeMap, BTreeSet};

const METRIC_MACROS: [(&str, MetricKind); 3] = [
    ("counter!(", MetricKind::Counter),
    ("gauge!(", MetricKind::Gauge),
    ("histogram!(", MetricKind::Histogram),
];

/// A place in the code that records a metric.
struct MetricUse {
    metric_name: String,
    kind: MetricKind,
    labels: Vec<String>,
    path: String,
}

/// All places in the code that record metrics.
fn find_metric_uses() -> Vec<MetricUse> {
    let mut found = Vec::new();
    let sources = read_files_with_endings(&[".rs"]);
    // These files use names from the catalog itself.
    let catalog_files =
        ["services/telemetry/src/metric_catalog", "services/telemetry/src/metrics.rs"];
    let may_record_metrics = |path: &str| {
        path.starts_with("services/")
            && !catalog_files.iter().any(|folder| path.starts_with(folder))
    };
    for file in sources.iter().filter(|file| may_record_metrics(&file.path)) {
        for (name, kind) in METRIC_MACROS {
            for (at, _) in file.text.match_indices(name) {
                let rest = file.text[at + name.len()..].trim_start();
                let literal = rest.strip_prefix('"').and_then(|rest| rest.split('"').next());
                // A name that is assembled at run time cannot be checked.
                let metric_name = literal.unwrap_or("(not a literal)").to_owned();
                let (labels, path) = (parse_label_names(rest), file.path.clone());
                found.push(MetricUse { metric_name, kind, labels, path });
            }
        }
    }
    assert!(found.len() > 80, "found only {} metrics", found.len());
    found
}

/// The label names in a call. `arguments` begins with the arguments of the call.
fn parse_label_names(arguments: &str) -> Vec<String> {
    let mut open_brackets = 1;
    let end = arguments.find(|c| {
        open_brackets += i32::from(c == '(') - i32::from(c == ')');
        open_brackets == 0
    });
    let arguments = &arguments[..end.unwrap_or(arguments.len())];
    let texts_before_arrows =
        arguments.match_indices("=>").map(|(at, _)| arguments[..at].trim_end());
    let names = texts_before_arrows.filter_map(|text| text.strip_suffix('"')?.rsplit('"').next());
    names.map(str::to_owned).collect()
}

#[test]
fn catalog_contains_exactly_the_recorded_metrics() {
    let catalog_metrics: BTreeMap<_, _> =
        metric_catalog::all_metrics().into_iter().map(|m| (m.name, m)).collect();
    let metric_uses = find_metric_uses();
    let mut violations = Vec::new();
    for MetricUse { metric_name, kind, labels, path } in &metric_uses {
        let catalog_metric = catalog_metrics.get(metric_name.as_str());
        if catalog_metric.map(|known| known.kind) != Some(*kind) {
            violations.push(format!(
                "{path}: {metric_name} is not in the catalog as a {}",
                kind.as_str()
            ));
        }
        let names = catalog_metric.iter().flat_map(|known| known.labels).map(|label| label.name);
        let names: BTreeSet<&str> = names.collect();
        let unknown = labels.iter().filter(|label| !names.contains(label.as_str()));
        violations
            .extend(unknown.map(|label| {
                format!("{path}: the catalog has no label {label} for {metric_name}")
            }));
    }
    // The metrics about the process itself are read from the system.
    let frontdesk_names = catalog_metrics.keys().filter(|name| name.starts_with("frontdesk_"));
    let unrecorded_names =
        frontdesk_names.filter(|name| !metric_uses.iter().any(|found| found.metric_name == **name));
    violations.extend(unrecorded_names.map(|name| format!("no code records {name}")));
    assert_no_violations("differences between the metric catalog and the code", violations);
}
