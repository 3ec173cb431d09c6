//! Checks the documents: their links, their length, and the handbook's index. Also checks that no
//! file mentions paths of one machine.

use crate::repository_path;
use crate::{
    assert_no_violations, list_repository_paths, read_files_with_endings, read_repository_file,
    resolve_relative_path,
};
use std::path::Path;

const HANDBOOK_FOLDER: &str = "services/docs/";
const MAX_PAGE_BYTES: usize = 15_000;

/// The targets of `[text](target)` and `![text](target)` outside code blocks.
fn find_link_targets(markdown: &str) -> Vec<String> {
    let mut in_code = false;
    let mut found = Vec::new();
    for line in markdown.lines() {
        if line.trim_start().starts_with("```") {
            in_code = !in_code;
        }
        if in_code {
            continue;
        }
        for (at, _) in line.match_indices("](") {
            let rest = &line[at + 2..];
            found.extend(rest.split_once(')').map(|(target, _)| target.to_owned()));
        }
    }
    found
}

/// The anchors that GitHub gives to the headings of a page.
fn find_anchors(markdown: &str) -> Vec<String> {
    let headings = markdown.lines().filter(|line| line.starts_with('#'));
    let stays = |c: &char| c.is_alphanumeric() || " -_".contains(*c);
    let words = headings.map(|line| line.to_lowercase().chars().filter(stays).collect::<String>());
    words.map(|words| words.trim().replace(' ', "-")).collect()
}

fn is_relative(target: &str) -> bool {
    !target.contains("://") && !target.starts_with("mailto:")
}

/// Whether the file and the heading exist that a link on this page names.
fn is_alive(page: &Path, target: &str) -> bool {
    let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
    let folder = page.parent().unwrap_or(Path::new(""));
    let file =
        if path.is_empty() { Some(page.to_owned()) } else { resolve_relative_path(folder, path) };
    let Some(file) = file.map(|file| repository_path().join(file)) else { return false };
    let has_anchor = |text: String| find_anchors(&text).iter().any(|found| found == anchor);
    file.exists() && (anchor.is_empty() || std::fs::read_to_string(file).is_ok_and(has_anchor))
}

#[test]
fn relative_links_are_valid() {
    let mut dead_links = Vec::new();
    for file in read_files_with_endings(&[".md"]) {
        for target in find_link_targets(&file.text).iter().filter(|t| is_relative(t)) {
            if !is_alive(Path::new(&file.path), target) {
                dead_links.push(format!("{}: {target}", file.path));
            }
        }
    }
    assert_no_violations("dead links", dead_links);
}

#[test]
fn handbook_pages_are_short_and_in_an_index() {
    let files = read_files_with_endings(&[".md"]);
    let indexes = files.iter().filter(|file| file.path.ends_with("/README.md"));
    let mut listed_pages = Vec::new();
    for index in indexes.filter(|index| index.path.starts_with(HANDBOOK_FOLDER)) {
        let folder = index.path.trim_end_matches("README.md");
        let targets = find_link_targets(&index.text).into_iter();
        listed_pages.extend(targets.map(|target| format!("{folder}{target}")));
    }

    let mut violations = Vec::new();
    for page in files.iter().filter(|file| file.path.starts_with(HANDBOOK_FOLDER)) {
        if page.text.len() > MAX_PAGE_BYTES {
            violations.push(format!("{} has over {MAX_PAGE_BYTES} bytes; split it", page.path));
        }
        if !listed_pages.contains(&page.path) && !page.path.ends_with("/README.md") {
            violations.push(format!("{} is missing from the index", page.path));
        }
    }
    assert_no_violations("pages of the handbook", violations);
}

#[test]
fn links_are_found_outside_of_code() {
    let text = "a [b](c.md) ![d](e.png)\n```\n[f](g)\n```\n[h](https://x.example)";
    assert_eq!(find_link_targets(text), ["c.md", "e.png", "https://x.example"]);
    assert!(is_relative("c.md") && !is_relative("https://x.example"));
    assert_eq!(find_anchors("## `[gateway]`: a visitor's data"), ["gateway-a-visitors-data"]);
}

#[test]
fn files_mention_no_machine_paths_or_registries() {
    // Assembled here, so that the check does not find this file.
    let local_paths = ["root/", "work/", "home/", "Users/", "mnt/"].map(|path| format!("/{path}"));
    let registry_hosts = [
        ["static.", "crates.io"],
        ["index.", "crates.io"],
        ["pypi", ".org"],
        ["files.python", "hosted.org"],
        ["registry.npm", "js.org"],
        ["deb.", "debian.org"],
        ["proxy.", "golang.org"],
        ["repo.maven.", "apache.org"],
        ["repo1.", "maven.org"],
    ]
    .map(|parts| parts.concat());

    let mut violations = Vec::new();
    for path in list_repository_paths() {
        let Some(file) = read_repository_file(&path) else { continue };
        for (number, line) in file.text.lines().enumerate() {
            let has_local_path = local_paths.iter().any(|path| path_starts_in_line(line, path));
            let has_registry_host = registry_hosts.iter().any(|host| line.contains(host.as_str()));
            if has_local_path || has_registry_host {
                violations.push(format!("{path}:{}: {}", number + 1, line.trim()));
            }
        }
    }
    assert_no_violations("paths of a single machine, or hosts of package registries", violations);
}

/// Whether a path starts here, instead of being the middle of another one.
fn path_starts_in_line(line: &str, local_path: &str) -> bool {
    line.match_indices(local_path).any(|(at, _)| {
        let before = line[..at].chars().next_back();
        !before.is_some_and(|c| c.is_alphanumeric() || "._-}/$".contains(c))
    })
}
