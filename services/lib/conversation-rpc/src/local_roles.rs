//! Serves the roles that work with conversations to all processes of the cluster.

use crate::api::courier::Courier;
use crate::api::queueing::Queueing;
use crate::api::routing::{ConversationObserver, Routing};
use crate::api::sessions::Sessions;
use crate::services::{CourierServer, QueueingServer, RoutingServer, SessionsServer};
use frontdesk_proto::internal::courier_service_server::CourierServiceServer;
use frontdesk_proto::internal::queueing_service_server::QueueingServiceServer;
use frontdesk_proto::internal::routing_service_server::RoutingServiceServer;
use frontdesk_proto::internal::sessions_service_server::SessionsServiceServer;
use frontdesk_rpc::{LocalRoles, MAX_MESSAGE_BYTES};
use std::sync::Arc;

pub fn add_sessions(roles: LocalRoles, role: Arc<dyn Sessions>) -> LocalRoles {
    let server = SessionsServiceServer::new(SessionsServer { role })
        .max_decoding_message_size(MAX_MESSAGE_BYTES);
    roles.add_other_services(|routes| routes.add_service(server))
}

pub fn add_queueing(
    roles: LocalRoles,
    role: Arc<dyn Queueing>,
    observer: Arc<dyn ConversationObserver>,
) -> LocalRoles {
    let server = QueueingServiceServer::new(QueueingServer { role, observer })
        .max_decoding_message_size(MAX_MESSAGE_BYTES);
    roles.add_other_services(|routes| routes.add_service(server))
}

pub fn add_routing(
    roles: LocalRoles,
    role: Arc<dyn Routing>,
    observer: Arc<dyn ConversationObserver>,
) -> LocalRoles {
    let server = RoutingServiceServer::new(RoutingServer { role, observer })
        .max_decoding_message_size(MAX_MESSAGE_BYTES);
    roles.add_other_services(|routes| routes.add_service(server))
}

pub fn add_courier(roles: LocalRoles, role: Arc<dyn Courier>) -> LocalRoles {
    let server = CourierServiceServer::new(CourierServer { role })
        .max_decoding_message_size(MAX_MESSAGE_BYTES);
    roles.add_other_services(|routes| routes.add_service(server))
}
