//! Decides about conversations that are not live, such as emails.
//!
//! Nobody waits in the widget for these, so they ring for no agent and take no capacity, and
//! `routing` does not offer them. They only have an assignee. The courier runs this module's rounds
//! (`services/courier/src/conversations/assignment`), which hand them out in turn, and take them from assignees
//! as `attention` decides. A round also bounds the chats that unverified visitors have left behind,
//! and brings changed settings to the timers and due times.
//!
//! A round only proposes, and the conversation checks each command again, so a round that is
//! repeated after a crash does no harm.

use crate::conversations::attention::{
    AssigneeStanding, ConversationNeeds, PossibleAssignees, QueueCover, find_reason_to_unassign,
};
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::agent_matching::requirements::{
    ConversationRequirements, CurrentRequirements, current_requirements,
};
use frontdesk_conversation::queue::{PriorityAndWeight, WaitingConversation};
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation::{
    AlarmInputs, Command, ConversationPhase, ConversationSummary, DueTimeCheck,
};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::limits::{LimitSettings, Resource};
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{AgentStatus, AgentView};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The next round does the rest.
const MAX_COMMANDS_PER_ROUND: usize = 100;
/// Eight for the mailbox of each shard.
const MAX_MISSED_PER_ROUND: usize = 2_048;

/// A site and its agents at the time of a round.
pub struct InboxTeam<'t> {
    pub site: &'t SiteConfig,
    pub possible_assignees: &'t PossibleAssignees,
    /// Only those who have ever connected.
    pub agents: BTreeMap<AgentId, Arc<AgentView>>,
    pub reachability: Reachability,
    pub now: Timestamp,
}

struct InboxEntry {
    queue: QueueId,
    assignee: Option<AgentId>,
    needs: ConversationNeeds,
    wait: WaitingConversation,
    left_behind: Option<LeftBehind>,
    /// `None` if no rule may start a timer.
    alarm_inputs: Option<AlarmInputs>,
    due_times: Option<DueTimeCheck>,
    /// The version of the site's settings with which the timer was compared.
    timer_checked_for: Option<u64>,
}

/// The unassigned conversation of an unverified visitor who has left.
#[derive(Clone, Copy)]
struct LeftBehind {
    opened_at: Timestamp,
    counts_as: Resource,
}

/// Knows a site's open and snoozed conversations that are not live.
pub struct InboxAssigner {
    /// An agent who has not connected yet counts as offline since this time.
    started_at: Timestamp,
    entries: BTreeMap<ConversationId, InboxEntry>,
    turn: u64,
    last_turns: BTreeMap<AgentId, u64>,
}

