//! Converts the desk's types into those of the public schema, and back.

pub mod articles;
pub mod consent;
pub mod customer;
pub mod enums;

use crate::people::PasswordLinkWithAccount;
use frontdesk_conversation_rpc::api::queueing::QueueView;
use frontdesk_conversation_rpc::api::routing::RoutingExplanation;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::password_link::LinkPurpose;
use frontdesk_presence_core::AgentView;
use frontdesk_proto::convert::{millis_to_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use std::collections::HashMap;
use std::sync::Arc;

/// Adds the names of the candidates where they are known.
pub fn routing_explanation_to_proto(
    explained: &RoutingExplanation,
    agents: &[Arc<AgentView>],
) -> v1::ExplainAssignmentResponse {
    let names: HashMap<_, _> = agents.iter().map(|a| (a.id, &a.profile.name)).collect();
    let candidates =
        explained.match_trace.candidates.iter().map(|(agent, verdict)| v1::CandidateAgent {
            agent_id: agent.to_string(),
            name: names.get(agent).map(ToString::to_string).unwrap_or_default(),
            verdict: verdict.as_str().to_owned(),
        });

    let required = explained.match_trace.required_skills.iter();
    v1::ExplainAssignmentResponse {
        decided_at: Some(timestamp_to_proto(explained.decided_at)),
        queue: explained.queue.to_string(),
        waiting_since: Some(timestamp_to_proto(explained.waiting_since)),
        required_skills: required
            .map(|(skill, level)| (skill.to_string(), level.as_number().into()))
            .collect(),
        candidates: candidates.collect(),
        required_language: explained
            .match_trace
            .language
            .as_ref()
            .map(ToString::to_string)
            .unwrap_or_default(),
    }
}

pub fn queue_view_to_proto(view: &QueueView) -> v1::QueueState {
    v1::QueueState {
        queue: view.queue.queue.to_string(),
        waiting: view.waiting,
        offered: view.offered,
        longest_wait_since: view.longest_wait_since.map(timestamp_to_proto),
        estimated_wait: view.estimated_wait.map(millis_to_proto),
        agents_online: view.agents_online,
        title: view.title.clone().unwrap_or_default(),
    }
}

pub fn password_link_to_proto(
    PasswordLinkWithAccount { link, account }: &PasswordLinkWithAccount,
    now: Timestamp,
) -> v1::PasswordLink {
    let purpose = match link.purpose {
        LinkPurpose::Invitation => v1::PasswordLinkPurpose::Invitation,
        LinkPurpose::Reset => v1::PasswordLinkPurpose::Reset,
    };
    v1::PasswordLink {
        email: account.email.clone(),
        name: account.profile.name.to_string(),
        purpose: purpose.into(),
        expires_at: Some(timestamp_to_proto(link.expires_at)),
        usable: link.is_usable(account, now),
    }
}
