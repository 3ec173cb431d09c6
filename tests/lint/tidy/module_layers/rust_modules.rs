//! Reads what each module of a crate defines, imports, names and calls, by following `mod` from the
//! crate's root. It records names as they are written, and leaves their meaning to `rust_names`.

use super::graph::Sources;
use super::rust_tokens::{Token, is_word_char, item_length, product_tokens, starts_with};
use std::collections::{BTreeMap, BTreeSet};

const ITEM_KEYWORDS: [&str; 7] = ["fn", "struct", "enum", "trait", "type", "const", "static"];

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
        modules: vec![Module { file: root_file, ..Module::default() }],
    };
    reader.read_code(ROOT, &product_tokens(&sources[root_file]), None);
    reader.modules
}

struct CrateReader<'a> {
    sources: &'a Sources,
    folder: &'a str,
    modules: Vec<Module<'a>>,
}

impl<'a> CrateReader<'a> {
    /// Inside an `impl` or a `trait`, `self_type` is what `Self` stands for.
    fn read_code(&mut self, id: ModuleId, tokens: &[Token<'a>], self_type: Option<&[&'a str]>) {
        let mut rest = tokens;

        while let [token, next, ..] = rest {
            let previous = tokens[..tokens.len() - rest.len()].last().map_or("", |last| last.text);
            // Elsewhere, `impl` begins the type of an argument or of a result.
            let begins_item = matches!(previous, "" | "{" | "}" | ";" | "]" | "unsafe");
            let module = &mut self.modules[id];

            match token.text {
                "mod" => self.read_child_module(id, take_item(&mut rest)),
                "impl" if begins_item => self.read_method_block(id, take_item(&mut rest)),
                "trait" => self.read_method_block(id, take_item(&mut rest)),
                "use" => module.read_use(&mut rest, matches!(previous, "pub" | ")")),
                "!" if previous == "macro_rules" => {
                    self.define_macro(id, next.text);
                    rest = &rest[2..];
                }
                word if ITEM_KEYWORDS.contains(&word) && !matches!(previous, "'" | "*") => {
                    if self_type.is_none() {
                        module.items.insert(next.text);
                    }
                    // The name that is being defined must not be read as a call.
                    rest = &rest[if word == "fn" { 2 } else { 1 }..];
                }
                _ => module.read_name(&mut rest, previous, self_type),
            }
        }
    }

