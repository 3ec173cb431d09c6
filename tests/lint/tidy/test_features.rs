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

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Library {
    /// Such as `bytes v1.11.0`.
    name: String,
    /// Macros and build scripts get a copy of their own, whose features may differ.
    is_for_build: bool,
}

/// Each library that the selection builds, with its features.
fn list_libraries(selection: &[&str]) -> BTreeSet<(Library, String)> {
    let tree = ["tree", "--locked", "--charset", "ascii", "--format", "{p};{f};"];
    // Without a target, Cargo mixes up the two copies of a library.
    let target = ["--target", "host-tuple"];
    let listing = run_program(env!("CARGO"), &[&tree[..], &target, selection].concat());

    let mut libraries = BTreeSet::new();
    // The lines that are indented further than this belong to a macro or a build script.
    let mut build_indent = None;
    for line in listing.lines() {
        let text = line.trim_start_matches([' ', '|', '`', '-']);
        let indent = line.len() - text.len();
        build_indent.take_if(|start| indent <= *start);
        if text == "[build-dependencies]" || text.contains("(proc-macro)") {
            build_indent.get_or_insert(indent);
        }

        if let [name, features, _] = Vec::from_iter(text.split(';'))[..] {
            let library = Library { name: name.into(), is_for_build: build_indent.is_some() };
            libraries.insert((library, features.to_owned()));
        }
    }
    libraries
}

#[test]
fn each_package_is_tested_with_the_features_of_the_workspace() {
    let mut packages = read_workspace_packages();
    packages.retain(|package| !EXEMPT_PACKAGES.contains(&package.name.as_str()));
    let shared = list_libraries(&[]);

    let mut violations = Vec::new();
    for name in packages.iter().map(|package| &package.name) {
        for (library, features) in list_libraries(&["--package", name]).difference(&shared) {
            // The package itself may differ, because nothing is compiled on top of it.
            if !library.name.starts_with(&format!("{name} ")) {
                let usual = shared.iter().filter(|(other, _)| other == library);
                let usual = Vec::from_iter(usual.map(|(_, features)| features));
                let library = &library.name;
                violations.push(format!("{name}: {library} has {features:?}, not {usual:?}"));
            }
        }
    }
    assert_no_violations(
        "add the missing features to tests/tools/workspace-hack/Cargo.toml. Those of our own \
         crates belong to the package's dev-dependencies",
        violations,
    );
}
