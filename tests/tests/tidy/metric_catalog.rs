//! Checks that the code records all metrics of the catalog, and no others.

use crate::{assert_no_violations, read_files_with_endings};
use frontdesk_telemetry::metric_catalog;
use std::collections::BTreeSet;

#[test]
fn catalog_contains_exactly_the_recorded_metrics() {
    let mut sources = read_files_with_endings(&[".rs"]);
    sources.retain(|file| {
        file.path.starts_with("services/")
            && !file.path.starts_with("services/lib/telemetry/src/metric_catalog")
    });

    let mut violations = Vec::new();
    let mut used_constants = BTreeSet::new();
    for file in &sources {
        let uses = file.text.split("metric_catalog::").skip(1);
        used_constants.extend(uses.filter_map(|rest| rest.split('.').next()).map(str::trim_end));
        let macros = [" counter!(", " gauge!(", " histogram!("];
        if macros.iter().any(|name| file.text.replace("::", " ").contains(name)) {
            violations.push(format!("{} records a metric without the catalog", file.path));
        }
    }

    for metric in metric_catalog::all_metrics() {
        // The metrics about the process itself are read from the system.
        let Some(name) = metric.name.strip_prefix("frontdesk_") else { continue };
        let constant = name.trim_end_matches("_total").to_uppercase();
        if !used_constants.contains(constant.as_str()) {
            violations.push(format!("no code records metric_catalog::{constant}"));
        }
    }
    assert_no_violations("differences between the metric catalog and the code", violations);
}
