//! Names the field of each problem, such as `queues[1].max_wait`. The checks know only positions in
//! the text, and this module finds the values at these positions.

use super::document_tree::DocumentTree;
use frontdesk_rpc::SiteConfigProblem;
use std::collections::BTreeMap;

/// Limit for a path, because a document can contain keys of any length.
const MAX_PATH_BYTES: usize = 200;

/// Before the call, `field` is empty or a key of the value at the problem's position. It stays so
/// if the text is no valid YAML.
pub(super) fn add_field_paths(text: &str, problems: &mut [SiteConfigProblem]) {
    let Ok(tree) = serde_saphyr::from_str::<DocumentTree>(text) else { return };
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
            Some((_, path)) => path.clone(),
        };
    }
}

/// The key that an error of the parser names, such as `colour` in "unknown field `colour`".
pub(super) fn key_in_parser_error(reason: &str) -> &str {
    let rest = ["unknown field `", "missing field `"].iter().find_map(|s| reason.split_once(s));
    let key = rest.and_then(|(_, rest)| rest.split_once('`')).map_or("", |(key, _)| key);
    if key.len() <= MAX_PATH_BYTES { key } else { "" }
}
