//! One side of one conversation: the messages it will send, those it has sent, and those that were
//! acknowledged or received.

use super::worker_context::WorkerContext;
use crate::load_plan::{ConversationScript, LoadPlan, MessageSchedule, ScriptedMessage};
use crate::message_audit::{ParticipantRecord, ReceivedMessageAuditor, SentMessages};
use crate::message_payload::{ChatSide, MessagePayload, MessageSender};
use crate::random::ReproducibleRandom;
use crate::scenario::MessagePace;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// Determines the next message.
#[derive(Debug)]
enum MessageSource {
    Script(VecDeque<ScriptedMessage>),
    Schedule(Box<MessageSchedule>),
    /// Keeps this many messages unacknowledged.
    UnacknowledgedWindow(u32),
    Silent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct NextMessage {
    /// Planned time since the start of the run.
    pub(super) planned_at: Duration,
    pub(super) text_bytes: u32,
    pub(super) has_attachment: bool,
    pub(super) shows_typing: bool,
}

pub(super) struct UserConversation {
    pub(super) conversation_id: String,
    pub(super) conversation_number: u32,
    pub(super) side: ChatSide,
    pub(super) message_audit: ReceivedMessageAuditor,
    pub(super) script: ConversationScript,
    /// The agent who has the conversation.
    pub(super) assigned_agent_id: Option<String>,
    pub(super) assignment_number: u16,
    /// The last queue that the conversation waited in.
    pub(super) queue_name: String,
    /// Messages sent by agents so far.
    pub(super) agent_message_count: usize,
    /// Messages received before the conversation was assigned to this agent. They count as
    /// delivered when it is.
    pub(super) received_before_assignment: u64,
    /// For an agent: how many assignments the events contain so far.
    pub(super) own_assignment_count: u32,
    /// Whether this user has the conversation now. Until then its events are history.
    pub(super) is_own: bool,
    /// Whether this user sends messages now.
    pub(super) is_sending: bool,
    pub(super) is_resolved: bool,
    pub(super) random: ReproducibleRandom,
    sent_messages: BTreeMap<MessageSender, SentMessages>,
    sender: MessageSender,
    /// The planned and the actual sending time of each message that has no answer yet.
    unanswered_messages: BTreeMap<u32, (Duration, Duration)>,
    message_source: MessageSource,
    /// When this user started to send, since the start of the run.
    start: Duration,
    next_message: Option<NextMessage>,
}

impl UserConversation {
    pub(super) fn new(
        context: &WorkerContext,
        conversation_id: String,
        conversation_number: u32,
        side: ChatSide,
    ) -> Self {
        let seed = context.scenario.seed;
        Self {
            message_audit: ReceivedMessageAuditor::new(
                context.run_id,
                conversation_number,
                conversation_id.clone(),
                side.as_str(),
                Some(side),
            ),
            conversation_id,
            conversation_number,
            side,
            script: context
                .plan
                .generate_conversation_script(&context.scenario, conversation_number),
            assigned_agent_id: None,
            assignment_number: 0,
            queue_name: String::new(),
            agent_message_count: 0,
            received_before_assignment: 0,
            own_assignment_count: 0,
            is_own: side == ChatSide::Visitor,
            is_sending: false,
            is_resolved: false,
            random: ReproducibleRandom::for_purpose(
                seed,
                if side == ChatSide::Agent { "agent's" } else { "visitor's" },
                conversation_number,
            ),
            sent_messages: BTreeMap::new(),
            sender: MessageSender::VISITOR,
            unanswered_messages: BTreeMap::new(),
            message_source: MessageSource::Silent,
            start: Duration::ZERO,
            next_message: None,
        }
    }

    /// Starts to send at `start`. For an agent who takes over after a transfer, the start moves so
    /// that the next message is not due before `now`.
    pub(super) fn start_sending(
        &mut self,
        context: &WorkerContext,
        start: Duration,
        now: Duration,
    ) {
        self.is_sending = true;
        self.start = start;
        if self.side == ChatSide::Agent {
            self.sender = MessageSender::nth_assigned_agent(self.assignment_number);
        }

        self.message_source = match context.scenario.load.conversation.pace {
            MessagePace::Silent => MessageSource::Silent,
            MessagePace::UnacknowledgedWindow(window) => {
                MessageSource::UnacknowledgedWindow(window)
            }
            MessagePace::Rate { .. } => {
                let schedule = LoadPlan::message_schedule_of_side(
                    &context.scenario,
                    self.conversation_number,
                    self.side,
                );
                schedule.map_or(MessageSource::Silent, |schedule| {
                    MessageSource::Schedule(Box::new(schedule))
                })
            }
            MessagePace::Scripted { .. } => {
                MessageSource::Script(self.remaining_scripted_messages())
            }
        };

        if let (MessageSource::Script(messages), true) =
            (&self.message_source, self.assignment_number > 1)
            && let Some(first) = messages.front()
        {
            self.start = start.max(now.saturating_sub(first.send_at));
        }
    }

    /// Messages of this side that nobody has sent yet, up to the transfer.
    fn remaining_scripted_messages(&self) -> VecDeque<ScriptedMessage> {
        let already_sent = if self.side == ChatSide::Agent { self.agent_message_count } else { 0 };
        let end = match self.script.transfer_after_messages {
            Some(after) if self.side == ChatSide::Agent && self.assignment_number == 1 => after,
            _ => self.script.messages.len(),
        };
        let own_messages =
            self.script.messages[..end].iter().filter(|message| message.side == self.side);
        own_messages.skip(already_sent).copied().collect()
    }

