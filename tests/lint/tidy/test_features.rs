//! Checks that `cargo test -p PACKAGE` reuses the libraries that `make test` has compiled.
//!
//! Cargo gives a library the features that the selected packages ask for. If one package alone asks
//! for fewer than the workspace does, Cargo compiles that library again, and all that depends on it.

use crate::crate_dependencies::read_workspace_packages;
use crate::{assert_no_violations, run_program};
use std::collections::BTreeSet;

/// Tidy must build without the other libraries. The others have no tests in the usual build.
const EXEMPT_PACKAGES: [&str; 8] = [
    "frontdesk-codegen",
    "frontdesk-desk-fakes",
    "frontdesk-fakes",
    "frontdesk-macros",
    "frontdesk-microbench",
    "frontdesk-rivals",
    "frontdesk-tidy",
    "frontdesk-workspace-hack",
];

/// The second kind is needed because the first cannot tell a library from its copy for macros and
/// build scripts, which may have just the features that one package alone asks for.
const EDGE_KINDS: [&str; 2] = ["normal,dev,build", "normal,dev,no-proc-macro"];

/// Each library that the selection builds, with its features: `("bytes v1.11.0", "default,std")`.
fn list_libraries(edges: &str, selection: &[&str]) -> BTreeSet<(String, String)> {
    let tree = ["tree", "--locked", "--edges", edges, "--prefix", "none", "--format", "{p}|{f}|"];
    // Without a target, Cargo gives both copies of a library the same features.
    let target = ["--target", "host-tuple"];
    let listing = run_program(env!("CARGO"), &[&tree[..], &target, selection].concat());
    let parse_line = |line: &str| {
        let mut parts = line.split('|');
        Some((parts.next()?.to_owned(), parts.next()?.to_owned()))
    };
    listing.lines().filter_map(parse_line).collect()
}

fn find_differing_features(edges: &str) -> Vec<String> {
    let mut packages = read_workspace_packages();
    packages.retain(|package| !EXEMPT_PACKAGES.contains(&package.name.as_str()));
    let shared = list_libraries(edges, &[]);

    let mut violations = Vec::new();
    for name in packages.iter().map(|package| &package.name) {
        for (library, features) in list_libraries(edges, &["--package", name]).difference(&shared) {
            // The package itself may differ, because nothing is compiled on top of it.
            if !library.starts_with(&format!("{name} ")) {
                let usual = shared.iter().filter(|(other, _)| other == library);
                let usual = Vec::from_iter(usual.map(|(_, features)| features));
                violations.push(format!("{name}: {library} has {features:?}, not {usual:?}"));
            }
        }
    }
    violations
}

#[test]
fn each_package_is_tested_with_the_features_of_the_workspace() {
    let violations = EDGE_KINDS.into_iter().flat_map(find_differing_features).collect();
    assert_no_violations(
        "add the missing features to tests/tools/workspace-hack/Cargo.toml. Those of our own \
         crates belong to the package's dev-dependencies",
        violations,
    );
}
