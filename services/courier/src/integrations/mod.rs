//! Integrations: webhooks and imports.

pub(crate) mod import;
pub(crate) mod webhooks;
