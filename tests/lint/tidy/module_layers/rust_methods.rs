//! Finds the calls of methods that a module adds to a type of another module.
//!
//! Such a call needs no import. If `replies.rs` holds an `impl Conversation` with `send_reply`,
//! then `state.rs` can call `self.send_reply()`, and depends on `replies.rs` without naming it.
//!
//! We know no types, so a call counts only where it identifies the method safely.
//! Either the code shows the type, as in `self.name()`, `Self::name` and `Type::name`, or the name
//! is distinctive: it has several words, no other method of the crate has it, and it is not listed
//! in `FOREIGN_METHODS`. A call such as `conversation.close()` therefore goes unnoticed.

use super::rust_modules::{MethodCall, Module, ModuleId};
use super::rust_names::{Target, resolve};
use std::collections::BTreeMap;

/// Methods of std and of other crates. Add a name here if the check mistakes a call of such a
/// method for a call of an added one.
const FOREIGN_METHODS: &[&str] = &[
    "as_bytes",
    "as_ref",
    "as_str",
    "contains_key",
    "get_mut",
    "into_inner",
    "is_empty",
    "reserve_capacity",
    "to_string",
];

struct Method<'a> {
    module: ModuleId,
    /// Unknown for the method of a trait.
    inherent_type: Target<'a>,
}

pub(super) struct CrateMethods<'m, 'a> {
    modules: &'m [Module<'a>],
    by_name: BTreeMap<&'a str, Vec<Method<'a>>>,
}

impl<'m, 'a> CrateMethods<'m, 'a> {
    pub(super) fn new(modules: &'m [Module<'a>]) -> Self {
        let mut by_name: BTreeMap<_, Vec<_>> = BTreeMap::new();

        for (id, module) in modules.iter().enumerate() {
            for block in &module.blocks {
                let path = block.inherent_type.as_ref();
                let inherent_type =
                    path.map_or(Target::Unknown, |p| resolve(modules, id, p).target);
                for name in &block.methods {
                    by_name.entry(*name).or_default().push(Method { module: id, inherent_type });
                }
            }
        }
        Self { modules, by_name }
    }

    /// The module that has added the called method to the type of another module.
    pub(super) fn find_adding_module(
        &self,
        caller: ModuleId,
        call: &MethodCall<'a>,
    ) -> Option<ModuleId> {
        let is_distinctive = call.name.contains('_') && !FOREIGN_METHODS.contains(&call.name);
        let method = match (&call.receiver, self.by_name.get(call.name)?.as_slice()) {
            (Some(path), methods) => {
                let receiver = resolve(self.modules, caller, path).target;
                methods.iter().find(|method| method.inherent_type == receiver)?
            }
            (None, [method]) if is_distinctive => method,
            (None, _) => return None,
        };

        let type_file = self.modules[method.inherent_type.module()?].file;
        (type_file != self.modules[method.module].file).then_some(method.module)
    }
}
