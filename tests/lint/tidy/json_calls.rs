//! Compares the schema of the JSON between processes with its snapshot, `json_calls.txt`. An old
//! and a new process must understand each other, and `buf breaking` sees only Protobuf.
//!
//! The schema is read from the formatted source: every RPC of `role_calls!`, and every type that it
//! reaches, with its `serde` attributes. The code of a hand-written serializer is not part of it.

use crate::{assert_no_violations, read_files_with_endings, repository_path};
use std::collections::{BTreeMap, BTreeSet};

const SNAPSHOT: &str = "tests/lint/tidy/json_calls.txt";
const SOURCE_FOLDERS: [&str; 6] = [
    "services/lib/runtime/",
    "services/lib/core/",
    "services/lib/desk-core/",
    "services/lib/rpc/",
    "services/lib/desk-rpc/",
    "proto/src/",
];
/// These travel as JSON inside `CallVoterRequest`.
const EMBEDDED_TYPES: &str = "PresenceCommand PresenceReply MembershipChange";
/// A hand-written serializer may name the type that it writes with this attribute.
const STAND_IN: &str = "schemars(with";

/// One line for each RPC, field and variant, so that their order and their files do not matter.
fn describe_schema(sources: &[String]) -> BTreeSet<String> {
    let mut unvisited = vec![format!("embedded {EMBEDDED_TYPES}")];
    let mut types: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for item in sources.iter().flat_map(|source| top_level_items(source)) {
        if item.starts_with("role_calls!") {
            unvisited.extend(describe_calls(&item));
        } else if let Some((name, lines)) = describe_type(&item) {
            types.entry(name).or_default().extend(lines);
        }
    }

    let mut schema = BTreeSet::new();
    while let Some(line) = unvisited.pop() {
        // The first word names the owner. `buf breaking` guards the types of `v1`.
        let used = line.split_once(' ').map_or("", |(_, used)| used).replace("v1::", "v1_");
        let words = used.split(|c| !is_word_char(c));
        unvisited.extend(words.filter_map(|word| types.remove(word)).flatten());
        schema.insert(line);
    }
    schema
}

fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Each item as one line, with its attributes and without comments.
fn top_level_items(source: &str) -> Vec<String> {
    let mut items = Vec::new();
    let mut words: Vec<&str> = Vec::new();
    for line in source.lines().filter(|line| !line.trim_start().starts_with("//")) {
        let code = line.split_once(" // ").map_or(line, |(code, _)| code);
        let has_item_ended = words.last().is_some_and(|word| word.ends_with(['}', ';']));
        if has_item_ended && code.starts_with(|c| c == '#' || is_word_char(c)) {
            items.push(std::mem::take(&mut words).join(" "));
        }
        words.extend(code.split_whitespace());
    }
    items.push(words.join(" "));

    // The width of an item decides about these commas and spaces.
    for item in &mut items {
        *item = item.replace("( ", "(").replace(", )", ")").replace(" )", ")").replace(", }", " }");
    }
    items
}

fn describe_calls(item: &str) -> impl Iterator<Item = String> {
    let service = item.split('"').nth(1).expect("role_calls! begins with the service's name");
    item.split("async fn ").skip(1).map(move |call| {
        let (signature, _route) = call.split_once(" =>").expect("a call has a route");
        format!("{service} {}", signature.replace('&', ""))
    })
}

/// `None` unless the item is an alias or derives a trait of serde.
fn describe_type(item: &str) -> Option<(String, Vec<String>)> {
    let mut text = keep_only_serde_attributes(item);
    for visibility in ["pub ", "pub(crate) ", "pub(super) "] {
        text = text.replace(visibility, "");
    }
    let (attributes, declaration) = split_attributes(&text);
    let (keyword, declaration) = declaration.split_once(' ')?;
    let is_serialized =
        ["Serialize", "Deserialize", STAND_IN].iter().any(|mark| item.contains(mark));
    if !(keyword == "type" || is_serialized && matches!(keyword, "struct" | "enum")) {
        return None;
    }

    let (name, body) = split_first_word(declaration);
    let (head, mut members) = body.split_once(" { ").unwrap_or((body, ""));
    let mut lines = vec![format!("{name} {keyword}{head}{attributes}")];
    while !members.is_empty() {
        let (member, rest) = split_outside_brackets(members, &[',', '}']);
        let (attributes, member) = split_attributes(member.trim());
        let (member, content) = split_first_word(member);
        let space = if content.starts_with('(') { " " } else { "" };
        lines.push(format!("{name}.{member}{space}{content}{attributes}"));
        members = rest;
    }
    Some((name.to_owned(), lines))
}

