//! Names the field of each problem, such as `queues[1].max_wait`. The checks know only positions in
//! the text, and this module finds the values at these positions.

use super::document_tree::DocumentTree;
use frontdesk_rpc::SiteConfigProblem;
use std::collections::BTreeMap;

/// Limit for a path, because a document can contain keys of any length.
const MAX_PATH_BYTES: usize = 200;
/// Aliases can make a short text expand to a huge tree. Its problems then get no paths.
const MAX_ALIAS_EVENTS: usize = 5_000;
/// A valid document has at most 9 levels. Each level takes much of the stack.
const MAX_TREE_DEPTH: usize = 12;

/// Before the call, `field` is empty or a key of the value at the problem's position. It stays so
/// if the text is no valid YAML.
pub(super) fn add_field_paths(text: &str, problems: &mut [SiteConfigProblem]) {
    let options = serde_saphyr::options! {
        budget: serde_saphyr::budget! { max_depth: MAX_TREE_DEPTH },
        alias_limits: serde_saphyr::alias_limits! { max_total_replayed_events: MAX_ALIAS_EVENTS },
    };
    let Ok(tree) = serde_saphyr::from_str_with_options::<DocumentTree>(text, options) else {
        return;
    };
    let mut paths = BTreeMap::new();
    tree.visit_paths("", MAX_PATH_BYTES, &mut |position, path| {
        // A list may begin at the same position as its first item, which then replaces it.
        paths.insert(position, path.to_owned());
    });
    for problem in problems {
        let position = (problem.line, problem.column);
        let key = std::mem::take(&mut problem.field);
        problem.field = match paths.range(position..).next().filter(|_| problem.line > 0) {
            None => String::new(),
            Some((at, path)) if *at == position && !key.is_empty() => format!("{path}.{key}"),
            // If no value begins here, the position is that of a key, and its value follows.
            Some((_, path))
                if key.is_empty() || format!(".{path}").ends_with(&format!(".{key}")) =>
            {
                path.clone()
            }
            // The parser reports a missing field at the last key of its object.
            Some((_, path)) => match path.rsplit_once('.') {
                Some((object, _)) => format!("{object}.{key}"),
                None => key,
            },
        };
    }
}

/// The key that an error of the parser names, such as `colour` in "unknown field `colour`".
pub(super) fn key_in_parser_error(reason: &str) -> &str {
    let rest = ["unknown field `", "missing field `"].iter().find_map(|s| reason.split_once(s));
    let key = rest.and_then(|(_, rest)| rest.split_once('`')).map_or("", |(key, _)| key);
    if key.len() <= MAX_PATH_BYTES { key } else { "" }
}
