//! Makes the calls by which a person's command reaches all members of a merged conversation, and by
//! which it is taken back. `group_changes.rs` and `undo.rs` in `frontdesk-conversation` decide. It
//! must never change a member that the caller may not read, and costs a conversation without links
//! no further call.

use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{
    Command, CommandEnvelope, ConversationSummary, Event, LinkedSummaries, MISSED_IN_GROUP,
    MergeUndo, PlacementHistory, SharedChange, find_start_of_unseen, has_unseen_question,
    must_be_seen_before_reply,
};
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::principal::{Audience, Origin, Principal};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// For one member. A plan has at most six commands, and the courier may overtake one.
const MAX_COMMANDS: usize = 10;

/// A conversation and those that are merged with it, as they were before a command.
pub struct MergedGroup {
    sessions: Arc<dyn Sessions>,
    caller: Principal,
    own: ConversationSummary,
    others: Vec<ConversationSummary>,
    puts_aside: bool,
}

impl MergedGroup {
    /// The caller must have access to `own`.
    pub async fn load(
        sessions: &Arc<dyn Sessions>,
        caller: &Principal,
        own: ConversationSummary,
    ) -> Result<Self, ApiError> {
        let mut others = Vec::new();
        if own.links().iter().any(|link| link.kind.is_grouping()) {
            let mut linked = LinkedSummaries::default();
            linked.add_summary(own.id, Some(own.clone()));
            while let Some(id) = linked.next_to_load() {
                match sessions.read_conversation_summary(id, caller.into()).await {
                    Err(ApiError::NotFound(_)) => linked.add_summary(id, None),
                    summary => linked.add_summary(id, Some(summary?)),
                }
            }
            others = linked.list_merged_with(&own);
        }
        let sessions = sessions.clone();
        Ok(Self { sessions, caller: caller.clone(), own, others, puts_aside: false })
    }

    /// The `seen_seq` with which the owner holds a reply back if another member has something new.
    pub async fn check_reply(
        &self,
        seen_seq: Seq,
        seen_merged_until: Option<Timestamp>,
    ) -> Result<Seq, ApiError> {
        if self.others.is_empty() {
            return Ok(seen_seq);
        }

        let seen_until = self.find_seen_time(seen_seq, seen_merged_until).await?;
        for member in &self.others {
            let unseen_after = find_start_of_unseen(&self.own, member, seen_until);
            if member.last_event_at > unseen_after
                && self.has_news(member.id, Seq::ZERO, |event| event.at > unseen_after).await?
            {
                return Ok(MISSED_IN_GROUP);
            }
        }
        Ok(seen_seq)
    }

    /// Whether a reply that is sent now would be held back.
    pub async fn would_hold_reply(
        &self,
        seen_seq: Seq,
        seen_merged_until: Option<Timestamp>,
    ) -> Result<bool, ApiError> {
        Ok(self.check_reply(seen_seq, seen_merged_until).await? == MISSED_IN_GROUP
            || self.has_news(self.own.id, seen_seq.min(self.own.head_seq), |_| true).await?)
    }

    /// Lets the owner reject a resolve or a snooze that would hide an unseen message of another member.
    pub async fn prepare_command(
        &mut self,
        command: &mut Command,
        seen_merged_until: Option<Timestamp>,
    ) -> Result<(), ApiError> {
        let is_macro = matches!(command, Command::RunMacro { .. });
        let Some(seen_seq) = command.seen_seq_of_closing() else { return Ok(()) };
        if self.others.is_empty() || self.own.phase.is_live() {
            return Ok(());
        }

        if let Some(seq) = *seen_seq {
            let seen_until = self.find_seen_time(seq, seen_merged_until).await?;
            let is_unseen = |member: &ConversationSummary| {
                let unseen_after = find_start_of_unseen(&self.own, member, seen_until);
                member.queue == self.own.queue
                    && has_unseen_question(member, unseen_after, seen_merged_until.is_none())
            };
            if self.others.iter().any(is_unseen) {
                *seen_seq = Some(MISSED_IN_GROUP);
                return Ok(());
            }
        }
        if is_macro {
            return Ok(());
        }
        self.puts_aside = true;

        // Only its owner can decide about a waiting reply: it sends one that waits for an Undo, and
        // rejects the resolve for a later one.
        for member in &self.others {
            if member.queue == self.own.queue && member.ticket.next_reply_at.is_some() {
                let mut own_command = command.clone();
                if let Some(seen_seq) = own_command.seen_seq_of_closing() {
                    *seen_seq = Some(member.head_seq);
                }
                self.submit_command(member.id, own_command).await?;
            }
        }
        Ok(())
    }

    /// Brings the other members to the result that the command has had in its own conversation.
    pub async fn share_change(&self) -> Result<(), ApiError> {
        if self.others.is_empty() {
            return Ok(());
        }

        let after = self.read_summary(self.own.id).await?;
        let change = SharedChange { before: &self.own, after: &after, puts_aside: self.puts_aside };
        for checked in &self.others {
            self.follow_plan(checked.id, |member| change.plan_next_command(checked, member))
                .await?;
        }
        Ok(())
    }

    /// For commands that need no `prepare_command`.
    pub async fn submit_and_share(&self, commands: Vec<Command>) -> Result<(), ApiError> {
        for command in commands {
            self.submit_command(self.own.id, command).await?;
        }
        self.share_change().await
    }

