//! Tests when alarms are due. Also checks that the schedule misses none and does not ask owners
//! more often than necessary.

use super::tests::{
    ann, assigned, at, build_summary, conversation, offered, queue, waiting, waiting_at_version,
};
use super::*;
use crate::automation::rules::{AlarmKind, AlarmTime};
use crate::opening_hours::OpeningHours;
use crate::{
    AlarmTracker, ConversationPhase, ConversationSummary, Exchange, PendingTransfer, RaisedAlarm,
    Request, RequestParts, VisitorConnection,
};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::{Millis, Timestamp};
use proptest::prelude::*;

const NEVER_SECS: u64 = 1_000_000;

fn alarm_time(kind: AlarmKind, after: u64) -> AlarmTime {
    AlarmTime { kind, after: Millis::from_secs(after) }
}

fn alarm_settings(alarms: &[AlarmTime]) -> QueueAlarmSettings<'_> {
    let visitor_gone_after = Millis::from_secs(10 * NEVER_SECS);
    let return_transfer_after = Some(Millis::from_secs(120));
    QueueAlarmSettings {
        alarms,
        visitor_gone_after,
        return_transfer_after,
        hours: None,
        reachability: Reachability::ALWAYS,
    }
}

fn asked_at(since: Timestamp) -> Request {
    let exchange = Exchange::Asked { since, seq: Seq::new(2) };
    RequestParts { exchange, ..RequestParts::default() }.into()
}

/// The names of the due actions, and when to check again. All times are in seconds.
fn assess_at(
    observed: &ObservedConversation,
    settings: &QueueAlarmSettings<'_>,
    is_agent_available: bool,
    now: u64,
) -> (Vec<String>, Option<u64>) {
    let AlarmAssessment { due_actions, next_check_at } =
        observed.assess_alarms(settings, |_| is_agent_available, at(now));
    let name = |action: DueAction| match action {
        DueAction::ReturnTransfer { transferred_at } => {
            format!("return of {}", transferred_at.as_millis() / 1_000)
        }
        DueAction::AskOwner => "ask owner".to_owned(),
        DueAction::CheckTimers => "check timers".to_owned(),
        DueAction::HandleAbsentVisitor { .. } => "absent".to_owned(),
    };
    (
        due_actions.into_iter().map(name).collect(),
        next_check_at.map(|at| at.as_millis() / 1_000).filter(|secs| *secs < NEVER_SECS),
    )
}

/// With the usual settings, while an agent is available.
fn assess_rules(
    observed: &ObservedConversation,
    rules: &[AlarmTime],
    now: u64,
) -> (Vec<String>, Option<u64>) {
    assess_at(observed, &alarm_settings(rules), true, now)
}

fn raises_alarm(due: &[(ConversationId, Vec<DueAction>)]) -> bool {
    matches!(due[0].1[..], [DueAction::CheckTimers])
}

fn no_action(next: Option<u64>) -> (Vec<String>, Option<u64>) {
    (vec![], next)
}

fn single_action(due: &str) -> (Vec<String>, Option<u64>) {
    (vec![due.to_owned()], None)
}

#[test]
fn late_and_long_waits_have_separate_limits() {
    let rules = [alarm_time(AlarmKind::AnswerOverdue, 60), alarm_time(AlarmKind::LongWait, 90)];
    let observed = ObservedConversation::new(&waiting(1, 100), at(100));
    assert_eq!(assess_rules(&observed, &rules, 159), no_action(Some(160)));
    let (due, next) = assess_rules(&observed, &rules, 160);
    assert_eq!((&*due, next), (&["check timers".to_owned()][..], Some(190)));
    let taken =
        ObservedConversation::new(&build_summary(1, 2, "sales", 100, assigned(110)), at(110));
    assert_eq!(assess_rules(&taken, &rules, 999), no_action(None));
}

#[test]
fn raised_alarm_is_not_raised_again() {
    let rules = [alarm_time(AlarmKind::LongWait, 90)];
    let alarm = RaisedAlarm {
        kind: AlarmKind::LongWait,
        queue: queue("sales"),
        after: Millis::from_secs(90),
        since: at(100),
    };

    let raised = vec![alarm];
    let mut summary = waiting(1, 100);
    summary.alarm_tracker.raised_alarms = raised;
    let observed = ObservedConversation::new(&summary, at(100));
    assert_eq!(assess_rules(&observed, &rules, 999), no_action(None));
    let longer = [alarm_time(AlarmKind::LongWait, 200)];
    assert_eq!(assess_rules(&observed, &longer, 300), single_action("check timers"));
}

