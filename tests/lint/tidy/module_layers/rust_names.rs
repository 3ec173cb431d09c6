//! Follows a path through imports and re-exports to the module that defines what it names.

use super::rust_modules::{Module, ModuleId, ROOT};

pub(super) struct Resolution<'a> {
    /// The modules through which the path leads, in their order.
    pub way: Vec<ModuleId>,
    pub target: Target<'a>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Target<'a> {
    Module(ModuleId),
    Item(ModuleId, &'a str),
    /// A name of another crate, a variable or a type parameter.
    Unknown,
}

impl Target<'_> {
    pub(super) fn module(self) -> Option<ModuleId> {
        match self {
            Self::Module(id) | Self::Item(id, _) => Some(id),
            Self::Unknown => None,
        }
    }
}

pub(super) fn resolve<'a>(
    modules: &[Module<'a>],
    id: ModuleId,
    path: &[&'a str],
) -> Resolution<'a> {
    let mut resolver = Resolver { modules, way: Vec::new(), open_lookups: Vec::new() };
    let target = resolver.follow_path(id, path, false);
    Resolution { way: resolver.way, target }
}

struct Resolver<'m, 'a> {
    modules: &'m [Module<'a>],
    way: Vec<ModuleId>,
    /// Two globs may import each other, so a lookup must not start again while it is running.
    open_lookups: Vec<(ModuleId, &'a str)>,
}

impl<'a> Resolver<'_, 'a> {
    /// A module and a function may share a name, as after `pub use parse::parse`. The module is
    /// meant if further segments follow, and `continues` says that they follow `path`.
    fn follow_path(&mut self, start: ModuleId, path: &[&'a str], continues: bool) -> Target<'a> {
        let mut target = Target::Module(start);

        for (index, &name) in path.iter().enumerate() {
            let Target::Module(id) = target else { break };
            // A module also has names that we cannot see, because a macro defines them.
            let is_inside = index > 0 && id != ROOT;
            let unseen = if is_inside { Target::Item(id, name) } else { Target::Unknown };

            target = match name {
                "crate" => Target::Module(ROOT),
                "super" => Target::Module(self.modules[id].parent),
                _ => self.look_up(id, name, continues || index + 1 < path.len()).unwrap_or(unseen),
            };
            self.way.extend(target.module());
        }
        target
    }

    fn look_up(&mut self, id: ModuleId, name: &'a str, continues: bool) -> Option<Target<'a>> {
        let module = &self.modules[id];
        let child = module.children.get(name).copied().map(Target::Module);
        if continues && child.is_some() || self.open_lookups.contains(&(id, name)) {
            return child;
        }
        if module.items.contains(name) {
            return Some(Target::Item(id, name));
        }

        self.open_lookups.push((id, name));
        let bound = module.bindings.get(name).map(|path| self.follow_path(id, path, continues));
        let target = bound.or(child).or_else(|| self.look_up_in_globs(id, name, continues));
        self.open_lookups.pop();
        target
    }

    fn look_up_in_globs(
        &mut self,
        id: ModuleId,
        name: &'a str,
        continues: bool,
    ) -> Option<Target<'a>> {
        let way_length = self.way.len();

        for glob in &self.modules[id].globs {
            if let Target::Module(source) = self.follow_path(id, glob, true)
                && let Some(target) = self.look_up(source, name, continues)
            {
                return Some(target);
            }
            self.way.truncate(way_length);
        }
        None
    }
}
