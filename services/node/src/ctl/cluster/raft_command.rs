//! Runs the subcommands of `frontdesk ctl raft`.

use super::connection::VoterGroupConnection;
use super::raft::{change_voters, fetch_raft_group_status, print_group_status};
use super::{CtlError, set_voters};
use crate::cli::{OutputFormat, RaftCommand};
use crate::ctl::printing::output::print_answer;
use frontdesk_rpc::api::voter::MembershipChange;
use serde_json::json;

pub(super) async fn run_raft_command(
    connection: &VoterGroupConnection,
    output: OutputFormat,
    command: RaftCommand,
) -> Result<(), CtlError> {
    let change = match command {
        RaftCommand::Status => {
            return print_group_status(&fetch_raft_group_status(connection).await?, output);
        }
        RaftCommand::Add { address } => MembershipChange::AddLearner { address },
        RaftCommand::Promote { voter } => MembershipChange::Promote { voter },
        RaftCommand::Remove { voter } => MembershipChange::Remove { voter },
        RaftCommand::Transfer { voter } => MembershipChange::TransferLeadership { voter },
        RaftCommand::SetVoters(args) => {
            return set_voters::set_voters(connection, output, &args).await;
        }
    };

    let outcome = match change {
        MembershipChange::AddLearner { .. } => "receives the log, and can be promoted",
        MembershipChange::Promote { .. } => "votes now",
        MembershipChange::Remove { .. } => "was removed",
        MembershipChange::TransferLeadership { .. } => "takes over as the leader",
    };
    let voter = change_voters(connection, change).await?;
    print_answer(output, &json!({ "voter": voter }), |_| println!("voter {voter} {outcome}"))
}