#[test]
fn waits_count_only_opening_hours() {
    let mut hours = OpeningHours::new("UTC").unwrap();
    hours.set_weekday_shifts("thu", &["01:00-02:00"]).unwrap();
    let rules = [alarm_time(AlarmKind::LongWait, 600)];
    let plan = QueueAlarmSettings { hours: Some(&hours), ..alarm_settings(&rules) };
    // The Unix epoch was a Thursday. The queue opens at one o'clock for ten minutes.
    let observed = ObservedConversation::new(&waiting(1, 100), at(100));
    assert_eq!(assess_at(&observed, &plan, true, 200), no_action(Some(4_200)));
    assert_eq!(assess_at(&observed, &plan, true, 4_199), no_action(Some(4_200)));
    assert_eq!(assess_at(&observed, &plan, true, 4_200), single_action("check timers"));
}

#[test]
fn owner_is_asked_before_unanswered_alarm() {
    let rules = [alarm_time(AlarmKind::Unanswered, 60)];
    let plan = alarm_settings(&rules);
    let mut observed =
        ObservedConversation::new(&build_summary(1, 5, "sales", 0, assigned(100)), at(100));
    observed.inputs_valid_at = at(100);
    assert_eq!(assess_at(&observed, &plan, true, 110), no_action(Some(160)));
    assert_eq!(assess_at(&observed, &plan, true, 160), single_action("ask owner"));

    // The owner was asked at 160: a message of 130 is not answered yet.
    observed.alarm_inputs.request = asked_at(at(130));
    observed.inputs_valid_at = at(160);
    assert_eq!(assess_at(&observed, &plan, true, 160), no_action(Some(190)));
    assert_eq!(
        assess_at(&observed, &plan, true, 190),
        single_action("ask owner"),
        "the message may have been answered"
    );
    observed.inputs_valid_at = at(191);
    assert_eq!(assess_at(&observed, &plan, true, 191), single_action("check timers"));

    // The message came before an agent could answer, so the time counts from the assignment.
    observed.alarm_inputs.request = asked_at(at(50));
    observed.inputs_valid_at = at(165);
    assert_eq!(assess_at(&observed, &plan, true, 165), single_action("check timers"));
}

#[test]
fn visitor_connection_is_checked_only_when_due() {
    let plan =
        QueueAlarmSettings { visitor_gone_after: Millis::from_secs(60), ..alarm_settings(&[]) };
    let mut observed = ObservedConversation::new(&waiting_at_version(1, 5, 0), at(100));
    assert_eq!(assess_at(&observed, &plan, true, 100), no_action(Some(160)));
    assert_eq!(assess_at(&observed, &plan, true, 160), single_action("ask owner"));

    let set_connection = |sight: &mut ObservedConversation, seen, now| {
        sight.alarm_inputs.alarm_tracker.visitor_connection = seen;
        sight.connection_checked_at = Some(at(now));
    };
    set_connection(&mut observed, Some(VisitorConnection::Connected), 160);
    assert_eq!(assess_at(&observed, &plan, true, 160), no_action(Some(220)));
    assert_eq!(assess_at(&observed, &plan, true, 220), single_action("ask owner"));

    set_connection(&mut observed, Some(VisitorConnection::Disconnected { since: at(200) }), 220);
    assert_eq!(assess_at(&observed, &plan, true, 220), no_action(Some(260)));
    assert_eq!(
        assess_at(&observed, &plan, true, 260),
        single_action("ask owner"),
        "the visitor may have returned"
    );

    set_connection(&mut observed, Some(VisitorConnection::Disconnected { since: at(200) }), 261);
    assert_eq!(assess_at(&observed, &plan, true, 261), single_action("absent"));
}

#[test]
fn visitor_in_the_queue_counts_as_gone_sooner_than_one_with_an_agent() {
    for (setting, in_queue) in [(5, 5), (120, 60), (300, 60), (3_600, 720)] {
        let visitor_gone_after = Millis::from_secs(setting);
        let plan = QueueAlarmSettings { visitor_gone_after, ..alarm_settings(&[]) };
        let with_agent = build_summary(1, 2, "sales", 100, assigned(100));

        for (mut summary, allowed) in [(waiting(1, 100), in_queue), (with_agent, setting)] {
            let absence = VisitorConnection::Disconnected { since: at(200) };
            summary.alarm_tracker.visitor_connection = Some(absence);
            let observed = ObservedConversation::new(&summary, at(200));
            assert_eq!(assess_at(&observed, &plan, true, 200), no_action(Some(200 + allowed)));
        }
    }
}

