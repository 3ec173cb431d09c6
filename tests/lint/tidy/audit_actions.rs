//! Checks that the guide to the audit log explains exactly the actions that Frontdesk records.

use crate::{assert_no_violations, read_files_with_endings, read_repository_file};
use std::collections::BTreeSet;

const GUIDE: &str = "services/docs/guides/audit-log.md";
/// Declares the actions that no method of the schema names.
const CONSTANTS: &str = "services/lib/desk-core/src/access/audit.rs";

/// Each text between `start` and the next quotation mark.
fn find_names<'a>(source: &'a str, start: &'a str) -> impl Iterator<Item = String> + 'a {
    source.split(start).skip(1).filter_map(|rest| Some(rest.split_once('"')?.0.to_owned()))
}

fn list_declared_actions() -> BTreeSet<String> {
    let constants = read_repository_file(CONSTANTS).expect("the constants have moved");
    let mut actions = BTreeSet::from_iter(find_names(&constants.text, "Self::new(\""));
    for schema in read_files_with_endings(&[".proto"]) {
        actions.extend(find_names(&schema.text, "action: \""));
    }
    actions
}

/// The names in the first column of the guide's tables, without the heading `--action`.
fn list_explained_actions() -> BTreeSet<String> {
    let guide = read_repository_file(GUIDE).expect("the guide has moved");
    let first_cells = guide.text.lines().filter_map(|row| row.strip_prefix("| ")?.split_once('|'));
    let names = first_cells.flat_map(|(cell, _)| cell.split('`').skip(1).step_by(2));
    names.filter(|name| *name != "--action").map(str::to_owned).collect()
}

#[test]
fn guide_explains_exactly_the_declared_actions() {
    let declared = list_declared_actions();
    let explained = list_explained_actions();

    let missing = declared.difference(&explained).map(|name| format!("no row explains {name}"));
    let stale = explained.difference(&declared).map(|name| format!("nothing declares {name}"));

    assert_no_violations(GUIDE, missing.chain(stale).collect());
}
