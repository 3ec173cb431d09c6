//! The role that keeps configuration and accounts: sites with their queues, accounts, the list of
//! uploaded files, and the audit log. It also computes statistics of a site's conversations, and
//! erases the data of visitors.
//!
//! The features are in the folders of their families, which ARCHITECTURE.md lists. They build on
//! `shared`, and `standalone_desk`, `service` and `gateway_calls` assemble them.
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
//! The desk never calls the outside. A feature that does so has a second folder in the courier, in
//! the same family.

mod access;
mod channels;
mod conversations;
mod customers;
mod gateway_calls;
mod integrations;
mod knowledge;
mod reports;
mod service;
mod settings;
mod shared;
mod sites;
mod standalone_desk;
mod team;
#[cfg(test)]
mod tests;

pub use access::accounts::{Accounts, CreatedAgentWithPassword, NewAgent};
pub use access::passwords::Password;
pub use access::sign_in::SignIns;
pub use customers::visitor_data::VisitorDataService;
pub use integrations::import::import_files;
pub use integrations::webhooks::recovery::reset_unreadable_webhook_secrets;
pub use reports::statistics::StatisticsService;
pub use reports::statistics::staffing::{plan_expected_load, simulate_staffing_row};
pub use settings::{DeskSettings, PasswordCost, RelaySettings, SetupSettings};
pub use shared::error::DeskError;
pub use shared::site_records::SiteRecords;
pub use sites::configuration::outcome::SiteConfigProblem;
pub use sites::configuration::{ConfigPreview, find_paste_damage, preview_config};
pub use sites::deletion::SiteDeletion;
pub use sites::images::predict_image_id;
pub use sites::setup::SiteSetup;
pub use sites::setup::dev_site::{DevAccount, DevSite};
pub use standalone_desk::StandaloneDesk;
pub use team::health::{disk_loss_advice, health_advice};

use crate::shared::feature_deps::FeatureDeps;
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
use shared::feature::{FeatureStarter, features};
use sites::deletion::SiteDeleter;
use std::sync::Arc;

// A feature comes after those that its tables refer to.
features! {
    |service: &StandaloneDesk,
     statistics: &Arc<StatisticsService>,
     visitor_data: &Arc<VisitorDataService>,
     site_deleter: &Arc<SiteDeleter>|
    access::accounts: &service.accounts,
    access::api_keys: &service.api_keys,
    customers::app_push,
    knowledge::articles: &service.articles,
    knowledge::assistant_tests: &service.documents,
    conversations::attachments,
    access::audit,
    access::blocks,
    conversations::canned_replies,
    channels::messengers,
    customers::companies: &service.documents,
    sites::config_history,
    sites::configuration: &service.documents,
    conversations::conversation_links,
    conversations::creation,
    knowledge::copilot,
    conversations::corrections,
    customers::customer_cards,
    customers::records,
    integrations::export: &service.articles,
    conversations::field_choices,
    team::health,
    knowledge::help: &service.help,
    sites::images,
    integrations::import: &service.import_targets,
    integrations::import_jobs: &service.import_targets,
    conversations::inbox,
    channels::mail_server,
    channels::mailboxes: &service.documents,
    knowledge::models,
    team::notifications,
    sites::operator: &service.setup,
    access::platform_sign_in,
    knowledge::questions: &service.articles,
    access::removals: &service.removals,
    shared::request_ids,
    reports::reviews,
    team::rooms,
    reports::rule_results: statistics,
    conversations::search,
    sites::seen_origins,
    sites::setup,
    access::sign_in: &service.sign_ins,
    team::push,
    sites::deletion: site_deleter,
    reports::statistics: statistics,
    conversations::inbox::tags: &service.documents,
    shared::task_queue,
    customers::visitor_data: visitor_data,
    channels::voice_calls: &service.relay,
    integrations::webhooks,
    knowledge::websites: &service.articles,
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
        self.visitor_data.search.get_or_init(|| courier.search.clone());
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