impl InboxAssigner {
    pub fn new(started_at: Timestamp) -> Self {
        Self { started_at, entries: BTreeMap::new(), turn: 0, last_turns: BTreeMap::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn forget_conversation(&mut self, id: ConversationId) {
        self.entries.remove(&id);
    }

    pub fn update_conversation(&mut self, summary: &ConversationSummary) {
        if !summary.phase.is_open_and_not_live() {
            return self.forget_conversation(summary.id);
        }

        let may_have_timer =
            summary.phase == ConversationPhase::Inbox && !summary.alarm_tracker.is_wait_inherited;
        let priority = PriorityAndWeight { priority_minutes: 0, weight: 1 };
        let entry = InboxEntry {
            queue: summary.queue.clone(),
            assignee: summary.assignee_id(),
            needs: ConversationNeeds::of_summary(summary),
            wait: WaitingConversation::from_summary(summary, priority),
            left_behind: summary.left_unassigned_since().map(|_| LeftBehind {
                opened_at: summary.request.opened_at(),
                counts_as: match summary.has_contact_details() {
                    true => Resource::LeftChatsWithContact,
                    false => Resource::LeftAnonymousChats,
                },
            }),
            alarm_inputs: may_have_timer.then(|| AlarmInputs::inputs_from_summary(summary)),
            due_times: DueTimeCheck::from_summary(summary),
            timer_checked_for: None,
        };
        self.entries.insert(summary.id, entry);
    }

    /// Forgets and returns the conversations that must end as missed, because the site has too many.
    /// These are the newest, so a flood displaces nothing that was there before it. Each comes
    /// with the name of its limit.
    pub fn take_excess(&mut self, limits: &LimitSettings) -> Vec<(ConversationId, &'static str)> {
        let mut excess = Vec::new();
        let resources = [Resource::LeftAnonymousChats, Resource::LeftChatsWithContact];
        for limit in resources.into_iter().flat_map(|resource| limits.resource_limits(resource)) {
            let cap = usize::try_from(limit.amount).unwrap_or(usize::MAX);
            let of_kind = self.entries.iter().filter_map(|(id, entry)| {
                let left = entry.left_behind?;
                (left.counts_as == limit.resource).then_some((left.opened_at, *id))
            });
            let mut by_age: Vec<_> = of_kind.collect();
            by_age.sort_unstable();
            excess.extend(by_age.into_iter().skip(cap).map(|(_, id)| (id, limit.name)));
        }

        excess.truncate(MAX_MISSED_PER_ROUND);
        excess.iter().for_each(|(id, _)| self.forget_conversation(*id));
        excess
    }

    /// The conversations whose timer, due times or priority no longer fit the site's settings. Each
    /// needs `Command::CheckTimers`, and an update afterwards.
    pub fn find_outdated_timers(&mut self, site: &SiteConfig, version: u64) -> Vec<ConversationId> {
        let outdated = self.entries.iter_mut().filter_map(|(id, entry)| {
            let is_checked = entry.timer_checked_for.replace(version) == Some(version);
            let queue = site.find_queue(&entry.queue).filter(|_| !is_checked)?;
            let hours = site.opening_hours_of_queue(queue).map(Arc::as_ref);
            let due_times = entry.due_times.as_ref();
            if due_times
                .is_some_and(|due| due.is_outdated(&site.tickets, queue.sla_targets(), hours))
            {
                return Some(*id);
            }

            let inputs = entry.alarm_inputs.as_ref()?;
            let target = site.tickets.answer_target(inputs.priority_minutes, queue.answer_within);
            let times = site.rules.alarm_times(&queue.id, target);
            let due_at = inputs.earliest_pending_alarm(&times, hours).map(|(due_at, _)| due_at);
            (due_at != inputs.alarm_tracker.next_alarm_at).then_some(*id)
        });
        outdated.take(MAX_COMMANDS_PER_ROUND).collect()
    }

    /// The caller must update the returned conversations before the next round.
    pub fn plan_round(&mut self, team: &InboxTeam) -> Vec<(ConversationId, Command)> {
        let mut commands = Vec::new();
        let mut unassigned = Vec::new();
        let mut loads = BTreeMap::<AgentId, u32>::new();
        let mut covers = BTreeMap::<&QueueId, QueueCover>::new();
        for (&id, entry) in &mut self.entries {
            let Some(queue) = team.site.find_queue(&entry.queue) else {
                let queue = team.site.default_queue.clone();
                commands.push((id, Command::MoveToQueue { queue, seen_seq: None }));
                continue;
            };
            entry.wait.priority_minutes = queue.priority_minutes;

            let takes_turn = !entry.needs.is_snoozed && !entry.needs.is_untouched_import;
            let Some(agent) = entry.assignee else {
                unassigned.extend(takes_turn.then_some((&entry.wait, queue)));
                continue;
            };

            let cover = *covers.entry(&queue.id).or_insert_with(|| {
                QueueCover::of_queue(queue, team.possible_assignees, &team.agents)
            });
            let assignee = team.standing_of(agent, self.started_at);
            let InboxTeam { reachability, now, .. } = *team;
            match find_reason_to_unassign(entry.needs, assignee, queue, cover, reachability, now) {
                Some(reason) => commands.push((id, Command::UnassignAbsent { agent, reason })),
                None => *loads.entry(agent).or_default() += u32::from(takes_turn),
            }
        }

        commands.truncate(MAX_COMMANDS_PER_ROUND);
        unassigned.sort_by_key(|(wait, _)| wait.order_key());
        let mut full_queues = BTreeSet::new();
        // A backlog that no free agent may take must not go through the team again and again.
        let mut unmet = Vec::new();
        for (wait, queue) in unassigned {
            if commands.len() == MAX_COMMANDS_PER_ROUND || full_queues.contains(&queue.id) {
                continue;
            }
            let required = team.requirements_of(wait, queue);
            if unmet.contains(&(&queue.id, required.clone())) {
                continue;
            }

            let mut free = team.agents_with_capacity(queue, &loads);
            if free.is_empty() {
                full_queues.insert(&queue.id);
            }

            free.retain(|agent| required.skill_or_language_mismatch(agent).is_none());
            if free.is_empty() {
                unmet.push((&queue.id, required));
            }
            free.retain(|agent| !wait.excluded_agents.contains(&agent.id));
            let last_turn = |agent: &&AgentView| self.last_turns.get(&agent.id).copied();
            let Some(agent) = free.into_iter().min_by_key(last_turn) else { continue };

            self.turn += 1;
            self.last_turns.insert(agent.id, self.turn);
            *loads.entry(agent.id).or_default() += 1;
            let assignee = agent.profile.to_participant(agent.id);
            commands.push((wait.conversation, Command::AssignInTurn { assignee }));
        }
        commands
    }
}

impl InboxTeam<'_> {
    fn standing_of(&self, assignee: AgentId, unknown_since: Timestamp) -> AssigneeStanding<'_> {
        let agent = self.agents.get(&assignee);
        AssigneeStanding {
            account: self.possible_assignees.get(&assignee),
            is_bot: agent.is_some_and(|agent| agent.profile.bot),
            status: agent.map_or(AgentStatus::Offline, |agent| agent.status),
            status_since: agent.map_or(unknown_since, |agent| agent.status_since),
        }
    }