    fn read_child_module(&mut self, parent: ModuleId, declaration: &[Token<'a>]) {
        let [_, name, body @ ..] = declaration else { return };
        let id = self.modules.len();
        let path = [self.modules[parent].path.as_slice(), &[name.text]].concat();
        let stem = format!("{}/{}", self.folder, path.join("/"));
        let file = self.modules[parent].file;
        self.modules[parent].children.insert(name.text, id);
        self.modules.push(Module { path, file, parent, ..Module::default() });

        let files = [format!("{stem}.rs"), format!("{stem}/mod.rs")];
        if !starts_with(body, &[";"]) {
            self.read_code(id, body, None);
        } else if let Some((file, text)) = files.iter().find_map(|f| self.sources.get_key_value(f))
        {
            self.modules[id].file = file;
            self.read_code(id, &product_tokens(text), None);
        }
    }

    fn read_method_block(&mut self, id: ModuleId, block: &[Token<'a>]) {
        let header = words_outside_generics(block);
        let is_trait = block[0].text == "trait";
        let trait_end = header.iter().position(|word| *word == "for");
        let self_type = header[trait_end.unwrap_or(0) + 1..].to_vec();
        if is_trait {
            self.modules[id].items.insert(block[1].text);
        }
        self.read_code(id, &block[1..], Some(&self_type));

        let functions = block.windows(2).filter(|pair| pair[0].text == "fn");
        self.modules[id].blocks.push(MethodBlock {
            inherent_type: (!is_trait && trait_end.is_none()).then_some(self_type),
            methods: functions.map(|pair| pair[1].text).collect(),
        });
    }

    /// An exported macro has its path in the crate's root, wherever it is defined.
    fn define_macro(&mut self, id: ModuleId, name: &'a str) {
        let path = [&["crate"], self.modules[id].path.as_slice(), &[name]].concat();
        self.modules[id].items.insert(name);
        self.modules[ROOT].bindings.entry(name).or_insert(path);
    }
}

impl<'a> Module<'a> {
    fn read_use(&mut self, rest: &mut &[Token<'a>], is_public: bool) {
        let line = rest[0].line;
        *rest = &rest[1..];

        for (path, name) in take_paths(rest, Vec::new()) {
            let passes_on = is_public || name == "*";
            let kind = if passes_on { MentionKind::Reexport } else { MentionKind::Code };
            if let [parent @ .., "*"] = path.as_slice() {
                self.globs.push(parent.to_vec());
            } else {
                self.bindings.insert(name, path.clone());
            }
            self.mentions.entry((path, kind)).or_insert(line);
        }
    }

    /// Takes at least one token. A path, a type, a constant or a called function may be another
    /// module's, but a variable is not.
    fn read_name(
        &mut self,
        rest: &mut &[Token<'a>],
        previous: &str,
        self_type: Option<&[&'a str]>,
    ) {
        let Token { text: word, line } = rest[0];
        let is_called = matches!(rest[1].text, "(" | "::") && word.starts_with(is_word_char);

        if let [Token { text: "self", .. }, Token { text: ".", .. }, name, next, ..] = **rest
            && matches!(next.text, "(" | "::")
        {
            self.add_call(name.text, self_type, name.line);
            *rest = &rest[3..];
        } else if previous == "." && is_called {
            self.add_call(word, None, line);
            *rest = &rest[1..];
        } else if is_called || word.starts_with(char::is_uppercase) {
            for (path, _) in take_paths(rest, Vec::new()) {
                match path.as_slice() {
                    // `pub(in crate::a)` imports nothing.
                    _ if previous == "in" && starts_with(rest, &[")"]) => continue,
                    ["Self", name] => self.add_call(name, self_type, line),
                    [receiver @ .., name] if !receiver.is_empty() => {
                        self.add_call(name, Some(receiver), line);
                    }
                    _ => {}
                }
                self.mentions.entry((path, MentionKind::Code)).or_insert(line);
            }
        } else {
            *rest = &rest[1..];
        }
    }

    fn add_call(&mut self, name: &'a str, receiver: Option<&[&'a str]>, line: usize) {
        self.calls
            .entry(MethodCall { name, receiver: receiver.map(<[_]>::to_vec) })
            .or_insert(line);
    }
}

fn take_item<'t, 'a>(rest: &mut &'t [Token<'a>]) -> &'t [Token<'a>] {
    // The comma in `trait A<B, C>` must not end the item, so the search starts at the body.
    let body = rest.iter().position(|token| matches!(token.text, "{" | ";")).unwrap_or(0);
    let (item, after) = rest.split_at(body + item_length(&rest[body..]));
    *rest = after;
    item
}

/// Reduces `impl<T: A> B<T> for c::D<T> where … {` to `impl B for c D`.
fn words_outside_generics<'a>(block: &[Token<'a>]) -> Vec<&'a str> {
    let mut words = Vec::new();
    let mut depth = 0;

    for token in block.iter().take_while(|token| !matches!(token.text, "{" | "where")) {
        match token.text {
            "<" => depth += 1,
            ">" => depth -= 1,
            word if depth == 0 && word.starts_with(is_word_char) => words.push(word),
            _ => {}
        }
    }
    words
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
            "self" | "<" => {}
            segment => path.push(segment),
        }
        if !take_if(rest, "::") {
            break;
        }
    }

    let is_renamed = starts_with(rest, &["as"]);
    let alias = rest.get(1).filter(|_| is_renamed).map(|token| token.text);
    let name = alias.or(path.last().copied()).unwrap_or_default();
    vec![(path, name)]
}
