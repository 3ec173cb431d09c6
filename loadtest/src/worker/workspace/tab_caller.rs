//! Makes the API calls of a simulated tab, and counts them.

use super::list_audit::LoadedLists;
use super::tab::TabCall;
use crate::results::{CountedEvent, MeasuredLatency};
use crate::worker::worker_context::WorkerContext;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1;
use std::sync::Arc;
use std::time::Duration;
use tonic::{Code, Status};

/// A reloading workspace waits this long before it loads the alerts again.
const PAUSE_AFTER_ALERTS: Duration = Duration::from_secs(2);
const HISTORY_ROWS: u32 = 5;

/// An answer that changes the tab.
pub(super) enum TabAnswer {
    Views(Vec<v1::View>),
    Page(usize, v1::ListConversationsResponse),
}

pub(super) struct TabCaller {
    pub(super) context: Arc<WorkerContext>,
    pub(super) user_number: u32,
    pub(super) token: String,
}

impl TabCaller {
    pub(super) async fn make_call(&self, call: TabCall) -> Option<TabAnswer> {
        match call {
            TabCall::ListViews => {
                return Some(TabAnswer::Views(
                    self.load_list(v1::ListViewsRequest {}).await?.views,
                ));
            }
            TabCall::ListConversations(index, query) => {
                return Some(TabAnswer::Page(index, self.load_list(*query).await?));
            }
            TabCall::ListAlerts => {
                self.load_list(v1::ListAlertsRequest {}).await?;
                tokio::time::sleep(PAUSE_AFTER_ALERTS).await;
            }
            TabCall::ListChannels => self.load_page_part(v1::ListChannelsRequest {}).await,
            TabCall::GetHealth => self.load_page_part(v1::GetHealthRequest {}).await,
            TabCall::GetWaitingCount => self.load_page_part(v1::GetWaitingCountRequest {}).await,
            TabCall::GetCustomer(customer_id) => {
                self.load_page_part(v1::GetCustomerRequest { customer_id }).await;
            }
            TabCall::SearchConversations(customer_id) => {
                let history = v1::SearchConversationsRequest {
                    customer_id,
                    page_size: HISTORY_ROWS,
                    ..Default::default()
                };
                self.load_page_part(history).await;
            }
        }
        None
    }

    /// These calls are not part of the load, so they are not counted.
    pub(super) async fn load_for_audit(
        &self,
        queries: Vec<v1::ListConversationsRequest>,
    ) -> Option<LoadedLists> {
        let views = self.call_api(v1::ListViewsRequest {}).await.ok()?.views;
        let mut pages = Vec::new();
        for query in queries {
            pages.push(self.call_api(query).await.ok()?);
        }
        Some(LoadedLists { views, pages })
    }

    async fn load_list<R: UnaryRequest + Clone>(&self, request: R) -> Option<R::Answer> {
        let started_at = self.context.time_since_start();
        self.context.count_event(self.user_number, CountedEvent::ListCalled);
        let answer = self.call_api(request).await;

        let latency = MeasuredLatency::ListCallToAnswer;
        match &answer {
            Ok(_) => self.context.record_latency_until_now(self.user_number, latency, started_at),
            Err(status) => self.report_failure(CountedEvent::ListCallFailed, R::PATH, status),
        }
        answer.ok()
    }

    async fn load_page_part<R: UnaryRequest + Clone>(&self, request: R) {
        // A new customer has no record yet, and an offer may have gone to a colleague.
        if let Err(status) = self.call_api(request).await
            && !matches!(status.code(), Code::NotFound | Code::PermissionDenied)
        {
            self.report_failure(CountedEvent::PageCallFailed, R::PATH, &status);
        }
    }

    fn report_failure(&self, event: CountedEvent, path: &str, status: &Status) {
        self.context.count_event(self.user_number, event);
        self.context.add_note(format!("a workspace's call {path} failed: {:?}", status.code()));
    }

    async fn call_api<R: UnaryRequest + Clone>(&self, request: R) -> Result<R::Answer, Status> {
        let context = &self.context;
        let systems = &context.target_systems;
        let gateways = &systems[self.user_number as usize % systems.len()].gateway_addresses;
        let gateways: Vec<_> = gateways.iter().map(|one| context.staff_address(one)).collect();
        context
            .api_connections
            .call_any_gateway(&gateways, self.user_number, &self.token, request)
            .await
    }
}
