//! A site's document as YAML: its tree, what it is compared with, and the thread that reads it.

pub(crate) mod document_base;
pub(crate) mod document_tree;
pub(crate) mod document_worker;
pub(crate) mod paste_damage;
