//! Checks that the modules of each crate and of the web workspace form layers, so that a reader can
//! understand one module after the other. Test-only code is exempt.
//!
//! In a crate, the children of every module must form no cycle, whether through imports
//! (`rust_imports`) or through methods that one adds to the type of another (`rust_methods`). In
//! the web workspace, only the top level is checked. Where layers have an order, imports must also
//! point downwards. A folder that only groups modules by subject is no layer (`graph::is_group`).
//!
//! The check expands no macros, so it does not see what generated code uses.

mod graph;
mod rust_imports;
mod rust_methods;
mod rust_modules;
mod rust_names;
mod tests;
mod web_imports;

use crate::{assert_no_violations, read_files_with_endings};
use graph::{Import, Sources, describe_cycles};

use rust_imports::{CrateGraphs, Graphs};
use rust_modules::{crate_roots, read_crate};
use web_imports::workspace_imports;

const GATEWAY_ROOT: &str = "services/gateway/src/lib.rs";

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

fn find_cycle_violations(graphs: &Graphs) -> Vec<String> {
    let mut violations = Vec::new();
    for (folder, edges) in graphs {
        let cycles = describe_cycles(edges);
        violations.extend(cycles.iter().map(|cycle| format!("cycle in {folder}:\n    {cycle}")));
    }
    violations
}

#[test]
fn modules_form_layers() {
    let rust = read_sources(&[".rs"]);
    let workspace = workspace_imports(&read_sources(&[".ts", ".tsx"]));
    assert!(!workspace.is_empty(), "the web workspace has moved");
    assert!(rust.contains_key(GATEWAY_ROOT), "the gateway has moved");

    let mut violations = describe_cycles(&workspace);
    let mut graphs = Graphs::new();
    for root in crate_roots(&rust) {
        let modules = read_crate(&rust, root);
        let imports = CrateGraphs::from_imports(&modules);

        if root == GATEWAY_ROOT {
            violations.extend(find_layer_violations(imports.top_level_edges(), gateway_layer));
        }

        // A library and a binary may share their folder, so neither may replace the other's edges.
        for (folder, edges) in imports.with_method_calls() {
            graphs.entry(folder).or_default().extend(edges);
        }
    }
    violations.extend(find_cycle_violations(&graphs));

    assert_no_violations(
        "modules must not form a cycle or point upwards. Move what both sides need into a module \
         below them, also out of a `mod.rs` that uses its children. Move an added method to its \
         type, or make it a function that its callers import",
        violations,
    );
}
