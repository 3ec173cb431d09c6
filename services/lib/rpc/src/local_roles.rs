//! Serves the roles of this process to all processes of the cluster, including itself.

use crate::api::process::ProcessCalls;
use crate::api::voter::{GroupUpdateStreamFn, Voter};
use crate::calls::{MAX_MESSAGE_BYTES, OwnServices, RoleService};
use crate::change_feed::ChangeListener;
use crate::cluster::ChannelPool;
use crate::direct_deliveries::direct_delivery_service;
use crate::presence_service::PresenceServer;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use frontdesk_proto::internal::presence_service_server::PresenceServiceServer;
use frontdesk_runtime::changes::ChangeFeed;
use std::sync::Arc;
use tokio::sync::mpsc;
use tonic::service::Routes;

/// Builds one gRPC service for each added role.
#[derive(Default)]
pub struct LocalRoles {
    routes: Routes,
}

impl LocalRoles {
    pub fn add_process(self, process: Arc<dyn ProcessCalls>) -> Self {
        self.add_service(process.into_service())
    }

    /// Every member of a cluster needs it, because a desk waits for all of them after a change.
    pub fn add_change_feed(self, feed: &ChangeFeed) -> Self {
        self.add_service(<dyn ChangeListener>::into_service(Arc::new(feed.clone())))
    }

    /// `batch_sender` gets the direct deliveries for the gateway `node`.
    pub fn add_gateway(mut self, node: NodeId, batch_sender: mpsc::Sender<Bytes>) -> Self {
        self.routes = self.routes.add_service(direct_delivery_service(node, batch_sender));
        self
    }

    /// Adds a voter of the presence group and the stream of the group's updates.
    pub fn add_voter(
        mut self,
        role: Arc<dyn Voter>,
        open_updates: Arc<GroupUpdateStreamFn>,
    ) -> Self {
        let server = PresenceServiceServer::new(PresenceServer { role, open_updates });
        self.routes = self.routes.add_service(server.max_decoding_message_size(MAX_MESSAGE_BYTES));
        self
    }

    /// Adds any other gRPC services.
    pub fn add_other_services(mut self, add: impl FnOnce(Routes) -> Routes) -> Self {
        self.routes = add(self.routes);
        self
    }

    /// Answers the calls that this process sends to its own address through `channels`.
    pub fn serve_within_process(&self, channels: &ChannelPool) -> OwnServices {
        channels.serve_own_address(self.routes.clone())
    }

    pub fn into_routes(self) -> Routes {
        self.routes
    }

    /// Adds the calls that `role_calls!` has declared.
    pub fn add_service(mut self, service: RoleService) -> Self {
        self.routes = service.add_to_routes(self.routes);
        self
    }
}
