//! The commands for webhooks, import and export.

pub(crate) mod export;
pub(crate) mod import;
pub(crate) mod import_jobs;
pub(crate) mod import_sender;
pub(crate) mod import_table;
pub(crate) mod import_threads;
pub(crate) mod webhooks;
