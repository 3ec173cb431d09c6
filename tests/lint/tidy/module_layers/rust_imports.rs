//! Finds the imports between the top-level modules of a crate, by following `mod` from its root.
//!
//! A name that the root only passes on belongs to the module that defines it. The root's own code
//! counts as one more module, so that no cycle can hide in it.

use super::graph::{Import, Sources};
use super::rust_tokens::{Token, is_word_char, item_length, product_tokens, starts_with};
use std::collections::{BTreeMap, BTreeSet};

const ROOT_MODULE: &str = "crate";
const ITEM_KEYWORDS: [&str; 7] = ["fn", "struct", "enum", "trait", "type", "const", "static"];

/// Starts at the crate's root.
type ItemPath<'a> = Vec<&'a str>;

pub(super) fn crate_roots(sources: &Sources) -> impl Iterator<Item = &String> {
    sources.keys().filter(|path| path.ends_with("/src/lib.rs") || path.ends_with("/src/main.rs"))
}

/// A folder such as `l2_engine` is a layer. The modules in it count as top-level modules.
pub(super) fn layer_number(module: &str) -> Option<usize> {
    module.strip_prefix('l')?.split_once('_')?.0.parse().ok()
}

pub(super) fn crate_imports(sources: &Sources, root_file: &str) -> Vec<Import> {
    let mut reader = CrateReader {
        sources,
        folder: root_file.rsplit_once('/').expect("a root is in `src`").0,
        modules: BTreeSet::new(),
        items: BTreeSet::new(),
        root_names: BTreeMap::new(),
        root_globs: Vec::new(),
        mentions: Vec::new(),
    };
    reader.read_module(root_file, &[], &product_tokens(&sources[root_file]));

    let to_import = |mention: &Mention| {
        let from = reader.top_level_module(&mention.module)?;
        let to = reader.top_level_module(&reader.resolve(&mention.path))?;
        let place = format!("{}: {}", mention.place, mention.path.join("::"));
        (from != to).then_some(Import { from, to, place })
    };
    reader.mentions.iter().filter_map(to_import).collect()
}

struct Mention<'a> {
    module: ItemPath<'a>,
    path: ItemPath<'a>,
    place: String,
}

struct CrateReader<'a> {
    sources: &'a Sources,
    folder: &'a str,
    modules: BTreeSet<ItemPath<'a>>,
    /// All else that a module defines or re-exports.
    items: BTreeSet<ItemPath<'a>>,
    /// The names that the root has from elsewhere.
    root_names: BTreeMap<&'a str, ItemPath<'a>>,
    root_globs: Vec<ItemPath<'a>>,
    mentions: Vec<Mention<'a>>,
}

impl<'a> CrateReader<'a> {
    fn read_module(&mut self, file: &str, module: &[&'a str], mut rest: &[Token<'a>]) {
        let mut previous = "";

        while let [token, next, ..] = rest {
            let child = || [module, &[next.text]].concat();
            match token.text {
                "mod" => {
                    let (declaration, after) = rest.split_at(item_length(rest));
                    self.read_child_module(file, child(), declaration);
                    rest = after;
                }
                "use" => {
                    rest = &rest[1..];
                    for (path, name) in take_paths(&mut rest, Vec::new()) {
                        if matches!(previous, "pub" | ")") && !module.is_empty() {
                            self.items.insert([module, &[name]].concat());
                        }
                        self.add_use(file, token.line, module, &path, name);
                    }
                }
                "!" if previous == "macro_rules" => {
                    self.root_names.entry(next.text).or_insert_with(child);
                    rest = &rest[2..];
                }
                word if ITEM_KEYWORDS.contains(&word) && previous != "'" => {
                    self.items.insert(child());
                    rest = &rest[1..];
                }
                word if may_leave_module(module, word, next.text) && previous != "." => {
                    for (path, _) in take_paths(&mut rest, Vec::new()) {
                        // `pub(in crate::a)` imports nothing.
                        if previous != "in" || !starts_with(rest, &[")"]) {
                            self.add_mention(file, token.line, module, &path);
                        }
                    }
                }
                _ => rest = &rest[1..],
            }
            previous = token.text;
        }
    }

