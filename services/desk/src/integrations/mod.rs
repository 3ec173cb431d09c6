//! Integrations: webhooks, import and export.

pub(crate) mod export;
pub(crate) mod import;
pub(crate) mod import_jobs;
pub(crate) mod webhooks;
