//! Serves the roles of this process to other processes.

use crate::api::GroupUpdateStreamFn;
use crate::calls::{MAX_MESSAGE_BYTES, RoleService};
use crate::change_feed::ChangeListener;
use crate::direct_deliveries::direct_delivery_service;
use crate::remote::answer_desk_call;
use crate::services::{PresenceServer, QueueingServer, RoutingServer, SessionsServer};
use crate::{
    Assistant, AssistantTrials, Channels, ConversationObserver, Courier, CourierCalls, Desk,
    DeskApi, IncomingEmail, OldDesks, OutgoingEmail, ProcessCalls, Queueing, Routing, Search,
    Sessions, StaffPushes, Statistics, VisitorData, Voter, Webhooks, Websites,
};
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use frontdesk_proto::internal::presence_service_server::PresenceServiceServer;
use frontdesk_proto::internal::queueing_service_server::QueueingServiceServer;
use frontdesk_proto::internal::routing_service_server::RoutingServiceServer;
use frontdesk_proto::internal::sessions_service_server::SessionsServiceServer;
use frontdesk_runtime::changes::ChangeFeed;
use std::sync::Arc;
use tokio::sync::mpsc;
use tonic::service::Routes;

/// Builds one gRPC service for each added role.
#[derive(Default)]
pub struct LocalRoles {
    routes: Routes,
}

/// Passes each request of a gRPC service to the role's `answer_call`.
macro_rules! role_service {
    ($role:expr, $Role:ident) => {{
        let role: Arc<dyn $Role> = $role;
        RoleService::new(<dyn $Role>::SERVICE, move |call, request| {
            let role = role.clone();
            async move { role.answer_call(&call, &request).await }
        })
    }};
}

impl LocalRoles {
    pub fn add_process(self, process: Arc<dyn ProcessCalls>) -> Self {
        self.add_service(role_service!(process, ProcessCalls))
    }

    pub fn add_sessions(mut self, role: Arc<dyn Sessions>) -> Self {
        let server = SessionsServiceServer::new(SessionsServer { role });
        self.routes = self.routes.add_service(server.max_decoding_message_size(MAX_MESSAGE_BYTES));
        self
    }

    pub fn add_queueing(self, role: Arc<impl Queueing + ConversationObserver>) -> Self {
        self.add_queueing_server(QueueingServer { observer: role.clone(), role })
    }

    /// Not generic, so that the caller's crate does not compile the gRPC server.
    fn add_queueing_server(mut self, server: QueueingServer) -> Self {
        let server = QueueingServiceServer::new(server);
        self.routes = self.routes.add_service(server.max_decoding_message_size(MAX_MESSAGE_BYTES));
        self
    }

    pub fn add_routing(self, role: Arc<impl Routing + ConversationObserver>) -> Self {
        self.add_routing_server(RoutingServer { observer: role.clone(), role })
    }

    /// Not generic, so that the caller's crate does not compile the gRPC server.
    fn add_routing_server(mut self, server: RoutingServer) -> Self {
        let server = RoutingServiceServer::new(server);
        self.routes = self.routes.add_service(server.max_decoding_message_size(MAX_MESSAGE_BYTES));
        self
    }

    /// Also adds the desk's services for the public API, statistics and visitor data.
    pub fn add_desk(
        self,
        desk: Arc<dyn Desk>,
        api: Arc<dyn DeskApi>,
        statistics: Arc<dyn Statistics>,
        visitor_data: Arc<dyn VisitorData>,
    ) -> Self {
        let answer = move |call, request| answer_desk_call(desk.clone(), call, request);
        self.add_service(RoleService::new(<dyn Desk>::SERVICE, answer))
            .add_service(role_service!(api, DeskApi))
            .add_service(role_service!(statistics, Statistics))
            .add_service(role_service!(visitor_data, VisitorData))
    }

    /// Every member of a cluster needs it, because a desk waits for all of them after a change.
    pub fn add_change_feed(self, feed: &ChangeFeed) -> Self {
        self.add_service(role_service!(Arc::new(feed.clone()), ChangeListener))
    }

    pub fn add_courier(self, calls: CourierCalls) -> Self {
        self.add_service(role_service!(calls.notices, Courier))
            .add_service(role_service!(calls.webhooks, Webhooks))
            .add_service(role_service!(calls.pushes, StaffPushes))
            .add_service(role_service!(calls.websites, Websites))
            .add_service(role_service!(calls.old_desks, OldDesks))
            .add_service(role_service!(calls.trials, AssistantTrials))
            .add_service(role_service!(calls.search, Search))
            .add_service(role_service!(calls.outgoing_email, OutgoingEmail))
            .add_service(role_service!(calls.incoming_email, IncomingEmail))
            .add_service(role_service!(calls.channels, Channels))
    }

    pub fn add_assistant(self, assistant: Arc<dyn Assistant>) -> Self {
        self.add_service(role_service!(assistant, Assistant))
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

    pub fn into_routes(self) -> Routes {
        self.routes
    }

    fn add_service(mut self, service: RoleService) -> Self {
        self.routes = service.add_to_routes(self.routes);
        self
    }
}
