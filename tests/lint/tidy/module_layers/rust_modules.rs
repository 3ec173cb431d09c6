//! Reads what each module of a crate defines, imports, names and calls, by following `mod` from the
//! crate's root. It records names as they are written, and leaves their meaning to `rust_names`.

use super::graph::Sources;
use proc_macro2::{Delimiter, TokenStream, TokenTree};
use std::collections::{BTreeMap, BTreeSet};
use syn::visit::{self, Visit};
use syn::{Attribute, Expr, Ident, Item, UseTree};

/// An index into the result of `read_crate`.
pub(super) type ModuleId = usize;
pub(super) const ROOT: ModuleId = 0;

pub(super) type ItemPath<'a> = Vec<&'a str>;

#[derive(Default)]
pub(super) struct Module<'a> {
    /// Starts at the crate's root.
    pub path: ItemPath<'a>,
    pub file: &'a str,
    pub parent: ModuleId,
    pub children: BTreeMap<&'a str, ModuleId>,
    pub items: BTreeSet<&'a str>,
    /// The path behind each name that `use` binds.
    pub bindings: BTreeMap<&'a str, ItemPath<'a>>,
    pub globs: Vec<ItemPath<'a>>,
    /// Each with the first line where it stands.
    pub mentions: BTreeMap<(ItemPath<'a>, MentionKind), usize>,
    /// Each with the first line where it stands.
    pub calls: BTreeMap<MethodCall<'a>, usize>,
    pub blocks: Vec<MethodBlock<'a>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MentionKind {
    Code,
    /// A `pub use` or a glob, which may only pass names on to other modules.
    Reexport,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MethodCall<'a> {
    pub name: &'a str,
    /// The type, where the code shows it: `self.name()`, `Self::name` and `Type::name`.
    pub receiver: Option<ItemPath<'a>>,
}

/// An `impl` or a `trait`.
pub(super) struct MethodBlock<'a> {
    /// The `T` of `impl T`. A trait and its implementations have none.
    pub inherent_type: Option<ItemPath<'a>>,
    pub methods: Vec<&'a str>,
}

pub(super) fn crate_roots(sources: &Sources) -> impl Iterator<Item = &String> {
    sources.keys().filter(|path| path.ends_with("/src/lib.rs") || path.ends_with("/src/main.rs"))
}

pub(super) fn read_crate<'a>(sources: &'a Sources, root_file: &'a str) -> Vec<Module<'a>> {
    let mut reader = CrateReader {
        sources,
        folder: root_file.rsplit_once('/').expect("a root is in `src`").0,
        modules: vec![Module::default()],
        current: ROOT,
        self_type: None,
    };
    reader.read_file(root_file);
    reader.modules
}

struct CrateReader<'a> {
    sources: &'a Sources,
    folder: &'a str,
    modules: Vec<Module<'a>>,
    current: ModuleId,
    /// What `Self` stands for, inside an `impl` or a `trait`.
    self_type: Option<ItemPath<'a>>,
}

/// The names outlive the tree of their file. They are leaked, because the process is short.
fn name_of(ident: &Ident) -> &'static str {
    ident.to_string().leak()
}

fn line_of(ident: &Ident) -> usize {
    ident.span().start().line
}

fn is_test_only(attributes: &[Attribute]) -> bool {
    let mut lists = attributes.iter().filter_map(|attribute| attribute.meta.require_list().ok());
    lists.any(|list| list.path.is_ident("cfg") && list.tokens.to_string() == "test")
}

