//! The highest room: the calls over gRPC and HTTP. It checks the caller and forwards the request.

pub(crate) mod accounts;
pub(crate) mod admin;
pub(crate) mod admin_calls;
pub(crate) mod admin_stream;
pub(crate) mod audit_log_page;
pub(crate) mod conversation_links;
pub(crate) mod expensive_queries;
pub(crate) mod grpc_auth;
pub(crate) mod incoming_mail;
pub(crate) mod people;
pub(crate) mod recorded_arrivals;
pub(crate) mod route_explanation;
pub(crate) mod rule_counter;
pub(crate) mod rule_counts;
pub(crate) mod statistics_requests;
pub(crate) mod token_routes;
pub(crate) mod visitor_export;
