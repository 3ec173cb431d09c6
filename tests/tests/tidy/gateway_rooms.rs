//! Checks that each room of the gateway uses only the rooms below it.

use crate::{assert_no_violations, read_files_with_endings};

/// From the lowest to the highest. All rooms share the first two, so these may use no room.
const LAYERS: [&str; 7] = ["settings", "deps", "admission", "identity", "live", "pages", "api"];
/// These assemble the rooms, so no room may use them.
const TOP_MODULES: [&str; 5] = ["lib", "server", "routes", "testing", "fuzzing"];

/// The part after each path to the crate's root: a name, or else `{` or `*`. `depth` is the
/// number of `super` that lead from the file to the root.
fn names_taken_from_root(text: &str, depth: usize) -> Vec<&str> {
    let is_word_char = |c: char| c.is_alphanumeric() || c == '_';
    let (mut names, mut is_in_inline_module) = (Vec::new(), false);
    for line in text.lines().filter(|line| !line.trim_start().starts_with("//")) {
        is_in_inline_module |= line.starts_with("mod ") && line.ends_with('{');
        is_in_inline_module &= line != "}";
        let way_up = "super::".repeat(depth + usize::from(is_in_inline_module));
        for after_root in ["crate::", &way_up].into_iter().flat_map(|way| line.split(way).skip(1)) {
            let length = after_root.find(|c| !is_word_char(c)).unwrap_or(after_root.len());
            names.push(after_root.get(..length.max(1)).unwrap_or_default());
        }
    }
    names
}

/// `path` starts in the crate's `src`.
fn find_forbidden_imports(path: &str, text: &str) -> Vec<String> {
    let modules: Vec<_> =
        path.trim_end_matches(".rs").trim_end_matches("/mod").split('/').collect();
    let Some(layer) = LAYERS.iter().position(|layer| *layer == modules[0]) else {
        let is_unknown = !TOP_MODULES.contains(&modules[0]);
        return Vec::from_iter(is_unknown.then(|| format!("{path} is in no room")));
    };
    // `testing` and `fuzzing` are not part of a normal build, so only tests can use them.
    let is_allowed =
        |name: &&str| LAYERS[..=layer].contains(name) || ["testing", "fuzzing"].contains(name);
    let forbidden =
        names_taken_from_root(text, modules.len()).into_iter().filter(|name| !is_allowed(name));
    forbidden.map(|name| format!("{path} uses crate::{name}")).collect()
}

#[test]
fn rooms_use_only_lower_rooms() {
    let files = read_files_with_endings(&[".rs"]);
    let in_gateway: Vec<_> = files
        .iter()
        .filter_map(|file| Some((file.path.strip_prefix("services/gateway/src/")?, &file.text)))
        .collect();
    assert!(!in_gateway.is_empty(), "the gateway has moved");
    assert_no_violations(
        &format!("each `use` names one of {LAYERS:?}, and none that comes after its own"),
        in_gateway.iter().flat_map(|(path, text)| find_forbidden_imports(path, text)).collect(),
    );
}

#[test]
fn every_way_to_a_higher_room_is_found() {
    for (path, text, is_forbidden) in [
        ("live/drain.rs", "use crate::identity::auth;", false),
        ("live/drain.rs", "let state = crate::api::state();", true),
        ("live/drain.rs", "use crate::{identity, pages};", true),
        ("live/drain.rs", "use crate::server::Gateway;", true),
        ("live/drain.rs", "use crate::Gateway;", true),
        ("live/drain.rs", "use super::api;", false),
        ("live/drain.rs", "use super::super::api;", true),
        ("live/mod.rs", "mod tests {\n    use super::*;\n}", false),
        ("live/mod.rs", "mod tests {\n}\nuse super::*;", true),
        ("settings/mod.rs", "pub use crate::live::LiveState;", true),
        ("shared_state.rs", "", true),
    ] {
        assert_eq!(!find_forbidden_imports(path, text).is_empty(), is_forbidden, "{path}: {text}");
    }
}