    fn read_child_module(&mut self, file: &str, module: ItemPath<'a>, declaration: &[Token<'a>]) {
        if starts_with(&declaration[2..], &[";"]) {
            let stem = format!("{}/{}", self.folder, module.join("/"));
            for file in [format!("{stem}.rs"), format!("{stem}/mod.rs")] {
                if let Some(source) = self.sources.get(&file) {
                    self.read_module(&file, &module, &product_tokens(source));
                }
            }
        } else {
            self.read_module(file, &module, &declaration[2..]);
        }
        self.modules.insert(module);
    }

    fn add_use(
        &mut self,
        file: &str,
        line: usize,
        module: &[&'a str],
        path: &[&'a str],
        name: &'a str,
    ) {
        match (module, path) {
            ([], [parent @ .., "*"]) => self.root_globs.push(absolute_path(module, parent)),
            ([], _) => drop(self.root_names.insert(name, absolute_path(module, path))),
            _ => self.add_mention(file, line, module, path),
        }
    }

    fn add_mention(&mut self, file: &str, line: usize, module: &[&'a str], path: &[&'a str]) {
        let path = absolute_path(module, path);
        let place = format!("{file}:{line}");
        assert!(path != ["*"], "{place}: name what you import from the crate's root");
        self.mentions.push(Mention { module: module.to_vec(), path, place });
    }

    /// Replaces a name that the root passes on with the path that it stands for.
    fn resolve<'b>(&'b self, path: &[&'b str]) -> ItemPath<'b> {
        let is_known = |path: &[&str]| self.modules.contains(path) || self.items.contains(path);
        let Some((name, rest)) = path.split_first() else { return Vec::new() };
        if self.modules.contains(&path[..1]) {
            return path.to_vec();
        }

        let mut globbed = self.root_globs.iter().map(|parent| [parent, &path[..1]].concat());
        let origin = self.root_names.get(name).cloned().or_else(|| globbed.find(|p| is_known(p)));
        origin.map_or_else(|| path.to_vec(), |origin| [&origin, rest].concat())
    }

    /// `None` for a path into another crate.
    fn top_level_module(&self, path: &[&str]) -> Option<String> {
        match path {
            [] => Some(ROOT_MODULE.to_owned()),
            [layer, module, ..] if layer_number(layer).is_some() => {
                Some(format!("{layer}/{module}"))
            }
            [module, ..] if self.modules.contains(&path[..1]) => Some((*module).to_owned()),
            _ => self.items.contains(&path[..1]).then(|| ROOT_MODULE.to_owned()),
        }
    }
}

/// In the root, any path, type, constant or function may be a module's. Variables are not.
fn may_leave_module(module: &[&str], word: &str, next: &str) -> bool {
    if module.is_empty() {
        let is_path_or_call = word.starts_with(is_word_char) && matches!(next, "::" | "(");
        return is_path_or_call || word.starts_with(char::is_uppercase);
    }
    matches!(word, "crate" | "super") && next == "::"
}

/// Takes a path, or a tree such as `a::{b, c::d as e}`. Each path comes with the name it binds.
fn take_paths<'a>(rest: &mut &[Token<'a>], mut path: ItemPath<'a>) -> Vec<(ItemPath<'a>, &'a str)> {
    let take_if =
        |rest: &mut &[Token], text| starts_with(rest, &[text]) && rest.split_off_first().is_some();

    while let Some(token) = rest.split_off_first() {
        match token.text {
            "{" => {
                let mut paths = Vec::new();
                while !rest.is_empty() && !take_if(rest, "}") {
                    paths.extend(take_paths(rest, path.clone()));
                    take_if(rest, ",");
                }
                return paths;
            }
            "self" => {}
            segment => path.push(segment),
        }
        if !take_if(rest, "::") {
            break;
        }
    }

    let alias = if take_if(rest, "as") { rest.first().map(|token| token.text) } else { None };
    let name = alias.or(path.last().copied()).unwrap_or_default();
    vec![(path, name)]
}

fn absolute_path<'a>(module: &[&'a str], path: &[&'a str]) -> ItemPath<'a> {
    match (module, path) {
        (_, ["crate", rest @ ..]) => rest.to_vec(),
        ([parent @ .., _], ["super", rest @ ..]) => absolute_path(parent, rest),
        _ => [module, path].concat(),
    }
}
