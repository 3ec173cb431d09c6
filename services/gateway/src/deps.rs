//! The dependencies of a gateway, provided by the process that runs it.

use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_bus::Bus;
use frontdesk_conversation_rpc::api::queueing::Queueing;
use frontdesk_conversation_rpc::api::routing::Routing;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{AgentId, AttachmentId, NodeId, SiteId};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::desk_api::DeskApi;
use frontdesk_desk_rpc::statistics::Statistics;
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_runtime::clock::Clock;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use std::sync::Arc;
use tokio::sync::watch;

pub(crate) use frontdesk_rpc::with_deadline;

/// Checks whether the process can serve. `Err` names the part that cannot.
pub type ReadinessCheck = Arc<dyn Fn() -> BoxFuture<'static, Result<(), String>> + Send + Sync>;

/// The content of a file, in chunks of limited size. It ends early only with an error.
pub type FileChunks<'a> = BoxStream<'a, std::io::Result<Bytes>>;

/// Stores the content of uploaded files. Their records are in `desk`.
#[async_trait]
pub trait AttachmentBlobs: Send + Sync + 'static {
    /// Stores a file while it arrives, and durably before it returns. After a failure, parts may
    /// remain until `delete_file` is called.
    async fn store_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
        chunks: FileChunks<'_>,
    ) -> Result<(), ApiError>;

    /// `None` when the file does not exist.
    async fn open_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<FileChunks<'static>>, ApiError>;

    /// Deletes a file. A missing file is not an error.
    async fn delete_file(&self, site: &SiteId, id: AttachmentId) -> Result<(), ApiError>;
}

/// The other roles and the process-wide services that a gateway uses.
#[derive(Clone)]
pub struct GatewayDeps {
    pub sessions: Arc<dyn Sessions>,
    pub presence: Arc<dyn Presence>,
    pub queueing: Arc<dyn Queueing>,
    pub routing: Arc<dyn Routing>,
    pub desk: Arc<dyn Desk>,
    pub desk_api: Arc<dyn DeskApi>,
    pub statistics: Arc<dyn Statistics>,
    pub visitor_data: Arc<dyn VisitorData>,
    pub courier: CourierCalls,
    pub bus: Arc<dyn Bus>,
    pub blobs: Arc<dyn AttachmentBlobs>,
    /// The id of this process in the cluster.
    pub node_id: NodeId,
    /// Increases each time the presence group has declared this gateway dead although it was alive.
    /// Never changes when all roles run in one process.
    pub rejoin_count: watch::Receiver<u64>,
    /// Says which shards and roles the sender of a lost batch has. `None` on one machine.
    pub cluster_view: Option<watch::Receiver<Arc<ClusterView>>>,
    pub check_readiness: ReadinessCheck,
    pub clock: Arc<dyn Clock>,
}

impl GatewayDeps {
    pub(crate) async fn find_site(
        &self,
        site: &SiteId,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        self.desk.find_site_config(site).await
    }

    /// Like `find_site`, but a missing site is `NotFound`.
    pub(crate) async fn load_site(&self, site: &SiteId) -> Result<Arc<SiteConfig>, ApiError> {
        self.find_site(site).await?.ok_or_else(|| ApiError::NotFound("site".into()))
    }

    pub(crate) async fn find_account(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        self.desk.find_agent_account(site, agent).await
    }
}
