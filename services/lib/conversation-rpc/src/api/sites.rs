//! Everything that the engine asks of the desk: the settings of sites, and a place to report bugs.

use async_trait::async_trait;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::ApiError;
use frontdesk_runtime::changes::{ChangedSites, HasChangeFeed};
use std::sync::Arc;

/// Each call has a deadline. The change feed says when the settings of a site have changed.
#[async_trait]
pub trait SiteDirectory: HasChangeFeed + Send + Sync + 'static {
    async fn find_site_config(&self, site: &SiteId) -> Result<Option<Arc<EngineConfig>>, ApiError>;

    /// At most `MAX_PRELOADED_SITES`.
    async fn list_site_configs(&self) -> Result<Vec<Arc<EngineConfig>>, ApiError>;

    /// For the holder of a `ChangeWatch`, so it is never cached. Leaves out deleted sites. `All`
    /// gets at most `MAX_PRELOADED_SITES`.
    async fn load_changed_sites(
        &self,
        changed: &ChangedSites,
    ) -> Result<Vec<Arc<EngineConfig>>, ApiError>;

    /// Tells Health that a bug holds up a conversation, or else the site's offers.
    async fn report_bug(
        &self,
        site: &SiteId,
        conversation: Option<ConversationId>,
        now: Timestamp,
    ) -> Result<(), ApiError>;
}