#[test]
fn transfer_returns_when_its_agent_is_available() {
    let mut summary = waiting_at_version(1, 5, 0);
    let pending_transfer =
        PendingTransfer { from_agent: ann(), from_queue: queue("tax"), at: at(100) };
    summary.alarm_tracker.pending_transfer = Some(Box::new(pending_transfer));
    let observed = ObservedConversation::new(&summary, at(100));
    assert_eq!(assess_rules(&observed, &[], 219), no_action(Some(220)));
    assert_eq!(assess_rules(&observed, &[], 220), single_action("return of 100"));
    assert_eq!(
        assess_at(&observed, &alarm_settings(&[]), false, 220),
        no_action(Some(235)),
        "the transfer stays in its queue"
    );

    summary.phase = offered();
    let observed = ObservedConversation::new(&summary, at(100));
    assert_eq!(assess_rules(&observed, &[], 999), no_action(None));
}

fn take_due_actions(
    schedule: &mut AlarmSchedule,
    rules: &[AlarmTime],
    now: u64,
) -> Vec<(ConversationId, Vec<DueAction>)> {
    schedule.take_due_actions(at(now), 100, |_| Some(alarm_settings(rules)), |_| true)
}

#[test]
fn failed_action_is_checked_and_retried() {
    let rules = [alarm_time(AlarmKind::AnswerOverdue, 60)];
    let mut schedule = AlarmSchedule::default();
    let summary = waiting(1, 100);
    schedule.apply_summary(&summary, at(100));
    assert_eq!(take_due_actions(&mut schedule, &rules, 100), []);
    assert_eq!(schedule.next_due_time(), Some(at(160)));
    assert!(raises_alarm(&take_due_actions(&mut schedule, &rules, 160)));
    assert_eq!(take_due_actions(&mut schedule, &rules, 161), []);
    assert_eq!(
        take_due_actions(&mut schedule, &rules, 165),
        [(summary.id, vec![DueAction::AskOwner])]
    );

    schedule.apply_owner_answer(&summary, at(165));
    assert!(raises_alarm(&take_due_actions(&mut schedule, &rules, 165)));
    schedule.apply_summary(&build_summary(1, 2, "sales", 100, assigned(166)), at(166));
    assert_eq!(take_due_actions(&mut schedule, &rules, 999), []);

    schedule.apply_summary(&summary, at(999));
    assert_eq!(
        take_due_actions(&mut schedule, &rules, 999),
        [],
        "an older summary changes nothing"
    );
}

#[test]
fn due_actions_are_limited_per_call() {
    let rules = [alarm_time(AlarmKind::AnswerOverdue, 60)];
    let mut schedule = AlarmSchedule::default();
    for id in 1..=5 {
        schedule.apply_summary(&waiting(id, 100), at(100));
    }
    let mut take_count = |most| {
        schedule.take_due_actions(at(500), most, |_| Some(alarm_settings(&rules)), |_| true).len()
    };
    assert_eq!([take_count(0), take_count(2), take_count(9), take_count(9)], [0, 2, 3, 0]);
    schedule.recheck_all(at(500));
    assert_eq!(schedule.next_due_time(), Some(at(500)));
}

/// An event of one conversation. There are times between the events.
#[derive(Debug, Clone)]
enum OwnerEvent {
    Phase(ConversationPhase),
    Message(bool),
    Connection(bool),
}

fn any_owner_events() -> impl Strategy<Value = Vec<(u64, OwnerEvent)>> {
    let event = prop_oneof![
        2 => prop_oneof![Just(ConversationPhase::Waiting), Just(assigned(0)), Just(offered())]
            .prop_map(OwnerEvent::Phase),
        3 => any::<bool>().prop_map(OwnerEvent::Message),
        3 => any::<bool>().prop_map(OwnerEvent::Connection),
    ];
    prop::collection::vec((1..80u64, event), 1..12)
}

/// An owner that knows every event at once. Like the real one, it sends summaries only for some of
/// them.
struct SimulatedOwner {
    summary: ConversationSummary,
    connected: bool,
    away_since: Timestamp,
}

