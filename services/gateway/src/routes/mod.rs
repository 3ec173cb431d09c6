//! Assembles the HTTP routes of all rooms.

#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;
mod operator_routes;
#[cfg(test)]
mod tests;

#[cfg(test)]
pub(crate) use tests::request_transcript_status;

use crate::admission::{call_traces, response_headers as headers};
use crate::api::{
    admin_calls, conversation_links, incoming_mail, people, rule_counts, token_routes,
};
use crate::gateway_state::GatewayState;
use crate::identity::oidc::routes as oidc;
use crate::live::transports::{frames_route, websocket_upgrade};
use crate::pages::files::attachments;
use crate::pages::{
    built_pages, images, mailbox, transcript, unknown_paths, unsubscribe, widget_document,
};
use axum::Router;
use axum::extract::Request;
use axum::handler::Handler;
use axum::http::{HeaderValue, Method, header};
use axum::middleware::{from_fn, from_fn_with_state, map_request};
use axum::routing::{MethodFilter, on};
use std::sync::Arc;

struct RouteList {
    router: Router<Arc<GatewayState>>,
    /// Whether calls of these routes are traced.
    is_traced: bool,
    endpoints: Vec<(Method, &'static str)>,
}

impl RouteList {
    fn new(is_traced: bool) -> Self {
        Self { router: Router::new(), is_traced, endpoints: Vec::new() }
    }

