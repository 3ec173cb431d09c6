//! Receives the requests of voters in other processes.

use super::{GroupError, PresenceGroup, VoterRequest, VoterRequestKind, raft_call_trace_labels};
use frontdesk_proto::internal::raft_service_server::{RaftService, RaftServiceServer};
use frontdesk_proto::internal::{CallVoterRequest, RaftAnswer};
use frontdesk_rpc::{MAX_MESSAGE_BYTES, answer_traced_call};
use tonic::{Request, Response, Status};

pub(super) fn new_raft_service(group: PresenceGroup) -> RaftServiceServer<impl RaftService> {
    RaftServiceServer::new(group)
        .max_decoding_message_size(MAX_MESSAGE_BYTES)
        .max_encoding_message_size(usize::MAX)
}

#[tonic::async_trait]
impl RaftService for PresenceGroup {
    async fn call_voter(
        &self,
        request: Request<CallVoterRequest>,
    ) -> Result<Response<RaftAnswer>, Status> {
        let (metadata, _, call) = request.into_parts();
        if call.voter_id != self.id() {
            return Err(Status::failed_precondition("this address belongs to another voter now"));
        }
        let kind = call.kind();
        if kind == VoterRequestKind::Unspecified {
            return Err(Status::unimplemented("unknown kind of request"));
        }

        let name = raft_call_trace_labels(kind);
        let response = async {
            let request = VoterRequest { kind, body: call.body.into() };
            match self.handle_voter_request(request).await {
                Ok(body) => Ok(RaftAnswer { body: body.into() }),
                Err(error @ GroupError::Malformed(_)) => {
                    Err(Status::invalid_argument(error.to_string()))
                }
                Err(error) => Err(Status::unavailable(error.to_string())),
            }
        };
        answer_traced_call(&metadata, name, response).await
    }
}
