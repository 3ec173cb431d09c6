//! Connects the trait `Courier` with `CourierService` of `courier.proto`. A push has no single
//! route, so its client is written by hand, in `cluster::courier_pushes`.

use super::declare::{answer_unary_call, read_request};
use crate::api::courier::{Courier, PUSH_DEADLINE, PushedCommit, PushedEvent};
use crate::call_meters;
use crate::deadline::{WithDeadlines, with_deadline};
use crate::wire::{wire_struct, wire_wrapper};
use async_trait::async_trait;
use frontdesk_proto::internal::courier_service_server::CourierService;
use frontdesk_proto::{ApiError, internal};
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
