//! Answers the requests of other voters, and takes a change of the group's members to the leader.

use super::encoding::{decode_snapshot, encode_json};
use super::error::GroupError;
use super::local_voter::{
    AnswerOrNotLeader, LocalVoter, decode_body, fatal_to_group_error, malformed_to_group_error,
};
use super::transport::{VoterRequest, VoterRequestKind};
use super::types::TypeConfig;
use frontdesk_core::ids::NodeId;
use frontdesk_rpc::api::voter::{MembershipChange, VoterId};
use openraft::errors::RaftError;
use openraft::raft::StreamAppendError;

impl LocalVoter {
    /// Asks the leader to change the group's members.
    pub(crate) async fn change_voters(
        &self,
        change: MembershipChange,
    ) -> Result<VoterId, GroupError> {
        loop {
            let own = match self.change_voters_if_leader(change.clone()).await? {
                Some(result) => AnswerOrNotLeader::Answered(result),
                None => {
                    AnswerOrNotLeader::NotLeader(self.known_leader().filter(|v| v.id != self.id))
                }
            };
            let kind = VoterRequestKind::ChangeMembership;
            let body = || encode_json(&change);
            if let Some(result) = self.answer_or_forward(own, kind, body).await? {
                return result.map_err(GroupError::Rejected);
            }
        }
    }

    /// Answers a request of another voter.
    pub(crate) async fn handle_voter_request(
        &self,
        request: VoterRequest,
    ) -> Result<Vec<u8>, GroupError> {
        let body = &request.body;
        let stopped = |_: RaftError<TypeConfig>| GroupError::Stopped;
        let answer = match request.kind {
            VoterRequestKind::Unspecified => Err(std::io::Error::other("unknown kind of request")),
            VoterRequestKind::AppendEntries => {
                let appended =
                    self.raft.append_entries(decode_body(body)?).await.map_err(stopped)?;
                encode_json(&appended.map_err(StreamAppendError::from))
            }
            VoterRequestKind::Vote => {
                encode_json(&self.raft.vote(decode_body(body)?).await.map_err(stopped)?)
            }
            VoterRequestKind::PreVote => {
                encode_json(&self.raft.pre_vote(decode_body(body)?).await.map_err(stopped)?)
            }
            VoterRequestKind::Snapshot => {
                let (vote, snapshot) = decode_snapshot(body).map_err(malformed_to_group_error)?;
                let installed = self.raft.install_full_snapshot(vote, snapshot).await;
                encode_json(&installed.map_err(fatal_to_group_error)?)
            }
            VoterRequestKind::TransferLeader => {
                let transferred = self.raft.handle_transfer_leader(decode_body(body)?).await;
                encode_json(&transferred.map_err(fatal_to_group_error)?)
            }
            VoterRequestKind::Propose => {
                encode_json(&answer_to_option(self.propose_if_leader(decode_body(body)?).await?))
            }
            VoterRequestKind::ReadIndex => {
                encode_json(&answer_to_option(self.read_index_if_leader().await?))
            }
            VoterRequestKind::NodeHeartbeat => {
                let node: NodeId = decode_body(body)?;
                encode_json(&answer_to_option(self.record_heartbeat_if_leader(&node)))
            }
            VoterRequestKind::ChangeMembership => {
                encode_json(&self.change_voters_if_leader(decode_body(body)?).await?)
            }
        };
        answer.map_err(malformed_to_group_error)
    }
}

fn answer_to_option<T>(attempt: AnswerOrNotLeader<T>) -> Option<T> {
    match attempt {
        AnswerOrNotLeader::Answered(answer) => Some(answer),
        AnswerOrNotLeader::NotLeader(_) => None,
    }
}
