//! Connects the trait `Courier` with `CourierService` of `courier.proto`. A push has no single
//! route, so its client is written by hand, in `courier_pushes`.

use crate::api::courier::{Courier, PUSH_DEADLINE, PushedCommit, PushedEvent};
use async_trait::async_trait;
use frontdesk_proto::internal::courier_service_server::CourierService;
use frontdesk_proto::{ApiError, internal};
use frontdesk_rpc::grpc_service::{answer_unary_call, read_request};
use frontdesk_rpc::wire::{wire_struct, wire_wrapper};
use frontdesk_rpc::{WithDeadlines, call_meters, with_deadline};
use std::sync::Arc;
use tonic::{Request, Response, Status};

pub(crate) struct CourierServer {
    pub(crate) role: Arc<dyn Courier>,
}

#[async_trait]
impl CourierService for CourierServer {
    async fn observe_commits(
        &self,
        request: Request<internal::ObserveCommitsRequest>,
    ) -> Result<Response<internal::Empty>, Status> {
        answer_unary_call(request, |request| async {
            self.role.observe_commits(read_request(request)?).await
        })
        .await
    }
}

impl dyn Courier {
    /// Gives each push its deadline, and measures it.
    pub fn with_deadlines(self: Arc<Self>) -> Arc<Self> {
        Arc::new(WithDeadlines(self))
    }
}

#[async_trait]
impl Courier for WithDeadlines<dyn Courier> {
    async fn observe_commits(&self, commits: Vec<PushedCommit>) -> Result<(), ApiError> {
        let call = with_deadline(PUSH_DEADLINE, "observe_commits", self.0.observe_commits(commits));
        call_meters!("Courier.observe_commits").measure_call(call).await
    }
}

wire_wrapper!(Vec<PushedCommit> = ObserveCommitsRequest.commits);
wire_struct!(PushedCommit { entry, events, summary });
wire_struct!(PushedEvent { previous_public_seq, encoded_event });

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;
    use tokio::time::Instant;

    struct StuckCourier;

    #[async_trait::async_trait]
    impl Courier for StuckCourier {
        async fn observe_commits(&self, _: Vec<PushedCommit>) -> Result<(), ApiError> {
            std::future::pending().await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn call_in_the_same_process_ends_at_its_declared_deadline() {
        let courier: Arc<dyn Courier> = Arc::new(StuckCourier);
        let courier = courier.with_deadlines();
        let started_at = Instant::now();

        let call = courier.observe_commits(Vec::new());
        let result = tokio::time::timeout(Duration::from_secs(60), call).await.unwrap();

        assert_eq!(result, Err(ApiError::unavailable("observe_commits did not answer in time")));
        assert_eq!(started_at.elapsed(), PUSH_DEADLINE);
    }
}