fn keep_only_serde_attributes(mut text: &str) -> String {
    let mut kept = String::new();
    while let Some((before, rest)) = text.split_once("#[") {
        let (attribute, rest) = split_outside_brackets(rest, &[']']);
        kept += before;
        if attribute.starts_with("serde") || attribute.starts_with(STAND_IN) {
            kept += &format!("#[{attribute}] ");
        }
        text = rest.trim_start();
    }
    kept + text
}

fn split_attributes(mut text: &str) -> (String, &str) {
    let mut attributes = String::new();
    while let Some(rest) = text.strip_prefix("#[") {
        let (attribute, rest) = split_outside_brackets(rest, &[']']);
        attributes += &format!(" {attribute}");
        text = rest.trim_start();
    }
    (attributes, text)
}

fn split_first_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(|c| !is_word_char(c)).unwrap_or(text.len()))
}

/// Splits at the first separator that is neither in brackets nor in quotes.
fn split_outside_brackets<'a>(text: &'a str, separators: &[char]) -> (&'a str, &'a str) {
    let mut depth = 0;
    let mut is_quoted = false;
    for (position, c) in text.char_indices() {
        match c {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            _ if depth == 0 && separators.contains(&c) => {
                return (&text[..position], &text[position + 1..]);
            }
            '(' | '[' | '{' | '<' => depth += 1,
            ')' | ']' | '}' | '>' => depth -= 1,
            _ => {}
        }
    }
    (text, "")
}

#[test]
fn json_between_processes_matches_its_snapshot() {
    let mut files = read_files_with_endings(&[".rs"]);
    files.retain(|file| SOURCE_FOLDERS.iter().any(|folder| file.path.starts_with(folder)));
    let schema = describe_schema(&Vec::from_iter(files.into_iter().map(|file| file.text)));

    let path = repository_path().join(SNAPSHOT);
    if std::env::var_os("RECORD_JSON_CALLS").is_some() {
        std::fs::write(&path, Vec::from_iter(schema.clone()).join("\n") + "\n").unwrap();
    }
    let snapshot = std::fs::read_to_string(path).unwrap();
    let snapshot: BTreeSet<_> = snapshot.lines().map(str::to_owned).collect();

    let removed = snapshot.difference(&schema).map(|line| format!("- {line}"));
    let added = schema.difference(&snapshot).map(|line| format!("+ {line}"));
    assert_no_violations(
        "the JSON between processes has changed. If the previous release still understands it, \
         run `make record WHAT=json-calls`",
        removed.chain(added).collect(),
    );
}

#[test]
fn schema_shows_parameters_and_nested_types_but_no_comments() {
    let source = [
        "role_calls! {",
        r#"    "test.Shop", ToDesk;"#,
        "    pub trait Shop { async fn cancel(&reason: str) -> Vec<Order> => any_route(); }",
        "}",
        "const LONG: u8 =",
        "    1;",
        "/// A comment.",
        "#[derive(Debug, Serialize)]",
        "pub struct Order { #[serde(default)] pub items: Map<u8, Item> }",
        "#[derive(Serialize)]",
        "enum Item { Tea { grams: u32 }, Cup }",
    ]
    .join("\n");
    let schema = describe_schema(std::slice::from_ref(&source));
    let renamed = |word| describe_schema(&[source.replace(word, "other")]);

    for word in ["cancel", "reason", "items", "default", "grams", "u32", "Cup"] {
        assert_ne!(renamed(word), schema, "{word}");
    }
    for word in ["comment", "any_route", "Debug"] {
        assert_eq!(renamed(word), schema, "{word}");
    }
}
