//! A supervisor who searches for a new message until the search finds it, and then for the next.

use super::error::WorkerError;
use super::worker_context::{RunStage, SearchedMessage, WorkerContext};
use crate::results::{CountedEvent, MeasuredLatency};
use crate::test_accounts::StaffLogin;
use frontdesk_client::{ApiClient, TokenClient};
use frontdesk_proto::v1::SearchConversationsRequest;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// A measured lag is up to this much too long.
const SEARCH_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct VirtualSearcher {
    context: Arc<WorkerContext>,
    number: u32,
    api: ApiClient,
}

impl VirtualSearcher {
    pub(super) async fn sign_in(
        context: Arc<WorkerContext>,
        number: u32,
        login: &StaffLogin,
    ) -> Result<Self, WorkerError> {
        let system = &context.target_systems[number as usize % context.target_systems.len()];
        let gateway = &system.gateway_addresses[number as usize % system.gateway_addresses.len()];
        let tokens = TokenClient::new(gateway)?;
        let token = tokens.sign_in(&system.accounts.site, &login.email, &login.password).await?;
        let api = ApiClient::connect(&context.staff_address(gateway), &token.token).await?;
        Ok(Self { context, number, api })
    }

    pub(super) async fn search_until_end(
        self,
        stage: watch::Receiver<RunStage>,
    ) -> Result<(), WorkerError> {
        // People do not search in step.
        let searchers = self.context.scenario.load.supervisors.searcher_count();
        sleep(SEARCH_INTERVAL * self.number / searchers).await;

        while *stage.borrow() < RunStage::Draining {
            match self.take_new_message() {
                Some(message) => self.measure_search_lag(&message, &stage).await,
                None => sleep(SEARCH_INTERVAL).await,
            }
        }
        Ok(())
    }

    /// Takes no message of a warm-up, because its search could outlast the measured period.
    fn take_new_message(&self) -> Option<SearchedMessage> {
        let system_count = self.context.target_systems.len() as u32;
        self.context.newest_message.lock().take_if(|SearchedMessage { payload, .. }| {
            payload.conversation_number % system_count == self.number % system_count
                && self.context.scenario.is_measured_second(payload.planned_at.as_secs() as u32)
        })
    }

    /// A message that is still missing at the end of the run counts with its age.
    async fn measure_search_lag(
        &self,
        message: &SearchedMessage,
        stage: &watch::Receiver<RunStage>,
    ) {
        while *stage.borrow() < RunStage::Ending {
            sleep(SEARCH_INTERVAL).await;
            if self.finds_message(message).await {
                self.context.count_event(self.number, CountedEvent::MessageFound);
                break;
            }
        }

        let lag = MeasuredLatency::PlannedToFound;
        self.context.record_latency_until_now(self.number, lag, message.payload.planned_at);
    }

    async fn finds_message(&self, message: &SearchedMessage) -> bool {
        // No other message has this header.
        let text = message.payload.encode_text(0);
        let started_at = self.context.time_since_start();
        match self.api.call(SearchConversationsRequest { text, ..Default::default() }).await {
            Ok(answer) => {
                let latency = MeasuredLatency::SearchToAnswer;
                self.context.record_latency_until_now(self.number, latency, started_at);
                let mut found = answer.hits.iter().filter_map(|hit| hit.conversation.as_ref());
                found.any(|state| state.conversation_id == message.conversation_id)
            }
            Err(status) => {
                self.context.count_event(self.number, CountedEvent::SearchFailed);
                self.context.add_note(format!("a search failed: {}", status.message()));
                false
            }
        }
    }
}
