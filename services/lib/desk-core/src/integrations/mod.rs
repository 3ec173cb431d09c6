//! Integrations: webhooks and imports.

pub mod import_jobs;
pub mod webhooks;
