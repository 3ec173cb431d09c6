//! The role that keeps configuration and accounts: sites with their queues, accounts, the list of
//! uploaded files, and the audit log. It also computes statistics of a site's conversations, and
//! erases the data of visitors.

mod accounts;
mod api_keys;
mod attachment_sweep;
mod audit_log;
mod config_document;
mod conversation_links;
mod dev_site;
mod error;
mod expiring_cache;
#[cfg(test)]
mod fake_sessions;
mod identity_secrets;
mod known_networks;
mod login_throttle;
mod metrics;
mod own_account;
mod password;
mod password_links;
mod password_sign_in;
mod provider_sign_in;
mod refused_sign_ins;
mod service;
mod service_state;
mod settings;
mod sign_in_settings;
mod site_images;
mod site_rules;
mod siteless_sign_in;
mod statistics;
#[cfg(test)]
mod tests;
mod validate;
mod visitor_blocks;
mod visitor_data;
mod webhook_secrets;

pub use accounts::{CreatedAgentWithPassword, NewAgent};
pub use attachment_sweep::AttachmentSweep;
pub use config_document::{ConfigPreview, preview_config};
pub use dev_site::{DevAccount, DevSite};
pub use error::DeskError;
pub use password::Password;
pub use service::DeskService;
pub use settings::{DeskSettings, PasswordCost};
pub use statistics::StatisticsService;
pub use visitor_data::VisitorDataService;
