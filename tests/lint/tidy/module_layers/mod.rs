//! Checks that the modules of each crate and of the web workspace form layers: their imports have
//! no cycle, and point downwards where the layers have an order. Test-only code is exempt.

mod graph;
mod rust_imports;
mod rust_tokens;
mod tests;
mod web_imports;

use crate::{assert_no_violations, read_files_with_endings};
use graph::{Import, Sources, describe_cycles};
use rust_imports::{crate_imports, crate_roots, layer_number};
use web_imports::workspace_imports;

/// From the lowest to the highest. All layers share the first two, and the last assembles them.
const GATEWAY_LAYERS: [&[&str]; 8] = [
    &["settings"],
    &["deps"],
    &["admission"],
    &["identity"],
    &["live"],
    &["pages"],
    &["api"],
    &["routes", "server", "testing", "fuzzing"],
];

fn gateway_layer(module: &str) -> Option<usize> {
    GATEWAY_LAYERS.iter().position(|layer| layer.contains(&module))
}

fn read_sources(endings: &[&str]) -> Sources {
    read_files_with_endings(endings).into_iter().map(|file| (file.path, file.text)).collect()
}

fn find_layer_violations(imports: &[Import], layer_of: fn(&str) -> Option<usize>) -> Vec<String> {
    assert!(!imports.is_empty(), "no imports were found");
    let violation = |import: &Import| match (layer_of(&import.from), layer_of(&import.to)) {
        (Some(from), Some(to)) => (from < to).then(|| format!("points upwards: {import}")),
        _ => Some(format!("has a module without a layer: {import}")),
    };
    imports.iter().filter_map(violation).collect()
}

#[test]
fn modules_form_layers() {
    let rust = read_sources(&[".rs"]);
    let workspace = workspace_imports(&read_sources(&[".ts", ".tsx"]));
    assert!(!workspace.is_empty(), "the web workspace has moved");

    let mut violations = describe_cycles(&workspace);
    for root in crate_roots(&rust) {
        violations.extend(describe_cycles(&crate_imports(&rust, root)));
    }

    let core = crate_imports(&rust, "services/lib/core/src/lib.rs");
    violations.extend(find_layer_violations(&core, layer_number));
    let gateway = crate_imports(&rust, "services/gateway/src/lib.rs");
    violations.extend(find_layer_violations(&gateway, gateway_layer));

    assert_no_violations(
        "imports must not form a cycle or point upwards; move what both sides need further down",
        violations,
    );
}