impl<'a> CrateReader<'a> {
    fn module(&mut self) -> &mut Module<'a> {
        &mut self.modules[self.current]
    }

    fn read_file(&mut self, file: &'a str) {
        self.module().file = file;
        let tree = syn::parse_file(&self.sources[file]);
        self.visit_file(&tree.unwrap_or_else(|error| panic!("{file}: {error}")));
    }

    fn read_use(&mut self, tree: &UseTree, mut path: ItemPath<'a>, kind: MentionKind, line: usize) {
        let (last, alias) = match tree {
            UseTree::Path(step) => {
                path.push(name_of(&step.ident));
                return self.read_use(&step.tree, path, kind, line);
            }
            UseTree::Group(group) => {
                for tree in &group.items {
                    self.read_use(tree, path.clone(), kind, line);
                }
                return;
            }
            UseTree::Glob(_) => {
                self.module().globs.push(path.clone());
                path.push("*");
                self.module().mentions.entry((path, MentionKind::Reexport)).or_insert(line);
                return;
            }
            UseTree::Name(leaf) => (name_of(&leaf.ident), None),
            UseTree::Rename(leaf) => (name_of(&leaf.ident), Some(name_of(&leaf.rename))),
        };

        path.push(last);
        path.retain(|segment| *segment != "self");
        let name = alias.or(path.last().copied()).unwrap_or_default();
        self.module().bindings.insert(name, path.clone());
        self.module().mentions.entry((path, kind)).or_insert(line);
    }

    /// A path, a type, a constant or a called function may be another module's, but a variable is not.
    fn read_path(&mut self, segments: &[&Ident], is_called: bool) {
        let mut path = Vec::from_iter(segments.iter().map(|segment| name_of(segment)));
        let line = line_of(segments[0]);
        match path.as_slice() {
            [name] if !is_called && !name.starts_with(char::is_uppercase) => return,
            ["Self", name] => self.add_call(name, self.self_type.clone(), line),
            [receiver @ .., name] if !receiver.is_empty() => {
                self.add_call(name, Some(receiver.to_vec()), line);
            }
            _ => {}
        }
        path.retain(|segment| *segment != "self");
        self.module().mentions.entry((path, MentionKind::Code)).or_insert(line);
    }

    fn read_method_call(&mut self, method: &Ident, is_on_self: bool) {
        let receiver = if is_on_self { self.self_type.clone() } else { None };
        self.add_call(name_of(method), receiver, line_of(method));
    }

    fn add_call(&mut self, name: &'a str, receiver: Option<ItemPath<'a>>, line: usize) {
        self.module().calls.entry(MethodCall { name, receiver }).or_insert(line);
    }

    /// The arguments of a macro need not be Rust, so this looks only for paths and calls.
    fn read_macro_arguments(&mut self, tokens: TokenStream) {
        use TokenTree::{Group, Ident as Word, Punct};
        let tokens = Vec::from_iter(tokens);
        let mut rest = tokens.as_slice();

        while let [first, after @ ..] = rest {
            let before = &tokens[..tokens.len() - rest.len()];
            rest = after;
            if let Group(group) = first {
                self.read_macro_arguments(group.stream());
            }
            let Word(word) = first else { continue };

            let mut segments = vec![word];
            while let [Punct(one), Punct(two), Word(next), after @ ..] = rest
                && [one.as_char(), two.as_char()] == [':', ':']
            {
                segments.push(next);
                rest = after;
            }
            let is_called =
                matches!(rest, [Group(group), ..] if group.delimiter() == Delimiter::Parenthesis);
            match before {
                [.., Word(keyword)] if keyword == "fn" => {}
                [.., receiver, Punct(dot)] if dot.as_char() == '.' && segments.len() == 1 => {
                    if is_called {
                        let is_on_self = matches!(receiver, Word(name) if name == "self");
                        self.read_method_call(word, is_on_self);
                    }
                }
                _ => self.read_path(&segments, is_called),
            }
        }
    }
}

impl Visit<'_> for CrateReader<'_> {
    fn visit_item(&mut self, item: &Item) {
        let (attributes, name) = match item {
            Item::Const(item) => (&item.attrs, Some(&item.ident)),
            Item::Enum(item) => (&item.attrs, Some(&item.ident)),
            Item::Fn(item) => (&item.attrs, Some(&item.sig.ident)),
            Item::Macro(item) => (&item.attrs, item.ident.as_ref()),
            Item::Static(item) => (&item.attrs, Some(&item.ident)),
            Item::Struct(item) => (&item.attrs, Some(&item.ident)),
            Item::Trait(item) => (&item.attrs, Some(&item.ident)),
            Item::Type(item) => (&item.attrs, Some(&item.ident)),
            Item::Impl(item) => (&item.attrs, None),
            Item::Mod(item) => (&item.attrs, None),
            Item::Use(item) => (&item.attrs, None),
            _ => return,
        };
        if is_test_only(attributes) {
            return;
        }

        if let Some(name) = name.map(name_of) {
            self.module().items.insert(name);
            // An exported macro has its path in the crate's root, wherever it is defined.
            if matches!(item, Item::Macro(_)) {
                let path = [&["crate"], self.module().path.as_slice(), &[name]].concat();
                self.modules[ROOT].bindings.entry(name).or_insert(path);
            }
        }
        visit::visit_item(self, item);
    }

