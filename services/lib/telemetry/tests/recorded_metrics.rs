//! Checks that the code records all metrics of the catalog, and no others.

use frontdesk_telemetry::metric_catalog;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// The path and the text of each Rust file of the services, except those of the catalog and this test.
fn read_service_sources() -> Vec<(String, String)> {
    let services = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut git = Command::new("git");
    git.args(["ls-files", "--cached", "--others", "--exclude-standard", "*.rs"]);
    git.args([":!lib/telemetry/src/metric_catalog", ":!lib/telemetry/tests"]);
    let listing = git.current_dir(&services).output().expect("cannot run git").stdout;

    let read = |path: &str| {
        let text = std::fs::read_to_string(services.join(path)).ok()?;
        Some((path.to_owned(), text))
    };
    String::from_utf8_lossy(&listing).lines().filter_map(read).collect()
}

#[test]
fn catalog_contains_exactly_the_recorded_metrics() {
    let sources = read_service_sources();

    let mut violations = Vec::new();
    let mut used_constants = BTreeSet::new();
    for (path, text) in &sources {
        let uses = text.split("metric_catalog::").skip(1);
        used_constants.extend(uses.filter_map(|rest| rest.split('.').next()).map(str::trim_end));
        let macros = [" counter!(", " gauge!(", " histogram!("];
        if macros.iter().any(|name| text.replace("::", " ").contains(name)) {
            violations.push(format!("{path} records a metric without the catalog"));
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
    assert!(violations.is_empty(), "the catalog and the code differ: {violations:#?}");
}
