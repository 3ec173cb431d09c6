//! The HTTP routes of a layer, with the list of their methods and paths.

use super::{call_traces, response_headers};
use axum::Router;
use axum::handler::Handler;
use axum::http::Method;
use axum::middleware::from_fn_with_state;
use axum::routing::{MethodRouter, get, post};

/// Routes whose handlers need the state `S`.
pub(crate) struct RouteList<S = ()> {
    pub(crate) router: Router<S>,
    pub(crate) endpoints: Vec<(Method, &'static str)>,
    /// Whether calls of the routes that are added are traced and measured.
    is_traced: bool,
}

impl<S: Clone + Send + Sync + 'static> RouteList<S> {
    pub(crate) fn traced() -> Self {
        Self { is_traced: true, ..Self::untraced() }
    }

    /// For routes that call no other role, or that trace each of their requests themselves.
    pub(crate) fn untraced() -> Self {
        Self { router: Router::new(), endpoints: Vec::new(), is_traced: false }
    }

    pub(crate) fn add_get_route<T: 'static>(
        self,
        path: &'static str,
        handler: impl Handler<T, S>,
    ) -> Self {
        self.add_route(Method::GET, path, get(handler))
    }

    pub(crate) fn add_post_route<T: 'static>(
        self,
        path: &'static str,
        handler: impl Handler<T, S>,
    ) -> Self {
        self.add_route(Method::POST, path, post(handler))
    }

    fn add_route(mut self, method: Method, path: &'static str, mut route: MethodRouter<S>) -> Self {
        if self.is_traced {
            let traced = call_traces::TracedRoute::of_http_path(path);
            route = route.layer(from_fn_with_state(traced, call_traces::trace_http_call));
        }
        self.router = self.router.route(path, route);
        self.endpoints.push((method, path));
        self
    }

    /// Lets pages of other origins call the routes that were added so far.
    pub(crate) fn allow_other_origins(self) -> Self {
        Self { router: self.router.route_layer(response_headers::cors_layer()), ..self }
    }

    pub(crate) fn merge(mut self, other: Self) -> Self {
        self.endpoints.extend(other.endpoints);
        Self { router: self.router.merge(other.router), ..self }
    }

    pub(crate) fn with_state(self, state: S) -> RouteList {
        let Self { router, endpoints, is_traced } = self;
        RouteList { router: router.with_state(state), endpoints, is_traced }
    }
}
