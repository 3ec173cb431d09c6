//! The highest layer: the methods of the schema, over gRPC and over HTTP. It applies the rules that
//! a method declares, and forwards the request unchanged to the desk, unless `handlers` has it.

#[cfg(test)]
mod budget_tests;
mod calls;
mod channel_hooks;
#[cfg(test)]
mod frame_parity_tests;
mod handlers;
mod incoming_email;
pub(crate) mod json_requests;
pub(crate) mod openapi;
mod over_grpc;
mod over_http;
pub(crate) mod request_check;
mod rule_counter;
mod streams;
#[cfg(test)]
mod tests;

pub(crate) use over_grpc::grpc_routes;

use crate::admission::route_list::RouteList;
use crate::pages::PagesState;
use axum::routing::any;
use derive_more::Deref;
use frontdesk_proto::api_methods::{ApiMethod, SchemaError, api_methods};
use frontdesk_runtime::with_clone;
use handlers::Handlers;
use over_http::HttpMethods;
use rule_counter::{RuleCounter, flush_rule_counts_regularly};
use std::sync::Arc;

#[derive(Deref)]
pub(crate) struct ApiState {
    #[deref(forward)]
    pub(crate) pages: Arc<PagesState>,
    pub(crate) methods: &'static [ApiMethod],
    handlers: Handlers,
    rule_counter: RuleCounter,
    site_teams: handlers::widget::SiteTeams,
}

impl ApiState {
    /// Starts the layer's task. It ends when `stopping` is cancelled.
    pub(crate) fn start(pages: Arc<PagesState>) -> Result<Arc<Self>, SchemaError> {
        let methods = api_methods()?;
        let handlers = Handlers::for_methods(methods)?;
        let (rule_counter, site_teams) = Default::default();
        let api = Arc::new(Self { pages, methods, handlers, rule_counter, site_teams });
        api.tasks
            .spawn_isolated("gateway.rule_counts", with_clone(&api, flush_rule_counts_regularly));
        Ok(api)
    }
}

pub(crate) fn routes(shared: Arc<ApiState>) -> RouteList {
    let methods = Arc::new(HttpMethods::new(&shared));
    let mut routes = RouteList::untraced()
        .add_get_route("/openapi.json", openapi::serve_openapi)
        .add_get_route("/schemas/site.json", openapi::serve_site_schema)
        .merge(
            RouteList::traced().add_post_route("/v1/email", incoming_email::serve_incoming_email),
        )
        .merge(channel_hooks::routes())
        .with_state(shared);
    // The router cannot tell `/{name}:test` from `/{name}:retry`, so `HttpMethods` chooses.
    routes.router = routes.router.route("/v1/{*path}", any(|request| methods.serve(request)));
    routes
}