    fn visit_item_mod(&mut self, declaration: &syn::ItemMod) {
        let name = name_of(&declaration.ident);
        let parent = self.current;
        let path = [self.module().path.as_slice(), &[name]].concat();
        let stem = format!("{}/{}", self.folder, path.join("/"));
        let file = self.module().file;
        self.current = self.modules.len();
        self.modules[parent].children.insert(name, self.current);
        self.modules.push(Module { path, file, parent, ..Module::default() });

        let files = [format!("{stem}.rs"), format!("{stem}/mod.rs")];
        if declaration.content.is_some() {
            visit::visit_item_mod(self, declaration);
        } else if let Some((file, _)) = files.iter().find_map(|f| self.sources.get_key_value(f)) {
            self.read_file(file);
        }
        self.current = parent;
    }

    fn visit_item_use(&mut self, item: &syn::ItemUse) {
        let is_private = matches!(item.vis, syn::Visibility::Inherited);
        let kind = if is_private { MentionKind::Code } else { MentionKind::Reexport };
        self.read_use(&item.tree, Vec::new(), kind, item.use_token.span.start().line);
    }

    fn visit_item_impl(&mut self, block: &syn::ItemImpl) {
        let mut path = Vec::new();
        if let syn::Type::Path(named) = &*block.self_ty {
            path.extend(named.path.segments.iter().map(|segment| name_of(&segment.ident)));
        }
        let inherent_type = if block.trait_.is_none() { Some(path.clone()) } else { None };
        self.module().blocks.push(MethodBlock { inherent_type, methods: Vec::new() });

        let outer = self.self_type.replace(path);
        visit::visit_item_impl(self, block);
        self.self_type = outer;
    }

    fn visit_item_trait(&mut self, block: &syn::ItemTrait) {
        self.module().blocks.push(MethodBlock { inherent_type: None, methods: Vec::new() });

        let outer = self.self_type.replace(vec![name_of(&block.ident)]);
        visit::visit_item_trait(self, block);
        self.self_type = outer;
    }

    fn visit_impl_item_fn(&mut self, method: &syn::ImplItemFn) {
        if !is_test_only(&method.attrs) {
            visit::visit_impl_item_fn(self, method);
        }
    }

    fn visit_signature(&mut self, signature: &syn::Signature) {
        if self.self_type.is_some()
            && let Some(block) = self.module().blocks.last_mut()
        {
            block.methods.push(name_of(&signature.ident));
        }
        visit::visit_signature(self, signature);
    }

    fn visit_field(&mut self, field: &syn::Field) {
        if !is_test_only(&field.attrs) {
            visit::visit_field(self, field);
        }
    }

    /// `pub(in crate::a)` imports nothing.
    fn visit_visibility(&mut self, _: &syn::Visibility) {}

    fn visit_path(&mut self, path: &syn::Path) {
        self.read_path(&Vec::from_iter(path.segments.iter().map(|segment| &segment.ident)), false);
        visit::visit_path(self, path);
    }

    fn visit_expr_call(&mut self, call: &syn::ExprCall) {
        if let Expr::Path(function) = &*call.func
            && let Some(name) = function.path.get_ident()
        {
            self.read_path(&[name], true);
        }
        visit::visit_expr_call(self, call);
    }

    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        if is_test_only(&call.attrs) {
            return;
        }
        let is_on_self = matches!(&*call.receiver, Expr::Path(name) if name.path.is_ident("self"));
        self.read_method_call(&call.method, is_on_self);
        visit::visit_expr_method_call(self, call);
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        self.visit_path(&call.path);
        self.read_macro_arguments(call.tokens.clone());
    }
}
