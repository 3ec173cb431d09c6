//! Completes a document with the parts of the configuration in force that it leaves out. This is
//! why applying deletes nothing without `prune`.

use crate::sites::configuration::documents::document_base::{DocumentBase, SETTINGS_OF_PLATFORM};
use crate::sites::configuration::documents::document_tree::{
    DocumentNode, DocumentTree, item_kind_and_key, scalar_text, text_read_as_comment,
    without_position,
};
use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;

type Sections = Vec<(String, DocumentNode)>;

/// Returns the names of the parts that were added and that `prune` would delete.
pub(super) fn complete_document(
    root: &mut DocumentTree,
    source: &str,
    base: &DocumentBase<'_>,
) -> Vec<String> {
    if root.is_null() {
        *root = DocumentTree::Map(Vec::new());
    }
    let DocumentTree::Map(given) = root else { return Vec::new() };
    given.retain(|(name, node)| {
        !node.value.is_null()
            || SITE_SCHEMA["properties"].get(name).is_none()
            || text_read_as_comment(node, source).is_some()
    });
    add_if_absent(given, "title", DocumentTree::Scalar(base.site.title.as_str().into()));

    if base.site.id.is_platform() {
        keep_fixed_parts_of_platform(given, base.exported);
    }

    let mut kept_parts = Vec::new();
    if !base.prune
        && let Ok(DocumentTree::Map(current)) = serde_json::from_str(base.exported)
    {
        kept_parts = keep_omitted_parts(given, current, source);
    }
    let queues = given.iter().find(|(name, _)| name == "queues");
    let first_name =
        queues.and_then(|(_, queues)| queues.value.items().first()?.value.field("name"));
    // An invalid name is a problem of the queue.
    let first_name = first_name.and_then(|name| scalar_text(name, source)?.parse().ok());
    let default_queue = first_name.unwrap_or_else(|| base.site.default_queue.clone());
    add_if_absent(given, "default_queue", DocumentTree::Scalar(default_queue.as_str().into()));
    kept_parts
}

fn add_if_absent(given: &mut Sections, name: &str, section: DocumentTree) -> bool {
    let is_absent = given.iter().all(|(key, _)| key != name);
    if is_absent {
        given.push((name.to_owned(), without_position(section)));
    }
    is_absent
}

/// The platform cannot change these, so even `prune` must leave them as they are.
fn keep_fixed_parts_of_platform(given: &mut Sections, exported: &str) {
    let Ok(DocumentTree::Map(current)) = serde_json::from_str(exported) else { return };
    for (name, section) in current {
        if name != "agents" && !SETTINGS_OF_PLATFORM.contains(&name.as_str()) {
            add_if_absent(given, &name, section.value);
        }
    }
}

/// Accounts need no merge, because they always stay.
fn keep_omitted_parts(given: &mut Sections, current: Sections, source: &str) -> Vec<String> {
    let mut kept_parts = Vec::new();
    for (name, section) in current.into_iter().filter(|(name, _)| name != "agents") {
        match (item_kind_and_key(&SITE_SCHEMA["properties"][&name]), section.value) {
            (Some((kind, key)), DocumentTree::List(current)) => {
                add_if_absent(given, &name, DocumentTree::List(Vec::new()));
                let list = given.iter_mut().find(|(other, _)| *other == name);
                if let Some(DocumentTree::List(given)) = list.map(|(_, list)| &mut list.value) {
                    let names = keep_omitted_items(given, current, key, source);
                    kept_parts.extend(names.iter().map(|name| format!("{kind} {name}")));
                }
            }
            (_, section) => {
                if add_if_absent(given, &name, section) && name != "default_queue" {
                    kept_parts.push(name);
                }
            }
        }
    }
    kept_parts
}

/// An omitted item stays behind the item that it follows now, because order can matter.
fn keep_omitted_items(
    given: &mut Vec<DocumentNode>,
    current: Vec<DocumentNode>,
    key: &str,
    source: &str,
) -> Vec<String> {
    let name_of = |item: &DocumentNode| {
        item.value.field(key).and_then(|name| scalar_text(name, source)).map(str::to_owned)
    };
    let mut given_names: Vec<_> = given.iter().map(name_of).collect();
    let mut kept_names = Vec::new();
    let mut next_index = 0;
    for item in current {
        let name = name_of(&item);
        if let Some(index) = given_names.iter().position(|given| *given == name) {
            next_index = index + 1;
            continue;
        }
        kept_names.extend(name.clone());
        given_names.insert(next_index, name);
        given.insert(next_index, item);
        next_index += 1;
    }
    kept_names
}
