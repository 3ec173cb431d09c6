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

use crate::admission::route_list::RouteList;
use crate::pages::PagesState;
use axum::http::header;
use frontdesk_telemetry::tasks::spawn_tracked;
use rule_counter::{RuleCounter, flush_rule_counts_regularly};
use std::ops::Deref;
use std::sync::Arc;

/// The OpenAPI 3.1 description of every route.
pub(crate) const OPENAPI_JSON: &str = include_str!("openapi.json");

pub(crate) struct ApiState {
    pub(crate) pages: Arc<PagesState>,
    rule_counter: RuleCounter,
}

impl ApiState {
    /// Starts the room's task. It ends when `stopping` is cancelled.
    pub(crate) fn start(pages: Arc<PagesState>) -> Arc<Self> {
        let api = Arc::new(Self { pages, rule_counter: RuleCounter::default() });
        spawn_tracked(&api.tasks, "gateway.rule_counts", flush_rule_counts_regularly(api.clone()));
        api
    }
}

impl Deref for ApiState {
    type Target = PagesState;

    fn deref(&self) -> &PagesState {
        &self.pages
    }
}

pub(crate) fn routes(shared: Arc<ApiState>) -> RouteList {
    let for_all_origins = RouteList::traced()
        .add_post_route("/v1/visitor/token", token_routes::serve_visitor_token)
        .add_post_route("/v1/visitor/challenge", token_routes::serve_visitor_challenge)
        .add_post_route("/v1/widget/{key}/counts", rule_counts::serve_invitation_count)
        .add_get_route("/v1/canned-replies/uses", rule_counts::serve_canned_reply_uses)
        .add_post_route("/v1/canned-replies/uses", rule_counts::serve_canned_reply_use)
        .add_post_route("/v1/agent/sign-in", token_routes::serve_account_sign_in)
        .allow_other_origins();
    let for_own_pages = RouteList::traced()
        .add_post_route("/v1/admin/{method}", admin_calls::serve_admin_call)
        .add_post_route("/v1/mail", incoming_mail::serve_incoming_mail)
        .add_get_route("/v1/agent/waiting", people::serve_waiting_count)
        .add_post_route("/v1/agent/profile", people::serve_profile_change)
        .add_post_route("/v1/agent/password", people::serve_password_change)
        .add_post_route("/v1/conversation-link", conversation_links::serve_conversation_link)
        .add_post_route("/v1/password-link", people::serve_password_link)
        .add_post_route("/v1/password-link/use", people::serve_password_link_use)
        .add_post_route("/v1/password-link/request", people::serve_password_reset_request)
        .add_post_route("/v1/conversations/{id}/block", people::serve_visitor_block);
    let serve_openapi = async || ([(header::CONTENT_TYPE, "application/json")], OPENAPI_JSON);
    RouteList::untraced()
        .add_get_route("/openapi.json", serve_openapi)
        .merge(for_all_origins)
        .merge(for_own_pages)
        .with_state(shared)
}
