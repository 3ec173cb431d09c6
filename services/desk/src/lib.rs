//! The role that keeps configuration and accounts: sites with their queues, accounts, the list of
//! uploaded files, and the audit log. It also computes statistics of a site's conversations, and
//! erases the data of visitors.
//!
//! The layers, lowest first: `store`, `virus_scanner` and `site_records`; `feature_deps`, `api` and
//! `feature`; `task_queue`; the folders of features; `standalone_desk`, `service` and
//! `gateway_calls`, which assemble them.
//!
//! A desk is built in three steps. `StandaloneDesk` needs only the database, so the operator's
//! commands use it too. `ConnectedDesk` adds the parts that need the engine, and can answer the
//! courier and the assistant. Once these two exist, `ConnectedDesk::start` opens the API and starts
//! the jobs.
//!
//! A feature registers itself with one constant, `FEATURE`, and one line in this file. Its tables
//! come with their export and erasure, so that neither can forget them. It keeps its state in a
//! type of its own, and all features share only `SiteRecords`: the store, the cached sites and
//! accounts, and the audit log.
//!
//! The desk never calls the outside. A feature that does so has a second folder in the courier:
//!
//! - Sites and settings are `setup`, `sites`, `configuration`, `config_history`, `images` and
//!   `seen_origins`.
//! - Access is `accounts`, `sign_in`, `api_keys`, `identity_secrets`, `blocks` and `audit`. What
//!   they remove outlasts a restore through `removals`, for the kinds in `access_kinds`.
//! - Conversations are `conversations`, `inbox`, `search`, `corrections` (merge, split and
//!   forward), `conversation_links` (links in emails), `attachments` and `canned_replies`. The
//!   courier has `inbox`, `search`, `assignment` and `delayed_rules`.
//! - Customers are `customers`, `companies`, `customer_cards` and `visitor_data` (export, erasure
//!   and retention). The courier has `customers` and `customer_cards`.
//! - Channels are `mailboxes`, `mail_server`, `channels` and `voice_calls`. The courier has
//!   `email`, `channels` and `voice`.
//! - The team has `rooms`, `notifications`, `push` and `health`. The courier has `push` and
//!   `health`.
//! - Articles and the assistant are `articles`, `help`, `websites`, `questions`, `assistant_tests`,
//!   `copilot` and `models`. The courier has `assistant`, `actions` and `websites`.
//! - Reports are `statistics`, `rule_results` and `reviews`. The courier has `reports`.
//! - Other systems are reached by `webhooks`, `import`, `import_jobs` and `export`. The courier has
//!   `webhooks` and `import`.

mod access_kinds;
mod account_store;
mod accounts;
mod api;
mod api_keys;
mod articles;
mod assistant_tests;
mod attachments;
mod audit;
mod audit_store;
mod blocks;
mod canned_replies;
mod channels;
mod companies;
mod config_history;
mod configuration;
mod conversation_links;
mod conversations;
mod copilot;
mod corrections;
mod customer_cards;
mod customers;
mod error;
mod expected_version;
mod export;
mod feature;
mod feature_deps;
mod feature_revisions;
mod field_choices;
mod gateway_calls;
mod health;
mod help;
mod identity_secrets;
mod images;
mod import;
mod import_jobs;
mod inbox;
mod mail_server;
mod mailboxes;
mod metrics;
mod models;
mod notifications;
mod opt_outs;
mod passages;
mod passwords;
mod push;
mod questions;
mod readable_slug;
mod removals;
mod request_ids;
mod reviews;
mod rooms;
mod rule_results;
mod search;
mod seen_origins;
mod service;
mod settings;
mod setup;
mod sign_in;
mod site_records;
mod sites;
mod standalone_desk;
mod statistics;
mod store;
mod task_queue;
#[cfg(test)]
mod test_api;
#[cfg(test)]
mod test_chats;
#[cfg(test)]
mod tests;
mod validate;
mod virus_scanner;
mod visitor_data;
mod voice_calls;
mod webhooks;
mod websites;

pub use accounts::{Accounts, CreatedAgentWithPassword, NewAgent};
pub use configuration::outcome::SiteConfigProblem;
pub use configuration::{ConfigPreview, find_paste_damage, preview_config};
pub use error::DeskError;
pub use health::{disk_loss_advice, health_advice};
pub use images::predict_image_id;
pub use import::import_files;
pub use passwords::Password;
pub use settings::{DeskSettings, PasswordCost, RelaySettings, SetupSettings};
pub use setup::SiteSetup;
pub use setup::dev_site::{DevAccount, DevSite};
pub use sign_in::SignIns;
pub use site_records::SiteRecords;
pub use sites::SiteDeletion;
pub use standalone_desk::StandaloneDesk;
pub use statistics::StatisticsService;
pub use statistics::staffing::{plan_expected_load, simulate_staffing_row};
pub use visitor_data::VisitorDataService;
pub use webhooks::recovery::reset_unreadable_webhook_secrets;

