//! `/debug`: shows the internal state of a process to clients with the admin token. The pages
//! contain numbers, ids, process names and network addresses, but never messages or names of people.

mod page_rendering;
mod page_rows;

pub(crate) use page_rendering::{format_cell, ordered_field_names};

use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use frontdesk_bus::Bus;
use frontdesk_conversation_rpc::api::queueing::Queueing;
use frontdesk_core::ids::ConversationId;
use frontdesk_gateway::ConnectionInspector;
use frontdesk_presence::PresenceGroup;
use frontdesk_queueing::QueueingService;
use frontdesk_rpc::{ApiError, ClusterClient};
use frontdesk_runtime::clock::Clock;
use frontdesk_sessions::SessionsService;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use page_rendering::DebugPageFormat;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Rows with identical fields, or the reason why there are none now.
type DebugRows = Result<Value, String>;
/// Gets the conversation that the query names. A page about one conversation is empty without it.
type DebugRowSource =
    Arc<dyn Fn(Option<ConversationId>) -> BoxFuture<'static, DebugRows> + Send + Sync>;

/// A page's description and the function that produces its rows.
#[derive(Clone)]
struct DebugPage {
    description: &'static str,
    load_rows: DebugRowSource,
}

/// The connections of a gateway. It is set later, because the gateway starts after its pages.
pub(crate) type GatewayInspectorCell = Arc<OnceLock<ConnectionInspector>>;

#[derive(Clone)]
pub(crate) struct DebugPages(BTreeMap<&'static str, DebugPage>);

impl Default for DebugPages {
    fn default() -> Self {
        Self(BTreeMap::new())
            .with_debug_page(
                "supervisor",
                "Long-lived tasks by name, with their policy for failures and their restarts.",
                || Ok(json!(frontdesk_runtime::supervision::list_supervised_tasks())),
            )
            .with_debug_page(
                "tasks",
                "Tasks by name. A busiest_ratio near 1 means an overloaded task, a large \
                 running_for_ms a stuck one. Tasks without a name belong to libraries.",
                || Ok(page_rows::task_rows()),
            )
            .with_debug_page(
                "threads",
                "Threads and their processor time. The state R means running, S waiting, D waiting \
                 for a disk.",
                || Ok(json!(frontdesk_telemetry::threads::list_threads())),
            )
    }
}

impl DebugPages {
    pub(crate) fn with_sessions_pages(self, sessions_service: &Arc<SessionsService>) -> Self {
        let for_mailboxes = sessions_service.clone();
        let for_slow_commits = sessions_service.clone();
        let sessions = sessions_service.clone();
        let description =
            "The state of the conversation in ?conversation=ID, if this process owns it.";
        let load_rows: DebugRowSource = Arc::new(move |conversation| {
            let sessions = sessions.clone();
            async move {
                let Some(conversation) = conversation else { return Ok(Value::Array(Vec::new())) };
                match sessions.inspect_conversation(conversation).await {
                    Ok(view) => Ok(json!([view])),
                    Err(ApiError::OwnedByOtherNode) => Ok(Value::Array(Vec::new())),
                    Err(error) => Err(error.to_string()),
                }
            }
            .boxed()
        });

        self.insert_debug_page("conversation", DebugPage { description, load_rows })
            .with_debug_page(
                "mailboxes",
                "Shards that this process owns, and the requests that wait for each.",
                move || Ok(json!(for_mailboxes.shard_views())),
            )
            .with_debug_page(
                "slow-commits",
                "The slowest commits of the last ten minutes.",
                move || Ok(json!(for_slow_commits.slowest_commits(page_rows::MAX_SLOWEST_ROWS))),
            )
    }

    /// Adds the page with the shard owners that this process knows.
    pub(crate) fn with_placement_page(self, cluster: &Arc<ClusterClient>) -> Self {
        let cluster = cluster.clone();
        self.with_debug_page(
            "placement",
            "Which process owns which shard, as far as this process knows.",
            move || Ok(page_rows::placement_rows(&cluster)),
        )
    }

    pub(crate) fn with_connections_pages(self, gateway: &GatewayInspectorCell) -> Self {
        let for_connections = gateway.clone();
        let for_slow_clients = gateway.clone();
        let starting = || "the gateway is starting".to_owned();
        let for_top = gateway.clone();
        let for_readers = gateway.clone();
        let description = "Connections that follow the conversation in ?conversation=ID.";
        let load_rows: DebugRowSource = Arc::new(move |conversation| {
            let rows = for_readers.get().ok_or_else(starting).map(|gateway| {
                let readers = conversation.map(|id| gateway.conversation_readers(id));
                json!(readers.unwrap_or_default())
            });
            std::future::ready(rows).boxed()
        });

        self.insert_debug_page("readers", DebugPage { description, load_rows })
            .with_debug_page(
                "top",
                "The busiest sites, networks, conversations and people of the last minute.",
                move || Ok(page_rows::top_rows(for_top.get().ok_or_else(starting)?)),
            )
            .with_debug_page("connections", "Connections by transport and state.", move || {
                let gateway = for_connections.get().ok_or_else(starting)?;
                Ok(json!(gateway.connection_groups()))
            })
            .with_debug_page(
                "slow-clients",
                "Clients that do not read what is sent to them, slowest first.",
                move || {
                    let gateway = for_slow_clients.get().ok_or_else(starting)?;
                    Ok(json!(gateway.slowest_readers(page_rows::MAX_SLOWEST_ROWS)))
                },
            )
    }

    pub(crate) fn with_queueing_pages(
        self,
        queueing_service: &Arc<QueueingService>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        let for_groups = queueing_service.clone();
        let for_queues = queueing_service.clone();
        let clock = clock.clone();
        let description = "Queues in which visitors wait, and the other queues of their sites.";
        let load_rows: DebugRowSource = Arc::new(move |_| {
            let queueing: Arc<dyn Queueing> = for_queues.clone();
            let clock = clock.clone();
            async move {
                page_rows::queue_rows(&*queueing, clock.now()).await.map_err(|e| e.to_string())
            }
            .boxed()
        });

        self.insert_debug_page("queues", DebugPage { description, load_rows }).with_debug_page(
            "queue-tasks",
            "Tasks that keep the queues, and the requests that wait for them.",
            move || Ok(json!(for_groups.group_statuses())),
        )
    }

    pub(crate) fn with_raft_page(self, group: &PresenceGroup) -> Self {
        let group = group.clone();
        let description =
            "The presence group as this voter sees it. Only the leader knows the lag.";
        self.with_debug_page("raft", description, move || {
            Ok(page_rows::raft_rows(&group.read_group_status()))
        })
    }

    pub(crate) fn with_bus_page(self, bus: &Arc<dyn Bus>) -> Self {
        let bus = bus.clone();
        let description = "Routes to gateways, and to the gateway of this process.";
        self.with_debug_page("bus", description, move || Ok(json!(bus.list_route_statuses())))
    }

    fn with_debug_page(
        self,
        name: &'static str,
        description: &'static str,
        load_rows: impl Fn() -> DebugRows + Send + Sync + 'static,
    ) -> Self {
        let load_rows: DebugRowSource = Arc::new(move |_| std::future::ready(load_rows()).boxed());
        self.insert_debug_page(name, DebugPage { description, load_rows })
    }

    fn insert_debug_page(mut self, name: &'static str, page: DebugPage) -> Self {
        self.0.insert(name, page);
        self
    }
}

/// Query parameters of a page.
#[derive(Debug, Deserialize)]
pub(super) struct DebugPageQuery {
    /// `html` or `json`. The default is HTML for browsers and JSON for other clients.
    #[serde(default)]
    format: String,
    conversation: Option<ConversationId>,
}

impl DebugPageQuery {
    fn choose_page_format(&self, headers: &HeaderMap) -> DebugPageFormat {
        let accepts = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok());
        match self.format.as_str() {
            "html" => DebugPageFormat::Html,
            "" if accepts.is_some_and(|kinds| kinds.contains("text/html")) => DebugPageFormat::Html,
            _ => DebugPageFormat::Json,
        }
    }
}