    fn add_get_route<H, T>(self, path: &'static str, handler: H) -> Self
    where
        H: Handler<T, Arc<GatewayState>>,
        T: 'static,
    {
        self.add_route(Method::GET, MethodFilter::GET, path, handler)
    }

    fn add_post_route<H, T>(self, path: &'static str, handler: H) -> Self
    where
        H: Handler<T, Arc<GatewayState>>,
        T: 'static,
    {
        self.add_route(Method::POST, MethodFilter::POST, path, handler)
    }

    fn add_route<H, T>(
        mut self,
        method: Method,
        filter: MethodFilter,
        path: &'static str,
        handler: H,
    ) -> Self
    where
        H: Handler<T, Arc<GatewayState>>,
        T: 'static,
    {
        let mut method_router = on(filter, handler);
        if self.is_traced {
            method_router =
                method_router.layer(from_fn_with_state(path, call_traces::trace_http_call));
        }
        self.router = self.router.route(path, method_router);
        self.endpoints.push((method, path));
        self
    }
}

/// Routes that pages of other origins may call.
fn cross_origin_routes() -> RouteList {
    RouteList::new(true)
        .add_get_route("/v1/widget/{key}", widget_document::serve_widget_document)
        .add_get_route("/v1/images/{image}", images::serve_image)
        .add_post_route("/v1/visitor/token", token_routes::serve_visitor_token)
        .add_post_route("/v1/visitor/challenge", token_routes::serve_visitor_challenge)
        .add_post_route("/v1/widget/{key}/counts", rule_counts::serve_invitation_count)
        .add_get_route("/v1/canned-replies/uses", rule_counts::serve_canned_reply_uses)
        .add_post_route("/v1/canned-replies/uses", rule_counts::serve_canned_reply_use)
        .add_post_route("/v1/agent/sign-in", token_routes::serve_account_sign_in)
        .add_post_route("/v1/conversations/{id}/attachments", attachments::serve_attachment_upload)
        .add_get_route("/v1/attachments/{id}", attachments::serve_attachment_download)
        .add_get_route("/v1/conversations/{id}/transcript", transcript::serve_transcript)
}

/// Pages of other origins may call this too. Each request in a batch has a trace of its own.
fn chat_routes() -> RouteList {
    RouteList::new(false).add_post_route("/v1/frames", frames_route::serve_frames)
}

/// Only the gateway's own pages and programs can call these routes.
fn admin_routes() -> RouteList {
    RouteList::new(true)
        .add_post_route("/v1/admin/{method}", admin_calls::serve_admin_call)
        .add_post_route("/v1/mail", incoming_mail::serve_incoming_mail)
}

/// Routes about people. Scripts of other origins cannot read their answers.
fn people_routes() -> RouteList {
    RouteList::new(true)
        .add_get_route("/v1/agent/waiting", people::serve_waiting_count)
        .add_get_route("/v1/sites/{site}/agents/{agent}/picture", images::serve_agent_picture)
        .add_post_route("/v1/agent/profile", people::serve_profile_change)
        .add_post_route("/v1/agent/password", people::serve_password_change)
        .add_post_route("/v1/conversation-link", conversation_links::serve_conversation_link)
        .add_post_route("/v1/password-link", people::serve_password_link)
        .add_post_route("/v1/password-link/use", people::serve_password_link_use)
        .add_post_route("/v1/password-link/request", people::serve_password_reset_request)
        .add_get_route("/v1/unsubscribe/{site}/{token}", unsubscribe::serve_unsubscribe_question)
        .add_post_route("/v1/unsubscribe/{site}/{token}", unsubscribe::serve_unsubscribe)
        .add_get_route("/mailbox/", mailbox::serve_mailbox)
        .add_post_route("/mailbox/", mailbox::serve_mailbox_form)
        .add_post_route("/v1/conversations/{id}/block", people::serve_visitor_block)
}

/// Routes for signing in with an identity provider.
fn oidc_routes() -> RouteList {
    RouteList::new(true)
        .add_get_route("/auth/methods", oidc::serve_sign_in_methods)
        .add_get_route("/auth/oidc/start", oidc::serve_sign_in_start)
        .add_get_route("/auth/oidc/callback", oidc::serve_provider_callback)
        .add_post_route("/auth/oidc/token", oidc::serve_staff_token)
}

/// All other routes. They do not call other roles.
fn routes_without_role_calls() -> RouteList {
    RouteList::new(false)
        .add_get_route("/v1/ws", websocket_upgrade::serve_websocket_upgrade)
        .add_get_route("/livez", operator_routes::serve_liveness)
        .add_get_route("/readyz", operator_routes::serve_readiness)
        .add_get_route("/openapi.json", operator_routes::serve_openapi_of_all_routes)
        .add_get_route("/", built_pages::redirect_to_start_page)
        .add_get_route("/demo/config.json", built_pages::serve_demo_config)
        .add_get_route("/widget/{*path}", built_pages::serve_widget_file)
        .add_get_route("/console/", built_pages::serve_console_index)
        .add_get_route("/console/{*path}", built_pages::serve_console_file)
        .add_get_route("/supervisor/", built_pages::serve_supervisor_index)
        .add_get_route("/supervisor/{*path}", built_pages::serve_supervisor_file)
        .add_get_route("/admin/", built_pages::serve_admin_index)
        .add_get_route("/admin/{*path}", built_pages::serve_admin_file)
        .add_get_route("/portal/", built_pages::serve_portal_index)
        .add_get_route("/portal/{*path}", built_pages::serve_portal_file)
        .add_get_route("/demo/", built_pages::serve_demo_index)
        .add_get_route("/demo/{*path}", built_pages::serve_demo_file)
}

pub(crate) fn build_http_router(shared: Arc<GatewayState>) -> Router {
    let router = Router::new()
        .merge(cross_origin_routes().router.route_layer(headers::cors_layer()))
        .merge(chat_routes().router.route_layer(headers::cors_layer()))
        .merge(admin_routes().router)
        .merge(oidc_routes().router)
        .merge(people_routes().router)
        .merge(routes_without_role_calls().router)
        .fallback(unknown_paths::serve_unknown_path)
        .layer(from_fn(unknown_paths::show_page_if_not_found))
        .layer(map_request(copy_authority_to_host_header));
    let defaults = headers::default_header_layers(shared.settings.tls.is_some());
    defaults.fold(router, Router::layer).with_state(shared)
}

/// HTTP/2 sends the host in the request's address. This copies it into the `Host` header.
async fn copy_authority_to_host_header(mut request: Request) -> Request {
    let host = request.uri().authority().map(|host| HeaderValue::from_str(host.as_str()));
    if let Some(Ok(host)) = host {
        request.headers_mut().entry(header::HOST).or_insert(host);
    }
    request
}
