//! The imports between the modules of one crate or application, and the cycles among them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;

/// The text of each source file, by its path in the repository.
pub(super) type Sources = BTreeMap<String, String>;

pub(super) struct Import {
    pub from: String,
    pub to: String,
    /// The file, the line, and the path that it names.
    pub place: String,
}

impl fmt::Display for Import {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} -> {} ({})", self.from, self.to, self.place)
    }
}

/// Each module that is in a cycle appears in at least one, with an example for each step.
pub(super) fn describe_cycles(imports: &[Import]) -> Vec<String> {
    let modules: BTreeSet<_> = imports.iter().map(|import| &import.from).collect();
    let mut reported = BTreeSet::new();
    let mut descriptions = Vec::new();

    for module in modules {
        if !reported.contains(module)
            && let Some(cycle) = shortest_way(imports, module, module)
        {
            reported.extend(cycle.iter().map(|import| &import.from));
            let steps: Vec<_> = cycle.iter().map(ToString::to_string).collect();
            descriptions.push(steps.join("\n    "));
        }
    }
    descriptions
}

pub(super) fn shortest_way<'a>(
    imports: &'a [Import],
    start: &'a str,
    goal: &str,
) -> Option<Vec<&'a Import>> {
    let mut reached = BTreeSet::new();
    let mut ways = VecDeque::from([(start, Vec::new())]);

    while let Some((module, way)) = ways.pop_front() {
        for import in imports.iter().filter(|import| import.from == module && import.to != module) {
            if reached.insert(&import.to) {
                let longer_way = [way.as_slice(), &[import]].concat();
                if import.to == goal {
                    return Some(longer_way);
                }
                ways.push_back((&import.to, longer_way));
            }
        }
    }
    None
}

/// They order everything that is cut by feature. ARCHITECTURE.md says what each holds.
const FAMILIES: [&str; 9] = [
    "access",
    "channels",
    "conversations",
    "customers",
    "integrations",
    "knowledge",
    "reports",
    "sites",
    "team",
];

/// Whether the child `name` of `folder` only groups modules by subject. Two groups may use each
/// other, so the modules inside all groups form the layers instead.
pub(super) fn is_group(folder: &str, name: &str) -> bool {
    match folder {
        "services/courier/src"
        | "services/desk/src"
        | "services/lib/desk-core/src"
        | "services/web/src/workspace" => FAMILIES.contains(&name) || name == "shared",
        "services/lib/conversation/src" => matches!(name, "automation" | "chat"),
        _ => false,
    }
}
