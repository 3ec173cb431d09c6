//! The room that serves the built pages, pictures, files and transcripts.

pub(crate) mod built_pages;
pub(crate) mod files;
pub(crate) mod images;
pub(crate) mod mailbox;
pub(crate) mod mailbox_page;
pub(crate) mod plain_page;
pub(crate) mod transcript;
pub(crate) mod unknown_paths;
pub(crate) mod unsubscribe;
pub(crate) mod widget_document;
