//! Collects the problems of a document by the paths of their fields, such as `queues[1].max_wait`,
//! and finds their positions in the text.

use super::change_lines::shorten_line;
use crate::sites::configuration::documents::document_tree::{
    DocumentNode, DocumentTree, item_kind_and_key,
};
use crate::sites::configuration::outcome::SiteConfigProblem;
use frontdesk_core::problem::Problem;
use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;
use frontdesk_proto::convert::problem_to_cause;

const MAX_PROBLEMS: usize = 100;
/// A document can contain keys and values of any length.
const MAX_REASON_BYTES: usize = 1_000;
pub(super) const MAX_QUOTED_BYTES: usize = 80;

#[derive(Default)]
pub(crate) struct Problems {
    /// The path of the value that is being checked.
    path: String,
    /// Paths and reasons.
    found: Vec<(String, Problem)>,
}

impl Problems {
    pub(super) fn count(&self) -> usize {
        self.found.len()
    }

    /// `field` is a path below the value that is being checked, or empty. A field keeps its first
    /// problem, because further ones mostly follow from it.
    pub(super) fn reject(&mut self, field: &str, reason: Problem) {
        self.within(field, |problems| {
            let Self { path, found } = problems;
            if found.len() < MAX_PROBLEMS && found.iter().all(|(known, _)| known != path) {
                found.push((path.clone(), reason));
            }
        });
    }

    pub(super) fn reject_if(&mut self, is_wrong: bool, field: &str, reason: Problem) {
        if is_wrong {
            self.reject(field, reason);
        }
    }

    /// Runs a check of the value at `field`, which may be an index such as `[1]`.
    pub(super) fn within<T>(&mut self, field: &str, check: impl FnOnce(&mut Self) -> T) -> T {
        let length = self.path.len();
        if length > 0 && !field.is_empty() && !field.starts_with('[') {
            self.path.push('.');
        }
        self.path.push_str(&shorten_line(field, MAX_QUOTED_BYTES));
        let result = check(self);
        self.path.truncate(length);
        result
    }

    /// Checks each item of the list at `field`. The check also gets the items before it.
    pub(super) fn for_each<'i, T>(
        &mut self,
        field: &str,
        items: &'i [T],
        mut check: impl FnMut(&mut Self, &'i T, &'i [T]),
    ) {
        for (nth, item) in items.iter().enumerate() {
            self.within(&format!("{field}[{nth}]"), |this| check(this, item, &items[..nth]));
        }
    }

    /// In the order of the text.
    pub(super) fn locate_in(self, root: &DocumentNode) -> Vec<SiteConfigProblem> {
        let locate = |(path, reason): (String, Problem)| {
            let at = find_nearest_node(root, &format!(".{path}")).map(|node| node.referenced);
            let at = at.or(path.is_empty().then_some(root.referenced));
            let (field, subject) = describe_place(&root.value, path);
            let position = at.map_or((0, 0), |at| (at.line(), at.column()));
            problem_at(position, field, &reason.with_prefix(&subject))
        };
        let mut problems: Vec<_> = self.found.into_iter().map(locate).collect();
        problems.sort_by_key(|problem| (problem.line, problem.column));
        problems
    }
}

pub(super) fn problem_at(
    position: (u64, u64),
    field: String,
    problem: &Problem,
) -> SiteConfigProblem {
    let (line, column) = position;
    let reason = shorten_line(&problem.text, MAX_REASON_BYTES);
    SiteConfigProblem {
        line,
        column,
        field,
        reason,
        cause: problem_to_cause(problem).map(Box::new),
    }
}

/// The last value below `parent` that exists on the path.
fn find_nearest_node<'n>(parent: &'n DocumentNode, path: &str) -> Option<&'n DocumentNode> {
    let (child, rest) = match split_index(path) {
        Some((index, rest)) => (parent.value.items().get(index)?, rest),
        None => parent.value.fields().iter().find_map(|(key, child)| {
            let rest = path.strip_prefix('.')?.strip_prefix(key.as_str())?;
            (rest.is_empty() || rest.starts_with(['.', '['])).then_some((child, rest))
        })?,
    };
    find_nearest_node(child, rest).or(Some(child))
}

fn split_index(path: &str) -> Option<(usize, &str)> {
    let (index, rest) = path.strip_prefix('[')?.split_once(']')?;
    Some((index.parse().ok()?, rest))
}

/// The path in the text, which lacks the kept items, and the start of a reason, such as `queue a: `.
fn describe_place(root: &DocumentTree, path: String) -> (String, String) {
    let (section, rest) = path.split_at(path.find(['.', '[']).unwrap_or(path.len()));
    let items = root.field(section).map_or(&[][..], |list| list.value.items());
    let indexed_item = split_index(rest).and_then(|(n, rest)| Some((items.get(n)?, n, rest)));
    let Some((item, index, rest)) = indexed_item else {
        let subject = if rest.is_empty() { String::new() } else { format!("{section}: ") };
        return (path, subject);
    };

    let subject = item_kind_and_key(&SITE_SCHEMA["properties"][section]).and_then(|(kind, key)| {
        let name = item.value.field(key)?.value.to_value();
        Some(format!("{kind} {}: ", shorten_line(name.as_str()?, MAX_QUOTED_BYTES)))
    });
    let is_in_text = |item: &&DocumentNode| item.referenced.line() > 0;
    let index = items[..index].iter().filter(is_in_text).count();
    let field = is_in_text(&item).then(|| format!("{section}[{index}]{rest}"));
    (field.unwrap_or_default(), subject.unwrap_or_default())
}
