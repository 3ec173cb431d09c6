//! Shows with small examples that the check finds each way to import a module, and nothing else.

use super::web_imports::WORKSPACE_FOLDER;
use super::*;

fn sources_in(folder: &str, files: &[(&str, &str)]) -> Sources {
    files.iter().map(|(path, text)| (format!("{folder}/{path}"), (*text).to_owned())).collect()
}

fn imports_of(files: &[(&str, &str)]) -> Vec<Import> {
    crate_imports(&sources_in("src", files), "src/lib.rs")
}

/// `high` imports `low`, and `text` is the file `low/inner.rs`.
fn closes_cycle(text: &str) -> bool {
    let root = "mod low; mod high; pub use high::{A as Renamed, deep::*}; struct InRoot(Renamed);";
    let imports = imports_of(&[
        ("lib.rs", root),
        ("high.rs", "use crate::low; mod deep { pub fn globbed() {} } macro_rules! shout {}"),
        ("low/mod.rs", "mod inner; #[cfg(test)] mod checks;"),
        ("low/checks.rs", "use crate::high;"),
        ("low/inner.rs", text),
    ]);
    !describe_cycles(&imports).is_empty()
}

#[test]
fn every_form_of_rust_import_counts() {
    for text in [
        "pub use crate::high::A;",
        "use crate::{low::{self, B as C},\n high::{deep::{D}}};",
        "use super::super::high;",
        "mod nested { use super::super::super::high::*; }",
        "fn f<'a>(_: &'a str) { g('\"', \"//\", crate::high::h::<u8>()) }",
        "fn f() { for _ in crate::high::ALL {} }",
        "use crate::Renamed;",
        "use crate::globbed;",
        "use crate::InRoot;",
        "crate::shout!();",
        "#[cfg(test)] mod tests {} use crate::high;",
        "struct S { #[cfg(test)] a: u8, b: crate::high::A }",
        "#[cfg(feature = \"x\")] use crate::high;",
    ] {
        assert!(closes_cycle(text), "{text}");
    }
}

#[test]
fn tests_comments_and_texts_do_not_count() {
    for text in [
        "use super::high;",
        "use other::high;",
        "mod nested { use super::super::high; }",
        "// crate::high\n/* crate::high */",
        r##"f("\" crate::high", r#"" crate::high"#);"##,
        "#[cfg(test)] use crate::{low, high};",
        "#[cfg(test)] fn f<A, B>() { crate::high::g() }",
        "#[cfg(test)] mod tests { fn f() { '}'; } use crate::high; }",
    ] {
        assert!(!closes_cycle(text), "{text}");
    }
}

#[test]
#[should_panic(expected = "name what you import")]
fn glob_of_the_root_is_rejected() {
    closes_cycle("use crate::*;");
}

#[test]
fn cycle_is_shown_with_an_import_for_each_step() {
    let imports = imports_of(&[
        ("lib.rs", "mod a; mod b; mod c; mod d;"),
        ("a.rs", "use crate::d;\nuse crate::b::B;"),
        ("b.rs", "use crate::c::C;"),
        ("c.rs", "use super::a::A;"),
    ]);

    let steps =
        ["a -> b (src/a.rs:2: b::B)", "b -> c (src/b.rs:1: c::C)", "c -> a (src/c.rs:1: a::A)"];
    assert_eq!(describe_cycles(&imports), [steps.join("\n    ")]);
}

#[test]
fn layer_folders_hide_no_cycle_and_no_upward_import() {
    let imports = imports_of(&[
        ("lib.rs", "mod l1_low; mod l2_high; pub use l1_low::*; pub use l2_high::*;"),
        ("l1_low/mod.rs", "pub mod a { use crate::b; } pub mod b { use super::a; use crate::c; }"),
        ("l2_high/mod.rs", "pub mod c; pub mod d { use crate::a; }"),
    ]);

    assert_eq!(describe_cycles(&imports).len(), 1);
    assert_eq!(
        find_layer_violations(&imports, layer_number),
        ["points upwards: l1_low/b -> l2_high/c (src/l1_low/mod.rs:1: c)"]
    );
}

#[test]
fn gateway_layer_may_use_only_lower_ones() {
    let root = "mod identity; mod live; mod api; mod server; mod stray; pub use server::Gateway;";
    for (name, violations) in [("identity", 0), ("api", 1), ("Gateway", 1), ("stray", 1)] {
        let imports = imports_of(&[("lib.rs", root), ("live.rs", &format!("use crate::{name};"))]);
        assert_eq!(find_layer_violations(&imports, gateway_layer).len(), violations, "{name}");
    }
}

#[test]
fn every_form_of_web_import_counts() {
    for (file, text, cycles) in [
        ("kit/a.ts", "import {\n  b,\n} from \"../main\";", 1),
        ("kit/a.ts", "import type { B } from \"../main.tsx\";", 1),
        ("kit/a.ts", "export * from \"../main\";", 1),
        ("kit/a.ts", "import \"../main\";", 1),
        ("kit/deep/a.ts", "lazy(() => import(\n  \"../../main\"\n));", 1),
        ("kit/deep/a.ts", "import \"../main\";", 0),
        ("kit/a.ts", "import \"../../main\";", 0),
        ("kit/a.ts", "// import \"../main\";", 0),
        ("kit/a.test.ts", "import \"../main\";", 0),
    ] {
        let files = [("main.tsx", "import \"./kit/a\";"), (file, text)];
        let imports = workspace_imports(&sources_in(WORKSPACE_FOLDER, &files));
        assert_eq!(describe_cycles(&imports).len(), cycles, "{file}: {text}");
    }
}
