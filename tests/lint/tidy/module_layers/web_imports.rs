//! Finds the imports between the top-level folders and files of the web workspace. Imports of
//! types and dynamic imports count too.

use super::graph::{Import, Sources, is_group};
use crate::resolve_relative_path;
use std::path::Path;

pub(super) const WORKSPACE_FOLDER: &str = "services/web/src/workspace";

pub(super) fn workspace_imports(sources: &Sources) -> Vec<Import> {
    let is_test_only = |file: &str| file.contains(".test.") || file.contains("/fake-");
    let mut imports = Vec::new();

    for (file, source) in sources.iter().filter(|(file, _)| !is_test_only(file)) {
        let Some(from) = top_level_name(Path::new(file)) else { continue };
        let folder = Path::new(file).parent().expect("the file is in the workspace");

        for (line, target) in relative_imports(source) {
            let to = resolve_relative_path(folder, target).and_then(|path| top_level_name(&path));
            if let Some(to) = to.filter(|to| *to != from) {
                let place = format!("{file}:{line}: {target}");
                imports.push(Import { from: from.clone(), to, place });
            }
        }
    }
    imports
}

fn top_level_name(path: &Path) -> Option<String> {
    let mut parts = path.strip_prefix(WORKSPACE_FOLDER).ok()?.iter().map(|part| part.to_str());
    let mut name = parts.next()??.to_owned();
    if is_group(WORKSPACE_FOLDER, &name) {
        name = format!("{name}/{}", parts.next()??);
    }
    name.split('.').next().map(str::to_owned)
}

/// Each relative path after `from` or `import`, with its line.
fn relative_imports(source: &str) -> impl Iterator<Item = (usize, &str)> {
    source.match_indices(['"', '\'', '`']).filter_map(|(start, quote)| {
        let target = source[start + 1..].split(quote).next().filter(|t| t.starts_with('.'))?;
        let before = source[..start].trim_end_matches([' ', '\n', '(', '[']).lines().next_back()?;

        let is_import = ["from", "import", "import.meta.glob"].iter().any(|w| before.ends_with(w));
        let is_comment = ["//", "/*", "*"].iter().any(|sign| before.trim_start().starts_with(sign));
        (is_import && !is_comment).then(|| (source[..=start].lines().count(), target))
    })
}
