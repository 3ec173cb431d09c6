//! No commands, rules or timers close or hide an unanswered question without a named outcome.
//! The ledger knows questions by their marked texts, and never asks the request whose turn it is.

use super::fixtures::assistant::{answer_from_article, assistant_offer};
use super::fixtures::channels::received_email;
use super::fixtures::random_rules::any_rules;
use super::*;
use crate::automation::rules::RuleEngine;
use frontdesk_core::time::Millis;
use proptest::prelude::*;

pub(super) const QUESTION: &str = "The tea was mouldy, I want a refund";
const DAY: Millis = Millis::from_mins(24 * 60);

#[derive(Debug, Default)]
struct QuestionLedger {
    is_unanswered: bool,
    /// The last outcome has ended an unanswered question. Undo brings it back.
    was_unanswered: bool,
    /// Since the last question, the assistant has used an article that needs no action.
    has_complete_answer: bool,
}

impl QuestionLedger {
    fn record_append(&mut self, command: &Command, events: &[Event]) {
        if let Command::ReplyAsAssistant { reply, .. } = command
            && !events.is_empty()
        {
            self.has_complete_answer =
                matches!(**reply, AssistantReply::Answer { needs_no_action: true, .. });
        }

        for (position, event) in events.iter().enumerate() {
            let is_by_staff = event.by.agent_id().is_some();
            match &event.body {
                EventBody::Message { .. } if is_by_staff => self.is_unanswered = false,
                EventBody::Message { text, .. } if &**text == QUESTION => {
                    self.is_unanswered = true;
                    self.has_complete_answer = false;
                }
                EventBody::Resolved { outcome } => {
                    let is_named = self.explains(*outcome, command, &events[..=position]);
                    assert!(!self.is_unanswered || is_named, "{outcome:?} after {command:?}");
                    self.was_unanswered = std::mem::take(&mut self.is_unanswered);
                }
                EventBody::Reopened { .. } if is_by_staff => {
                    self.is_unanswered = self.was_unanswered
                }
                _ => {}
            }
        }
    }

    /// Whether this outcome may end an unanswered question. `events` end with its `Resolved`.
    fn explains(&self, outcome: Outcome, command: &Command, events: &[Event]) -> bool {
        let by = &events[events.len() - 1].by;
        match outcome {
            Outcome::ClosedWithoutReply | Outcome::Moved => by.agent_id().is_some(),
            Outcome::Withdrawn => by.kind == ParticipantKind::Visitor,
            Outcome::Confirmed => events[0].by.kind == ParticipantKind::Visitor,
            Outcome::Unconfirmed => self.has_complete_answer,
            Outcome::Missed => matches!(command, Command::CheckTimers | Command::ResolveAsMissed),
            Outcome::Discarded => events.iter().any(|event| {
                matches!(&event.body, EventBody::RuleFired(fired) if fired.actions.contains(&RuleActionKind::Discard))
            }),
            Outcome::Spam => matches!(command, Command::MarkSpam { .. }),
            Outcome::Blocked => *command == Command::ResolveBlocked,
            Outcome::Erased => matches!(command, Command::Erase { .. }),
            // The staff may resolve without a reply, and silence may end the question as missed.
            Outcome::Unreachable => {
                by.agent_id().is_some() || matches!(command, Command::CheckTimers | Command::ResolveAsMissed)
            }
            Outcome::Answered | Outcome::Expired | Outcome::ByRule | Outcome::Imported => false,
        }
    }

    fn run_and_check(&mut self, chat: &mut ChatWithRules, origin: &Origin, command: &Command) {
        // No role resolves in its own name.
        if *origin == Origin::System && *command == Command::RESOLVE {
            return;
        }
        let Ok(applied) = chat.try_command(origin, command) else { return };
        self.record_append(command, &applied.events);

        let summary = chat.conversation.summary();
        assert_eq!(summary.request.outcome().is_some(), chat.conversation.is_resolved());
        if self.is_unanswered && !is_before_the_team(&summary) {
            let latest = summary.last_event_at + DAY;
            assert!(summary.next_timer_at().is_some_and(|at| at <= latest), "{summary:?}");
        }
    }