    /// Takes back the first resolve or snooze after this event, in all members that have followed it.
    pub async fn undo_putting_aside(&self, after: Seq, now: Timestamp) -> Result<(), ApiError> {
        let history = self.read_history(self.own.id).await?;
        let Some(acted_at) = history.find_putting_aside(after) else { return Ok(()) };
        if let Some(command) = history.plan_earlier_phase(&self.own, acted_at, now) {
            self.submit_command(self.own.id, command).await?;
        }

        for other in &self.others {
            if other.queue != self.own.queue {
                continue;
            }
            let history = self.read_history(other.id).await?;
            let plan =
                |member: &ConversationSummary| history.plan_earlier_phase(member, acted_at, now);
            self.follow_plan(other.id, plan).await?;
        }
        Ok(())
    }

    /// Takes back what the caller's cancelled reply has changed after this event.
    pub async fn undo_reply(&self, after: Seq) -> Result<(), ApiError> {
        let author = AgentId::from_uuid(self.caller.id);
        let Some(acted_at) = self.read_history(self.own.id).await?.find_next_change(after) else {
            return Ok(());
        };

        // Its own conversation comes first, because the others follow its assignee.
        let mut ids = vec![self.own.id];
        ids.extend(self.others.iter().map(|other| other.id));
        for id in ids {
            let history = self.read_history(id).await?;
            self.follow_plan(id, |member| history.plan_without_reply(member, author, acted_at))
                .await?;
        }
        Ok(())
    }

    /// `None` if the staff has not merged the two.
    pub async fn find_merge(&self, other: ConversationId) -> Result<Option<MergeUndo>, ApiError> {
        let start = self.read_history(other).await?.find_merge_start_of(self.own.id);
        Ok(self.read_history(self.own.id).await?.find_merge(other, start))
    }

    /// The link must be gone already, or the courier would bring the two in step again.
    pub async fn undo_merge(&self, merge: &MergeUndo) -> Result<(), ApiError> {
        self.follow_plan(self.own.id, |summary| merge.plan_next_command(summary)).await?;
        self.share_change().await
    }

    async fn follow_plan(
        &self,
        id: ConversationId,
        plan: impl Fn(&ConversationSummary) -> Option<Command>,
    ) -> Result<(), ApiError> {
        let mut summary = self.read_summary(id).await?;
        for _ in 0..MAX_COMMANDS {
            let Some(command) = plan(&summary) else { break };
            match self.submit_command(id, command).await {
                Ok(()) => {}
                Err(error) if error.is_retryable() => return Err(error),
                // The caller's own command has succeeded, so this must not look like its rejection.
                Err(error) => {
                    tracing::info!(
                        event = "links.change_not_shared",
                        conversation = %id,
                        %error,
                        "failed to pass a change on to a merged conversation, it stays as it is"
                    );
                    break;
                }
            }

            let planned_at = summary.head_seq;
            summary = self.read_summary(id).await?;
            if summary.head_seq == planned_at {
                break;
            }
        }
        Ok(())
    }

    async fn submit_command(
        &self,
        conversation: ConversationId,
        command: Command,
    ) -> Result<(), ApiError> {
        let origin = match command {
            // An agent may choose only a named priority, but this one was chosen before.
            Command::FollowGroup { .. } | Command::SetPriority { .. } => Origin::System,
            _ => Origin::Client(self.caller.clone()),
        };
        let envelope = CommandEnvelope { conversation, origin, command };
        self.sessions.submit_command(envelope).await.map(drop)
    }

    async fn read_summary(&self, id: ConversationId) -> Result<ConversationSummary, ApiError> {
        self.sessions.read_conversation_summary(id, SystemRight::CheckedCaller.into()).await
    }

    /// Returns the events after `after`, and where the next page begins.
    async fn read_events(
        &self,
        id: ConversationId,
        after: Seq,
    ) -> Result<(Vec<Event>, Option<Seq>), ApiError> {
        let right = SystemRight::CheckedCaller;
        let page = self.sessions.scan_event_page(id, Audience::Internal, after, right).await?;
        let mut events = Vec::new();
        for event in page.events {
            let event = event_from_proto(event, Seq::ZERO)
                .map_err(|error| ApiError::Internal(format!("cannot decode an event: {error}")))?;
            events.push(event);
        }
        Ok((events, page.next_page))
    }

    async fn read_history(&self, id: ConversationId) -> Result<PlacementHistory, ApiError> {
        let mut history = PlacementHistory::default();
        let mut start = Some(Seq::ZERO);
        while let Some(after) = start {
            let (events, next_page) = self.read_events(id, after).await?;
            for event in &events {
                history.add_event(event);
            }
            start = next_page;
        }
        Ok(history)
    }

    /// Whether somebody else has written something that the caller must see before a reply.
    async fn has_news(
        &self,
        id: ConversationId,
        after: Seq,
        is_unseen: impl Fn(&Event) -> bool,
    ) -> Result<bool, ApiError> {
        let mut start = Some(after);
        while let Some(after) = start {
            let (events, next_page) = self.read_events(id, after).await?;
            for event in &events {
                if event.by.id != self.caller.id
                    && must_be_seen_before_reply(event)
                    && is_unseen(event)
                {
                    return Ok(true);
                }
            }
            start = next_page;
        }
        Ok(false)
    }

    async fn find_seen_time(
        &self,
        seen_seq: Seq,
        seen_merged_until: Option<Timestamp>,
    ) -> Result<Timestamp, ApiError> {
        if let Some(time) = seen_merged_until {
            return Ok(time);
        }
        if seen_seq >= self.own.head_seq {
            return Ok(self.own.last_event_at);
        }

        let before = Seq::new(seen_seq.get().saturating_sub(1));
        let (events, _) = self.read_events(self.own.id, before).await?;
        Ok(events.first().map_or(Timestamp::ZERO, |event| event.at))
    }
}
