//! The changes of a conversation that exist both as a live frame and as an RPC. Each has its
//! commands, its access rule and its audit entry here. The owner of the conversation checks the
//! rest, but it knows neither the accounts of colleagues nor the conversations merged with its own.

use super::agent_lookup::load_agent_participant;
use crate::admission::peer_address::PeerAddress;
use crate::identity::audit::{ConversationAccess, is_own_conversation, record_conversation_access};
use crate::identity::queue_limit::load_readable_summary;
use crate::live::client::ConnectedClient;
use crate::live::state::LiveState;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Command, CommandError, ConversationSummary, Outcome, SnoozeRequest};
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::principal::{Participant, Principal};
use frontdesk_core::time::Timestamp;
use frontdesk_core::{rejection, size_limits};
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_rpc::merged_groups::MergedGroup;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_rpc::ApiError;
use serde_json::{Value, json};

pub(crate) struct ConversationChange {
    pub(super) commands: Vec<Command>,
    action: AuditAction,
    details: Value,
    seen_merged_until: Option<Timestamp>,
}

/// The transport submits the commands, because a connection keeps the order of its requests. It then
/// calls `share_change` of the group.
pub(crate) struct AdmittedChange {
    pub(crate) commands: Vec<Command>,
    pub(crate) group: MergedGroup,
}

impl ConversationChange {
    /// A request with 0 names no event.
    pub(crate) fn parse_seen_seq(seen_seq: u32) -> Option<Seq> {
        (seen_seq != 0).then_some(Seq::new(seen_seq))
    }

    fn new(command: Command, action: AuditAction) -> Self {
        Self { commands: vec![command], action, details: json!({}), seen_merged_until: None }
    }

    #[must_use]
    pub(crate) fn seen_merged_until(self, time: Option<ProtoTimestamp>) -> Self {
        Self { seen_merged_until: time.as_ref().and_then(timestamp_from_proto), ..self }
    }

    pub(crate) fn resolve(seen_seq: u32) -> Self {
        let seen_seq = Self::parse_seen_seq(seen_seq);
        Self::new(Command::Resolve { seen_seq }, AuditAction::RESOLVE)
    }

    pub(crate) fn mark_spam(seen_seq: u32) -> Self {
        let seen_seq = Self::parse_seen_seq(seen_seq);
        Self::new(Command::MarkSpam { seen_seq }, AuditAction::MARK_SPAM)
    }

    pub(crate) fn mark_unread() -> Self {
        Self::new(Command::MarkUnread, AuditAction::MARK_UNREAD)
    }

    pub(crate) fn snooze(request: SnoozeRequest) -> Self {
        Self::new(Command::Snooze(request), AuditAction::SNOOZE)
    }

    pub(crate) fn reopen() -> Self {
        Self::new(Command::Reopen, AuditAction::REOPEN)
    }

    /// Reopens only a snoozed conversation.
    pub(super) fn wake() -> Self {
        Self::new(Command::Wake, AuditAction::REOPEN)
    }

    pub(crate) fn unassign(agent: Option<AgentId>, reason: &str) -> Self {
        let details = json!({ "reason": reason });
        Self { details, ..Self::new(Command::Unassign { agent }, AuditAction::UNASSIGN) }
    }

    /// Tags, fields and the subject may be personal data, so the audit log never gets their values.
    pub(crate) fn update(commands: Vec<Command>) -> Self {
        let describe = |command: &Command| match command {
            Command::ChangeTags { add, remove } if add.is_empty() && remove.is_empty() => None,
            Command::ChangeTags { .. } | Command::SetTags { .. } => Some(("tags", json!(true))),
            Command::SetFields { values, .. } if !values.is_empty() => {
                Some(("fields", json!(true)))
            }
            Command::Follow { is_following } => Some(("following", json!(is_following))),
            Command::SetSubject { .. } => Some(("subject", json!(true))),
            Command::SetPriority { extra_priority_minutes, .. } => {
                Some(("extra_priority_minutes", json!(extra_priority_minutes)))
            }
            Command::MoveToQueue { queue, .. } => Some(("queue", json!(queue))),
            _ => None,
        };
        let details = commands.iter().filter_map(describe).collect();
        Self {
            commands,
            action: AuditAction::UPDATE_CONVERSATION,
            details,
            seen_merged_until: None,
        }
    }
}

