//! Leads every `SilenceTimer` through a long stop, with the code that acts when it runs out. A new
//! timer does not compile until it has a scene here.

use super::fixtures::absent_visitors::chat_left_after;
use super::fixtures::alarms::lose_visitor;
use super::fixtures::assistant::{answer_from_article, start_chat};
use super::fixtures::questions::{NO_ALARMS, chat_in_quick_replies};
use super::*;
use crate::channels::voice_calls::{VoiceCallReport, VoiceCallState};
use crate::conversations::attention::{
    AssigneeStanding, ConversationNeeds, PossibleAssignee, QueueCover, find_reason_to_unassign,
};
use crate::test_support::waiting_request;
use frontdesk_conversation::queue::{
    DueAction, ObservedConversation, OfferState, QueueAlarmSettings, QueueLimits,
};
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::ConnectionId;
use frontdesk_core::silence::{RECONNECT_TIME, Reachability, ReachabilityTracker, SilenceTimer};
use frontdesk_core::time::Millis;
use frontdesk_presence_core::{
    AgentKey, AgentProfile, AgentStatus, GracePlan, GraceRenewal, NodeRole, PresenceAction,
    PresenceCommand, PresenceState, RequestId,
};
use strum::IntoEnumIterator as _;

/// The second in which every silence begins.
const START: u64 = 100;
/// A timer may end this many seconds late, because a process first looks for lost connections.
const TOLERANCE: u64 = 7;

/// Lets the code look at its timer, and returns whether it has acted against the silent person.
type Check = Box<dyn FnMut(Reachability, Timestamp) -> bool>;

/// The timer's limit in seconds, and its check.
fn scene_of(timer: SilenceTimer) -> (u64, Check) {
    match timer {
        SilenceTimer::AgentConnection => {
            let mut leader = PresenceLeader::with_disconnected_agent(false);
            (30, Box::new(move |reachability, now| leader.is_agent_offline(reachability, now)))
        }
        SilenceTimer::Offer => (30, check_offers()),
        SilenceTimer::TransferTarget => (60, check_transfer_target()),
        SilenceTimer::TransferReturn => (120, check_transfer_return()),
        SilenceTimer::QueueWait => (120, check_queue_wait()),
        SilenceTimer::VisitorConnection => (300, check_absent_visitor()),
        SilenceTimer::QuickReplies => {
            let mut chat = chat_in_quick_replies();
            chat.answer_question("order");
            (60, check_conversation(chat))
        }
        SilenceTimer::ReactionToAssistant => {
            let mut chat = start_chat(vec![]);
            chat.run_command(&Origin::System, &answer_from_article(&chat, true));
            (240, check_conversation(chat))
        }
        SilenceTimer::UnseenReply => {
            let mut chat =
                chat_left_after(|chat| drop(chat.send_as_visitor("Mail me at olga@firm.example")));
            chat.run_command(&agent_origin(ANN), &send_command("reply", "Sorry"));
            (300, check_conversation(chat))
        }
        SilenceTimer::LeftRequest => (7 * 86_400, check_conversation(chat_left_after(|_| {}))),
        SilenceTimer::BotFollowUp => {
            let mut chat = ChatWithRules::start(vec![], Some("Where is my parcel?"));
            lose_visitor(&mut chat);
            let bot = Principal { is_bot: true, ..principal_with_id(SITE, UserRole::Agent, BOB) };
            let assign = Command::AssignInTurn { assignee: bot.to_participant() };
            chat.run_command(&Origin::System, &assign);
            chat.run_command(&Origin::Client(bot), &send_command("reply", "On its way"));
            (300, check_conversation(chat))
        }
        SilenceTimer::BotAbsence => (60, check_assignee(true, QueueCover::Later)),
        SilenceTimer::OffDuty => (3_600, check_assignee(false, QueueCover::Now)),
        SilenceTimer::LongAbsence => (3 * 86_400, check_assignee(false, QueueCover::Later)),
        SilenceTimer::CallAnswer => (600, check_call(1, true)),
        SilenceTimer::CallSetup => (90, check_call(2, true)),
        SilenceTimer::CallConnection => (90, check_call(4, false)),
    }
}

/// How the process that has the timer spends the outage.
#[derive(Debug, Clone, Copy)]
enum Outage {
    /// It ends, and the next one opens the port at its start.
    Stopped,
    Frozen,
    /// It runs on while the gateways or the database are away.
    OthersAway,
}

/// The seconds at which a long span is looked at: all near its end, and some before.
fn seconds_between(first: u64, last: u64) -> impl Iterator<Item = u64> {
    (first..=last).filter(move |second| last - second < 1_000 || second % 3_600 == 0)
}

/// Returns how many seconds after the return the check acts.
fn seconds_until_action(check: &mut Check, outage: Outage, back_at: u64) -> Option<u64> {
    let mut tracker = ReachabilityTracker::default();
    tracker.confirm_service(at_secs(START));
    match outage {
        Outage::Stopped => tracker = ReachabilityTracker::default(),
        Outage::Frozen => {}
        Outage::OthersAway => {
            for now in seconds_between(START, back_at).map(at_secs) {
                if check(tracker.reachability_at(now), now) {
                    return Some(0);
                }
            }
        }
    }

    (0..1_000).find(|elapsed| {
        // The timer may well be looked at before the service is confirmed.
        let now = at_secs(back_at + elapsed);
        let has_acted = check(tracker.reachability_at(now), now);
        tracker.confirm_service(now);
        has_acted
    })
}