use crate::feature_deps::FeatureDeps;
use feature::{FeatureStarter, features};
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_desk_rpc::assistant::Assistant;
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_desk_rpc::desk_api::{ApiHandlers, DeskApi};
use frontdesk_desk_store::attachments::AttachmentStore;
use frontdesk_desk_store::desk::{FeatureTables, Schema};
use frontdesk_rpc::api::presence::Presence;
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::Clock;
use gateway_calls::DeskApiService;
use inbox::tags;
use sites::SiteDeleter;
use std::sync::Arc;

// In alphabetical order, but a feature comes after those that its tables refer to.
features! {
    |service: &StandaloneDesk,
     statistics: &Arc<StatisticsService>,
     visitor_data: &Arc<VisitorDataService>,
     site_deleter: &Arc<SiteDeleter>|
    accounts: &service.accounts,
    api_keys: &service.api_keys,
    articles: &service.articles,
    assistant_tests: &service.documents,
    attachments,
    audit,
    blocks,
    canned_replies,
    channels,
    companies: &service.documents,
    config_history,
    configuration: &service.documents,
    conversation_links,
    conversations,
    copilot,
    corrections,
    customer_cards,
    customers,
    export: &service.articles,
    field_choices,
    health,
    help: &service.help,
    images,
    import: &service.import_targets,
    import_jobs: &service.import_targets,
    inbox,
    mail_server,
    mailboxes: &service.documents,
    models,
    notifications,
    questions: &service.articles,
    removals: &service.removals,
    request_ids,
    reviews,
    rooms,
    rule_results: statistics,
    search,
    seen_origins,
    setup,
    sign_in: &service.sign_ins,
    push,
    sites: site_deleter,
    statistics: statistics,
    tags: &service.documents,
    task_queue,
    visitor_data: visitor_data,
    voice_calls: &service.relay,
    webhooks,
    websites: &service.articles,
}

pub const DESK_SCHEMAS: &[Schema] = frontdesk_desk_store::schemas_of!(DESK_TABLES);

pub struct DeskDeps {
    pub service: Arc<StandaloneDesk>,
    pub sessions: Arc<dyn Sessions>,
    pub presence: Arc<dyn Presence>,
    pub files: Arc<dyn AttachmentStore>,
    pub clock: Arc<dyn Clock>,
    /// They are in the same database, and the desk exports and erases them too.
    pub courier_tables: &'static [FeatureTables],
}

/// The desk with the parts that need the engine. It has no API and no jobs until `start`.
pub struct ConnectedDesk {
    pub service: Arc<StandaloneDesk>,
    pub statistics: Arc<StatisticsService>,
    pub visitor_data: Arc<VisitorDataService>,
    sessions: Arc<dyn Sessions>,
    presence: Arc<dyn Presence>,
    files: Arc<dyn AttachmentStore>,
    clock: Arc<dyn Clock>,
}

impl ConnectedDesk {
    pub fn new(deps: DeskDeps) -> Self {
        let DeskDeps { service, sessions, presence, files, clock, courier_tables } = deps;
        let statistics = Arc::new(StatisticsService::new(
            service.records.clone(),
            service.documents.clone(),
            sessions.clone(),
            clock.clone(),
        ));
        let visitor_data = Arc::new(VisitorDataService::new(
            service.records.clone(),
            sessions.clone(),
            files.clone(),
            clock.clone(),
            &[DESK_TABLES, courier_tables].concat(),
            service.removals.clone(),
            service.retention_interval,
        ));
        Self { service, statistics, visitor_data, sessions, presence, files, clock }
    }

    /// Starts all features. Their jobs end with the supervisor, and unfinished work is safe to
    /// repeat.
    pub fn start(
        &self,
        courier: CourierCalls,
        assistant: Arc<dyn Assistant>,
        supervisor: &Supervisor,
    ) -> Arc<dyn DeskApi> {
        let deps = self.create_feature_deps(courier, assistant);
        let site_deleter = Arc::new(SiteDeleter {
            visitor_data: self.visitor_data.clone(),
            presence: self.presence.clone(),
        });

        let mut handlers = ApiHandlers::default();
        let starter = FeatureStarter { deps: &deps, supervisor, handlers: &mut handlers };
        start_features(starter, &self.service, &self.statistics, &self.visitor_data, &site_deleter);

        Arc::new(DeskApiService {
            deps: Arc::new(deps),
            handlers,
            help: self.service.help.clone(),
            relay: self.service.relay.clone(),
        })
    }

    fn create_feature_deps(
        &self,
        courier: CourierCalls,
        assistant: Arc<dyn Assistant>,
    ) -> FeatureDeps {
        FeatureDeps {
            desk: self.service.records.clone(),
            sessions: self.sessions.clone(),
            courier,
            assistant,
            files: self.files.clone(),
            clock: self.clock.clone(),
            task_changes: Arc::default(),
        }
    }
}