/// The log has these also when it leaves out the routine change that they are part of.
fn find_own_audit_action(
    command: &Command,
    summary: &ConversationSummary,
) -> Option<(AuditAction, Value)> {
    match command {
        Command::Follow { is_following } => {
            Some((AuditAction::SET_FOLLOWING, json!({ "following": is_following })))
        }
        Command::SetSubject { .. } => Some((AuditAction::EDIT_SUBJECT, json!({}))),
        Command::Reopen if summary.request.outcome() == Some(Outcome::Spam) => {
            Some((AuditAction::UNMARK_SPAM, json!({})))
        }
        _ => None,
    }
}

/// The caller of a change, on any transport.
#[derive(Clone, Copy)]
pub(crate) struct ConversationEditor<'a> {
    pub(crate) gateway: &'a LiveState,
    pub(crate) caller: &'a Principal,
    pub(crate) peer: PeerAddress,
}

impl<'a> ConversationEditor<'a> {
    pub(super) fn of_client(client: &'a ConnectedClient) -> Self {
        Self { gateway: &client.shared, caller: client.principal(), peer: client.peer }
    }

    /// `NotFound` if the caller may not know of the conversation.
    pub(crate) async fn admit_change(
        self,
        id: ConversationId,
        action: AuditAction,
        details: Value,
    ) -> Result<(), ApiError> {
        let summary = load_readable_summary(&self.gateway.deps, self.caller, id).await?;
        self.audit_change(&summary, action, details).await
    }

    pub(crate) async fn admit_commands(
        self,
        id: ConversationId,
        change: ConversationChange,
    ) -> Result<AdmittedChange, ApiError> {
        let summary = load_readable_summary(&self.gateway.deps, self.caller, id).await?;
        self.audit_change(&summary, change.action, change.details).await?;

        for command in &change.commands {
            if let Some((action, details)) = find_own_audit_action(command, &summary) {
                self.audit_change(&summary, action, details).await?;
            }
        }
        self.prepare_commands(summary, change.commands, change.seen_merged_until).await
    }

    /// For a change that needs no entry in the audit log.
    pub(super) async fn admit_routine_commands(
        self,
        id: ConversationId,
        change: ConversationChange,
    ) -> Result<AdmittedChange, ApiError> {
        let summary = load_readable_summary(&self.gateway.deps, self.caller, id).await?;
        self.prepare_commands(summary, change.commands, change.seen_merged_until).await
    }

    async fn prepare_commands(
        self,
        summary: ConversationSummary,
        mut commands: Vec<Command>,
        seen_merged_until: Option<Timestamp>,
    ) -> Result<AdmittedChange, ApiError> {
        let mut group =
            MergedGroup::load(&self.gateway.deps.sessions, self.caller, summary).await?;
        for command in &mut commands {
            group.prepare_command(command, seen_merged_until).await?;
        }
        Ok(AdmittedChange { commands, group })
    }

    /// `None` if the caller may not read the conversation. The owner then decides alone, because it
    /// acknowledges a stored message even to a sender who has lost access since.
    pub(super) async fn find_group(
        self,
        id: ConversationId,
    ) -> Result<Option<MergedGroup>, ApiError> {
        let deps = &self.gateway.deps;
        match load_readable_summary(deps, self.caller, id).await {
            Err(ApiError::NotFound(_)) => Ok(None),
            summary => MergedGroup::load(&deps.sessions, self.caller, summary?).await.map(Some),
        }
    }