#[test]
fn every_timer_ends_at_its_limit_while_we_can_be_reached() {
    for timer in SilenceTimer::iter() {
        let (limit, mut check) = scene_of(timer);
        let mut seconds = seconds_between(START, START + limit + 1);
        let acted_at = seconds.find(|second| check(Reachability::ALWAYS, at_secs(*second)));
        assert!(acted_at >= Some(START + limit), "{timer:?} has acted at {acted_at:?}");
    }
}

#[test]
fn every_timer_waits_for_people_after_a_long_stop_and_then_ends() {
    let mut failures = Vec::new();
    for timer in SilenceTimer::iter() {
        for outage in [Outage::Stopped, Outage::Frozen, Outage::OthersAway] {
            let (limit, mut check) = scene_of(timer);
            let repeat = limit.min(timer.longest_repeat().to_duration().as_secs());
            let latest = RECONNECT_TIME.to_duration().as_secs() + repeat + TOLERANCE;
            // An offer does not begin again. The next one goes to an agent who is connected.
            let earliest = if timer == SilenceTimer::Offer { limit } else { latest - TOLERANCE };

            let seconds = seconds_until_action(&mut check, outage, START + limit + 300);
            if !seconds.is_some_and(|seconds| (earliest..=latest).contains(&seconds)) {
                failures.push(format!("{timer:?}, {outage:?}: {seconds:?} s after the return"));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

#[test]
fn promises_to_customers_follow_the_real_clock() {
    let mut snoozed = chat_left_after(|_| {});
    snoozed.run_command(&supervisor_origin(), &snooze_command(WakesOn::Time, Some(START + 60)));
    let waiting_for_assistant = start_chat(vec![]);

    for chat in [snoozed, waiting_for_assistant] {
        let mut check = check_conversation(chat);
        assert_eq!(seconds_until_action(&mut check, Outage::Stopped, START + 300), Some(0));
    }
}

#[test]
fn agent_on_call_gets_the_whole_grace_period_again() {
    let mut leader = PresenceLeader::with_disconnected_agent(true);
    let mut check: Check =
        Box::new(move |reachability, now| leader.is_agent_offline(reachability, now));

    assert_eq!(seconds_until_action(&mut check, Outage::Stopped, START + 300), Some(630));
}

#[test]
fn next_leader_closes_the_stand_in_of_an_unfinished_renewal() {
    let mut leader = PresenceLeader::with_disconnected_agent(false);
    let now = at_secs(START + 300);
    let absent = ReachabilityTracker::default().reachability_at(now);
    let GracePlan::Renew(mut steps) = leader.renewal.plan_renewals(&leader.state, absent, now)
    else {
        panic!("the grace period is not renewed");
    };
    let (at, opening) = steps.remove(0);
    leader.apply_action(at, opening);
    leader.renewal = GraceRenewal::default();
    let mut check: Check =
        Box::new(move |reachability, now| leader.is_agent_offline(reachability, now));

    assert_eq!(seconds_until_action(&mut check, Outage::Stopped, START + 310), Some(60));
}

struct PresenceLeader {
    state: PresenceState,
    renewal: GraceRenewal,
    index: u64,
}

impl PresenceLeader {
    fn agent_key() -> AgentKey {
        AgentKey { site: SITE.parse().unwrap(), agent: agent_id(ANN) }
    }

    fn with_disconnected_agent(on_call: bool) -> Self {
        let key = Self::agent_key;
        let gateway = || "gateway".parse().unwrap();
        let connection = ConnectionId::from_uuid(Uuid::from_u128(1));
        let profile = AgentProfile { capacity: 1, ..AgentProfile::default() };
        let join = PresenceAction::JoinNode {
            node: gateway(),
            role: NodeRole::Gateway,
            address: "".into(),
            delivery_key: None,
            newest_format: DataFormat::FIRST,
        };

        let mut leader = Self { state: Default::default(), renewal: Default::default(), index: 0 };
        for action in [
            join,
            PresenceAction::Connect { key: key(), profile, gateway: gateway(), connection },
            PresenceAction::SetOnCall { key: key(), on_call },
            PresenceAction::Disconnect { key: key(), gateway: gateway(), connection },
        ] {
            leader.apply_action(at_secs(START), action);
        }
        leader
    }

    fn apply_action(&mut self, proposed_at: Timestamp, action: PresenceAction) {
        self.index += 1;
        let request = RequestId::from_uuid(Uuid::from_u128(self.index.into()));
        self.state.apply_command(self.index, PresenceCommand { request, proposed_at, action });
    }

    fn is_agent_offline(&mut self, reachability: Reachability, now: Timestamp) -> bool {
        if let GracePlan::Renew(steps) = self.renewal.plan_renewals(&self.state, reachability, now)
        {
            steps.into_iter().for_each(|(at, action)| self.apply_action(at, action));
            self.renewal.record_written_plan(reachability, now);
        }
        self.apply_action(now, PresenceAction::Expire);
        self.state.find_agent(&Self::agent_key()).unwrap().status == AgentStatus::Offline
    }
}

/// An offer that is not missed is made again.
fn check_offers() -> Check {
    let timeout = Millis::from_secs(30);
    let expires_at = at_secs(START) + timeout;
    let mut offer = Offer { id: offer_id(1), agent: agent_participant(ANN), expires_at };
    Box::new(move |reachability, now| {
        if !offer.has_expired(now) {
            return false;
        }
        let is_missed = offer.is_missed(timeout, reachability, now);
        offer.expires_at = now + timeout;
        is_missed
    })
}

fn check_transfer_target() -> Check {
    Box::new(|reachability, now| {
        let mut entry = waiting_request(1, START).entry;
        entry.reserved_for = Some((agent_id(BOB), at_secs(START + 60)));
        entry.extend_transfer_after_outage(reachability);
        entry.exclusive_agent(Millis::ZERO).is_none_or(|(_, until)| until <= now)
    })
}

fn check_queue_wait() -> Check {
    let limits = QueueLimits { max_wait: Some(Millis::from_secs(120)), ..QueueLimits::NONE };
    let entry = waiting_request(1, START).entry;
    Box::new(move |reachability, now| {
        let waiting = [(&entry, OfferState::NotOffered)];
        !limits.select_unserved(&waiting, None, reachability, now).entries.is_empty()
    })
}

fn check_transfer_return() -> Check {
    let mut chat = ChatWithRules::start(vec![], Some("Where is my parcel?"));
    chat.assign_to_agent(ANN);
    chat.run_command(&agent_origin(ANN), &transfer_to_queue("support"));
    check_queueing(chat.conversation.summary(), |action| {
        matches!(action, DueAction::ReturnTransfer { .. })
    })
}

fn check_absent_visitor() -> Check {
    let mut chat = ChatWithRules::start(vec![], Some("Hello?"));
    chat.assign_to_agent(ANN);
    let mut summary = chat.conversation.summary();
    let absence = VisitorConnection::Disconnected { since: at_secs(START) };
    summary.alarm_tracker.visitor_connection = Some(absence);
    check_queueing(summary, |action| matches!(action, DueAction::HandleAbsentVisitor { .. }))
}

fn check_queueing(summary: ConversationSummary, is_expected: fn(&DueAction) -> bool) -> Check {
    let mut observed = ObservedConversation::new(&summary, at_secs(START));
    Box::new(move |reachability, now| {
        let return_transfer_after = Some(Millis::from_secs(120));
        let settings = QueueAlarmSettings { return_transfer_after, reachability, ..NO_ALARMS };
        observed.connection_checked_at = Some(now);
        observed.assess_alarms(&settings, |_| true, now).due_actions.iter().any(is_expected)
    })
}

fn check_conversation(chat: ChatWithRules) -> Check {
    let ChatWithRules { engine, mut conversation, .. } = chat;
    Box::new(move |reachability, now| {
        let command = Command::CheckTimers;
        let applied = conversation.apply_as_owner(
            &Origin::System,
            &command,
            Some(&engine),
            None,
            reachability,
            now,
        );
        !applied.unwrap().events.is_empty()
    })
}

fn check_assignee(is_bot: bool, cover: QueueCover) -> Check {
    let queue = QueueConfig::queue_with_defaults(queue_id("sales"));
    let queues_changed_at = Timestamp::ZERO;
    let account = PossibleAssignee { role: UserRole::Agent, queues: vec![], queues_changed_at };
    Box::new(move |reachability, now| {
        let needs = ConversationNeeds { waits_for_team: true, ..ConversationNeeds::default() };
        let assignee = AssigneeStanding {
            account: Some(&account),
            is_bot,
            status: AgentStatus::Offline,
            status_since: at_secs(START),
        };
        find_reason_to_unassign(needs, assignee, &queue, cover, reachability, now).is_some()
    })
}

/// The agent and the customer open their pages, and then connect, as far as `step_count` goes.
fn check_call(step_count: usize, is_agent_reporting: bool) -> Check {
    let report = |device: &'static str, is_connected| VoiceCallReport {
        is_agent: device == "agent",
        device,
        is_connected,
        ..VoiceCallReport::default()
    };
    let id = ConversationId::from_uuid(Uuid::nil());
    let agent = (agent_id(ANN), Default::default());
    let mut call =
        VoiceCallState::new(SITE.parse().unwrap(), id, agent, Default::default(), at_secs(START));
    let steps = [("agent", false), ("phone", false), ("agent", true), ("phone", true)];
    for (device, is_connected) in steps.into_iter().take(step_count) {
        call.apply_report(report(device, is_connected), Reachability::ALWAYS, at_secs(START));
    }

    Box::new(move |reachability, now| {
        if is_agent_reporting {
            call.apply_report(report("agent", false), reachability, now);
        }
        call.end_if_overdue(reachability, now);
        call.end.is_some()
    })
}
