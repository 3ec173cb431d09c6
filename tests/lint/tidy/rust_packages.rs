//! Checks that the published crates are complete outside this repository.

use crate::{assert_no_violations, list_repository_paths, run_program};

/// Cargo also refuses a manifest that cannot be published, such as a dependency without a version.
fn missing_in_package(package: &str, needed: &[String]) -> Vec<String> {
    let arguments = ["package", "--list", "--offline", "--allow-dirty", "--package", package];
    let listing = run_program(env!("CARGO"), &arguments);
    let missing = needed.iter().filter(|file| listing.lines().all(|line| line != *file));
    missing.map(|file| format!("{package}: {file}")).collect()
}

#[test]
fn published_crates_contain_schema_readme_and_licence() {
    let mut needed = vec!["README.md".to_owned(), "LICENSE".to_owned()];
    let mut missing = missing_in_package("frontdesk-client", &needed);
    let paths = list_repository_paths();
    let schema = paths.iter().filter_map(|path| path.strip_prefix("proto/"));
    needed.extend(schema.filter(|path| path.starts_with("frontdesk/v1/")).map(str::to_owned));
    missing.extend(missing_in_package("frontdesk-schema", &needed));
    assert_no_violations("files that `cargo package` leaves out", missing);
}