    /// The `seen_seq` for the command of a reply, which also covers the merged conversations.
    pub(crate) async fn check_reply(
        self,
        id: ConversationId,
        seen_seq: u32,
        seen_merged_until: Option<ProtoTimestamp>,
    ) -> Result<Option<Seq>, ApiError> {
        if seen_seq == 0 || self.caller.agent_id().is_none() {
            return Ok(None);
        }

        let seen_seq = Seq::new(seen_seq);
        let Some(group) = self.find_group(id).await? else { return Ok(Some(seen_seq)) };
        let seen_until = seen_merged_until.as_ref().and_then(timestamp_from_proto);
        group.check_reply(seen_seq, seen_until).await.map(Some)
    }

    /// Returns the mentioned agents.
    pub(crate) async fn admit_note(
        self,
        id: ConversationId,
        mentioned_ids: &[String],
    ) -> Result<Vec<Participant>, ApiError> {
        // A caller without access to the conversation must learn nothing about colleagues.
        let summary = load_readable_summary(&self.gateway.deps, self.caller, id).await?;
        size_limits::MENTIONS.check_size("mention_agent_ids", mentioned_ids.len())?;

        let mut mentions = Vec::with_capacity(mentioned_ids.len());
        for id in mentioned_ids {
            mentions.push(load_agent_participant(self.gateway, &summary.site, id.parse()?).await?);
        }

        self.audit_change(&summary, AuditAction::ADD_NOTE, json!({})).await?;
        Ok(mentions)
    }

    /// Without an agent, the caller picks the conversation.
    pub(crate) async fn assign_conversation(
        self,
        id: ConversationId,
        agent: Option<AgentId>,
    ) -> Result<(), ApiError> {
        let deps = &self.gateway.deps;
        let caller = self.caller;
        let own_id = AgentId::from_uuid(caller.id);

        // An agent may pick a waiting visitor, whose conversation the agent cannot read yet.
        let summary = self.load_summary_of_site(id).await?;
        if !summary.is_within_limits_of(caller) {
            return Err(CommandError::NotFound.into());
        }

        let account = deps.find_account(&caller.site, agent.unwrap_or(own_id)).await?;
        let account = account.ok_or_else(|| ApiError::NotFound("agent".into()))?;
        if account.disabled {
            return Err(ApiError::InvalidState(rejection::AGENT_DISABLED.into()));
        }
        if !account.role.may_reply() {
            return Err(ApiError::InvalidState(rejection::COLLABORATOR_AS_ASSIGNEE.into()));
        }
        if account.profile.bot
            && deps.load_site(&caller.site).await?.sign_in.is_integration_account(account.id)
        {
            return Err(ApiError::InvalidState(rejection::INTEGRATION_AS_ASSIGNEE.into()));
        }

        self.audit_change(&summary, AuditAction::ASSIGN, json!({ "agent": account.id })).await?;
        let assignee = account.profile.to_participant(account.id);
        deps.routing.assign_conversation(caller, id, &assignee, agent.is_none()).await
    }

    /// Checks only the site, and not whether the caller may read the conversation.
    pub(crate) async fn load_summary_of_site(
        self,
        id: ConversationId,
    ) -> Result<ConversationSummary, ApiError> {
        let summary = self
            .gateway
            .deps
            .sessions
            .read_conversation_summary(id, SystemRight::Routing.into())
            .await?;
        if summary.site == self.caller.site {
            Ok(summary)
        } else {
            Err(CommandError::NotFound.into())
        }
    }

    /// In their own conversations supervisors act as agents.
    pub(super) async fn audit_change(
        self,
        summary: &ConversationSummary,
        action: AuditAction,
        details: Value,
    ) -> Result<(), ApiError> {
        let Self { gateway, caller, peer } = self;
        let is_uninvolved = caller.role.may_supervise() && !is_own_conversation(caller, summary);
        let access =
            ConversationAccess { action, conversation: summary.id, details, is_uninvolved };
        record_conversation_access(gateway, caller, peer, access).await
    }
}
