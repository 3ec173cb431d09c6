//! Shows with small examples that the check finds each way to import a module, and nothing else.

use super::web_imports::WORKSPACE_FOLDER;
use super::*;

fn sources_in(folder: &str, files: &[(&str, &str)]) -> Sources {
    files.iter().map(|(path, text)| (format!("{folder}/{path}"), (*text).to_owned())).collect()
}

fn graphs_of(files: &[(&str, &str)]) -> Graphs {
    let sources = sources_in("src", files);
    CrateGraphs::from_imports(&read_crate(&sources, "src/lib.rs")).with_method_calls()
}

fn imports_of(files: &[(&str, &str)]) -> Vec<Import> {
    graphs_of(files).remove("src").unwrap_or_default()
}

/// `high` imports `low`, and `text` is the file `low/inner.rs`.
fn closes_cycle(text: &str) -> bool {
    let root = "mod low; mod high; pub use high::{A as Renamed, deep::*}; struct InRoot(Renamed);";
    let imports = imports_of(&[
        ("lib.rs", root),
        (
            "high.rs",
            "pub use crate::low::PassedOn; mod deep { pub fn globbed() {} } macro_rules! shout {}",
        ),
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
        "table! { name => [crate::high::A] }",
        "use crate::high::PassedOn;",
        "fn f() { S { ..crate::high::defaults() } }",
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
        r##"f!("\" crate::high", r#"" crate::high"#);"##,
        "#[cfg(test)] use crate::{low, high};",
        "fn f() { #[cfg(test)] crate::high::ALL.clear(); }",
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

    let steps = [
        "a -> b (src/a.rs:2: crate::b::B)",
        "b -> c (src/b.rs:1: crate::c::C)",
        "c -> a (src/c.rs:1: super::a::A)",
    ];
    assert_eq!(describe_cycles(&imports), [steps.join("\n    ")]);
}

#[test]
fn gateway_layer_may_use_only_lower_ones() {
    let root = "mod identity; mod live; mod api; mod server; mod stray; pub use server::Gateway;";
    for (name, violations) in [("identity", 0), ("api", 1), ("Gateway", 1), ("stray", 1)] {
        let imports = imports_of(&[("lib.rs", root), ("live.rs", &format!("use crate::{name};"))]);
        assert_eq!(find_layer_violations(&imports, gateway_layer).len(), violations, "{name}");
    }
}

/// In the module `outer`, `high` uses `low`. The arguments are further code in each file.
fn nested_graphs(own_code: &str, low: &str, high: &str) -> Graphs {
    graphs_of(&[
        ("lib.rs", "mod outer;"),
        ("outer/mod.rs", &format!("mod low; mod high; mod base; {own_code}")),
        ("outer/base.rs", "pub struct Base;"),
        ("outer/low.rs", &format!("pub struct Low; {low}")),
        ("outer/high/mod.rs", "mod deep; pub use deep::*; pub use super::base::Base;"),
        ("outer/high/deep.rs", &format!("use crate::outer::low::Low; pub struct High; {high}")),
    ])
}

fn has_nested_cycle(own_code: &str, low: &str, high: &str) -> bool {
    !find_cycle_violations(&nested_graphs(own_code, low, high)).is_empty()
}

#[test]
fn nested_modules_and_their_parent_form_no_cycle() {
    for (own_code, low, is_cycle) in [
        ("", "use super::high::High;", true),
        ("", "use super::base::Base;", false),
        ("struct Own(low::Low);", "use super::Own;", true),
        ("struct Own(high::High);", "use super::Own;", true),
        ("use low::helper; fn own() { run(helper) }", "use super::own;", true),
        ("struct Own(base::Base);", "use super::Own;", false),
        ("struct Own(low::Low);", "use crate::outer; fn f(_: outer::base::Base) {}", false),
    ] {
        assert_eq!(has_nested_cycle(own_code, low, ""), is_cycle, "{own_code} | {low}");
    }
}

#[test]
fn reexported_name_belongs_to_the_module_that_defines_it() {
    for (own_code, low, is_cycle) in [
        ("pub use high::High as Renamed;", "use super::Renamed;", true),
        ("pub use high::*;", "use crate::outer::High;", true),
        ("pub use low::Low; struct Own(Low);", "use super::Own;", true),
        ("pub use low::Low; struct Own;", "use super::Own;", false),
        ("pub use high::Base; struct Own(low::Low);", "use super::Base;", false),
        ("pub use std::fmt::Write; struct Own(low::Low);", "use super::Write;", false),
        ("pub use base::base; struct Own(low::Low);", "use super::base;", false),
        ("pub use low::*;", "pub use super::*; fn f(_: Missing) {}", false),
    ] {
        assert_eq!(has_nested_cycle(own_code, low, ""), is_cycle, "{own_code} | {low}");
    }
}

#[test]
fn generated_module_is_part_of_its_file() {
    for (low, is_cycle) in [
        ("mod generated { use crate::outer::high::*; }", true),
        ("mod generated { use crate::outer::base::*; }", false),
        ("mod generated { use super::Low; } use generated::Made; struct S(Made);", false),
    ] {
        assert_eq!(has_nested_cycle("", low, ""), is_cycle, "{low}");
    }
}

#[test]
fn caller_depends_on_the_module_that_adds_a_method() {
    let high = "impl<F: Fn() -> u8> Low<F> { pub fn send_reply(&self) {} pub fn close(&self) {} }";
    for low in [
        "fn f(low: Low) { low.send_reply() }",
        "fn f(low: Low) { low.send_reply::<u8>() }",
        "fn f() { all.map(Low::close) }",
        "impl Low { fn f(&self) { assert!(self.close()) } }",
        "impl Low { fn f(&self) { self.close() } }",
        "impl Drop for Low { fn drop(&mut self) { Self::close(self) } }",
    ] {
        assert!(has_nested_cycle("", low, high), "{low}");
    }
}

#[test]
fn call_that_may_mean_another_method_does_not_count() {
    let added = "impl Low { fn send_reply(&self) {} fn close(&self) {} fn is_empty(&self) {} }";
    let uncertain = "fn f(x: X) { x.send_reply() }";
    for (low, high) in [
        ("fn f(file: File) { file.close() }", added),
        ("fn f(text: &str) { text.is_empty() }", added),
        ("fn f(x: X) { x.send_reply; send_reply(); Other::send_reply() }", added),
        ("struct Other; impl Other { fn f(&self) { self.close() } }", added),
        ("trait T { fn send_reply(&self); } fn f(x: X) { x.send_reply() }", added),
        ("#[cfg(test)] fn f(low: Low) { low.send_reply() }", added),
        (uncertain, "mod generated {} use generated::Made; impl Made { fn send_reply(&self) {} }"),
        (uncertain, "impl High { fn send_reply(&self) {} }"),
        (uncertain, "impl Sender for Low { fn send_reply(&self) {} }"),
    ] {
        assert!(!has_nested_cycle("", low, high), "{low} | {high}");
    }
}

#[test]
fn cycle_is_reported_with_its_folder_and_its_steps() {
    let cyclic = nested_graphs("", "fn f() { Low::open() }", "impl Low { fn open() {} }");
    let layered = nested_graphs("", "", "");

    let lines = [
        "cycle in src/outer:",
        "high -> low (src/outer/high/deep.rs:1: Low)",
        "low -> high (src/outer/low.rs:1: open(), added in src/outer/high/deep.rs)",
    ];
    assert_eq!(find_cycle_violations(&cyclic), [lines.join("\n    ")]);
    assert!(find_cycle_violations(&layered).is_empty());
}

#[test]
fn families_may_use_each_other_but_their_features_may_not() {
    for (used, cycles) in [("access::audit", 0), ("access::accounts", 1)] {
        let files = [
            ("lib.rs", "mod access; mod sites;"),
            ("access/mod.rs", "mod accounts; mod audit;"),
            ("access/accounts.rs", "use crate::sites::setup::A;"),
            ("sites/mod.rs", "mod setup;"),
            ("sites/setup.rs", &format!("use crate::{used}::B;")),
        ];
        let sources = sources_in("services/desk/src", &files);

        let modules = read_crate(&sources, "services/desk/src/lib.rs");
        let graphs = CrateGraphs::from_imports(&modules).with_method_calls();

        assert_eq!(find_cycle_violations(&graphs).len(), cycles, "{used}");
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
