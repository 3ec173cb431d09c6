//! Decides whether an assignee keeps a conversation that is not live (P10).
//!
//! Having an assignee takes a conversation out of Unassigned, and silences its alert for the rest
//! of the queue. That is only right while the assignee can answer. Many things can end that, such
//! as a move to another queue, the end of a shift or a change of rights, so none of them handles
//! the assignee itself. Instead, each round of `inbox_assignment` asks `find_reason_to_unassign`
//! about every assigned conversation. The answer depends only on the present state, so a crash
//! cannot lose it, and a changed setting also applies to the conversations that are already open.
//!
//! For example, Day resolves a conversation and goes home, and its customer writes again at night.
//! If Night is online, the conversation goes to Unassigned as soon as Day has been offline for an
//! hour. If nobody is online, Day keeps it, because no colleague could answer sooner.

use crate::team::work_alerts::waits_for_team_since;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation::{ConversationSummary, UnassignedReason};
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::silence::{Reachability, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::{AgentStatus, AgentView};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Enough for a restart. A bot has no nights and no holidays.
const MAX_BOT_ABSENCE: Millis = Millis::from_mins(1);

/// An enabled account that may write to customers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct PossibleAssignee {
    pub role: UserRole,
    /// Empty if the account serves all queues.
    pub queues: Vec<QueueId>,
    pub queues_changed_at: Timestamp,
}

pub type PossibleAssignees = BTreeMap<AgentId, PossibleAssignee>;

impl PossibleAssignee {
    pub(crate) fn serves_queue(&self, queue: &QueueId) -> bool {
        self.queues.is_empty() || self.queues.contains(queue)
    }

    /// A restricted agent cannot pick, so only round robin brings her an unassigned conversation.
    fn can_take_over(&self, queue: &QueueConfig) -> bool {
        self.serves_queue(&queue.id) && (self.role.may_pick() || queue.round_robin_limit.is_some())
    }
}

/// Says who would see a conversation of a queue if it had no assignee.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum QueueCover {
    Nobody,
    /// Somebody serves the queue, but no person is at work now.
    Later,
    Now,
}

impl QueueCover {
    pub(crate) fn of_queue(
        queue: &QueueConfig,
        accounts: &PossibleAssignees,
        agents: &BTreeMap<AgentId, Arc<AgentView>>,
    ) -> Self {
        let mut cover = Self::Nobody;
        for (id, _) in accounts.iter().filter(|(_, account)| account.can_take_over(queue)) {
            if agents.get(id).is_some_and(|agent| is_at_work(agent.status) && !agent.profile.bot) {
                return Self::Now;
            }
            cover = Self::Later;
        }
        cover
    }
}

fn is_at_work(status: AgentStatus) -> bool {
    matches!(status, AgentStatus::Online | AgentStatus::Busy)
}

/// The facts of a conversation on which the decision depends.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ConversationNeeds {
    pub(crate) is_snoozed: bool,
    /// Its team may still work in the old desk. It takes no turn and no capacity, and a bot must
    /// not answer it.
    pub(crate) is_untouched_import: bool,
    pub(crate) waits_for_team: bool,
    pub(crate) has_missed_target: bool,
    /// `None` if the conversation has changed its queue since.
    pub(crate) assigned_at: Option<Timestamp>,
    /// An absence counts only from here, because somebody was looking at that time.
    pub(crate) worked_on_at: Option<Timestamp>,
}

impl ConversationNeeds {
    pub(crate) fn of_summary(summary: &ConversationSummary) -> Self {
        Self {
            is_snoozed: summary.phase.snooze().is_some(),
            is_untouched_import: summary.ticket.is_untouched_import(),
            waits_for_team: waits_for_team_since(summary).is_some(),
            has_missed_target: summary.request.clocks().is_overdue(),
            assigned_at: summary.assigned_at,
            worked_on_at: summary.worked_on_at,
        }
    }
}