    /// When this agent transfers the conversation.
    pub(super) fn transfer_time(&self) -> Option<Duration> {
        let after = self.script.transfer_after_messages.filter(|_| self.assignment_number == 1)?;
        let last_before = self.script.messages.get(after - 1)?;
        let first_after = self.script.messages.get(after)?;
        Some(self.start + (last_before.send_at + first_after.send_at) / 2)
    }

    pub(super) fn resolve_time(&self) -> Option<Duration> {
        let is_transferred = self.side == ChatSide::Agent && self.transfer_time().is_some();
        let ending =
            self.script.ending.filter(|e| e.resolved_by == self.side && !is_transferred)?;
        Some(self.start + ending.resolve_at)
    }

    /// Messages that may be sent at once at the start.
    pub(super) fn unacknowledged_window(&self) -> u32 {
        if let MessageSource::UnacknowledgedWindow(window) = self.message_source {
            window
        } else {
            0
        }
    }

    /// The next scheduled message. Returns the same one until it is taken.
    pub(super) fn peek_next_message(&mut self, context: &WorkerContext) -> Option<NextMessage> {
        if self.next_message.is_none() {
            self.next_message = match &mut self.message_source {
                MessageSource::Script(messages) => {
                    messages.pop_front().map(|message| NextMessage {
                        planned_at: self.start + message.send_at,
                        text_bytes: message.text_bytes,
                        has_attachment: message.has_attachment,
                        shows_typing: message.shows_typing,
                    })
                }
                MessageSource::Schedule(schedule) => {
                    let at = schedule.next();
                    at.map(|at| self.start + at).map(|at| self.draw_unscripted_message(context, at))
                }
                MessageSource::UnacknowledgedWindow(_) | MessageSource::Silent => None,
            };
        }
        self.next_message
    }

    /// Takes the message that [`UserConversation::peek_next_message`] returns.
    pub(super) fn take_next_message(&mut self) -> Option<NextMessage> {
        self.next_message.take()
    }

    /// A message that is not part of a script.
    pub(super) fn draw_unscripted_message(
        &mut self,
        context: &WorkerContext,
        at: Duration,
    ) -> NextMessage {
        let settings = &context.scenario.load.conversation;
        NextMessage {
            planned_at: at,
            text_bytes: settings.message_bytes.draw_value(&mut self.random).round() as u32,
            has_attachment: self.random.draw_bool(settings.attachment_share),
            shows_typing: self.random.draw_bool(settings.typing_share),
        }
    }

    /// Records a message as sent and returns its number and text.
    pub(super) fn create_and_record_message(
        &mut self,
        context: &WorkerContext,
        planned_at: Duration,
        text_bytes: u32,
    ) -> (u32, String) {
        let sent_record = self.sent_messages.entry(self.sender).or_default();
        sent_record.last_number += 1;
        let message_number = sent_record.last_number;
        self.unanswered_messages.insert(message_number, (planned_at, context.time_since_start()));
        let run_id = context.run_id;
        let conversation_number = self.conversation_number;
        let sender = self.sender;
        let payload =
            MessagePayload { run_id, conversation_number, sender, message_number, planned_at };
        (message_number, payload.encode_text(text_bytes as usize))
    }

    /// The server uses this id to recognise a message that is sent again.
    pub(super) fn client_msg_id(&self, context: &WorkerContext, message_number: u32) -> String {
        format!("{:x}-{:x}-{message_number:x}", context.run_id, self.sender.assignment_number)
    }

    /// Records an acknowledgement. Returns the planned and the actual sending time, but only once
    /// for each message.
    pub(super) fn record_acknowledgement(
        &mut self,
        message_number: u32,
        seq: Option<u32>,
    ) -> Option<(Duration, Duration)> {
        let times = self.unanswered_messages.remove(&message_number)?;
        self.sent_messages
            .entry(self.sender)
            .or_default()
            .record_acknowledgement(message_number, seq);
        Some(times)
    }

    /// The server refused the message permanently. Receiving it anyway is not a violation.
    pub(super) fn remove_rejected_message(&mut self, message_number: u32) {
        self.unanswered_messages.remove(&message_number);
    }

    /// The first message that was neither accepted nor refused.
    pub(super) fn first_unanswered_message(&self) -> Option<u32> {
        self.unanswered_messages.keys().next().copied()
    }

    /// The message is sent again, so it may arrive after later ones.
    pub(super) fn mark_message_as_repeated(&mut self, message_number: u32) {
        self.sent_messages.entry(self.sender).or_default().resent_numbers.insert(message_number);
    }

    /// All unacknowledged messages are sent again.
    pub(super) fn mark_unanswered_as_repeated(&mut self) {
        let repeated_numbers = self.unanswered_messages.keys().copied();
        self.sent_messages.entry(self.sender).or_default().resent_numbers.extend(repeated_numbers);
    }

    /// The record that the audit checks.
    pub(super) fn into_audit_record(self, is_complete: bool) -> ParticipantRecord {
        ParticipantRecord {
            conversation_number: self.conversation_number,
            conversation_id: self.conversation_id,
            participant_role: self.side.as_str().to_owned(),
            covers_whole_conversation: is_complete,
            sent_messages: self.sent_messages,
            received_messages: self.message_audit.into_received_messages(),
        }
    }
}
