//! Reads a site's document, and checks it against the schema.

pub(crate) mod document_base;
pub(crate) mod document_tree;
pub(crate) mod document_worker;
pub(crate) mod duration_units;
pub(crate) mod paste_damage;
pub(crate) mod read_document;
pub(crate) mod schema_check;