/// The facts of an assignee on which the decision depends.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AssigneeStanding<'a> {
    /// `None` if the account is disabled, deleted or a collaborator's.
    pub(crate) account: Option<&'a PossibleAssignee>,
    pub(crate) is_bot: bool,
    pub(crate) status: AgentStatus,
    pub(crate) status_since: Timestamp,
}

/// Returns `None` if the assignee keeps the conversation.
pub(crate) fn find_reason_to_unassign(
    needs: ConversationNeeds,
    assignee: AssigneeStanding<'_>,
    queue: &QueueConfig,
    cover: QueueCover,
    reachability: Reachability,
    now: Timestamp,
) -> Option<UnassignedReason> {
    let Some(account) = assignee.account else { return Some(UnassignedReason::AccountDisabled) };
    if needs.is_untouched_import {
        return None;
    }

    // Staff may give a conversation to somebody outside its queue on purpose. That choice holds
    // until the conversation moves, or until the assignee gets other queues.
    let is_chosen = needs.assigned_at.is_some_and(|at| at >= account.queues_changed_at);
    if !account.serves_queue(&queue.id) && !is_chosen && cover != QueueCover::Nobody {
        return Some(UnassignedReason::OtherQueue);
    }
    if needs.is_snoozed || is_at_work(assignee.status) {
        return None;
    }

    let absent_since = assignee.status_since.max(needs.worked_on_at.unwrap_or(Timestamp::ZERO));
    let is_absent_for = |timer: SilenceTimer, limit: Option<Millis>| {
        limit.is_some_and(|limit| now > timer.start(absent_since, limit).earliest_end(reachability))
    };
    if assignee.is_bot {
        let is_gone = is_absent_for(SilenceTimer::BotAbsence, Some(MAX_BOT_ABSENCE));
        return is_gone.then_some(UnassignedReason::Away);
    }

    // Away usually means a break, so it counts like Offline only once a target is missed.
    let may_have_left = assignee.status == AgentStatus::Offline || needs.has_missed_target;
    let is_off_duty = may_have_left
        && cover == QueueCover::Now
        && is_absent_for(SilenceTimer::OffDuty, queue.off_duty_after);
    let is_gone = (is_off_duty && needs.waits_for_team)
        || is_absent_for(SilenceTimer::LongAbsence, queue.unassign_after_away);
    is_gone.then_some(UnassignedReason::Away)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{agent_id, agent_view, at_secs, queue_id};
    use UnassignedReason::{AccountDisabled, Away, OtherQueue};

    const HOUR: u64 = 3_600;

    struct Situation {
        needs: ConversationNeeds,
        account: Option<PossibleAssignee>,
        status: AgentStatus,
        queue: QueueConfig,
        cover: QueueCover,
        now_secs: u64,
    }

    fn account_for(queue: &str) -> PossibleAssignee {
        let queues = vec![queue_id(queue)];
        PossibleAssignee { role: UserRole::Agent, queues, queues_changed_at: Timestamp::ZERO }
    }

    /// A customer of `sales` waits. The assignee has been offline for just over an hour, and a
    /// colleague is online.
    fn decide(change: impl FnOnce(&mut Situation)) -> Option<UnassignedReason> {
        let mut situation = Situation {
            needs: ConversationNeeds { waits_for_team: true, ..ConversationNeeds::default() },
            account: Some(account_for("sales")),
            status: AgentStatus::Offline,
            queue: QueueConfig::queue_with_defaults(queue_id("sales")),
            cover: QueueCover::Now,
            now_secs: HOUR + 1,
        };
        change(&mut situation);

        let Situation { needs, account, status, queue, cover, now_secs } = situation;
        let account = account.as_ref();
        let assignee =
            AssigneeStanding { account, is_bot: false, status, status_since: Timestamp::ZERO };
        find_reason_to_unassign(
            needs,
            assignee,
            &queue,
            cover,
            Reachability::ALWAYS,
            at_secs(now_secs),
        )
    }

    #[test]
    fn question_leaves_an_agent_who_is_off_duty() {
        assert_eq!(decide(|_| {}), Some(Away));
        assert_eq!(decide(|it| it.now_secs = HOUR), None);
        assert_eq!(decide(|it| it.cover = QueueCover::Later), None);
        assert_eq!(decide(|it| it.queue.off_duty_after = None), None);
        assert_eq!(decide(|it| it.needs.waits_for_team = false), None);
        assert_eq!(decide(|it| it.needs.is_snoozed = true), None);
        assert_eq!(decide(|it| it.needs.worked_on_at = Some(at_secs(60))), None);
    }

    #[test]
    fn break_costs_a_conversation_only_if_it_is_long_and_a_target_is_missed() {
        let during_break = |now_secs: u64, has_missed_target: bool| {
            decide(|it| {
                it.status = AgentStatus::Away;
                it.now_secs = now_secs;
                it.needs.has_missed_target = has_missed_target;
            })
        };

        assert_eq!(during_break(2 * HOUR, false), None);
        assert_eq!(during_break(HOUR / 2, true), None);
        assert_eq!(during_break(2 * HOUR, true), Some(Away));
        assert_eq!(during_break(73 * HOUR, false), Some(Away));
    }

    #[test]
    fn agent_outside_the_queue_keeps_only_what_she_was_given_there() {
        let for_outsider = |assigned_secs: Option<u64>, cover: QueueCover| {
            decide(|it| {
                let queues_changed_at = at_secs(50);
                it.account = Some(PossibleAssignee { queues_changed_at, ..account_for("general") });
                it.status = AgentStatus::Online;
                it.needs.assigned_at = assigned_secs.map(at_secs);
                it.cover = cover;
            })
        };

        assert_eq!(for_outsider(None, QueueCover::Later), Some(OtherQueue));
        assert_eq!(for_outsider(Some(40), QueueCover::Later), Some(OtherQueue));
        assert_eq!(for_outsider(Some(60), QueueCover::Now), None);
        assert_eq!(for_outsider(None, QueueCover::Nobody), None);
    }

    #[test]
    fn disabled_account_keeps_nothing() {
        let decision = decide(|it| {
            it.account = None;
            it.needs.is_untouched_import = true;
        });

        assert_eq!(decision, Some(AccountDisabled));
    }

    #[test]
    fn queue_is_covered_by_people_who_can_take_its_conversations() {
        type Change = fn(&mut QueueConfig, &mut PossibleAssignee, &mut AgentView);
        let cover = |change: Change| {
            let mut queue = QueueConfig::queue_with_defaults(queue_id("sales"));
            let mut account = account_for("sales");
            let mut agent = agent_view(1, 1, 0, AgentStatus::Busy);
            change(&mut queue, &mut account, &mut agent);
            let accounts = BTreeMap::from([(agent_id(1), account)]);
            let agents = BTreeMap::from([(agent_id(1), Arc::new(agent))]);
            QueueCover::of_queue(&queue, &accounts, &agents)
        };

        assert_eq!(cover(|_, _, _| {}), QueueCover::Now);
        assert_eq!(cover(|_, _, agent| agent.status = AgentStatus::Away), QueueCover::Later);
        assert_eq!(cover(|_, _, agent| agent.profile.bot = true), QueueCover::Later);
        assert_eq!(cover(|_, account, _| *account = account_for("other")), QueueCover::Nobody);
        let restricted = cover(|_, account, _| account.role = UserRole::RestrictedAgent);
        assert_eq!(restricted, QueueCover::Nobody);
        let restricted_in_turn = cover(|queue, account, _| {
            account.role = UserRole::RestrictedAgent;
            queue.round_robin_limit = Some(1);
        });
        assert_eq!(restricted_in_turn, QueueCover::Now);
    }
}
