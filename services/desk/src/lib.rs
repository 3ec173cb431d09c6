//! The role that keeps configuration and accounts: sites with their queues, accounts, the list of
//! uploaded files, and the audit log. It also computes statistics of a site's conversations, and
//! erases the data of visitors.

mod accounts;
mod api;
mod api_keys;
mod articles;
mod attachments;
mod audit;
mod backups;
mod blocks;
mod calls;
mod cards;
mod channels;
mod config_history;
mod configuration;
mod conversation_links;
mod conversations;
mod copilot;
mod customers;
mod error;
mod expiring_cache;
mod help;
mod identity_secrets;
mod images;
mod import;
mod inbox;
mod mail_server;
mod matcher_examples;
mod metrics;
mod models;
mod push;
mod questions;
mod reviews;
mod rooms;
mod rule_results;
mod search;
mod seen_origins;
mod service;
mod service_state;
mod settings;
mod setup;
mod sign_in;
mod statistics;
mod store;
#[cfg(test)]
mod test_api;
#[cfg(test)]
mod test_chats;
#[cfg(test)]
mod tests;
mod validate;
mod visitor_data;
mod webhooks;

pub use accounts::password::Password;
pub use accounts::{CreatedAgentWithPassword, NewAgent};
pub use api::{DeskApiDeps, DeskApiService};
pub use attachments::sweep::AttachmentSweep;
pub use backups::BackupStatus;
pub use calls::relay::RelaySettings;
pub use configuration::dev_site::{DevAccount, DevSite};
pub use configuration::outcome::SiteConfigProblem;
pub use configuration::{ConfigPreview, preview_config};
pub use error::DeskError;
pub use service::DeskService;
pub use settings::{DeskSettings, PasswordCost};
pub use setup::SetupSettings;
pub use statistics::StatisticsService;
pub use statistics::staffing::{plan_expected_load, simulate_staffing_row};
pub use visitor_data::VisitorDataService;

use frontdesk_store::desk::Schema;
use frontdesk_store::schema;

/// The tables of the features. A schema comes after those that it refers to.
pub const DESK_SCHEMAS: &[Schema] = &[
    schema!("accounts"),
    schema!("api_keys"),
    schema!("articles"),
    schema!("attachments"),
    schema!("audit"),
    schema!("backups"),
    schema!("blocks"),
    schema!("calls"),
    schema!("config_history"),
    schema!("conversation_links"),
    schema!("images"),
    schema!("inbox"),
    schema!("mail_server"),
    schema!("models"),
    schema!("seen_origins"),
    schema!("setup"),
    schema!("sign_in"),
    schema!("push"),
    schema!("questions"),
    schema!("reviews"),
    schema!("rooms"),
    schema!("statistics"),
    schema!("visitor_data"),
];

/// Each feature adds the handlers of its methods of the public API.
const FEATURES: &[fn(&mut api::Handlers)] = &[
    accounts::api::add_handlers,
    api_keys::api::add_handlers,
    articles::api::add_handlers,
    audit::api::add_handlers,
    backups::add_handlers,
    blocks::add_handlers,
    calls::add_handlers,
    cards::add_handlers,
    channels::add_handlers,
    configuration::api::add_handlers,
    conversations::add_handlers,
    copilot::add_handlers,
    customers::api::add_handlers,
    help::add_handlers,
    images::api::add_handlers,
    import::add_handlers,
    inbox::add_handlers,
    mail_server::add_handlers,
    models::add_handlers,
    push::add_handlers,
    questions::add_handlers,
    reviews::add_handlers,
    rooms::add_handlers,
    rule_results::add_handlers,
    search::add_handlers,
    sign_in::open_sign_ins::add_handlers,
    sign_in::second_factor::add_handlers,
    statistics::report::add_handlers,
    visitor_data::erasure::add_handlers,
    visitor_data::removal::add_handlers,
    webhooks::api::add_handlers,
];
