//! The highest layer: the methods of the schema, over gRPC, over HTTP and as tools of MCP.
//!
//! Each method in `proto/frontdesk/v1` declares its HTTP path and its rules (`access.proto`), so
//! that no handler can forget an access check. A gateway reads them when it starts, and does not
//! start if a method lacks them. It makes its HTTP routes, its gRPC paths and the OpenAPI document
//! from them. This is our own code, because the libraries are proxies in front of a gRPC server, or
//! ignore the declared paths.
//!
//! For each call, `calls` checks the caller and the budget. `answering` then rejects unknown
//! fields, demands a recent sign-in for a sensitive method (`sensitive_calls`), writes the audit
//! entry, and forwards the request unchanged to a desk, with the one call of `DeskApi`. The desk
//! finds the handler by the type of the request, in the folder of its feature.
//!
//! The gateway answers a method itself only if `handlers` has it. A live frame and the
//! method for the same change share their commands, access check and audit entry
//! (`live/requests/conversation_editor.rs`).
//!
//! Two lists guard the data that leaves the desk. `DISCLOSURES` in `frontdesk_desk_core::audit`
//! names the actions that are audited for every caller, and a test demands an audit rule of each
//! method that returns events. The desk's `configuration/key_limits.rs` names the settings that an
//! API key may change.

mod answering;
#[cfg(test)]
mod budget_tests;
mod call_series;
mod calls;
mod channel_hooks;
#[cfg(test)]
mod frame_parity_tests;
mod handlers;
mod incoming_email;
pub(crate) mod json_requests;
mod mcp_tools;
pub(crate) mod openapi;
mod operator_calls;
mod over_grpc;
mod over_http;
mod over_mcp;
mod rejected_calls;
pub(crate) mod request_check;
mod rule_counter;
#[cfg(test)]
mod security_tests;
mod sensitive_calls;
mod site_teams;
mod state;
mod streams;
#[cfg(test)]
mod tests;

pub(crate) use over_grpc::grpc_routes;

use crate::admission::route_list::RouteList;
use crate::pages::PagesState;
use axum::routing::any;
use frontdesk_desk_rpc::api_methods::{SchemaError, api_methods};
use frontdesk_runtime::with_clone;
use over_http::HttpMethods;
pub(crate) use state::ApiState;
use std::sync::Arc;

impl ApiState {
    /// Starts the layer's task. It ends when `stopping` is cancelled.
    pub(crate) fn start(pages: Arc<PagesState>) -> Result<Arc<Self>, SchemaError> {
        let methods = api_methods()?;
        handlers::check_handlers(methods)?;
        let (rule_counter, site_teams, call_series) = Default::default();
        let api = Arc::new(Self { pages, methods, rule_counter, site_teams, call_series });
        let flush =
            with_clone(&api, |api| async move { api.rule_counter.flush_regularly(&api).await });
        api.tasks.spawn_isolated("gateway.rule_counts", flush);
        Ok(api)
    }
}

pub(crate) fn routes(shared: Arc<ApiState>) -> RouteList {
    let methods = Arc::new(HttpMethods::new(&shared));
    let mut routes = RouteList::untraced()
        .add_get_route("/openapi.json", openapi::serve_openapi)
        .add_get_route("/schemas/site.json", openapi::serve_site_schema)
        .merge(
            RouteList::traced()
                .add_post_route("/v1/email", incoming_email::serve_incoming_email)
                .add_post_route("/v1/mcp", over_mcp::serve_mcp),
        )
        .merge(channel_hooks::routes())
        .with_state(shared);
    // The router cannot tell `/{name}:test` from `/{name}:retry`, so `HttpMethods` chooses.
    routes.router = routes.router.route("/v1/{*path}", any(|request| methods.serve(request)));
    routes
}
