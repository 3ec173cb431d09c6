//! Tests a site and its settings.

pub(crate) mod operation;
mod settings_api;
mod site_configuration;
