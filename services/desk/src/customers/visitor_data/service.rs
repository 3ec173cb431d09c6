//! The state of export, erasure and retention, and their way to the tables of the other features.

use crate::access::removals::RemovalLog;
use crate::shared::error::DeskError;
use crate::shared::feature_revisions::raise_feature_revision;
use crate::shared::site_records::SiteRecords;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::search::Search;
use frontdesk_desk_store::attachments::AttachmentStore;
use frontdesk_desk_store::desk::{
    DataErasure, ErasureTarget, ExportedCustomer, FeatureTables, PersonalDataCatalog, Row,
};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::Clock;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

pub struct VisitorDataService {
    pub(super) desk: Arc<SiteRecords>,
    pub(super) sessions: Arc<dyn Sessions>,
    pub(super) files: Arc<dyn AttachmentStore>,
    pub(super) catalog: PersonalDataCatalog,
    pub(super) clock: Arc<dyn Clock>,
    pub(crate) removals: Arc<RemovalLog>,
    pub(super) retention_interval: Duration,
    /// Counts intervals since 1970. 0 before the first check.
    pub(super) last_retention_check: AtomicU64,
    /// The courier needs this service, so it is connected later.
    pub(crate) search: OnceLock<Arc<dyn Search>>,
}

impl VisitorDataService {
    /// Export and erasure cover `tables` and the shared ones.
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        sessions: Arc<dyn Sessions>,
        files: Arc<dyn AttachmentStore>,
        clock: Arc<dyn Clock>,
        tables: &[FeatureTables],
        removals: Arc<RemovalLog>,
        retention_interval: Duration,
    ) -> Self {
        let catalog = PersonalDataCatalog::new((*desk.store).clone(), tables);
        let search = OnceLock::new();
        Self {
            desk,
            sessions,
            files,
            catalog,
            clock,
            removals,
            retention_interval,
            last_retention_check: AtomicU64::new(0),
            search,
        }
    }

    /// The start time of the server, like `LogPage::database_run`, so a failover changes it. `None`
    /// on SQLite.
    pub(super) async fn read_database_run(&self) -> Result<Option<u64>, DeskError> {
        let select = sql!(
            "SELECT /*sqlite NULL*/
            /*postgres (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint*/"
        );
        Ok(self.desk.store.fetch_one(select, Row::read).await?)
    }

    pub(super) async fn erase_in_features(
        &self,
        site: &SiteId,
        target: ErasureTarget<'_>,
    ) -> Result<(), ApiError> {
        let erasure = DataErasure { site, target, files: &*self.files };
        Ok(self.catalog.erase_personal_data(erasure).await?)
    }

    /// Makes all open workspaces read again what they show. Call it after the data is gone.
    pub(super) async fn announce_erasure(&self, site: &SiteId) -> Result<(), DeskError> {
        Ok(self.desk.store.execute(raise_feature_revision(site, "erasures")).await?)
    }

    pub(super) async fn export_from_features(
        &self,
        customer: ExportedCustomer<'_>,
    ) -> Result<v1::ExportCustomerPage, DeskError> {
        let page = self.catalog.export_personal_data(customer).await?;
        Ok(prost::Message::decode(page.as_slice())?)
    }
}