/// Lists the pages with their descriptions.
pub(super) async fn list_debug_pages(
    State(debug): State<DebugPages>,
    Query(query): Query<DebugPageQuery>,
    headers: HeaderMap,
) -> Response {
    let pages: Vec<(&str, &str)> = debug.0.iter().map(|(name, p)| (*name, p.description)).collect();
    page_rendering::render_page_list(&pages, query.choose_page_format(&headers))
}

pub(super) async fn show_debug_page(
    State(debug): State<DebugPages>,
    Path(name): Path<String>,
    Query(query): Query<DebugPageQuery>,
    headers: HeaderMap,
) -> Response {
    let Some((name, page)) = debug.0.get_key_value(name.as_str()) else {
        return (StatusCode::NOT_FOUND, "this process has no such page\n").into_response();
    };
    match (page.load_rows)(query.conversation).await {
        Ok(rows) => {
            if query.choose_page_format(&headers) == DebugPageFormat::Json {
                return axum::Json(rows).into_response();
            }
            let names: Vec<&str> = debug.0.keys().copied().collect();
            let table = page_rendering::render_html_table(&rows);
            page_rendering::render_html_document(name, page.description, &names, &table)
        }
        Err(reason) => (StatusCode::SERVICE_UNAVAILABLE, format!("{reason}\n")).into_response(),
    }
}

/// Serves the style sheet.
pub(super) async fn serve_style_sheet() -> Response {
    ([(header::CONTENT_TYPE, "text/css; charset=utf-8")], page_rendering::DEBUG_STYLE_SHEET)
        .into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_format_follows_query_then_accept_header() {
        let format = |accept: Option<&str>, query_format: &str| {
            let accept = accept.map(|kinds| (header::ACCEPT, kinds.parse().unwrap()));
            DebugPageQuery { format: query_format.into(), conversation: None }
                .choose_page_format(&accept.into_iter().collect())
        };
        let browser = Some("text/html,application/xhtml+xml,*/*;q=0.8");
        assert_eq!(format(browser, ""), DebugPageFormat::Html);
        assert_eq!(format(browser, "json"), DebugPageFormat::Json);
        assert_eq!(format(None, "html"), DebugPageFormat::Html);
        assert_eq!(format(Some("*/*"), ""), DebugPageFormat::Json);
        assert_eq!(format(None, ""), DebugPageFormat::Json);
    }

    #[tokio::test]
    async fn page_rows_have_the_same_fields() {
        let supervisor = frontdesk_runtime::Supervisor::new();
        supervisor.spawn_vital("test.page", std::future::pending());

        for (name, page) in &DebugPages::default().0 {
            let rows = (page.load_rows)(None).await.unwrap();
            let rows = rows.as_array().unwrap();
            let fields = |row: &Value| row.as_object().unwrap().keys().cloned().collect::<Vec<_>>();
            assert!(!rows.is_empty(), "{name}");
            assert!(rows.iter().all(|row| fields(row) == fields(&rows[0])), "{name}");
            assert!(page.description.ends_with('.'), "{name}");
        }
    }
}
