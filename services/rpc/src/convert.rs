//! Converts the roles' types into the public Protobuf schema for supervisors, and back.

use crate::{AgentAccount, PasswordLinkWithAccount, QueueView, RoutingExplanation};
use frontdesk_core::identity::password_link::LinkPurpose;
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::matching::skills::Skills;
use frontdesk_core::presence::{AgentProfile, AgentView};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::{ConvertError, millis_to_proto, timestamp_to_proto};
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

pub fn agent_account_to_proto(account: &AgentAccount) -> v1::RecordedAgent {
    let profile = &account.profile;
    let skills =
        profile.skills.iter().map(|(skill, level)| (skill.to_string(), level.as_number().into()));
    v1::RecordedAgent {
        agent_id: account.id.to_string(),
        email: account.email.clone(),
        name: profile.name.to_string(),
        supervisor: profile.supervisor,
        capacity: profile.capacity,
        queues: profile.queues.iter().map(ToString::to_string).collect(),
        skills: skills.collect(),
        disabled: account.disabled,
        languages: profile.languages.iter().map(ToString::to_string).collect(),
        queue_limits: profile
            .queue_limits
            .iter()
            .map(|(queue, cap)| (queue.to_string(), *cap))
            .collect(),
    }
}

/// `site` must be the caller's own site, not a value from the message.
pub fn agent_account_from_proto(
    recorded: &v1::RecordedAgent,
    site: &SiteId,
) -> Result<AgentAccount, ConvertError> {
    let skills = recorded.skills.iter().map(|(skill, level)| {
        let level = u8::try_from(*level).ok()?.try_into().ok()?;
        Some((skill.parse().ok()?, level))
    });
    let skills: Option<Skills> = skills.collect();
    let languages: Option<_> = recorded.languages.iter().map(|tag| tag.parse().ok()).collect();
    let queue = |name: &str| -> Result<QueueId, ConvertError> {
        name.parse().map_err(|_| ConvertError::InvalidField("queue"))
    };
    let caps = recorded.queue_limits.iter().map(|(name, cap)| Ok((queue(name)?, *cap)));
    Ok(AgentAccount {
        id: recorded.agent_id.parse().map_err(|_| ConvertError::InvalidField("agent_id"))?,
        site: site.clone(),
        email: recorded.email.clone(),
        role: if recorded.supervisor { UserRole::Supervisor } else { UserRole::Agent },
        profile: AgentProfile {
            name: Arc::from(recorded.name.as_str()),
            capacity: recorded.capacity,
            queues: recorded.queues.iter().map(|name| queue(name)).collect::<Result<_, _>>()?,
            supervisor: recorded.supervisor,
            skills: skills.ok_or(ConvertError::InvalidField("skills"))?,
            languages: languages.ok_or(ConvertError::InvalidField("languages"))?,
            queue_limits: caps.collect::<Result<_, ConvertError>>()?,
            bot: false,
        },
        disabled: recorded.disabled,
        token_generation: 0,
        sign_ins: Default::default(),
    })
}

pub fn scope_to_proto(scope: ApiKeyScope) -> v1::ApiKeyScope {
    match scope {
        ApiKeyScope::Read => v1::ApiKeyScope::Read,
        ApiKeyScope::Send => v1::ApiKeyScope::Send,
        ApiKeyScope::Configure => v1::ApiKeyScope::Configure,
        ApiKeyScope::Mail => v1::ApiKeyScope::Mail,
        ApiKeyScope::ConversationsRead => v1::ApiKeyScope::ConversationsRead,
        ApiKeyScope::ConversationsWrite => v1::ApiKeyScope::ConversationsWrite,
        ApiKeyScope::CustomersRead => v1::ApiKeyScope::CustomersRead,
        ApiKeyScope::CustomersWrite => v1::ApiKeyScope::CustomersWrite,
        ApiKeyScope::Reports => v1::ApiKeyScope::Reports,
        ApiKeyScope::Agents => v1::ApiKeyScope::Agents,
        ApiKeyScope::Privacy => v1::ApiKeyScope::Privacy,
        ApiKeyScope::Import => v1::ApiKeyScope::Import,
    }
}

pub fn scope_from_proto(scope: v1::ApiKeyScope) -> Option<ApiKeyScope> {
    match scope {
        v1::ApiKeyScope::Unspecified => None,
        v1::ApiKeyScope::Read => Some(ApiKeyScope::Read),
        v1::ApiKeyScope::Send => Some(ApiKeyScope::Send),
        v1::ApiKeyScope::Configure => Some(ApiKeyScope::Configure),
        v1::ApiKeyScope::Mail => Some(ApiKeyScope::Mail),
        v1::ApiKeyScope::ConversationsRead => Some(ApiKeyScope::ConversationsRead),
        v1::ApiKeyScope::ConversationsWrite => Some(ApiKeyScope::ConversationsWrite),
        v1::ApiKeyScope::CustomersRead => Some(ApiKeyScope::CustomersRead),
        v1::ApiKeyScope::CustomersWrite => Some(ApiKeyScope::CustomersWrite),
        v1::ApiKeyScope::Reports => Some(ApiKeyScope::Reports),
        v1::ApiKeyScope::Agents => Some(ApiKeyScope::Agents),
        v1::ApiKeyScope::Privacy => Some(ApiKeyScope::Privacy),
        v1::ApiKeyScope::Import => Some(ApiKeyScope::Import),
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
