//! Transfers a conversation to another agent or queue.

use super::agent_lookup;
use super::execution::{RequestExecution, RequestResult};
use super::submission::submit_for_done;
use crate::live::client::ConnectedClient;
use frontdesk_conversation::{Command, TransferTarget};
use frontdesk_conversation_proto::skills_from_proto;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::{rejection, size_limits};
use frontdesk_presence_core::AgentView;
use frontdesk_presence_core::skills::Skills;
use frontdesk_proto::v1::{self, transfer_conversation::Target};
use frontdesk_rpc::ApiError;
use std::sync::Arc;

enum RequestedTransferTarget {
    Queue(QueueId),
    Agent(AgentId),
    Skills(Skills),
}

impl RequestedTransferTarget {
    fn from_proto(target: Option<Target>) -> Result<Self, ApiError> {
        Ok(match target {
            Some(Target::Queue(queue)) => Self::Queue(queue.parse()?),
            Some(Target::AgentId(agent)) => Self::Agent(agent.parse()?),
            Some(Target::Skill(skill)) => {
                size_limits::TRANSFER_SKILLS.check_size("skills", skill.skills.len())?;
                let skills = skills_from_proto(skill.skills);
                Self::Skills(skills.map_err(|e| ApiError::InvalidArgument(e.to_string()))?)
            }
            None => return Err(ApiError::InvalidArgument("target is missing".into())),
        })
    }
}

pub(super) fn transfer_conversation(
    client: &Arc<ConnectedClient>,
    r: v1::TransferConversation,
) -> RequestResult {
    client.require_agent_or_supervisor()?;
    let id: ConversationId = r.conversation_id.parse()?;
    let requested_target = RequestedTransferTarget::from_proto(r.target)?;
    let client = client.clone();
    Ok(RequestExecution::ordered_start(async move {
        let target = resolve_transfer_target(&client, id, requested_target).await?;
        let command = Command::Transfer { target, note: r.note.into(), warm: r.warm };
        Ok(submit_for_done(&client, id, command))
    }))
}

/// Checks the target. It must exist at this site. An agent, or at least one agent with the required
/// skills, must be available.
async fn resolve_transfer_target(
    client: &ConnectedClient,
    id: ConversationId,
    requested_target: RequestedTransferTarget,
) -> Result<TransferTarget, ApiError> {
    match requested_target {
        RequestedTransferTarget::Queue(queue) => {
            let site = agent_lookup::load_own_site(client).await?;
            if site.queues.iter().all(|q| q.id != queue) {
                return Err(ApiError::InvalidArgument(format!("the site has no queue {queue}")));
            }
            Ok(TransferTarget::Queue(queue))
        }
        RequestedTransferTarget::Agent(agent) => {
            Ok(TransferTarget::Agent(agent_lookup::load_connected_agent(client, agent).await?))
        }
        RequestedTransferTarget::Skills(skills) => {
            let queue = client.load_conversation_summary(id).await?.queue;
            let agents = agent_lookup::list_connected_agents(client).await?;
            let others = agents.iter().filter(|agent| agent.id.as_uuid() != client.principal().id);
            let is_suitable = |agent: &Arc<AgentView>| {
                agent.serves_queue(&queue) && agent.profile.skills.satisfy(&skills)
            };
            if !others.into_iter().any(is_suitable) {
                let reason = format!(
                    "no other connected agent of queue {queue} {}",
                    rejection::NO_SKILLED_AGENT
                );
                return Err(ApiError::InvalidState(reason));
            }
            Ok(TransferTarget::Skill(skills))
        }
    }
}