    /// A bot cannot pick, so it gets conversations also without round robin.
    fn agents_with_capacity(
        &self,
        queue: &QueueConfig,
        loads: &BTreeMap<AgentId, u32>,
    ) -> Vec<&AgentView> {
        let has_capacity = |agent: &&AgentView| {
            let limit =
                agent.profile.bot.then_some(agent.profile.capacity).or(queue.round_robin_limit);
            // The account decides, because `presence` learns of changed queues a moment later.
            let account = self.possible_assignees.get(&agent.id);
            agent.status == AgentStatus::Online
                && !agent.gateways.is_empty()
                && account.is_some_and(|account| account.serves_queue(&queue.id))
                && loads.get(&agent.id).copied().unwrap_or(0) < limit.unwrap_or(0)
        };
        self.agents.values().map(Arc::as_ref).filter(has_capacity).collect()
    }

    /// Skills and language relax as they do for a live conversation.
    fn requirements_of<'r>(
        &self,
        wait: &'r WaitingConversation,
        queue: &'r QueueConfig,
    ) -> CurrentRequirements<'r> {
        let all = ConversationRequirements::from_waiting_conversation(&queue.rules, wait);
        current_requirements(all, self.now.since(wait.waiting_since), |step, language| {
            let required = all.requirements_at_step(step, language);
            self.agents.values().any(|agent| {
                agent.status != AgentStatus::Offline
                    && agent.serves_queue(&queue.id)
                    && required.skill_or_language_mismatch(agent).is_none()
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conversations::attention::PossibleAssignee;
    use crate::test_support::{agent_id, agent_view, at_secs, queue_id, skills, waiting_request};
    use frontdesk_core::principal::UserRole;
    use frontdesk_core::time::Millis;

    /// Plans a round at second 1,000 for five conversations. Agents 1 and 2 are online, agent 3 has
    /// been away all the time. Returns `CONVERSATION>ASSIGNEE` for each command.
    fn plan(change: impl FnOnce(&mut QueueConfig, &mut [AgentView], &mut [InboxEntry])) -> String {
        let mut queue = QueueConfig::queue_with_defaults(queue_id("sales"));
        let mut agents = [1, 2, 3].map(|id| agent_view(id, 1, 1, AgentStatus::Online));
        agents[2].status = AgentStatus::Away;
        let mut entries = [0, 1, 2, 3, 4].map(|id| InboxEntry {
            queue: queue.id.clone(),
            assignee: None,
            needs: ConversationNeeds::default(),
            wait: waiting_request(id, 0).entry,
            left_behind: None,
            alarm_inputs: None,
            due_times: None,
            timer_checked_for: None,
        });

        change(&mut queue, &mut agents, &mut entries);
        let site = SiteConfig {
            default_queue: queue.id.clone(),
            queues: vec![queue],
            ..SiteConfig::default()
        };
        let account = PossibleAssignee {
            role: UserRole::Agent,
            queues: Vec::new(),
            queues_changed_at: Timestamp::ZERO,
        };
        let team = InboxTeam {
            site: &site,
            possible_assignees: &[1, 2, 3].map(|id| (agent_id(id), account.clone())).into(),
            agents: agents.map(|agent| (agent.id, Arc::new(agent))).into(),
            reachability: Reachability::ALWAYS,
            now: at_secs(1_000),
        };
        let mut assigner = InboxAssigner::new(Timestamp::ZERO);
        assigner.entries = entries.map(|entry| (entry.wait.conversation, entry)).into();

        let commands = assigner.plan_round(&team).into_iter().map(|(id, command)| {
            let target = match command {
                Command::AssignInTurn { assignee } => assignee.id.as_u128().to_string(),
                Command::MoveToQueue { queue, .. } => queue.to_string(),
                _ => "none".into(),
            };
            format!("{}>{target}", id.as_uuid().as_u128())
        });
        commands.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn online_agents_take_turns_up_to_the_limit() {
        assert_eq!(plan(|_, _, _| {}), "");
        assert_eq!(plan(|_, agents, _| agents[1].profile.bot = true), "0>2");
        assert_eq!(plan(|queue, _, _| queue.round_robin_limit = Some(2)), "0>1 1>2 2>1 3>2");
    }

    #[test]
    fn turns_respect_load_priority_skills_and_rejections() {
        let planned = plan(|queue, _, entries| {
            queue.round_robin_limit = Some(2);
            entries[0].assignee = Some(agent_id(2));
            entries[1].wait.transfer_skills = skills(&[("law", 1)]);
            entries[4].wait.extra_priority_minutes = 5;
            entries[4].wait.excluded_agents = vec![agent_id(1)];
        });
        assert_eq!(planned, "4>2 2>1 3>1");
    }

    #[test]
    fn conversations_leave_absent_assignees_and_deleted_queues() {
        for (allowed_secs, expected) in [(999, "0>none 3>none 4>sales"), (1_000, "3>none 4>sales")]
        {
            let planned = plan(|queue, _, entries| {
                queue.unassign_after_away = Some(Millis::from_secs(allowed_secs));
                entries.iter_mut().for_each(|entry| entry.assignee = Some(agent_id(3)));
                entries[1].needs.is_snoozed = true;
                entries[2].needs.worked_on_at = Some(at_secs(500));
                (entries[3].assignee, entries[3].needs.is_snoozed) = (Some(agent_id(9)), true);
                entries[4].queue = queue_id("deleted");
            });
            assert_eq!(planned, expected);
        }
    }
}
