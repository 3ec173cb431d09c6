//! Checks the repository's own rules: layout, imports between crates, unfinished code, links,
//! translations, and the documentation of the schema.

mod address_evidence;
mod audit_actions;
mod claims;
mod crate_dependencies;
mod document_links;
mod log_event_names;
mod module_layers;
mod other_products;
mod repository_layout;
mod rust_packages;
mod schema_comments;
mod shortening;
mod source_rules;
mod test_buttons;
mod test_features;
mod text_files;
mod translations;

use std::path::{Path, PathBuf};
use std::process::Command;

struct RepositoryFile {
    /// Relative to the repository, separated by `/`.
    path: String,
    text: String,
}

fn repository_path() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

/// The paths of all files that are committed or will be.
fn list_repository_paths() -> Vec<String> {
    let git_output =
        run_program("git", &["ls-files", "--cached", "--others", "--exclude-standard"]);
    let is_file = |path: &&str| repository_path().join(path).is_file();
    let mut paths: Vec<String> = git_output.lines().filter(is_file).map(str::to_owned).collect();
    paths.sort();
    paths.dedup();
    assert!(!paths.is_empty(), "git lists no files");
    paths
}

/// All text files with one of these endings.
fn read_files_with_endings(endings: &[&str]) -> Vec<RepositoryFile> {
    let has_ending = |path: &String| endings.iter().any(|ending| path.ends_with(ending));
    list_repository_paths()
        .into_iter()
        .filter(has_ending)
        .filter_map(|path| read_repository_file(&path))
        .collect()
}

fn read_repository_file(path: &str) -> Option<RepositoryFile> {
    let text = std::fs::read_to_string(repository_path().join(path)).ok()?;
    Some(RepositoryFile { path: path.to_owned(), text })
}

fn run_program(program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).current_dir(repository_path()).output();
    let output = output.unwrap_or_else(|e| panic!("cannot run {program}: {e}"));
    assert!(
        output.status.success(),
        "{program} failed: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).expect("the output is not UTF-8")
}

/// Fails with all errors at once.
#[track_caller]
fn assert_no_violations(rule: &str, violations: Vec<String>) {
    assert!(violations.is_empty(), "{rule}:\n  {}", violations.join("\n  "));
}

/// Resolves `..` in a path; `None` when it leads outside the repository.
fn resolve_relative_path(folder: &Path, target: &str) -> Option<PathBuf> {
    let mut resolved = folder.to_owned();
    for part in target.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                if !resolved.pop() {
                    return None;
                }
            }
            part => resolved.push(part),
        }
    }
    Some(resolved)
}