    fn pass_next_timer(&mut self, chat: &mut ChatWithRules) {
        let timer = chat.conversation.summary().next_timer_at().unwrap_or_default();
        chat.now_secs = chat.now_secs.max(timer.as_millis().div_ceil(1_000));
        self.run_and_check(chat, &Origin::System, &Command::CheckTimers);
    }
}

fn is_before_the_team(summary: &ConversationSummary) -> bool {
    let is_open = summary.phase.is_live() || summary.phase == ConversationPhase::Inbox;
    is_open && !summary.request.is_with_automation()
}

pub(super) fn customer_message(channel: &str, id: &str, text: &str) -> Command {
    if channel == "web" {
        return send_command(id, text);
    }
    let start = Some(start_request());
    let mut message = ReceivedMessage { text: text.into(), start, ..received_email(id) };
    message.origin.channel = channel.into();
    Command::ReceiveMessage(Box::new(message))
}

/// A step that fits the state more often than a random command does.
pub(super) fn likely_step(chat: &ChatWithRules, channel: &str, kind: usize) -> (Origin, Command) {
    let id = format!("x{}", chat.events.len());
    let write = |text| (visitor_origin(), customer_message(channel, &id, text));
    match kind {
        0..3 => write(QUESTION),
        3 => write("Hi"),
        4 => write("Thanks"),
        5 => write("1"),
        6..8 => (Origin::System, assistant_offer(chat)),
        8..11 => (Origin::System, answer_from_article(chat, kind > 8)),
        11 => {
            (Origin::System, Command::HandleAbsentVisitor { quiet_since: at_secs(chat.now_secs) })
        }
        12 => (supervisor_origin(), snooze_command(WakesOn::Reply, None)),
        13 => (supervisor_origin(), send_command(&id, "We are sorry.")),
        14 => (supervisor_origin(), Command::Reopen),
        _ => (supervisor_origin(), macro_command(&id, &format!("r{}", kind - 15))),
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]

    #[test]
    fn question_reaches_the_team_or_gets_a_named_outcome(
        rules in any_rules(),
        has_assistant in prop::bool::weighted(0.7),
        channel in prop::sample::select(vec!["web", "email", "sms"]),
        first_text in prop::sample::select(vec![QUESTION, "Hi"]),
        steps in prop::collection::vec(0..28_usize, 0..30),
        commands in any_command_sequence(),
    ) {
        let engine = match has_assistant {
            true => engine_with_assistant(rules),
            false => RuleEngine::new(rules_with_questions(rules), BTreeMap::new()),
        };
        let first_message = (first_text == QUESTION).then(|| ("first".parse().unwrap(), QUESTION.into()));
        let start = match channel {
            "web" => Command::Start(Box::new(StartRequest { first_message, ..start_request() })),
            _ => customer_message(channel, "first", first_text),
        };
        let mut chat = ChatWithRules::start_with_command(engine, &start);
        let mut ledger = QuestionLedger::default();
        ledger.record_append(&start, &chat.events);

        let mut commands = commands.into_iter();
        for kind in steps {
            chat.now_secs += 1;
            match kind {
                0..17 => {
                    let (origin, command) = likely_step(&chat, channel, kind);
                    ledger.run_and_check(&mut chat, &origin, &command);
                }
                17..21 => ledger.pass_next_timer(&mut chat),
                _ => commands.by_ref().take(4).for_each(|(origin, command, _)| {
                    ledger.run_and_check(&mut chat, &origin, &command)
                }),
            }
        }

        // Now nobody acts. Each rule may put the question aside once more.
        let mut timers_left = 32;
        while ledger.is_unanswered && !is_before_the_team(&chat.conversation.summary()) {
            prop_assert!(timers_left > 0, "{:?}", chat.described_events());
            timers_left -= 1;
            ledger.pass_next_timer(&mut chat);
        }
    }
}