impl SimulatedOwner {
    /// Returns whether the real owner would send a summary. It sends none for messages and
    /// connections.
    fn apply_event(&mut self, event: &OwnerEvent, now: Timestamp) -> bool {
        match event {
            OwnerEvent::Phase(phase) => {
                self.summary.phase = match phase {
                    ConversationPhase::Assigned { agent, .. } => {
                        ConversationPhase::Assigned { agent: agent.clone(), since: now }
                    }
                    phase => phase.clone(),
                };
            }
            OwnerEvent::Message(true) => {
                self.summary.alarm_tracker.last_visitor_action_at = now;
                self.summary.request =
                    asked_at(self.summary.request.unanswered_since().unwrap_or(now));
            }
            OwnerEvent::Message(false) => self.summary.request = Request::default(),
            OwnerEvent::Connection(connected) => {
                if self.connected && !connected {
                    self.away_since = now;
                }
                self.connected = *connected;
                return false;
            }
        }

        self.summary.head_seq = self.summary.head_seq.next();
        self.summary.last_event_at = now;
        matches!(event, OwnerEvent::Phase(_))
    }

    fn current_summary(&self) -> ConversationSummary {
        let visitor = match self.connected {
            true => VisitorConnection::Connected,
            false => VisitorConnection::Disconnected { since: self.away_since },
        };
        let watch = AlarmTracker {
            visitor_connection: Some(visitor),
            ..self.summary.alarm_tracker.clone()
        };
        ConversationSummary { alarm_tracker: watch, ..self.summary.clone() }
    }

    /// Alarms that are really due.
    fn due_alarms(&self, rules: &[AlarmTime], now: Timestamp) -> Vec<RaisedAlarm> {
        let inputs = crate::AlarmInputs::inputs_from_summary(&self.current_summary());
        let due_alarm = |time: &AlarmTime| {
            let since =
                inputs.pending_alarm_since(*time).filter(|since| *since + time.after <= now)?;
            Some(RaisedAlarm { kind: time.kind, queue: queue("sales"), after: time.after, since })
        };
        rules.iter().filter_map(due_alarm).collect()
    }
}

proptest! {
    /// Checked every second: each due alarm is raised at most a second late, no other is raised,
    /// and owners are asked no more often than the times of the rules require.
    #[test]
    fn schedule_raises_exactly_the_due_alarms(events in any_owner_events()) {
        let rules = [
            alarm_time(AlarmKind::LongWait, 30),
            alarm_time(AlarmKind::Unanswered, 20),
        ];
        let summary = waiting(1, 0);
        let mut owner = SimulatedOwner { summary, connected: true, away_since: at(0) };
        let mut schedule = AlarmSchedule::default();
        schedule.apply_summary(&owner.summary, at(0));
        let mut events = events.into_iter().peekable();
        let mut next_at = 0;
        let mut questions = 0;
        for now in 0..400u64 {
            while let Some((wait, event)) = events.peek().cloned() {
                if next_at + wait > now { break; }
                next_at = now;
                events.next();
                if owner.apply_event(&event, at(now)) {
                    schedule.apply_summary(&owner.summary, at(now));
                }
            }
            // Answers arrive within the second, so repeat the check.
            for _ in 0..6 {
                for (id, due) in take_due_actions(&mut schedule, &rules, now) {
                    prop_assert_eq!(id, conversation(1));
                    for due in due {
                        match due {
                            DueAction::AskOwner => {
                                questions += 1;
                                schedule.apply_owner_answer(&owner.current_summary(), at(now));
                            }
                            DueAction::CheckTimers => {
                                let raised = owner.due_alarms(&rules, at(now));
                                prop_assert!(!raised.is_empty(), "nothing is due at {now}");
                                owner.summary.alarm_tracker.raised_alarms.extend(raised);
                                owner.summary.head_seq = owner.summary.head_seq.next();
                                schedule.apply_summary(&owner.summary, at(now));
                            }
                            other => prop_assert!(false, "{:?} has no cause", other),
                        }
                    }
                }
            }
            prop_assert_eq!(owner.due_alarms(&rules, at(now)), vec![], "missed at {}", now);
        }
        // Each rule asks when its time has passed: at most every 20 s, and once more
        // before an alarm or after a summary.
        prop_assert!(questions <= 400 / 20 + 2 * 14, "{questions} looks");
        prop_assert!(owner.summary.head_seq > Seq::ZERO);
    }
}
