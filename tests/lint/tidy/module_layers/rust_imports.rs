//! Turns what the modules of a crate name and call into one graph for each module with children.
//!
//! A dependency belongs to the innermost module that contains both of its ends. For example, when
//! `a::b::c` uses `a::d::e`, the graph of `a` gets the edge `b -> d`. The code in `a/mod.rs` is one
//! more node of that graph, so that no cycle can hide in it.
//!
//! A name that a module only re-exports belongs to the module that defines it. A glob counts as a
//! use of the module that it names, because generated code may use any name from it unseen.

use super::graph::{Import, is_group};
use super::rust_methods::CrateMethods;
use super::rust_modules::{MentionKind, Module, ModuleId, ROOT};
use super::rust_names::{Target, resolve};
use std::collections::BTreeMap;

const OWN_CODE: &str = "(own code)";

/// The edges between the children of each module, by the module's folder in the repository.
pub(super) type Graphs = BTreeMap<String, Vec<Import>>;

pub(super) struct CrateGraphs<'m, 'a> {
    modules: &'m [Module<'a>],
    /// For each module, the nodes that contain it, from the top level downwards.
    nodes: Vec<Vec<String>>,
    folder: &'a str,
    graphs: Graphs,
}

impl<'m, 'a> CrateGraphs<'m, 'a> {
    pub(super) fn from_imports(modules: &'m [Module<'a>]) -> Self {
        let folder = modules[ROOT].file.rsplit_once('/').expect("a root is in `src`").0;
        let nodes =
            modules.iter().map(|module| containing_nodes(modules, module, folder)).collect();
        let mut this = Self { modules, nodes, folder, graphs: Graphs::new() };

        for (id, module) in modules.iter().enumerate() {
            let mut mentions: Vec<_> = module.mentions.iter().collect();
            mentions.sort_by_key(|(_, line)| **line);
            for ((path, kind), line) in mentions {
                assert!(path != &["crate", "*"], "{}:{line}: name what you import", module.file);
                if let Some(used) = this.find_used_module(id, path, *kind) {
                    this.add_edge(id, used, *line, &path.join("::"));
                }
            }
        }
        this
    }

    pub(super) fn top_level_edges(&self) -> &[Import] {
        self.graphs.get(self.folder).map_or(&[], Vec::as_slice)
    }

    pub(super) fn with_method_calls(mut self) -> Graphs {
        let methods = CrateMethods::new(self.modules);

        for (id, module) in self.modules.iter().enumerate() {
            for (call, line) in &module.calls {
                if let Some(adding) = methods.find_adding_module(id, call) {
                    let file = self.modules[adding].file;
                    self.add_edge(id, adding, *line, &format!("{}(), added in {file}", call.name));
                }
            }
        }
        self.graphs
    }

    fn find_used_module(
        &self,
        user: ModuleId,
        path: &[&'a str],
        kind: MentionKind,
    ) -> Option<ModuleId> {
        let resolution = resolve(self.modules, user, path);
        let contains =
            |outer: ModuleId, inner: ModuleId| self.nodes[inner].starts_with(&self.nodes[outer]);

        // A top-level module answers for all that it exports, so that nobody can reach a lower
        // layer by way of a higher one.
        let is_other_top_level = |id: &ModuleId| match self.modules[*id].path.as_slice() {
            [] => false,
            [name] if is_group(self.folder, name) => false,
            _ => self.nodes[*id].first() != self.nodes[user].first(),
        };
        let entered = resolution.way.into_iter().find(is_other_top_level);
        let used = entered.or(resolution.target.module())?;

        let reexports_child = kind == MentionKind::Reexport && contains(user, used);
        let names_ancestor = resolution.target == Target::Module(used) && contains(used, user);
        (!reexports_child && !names_ancestor).then_some(used)
    }

    fn add_edge(&mut self, user: ModuleId, used: ModuleId, line: usize, name: &str) {
        let from = &self.nodes[user];
        let to = &self.nodes[used];
        if from == to {
            return;
        }

        let depth = from.iter().zip(to).take_while(|(from, to)| from == to).count();
        let folder = from[..depth].iter().fold(self.folder.to_owned(), |a, b| format!("{a}/{b}"));
        let node = |nodes: &[String]| nodes.get(depth).map_or(OWN_CODE, String::as_str).to_owned();
        let place = format!("{}:{line}: {name}", self.modules[user].file);
        let edge = Import { from: node(from), to: node(to), place };
        self.graphs.entry(folder).or_default().push(edge);
    }
}

fn containing_nodes(modules: &[Module], module: &Module, folder: &str) -> Vec<String> {
    // Below the top level, an inline module such as `mod generated` is part of its file.
    let parent = &modules[module.parent];
    if module.file == parent.file && !parent.path.is_empty() {
        return containing_nodes(modules, parent, folder);
    }

    let mut nodes = Vec::from_iter(module.path.iter().map(|name| (*name).to_owned()));
    if nodes.len() > 1 && is_group(folder, &nodes[0]) {
        let group = nodes.remove(0);
        nodes[0] = format!("{group}/{}", nodes[0]);
    }
    nodes
}
