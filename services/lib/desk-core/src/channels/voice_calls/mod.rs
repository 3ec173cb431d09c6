//! The state of a voice call between two browsers: which devices have it, and when and why it ends.
//! Descriptions contain network addresses, so they must never reach an event.

#[cfg(test)]
mod tests;

use crate::access::identity::open_sign_ins::TokenOrigin;
use frontdesk_conversation::Command;
use frontdesk_core::ids::{AgentId, ClientMsgId, ConversationId, SiteId};
use frontdesk_core::silence::{Reachability, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

const ANSWER_TIME: Millis = Millis::from_mins(10);
const MAX_DURATION: Millis = Millis::from_mins(4 * 60);
/// A browser may run the timers of a hidden tab only once a minute.
const MAX_SILENCE: Millis = Millis::from_secs(90);
/// Saves a write for most reports.
const SEEN_PRECISION: Millis = Millis::from_secs(15);
/// The other side can read the reason for so long.
const KEPT_AFTER_END: Millis = Millis::from_mins(3);
/// Bounds the writes of one side. A browser needs about three.
const MAX_DESCRIPTIONS: u8 = 30;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Serialize, Deserialize, strum::IntoStaticStr, schemars::JsonSchema)]
#[strum(serialize_all = "snake_case")]
pub enum VoiceCallEndReason {
    HungUp,
    RelayFailed,
    NoConnection,
    ConnectionLost,
    Declined,
    Cancelled,
    Unanswered,
    TooLong,
}

impl VoiceCallEndReason {
    /// Only the server gives the other reasons.
    pub fn parse_reported(name: &str) -> Option<Self> {
        let reported = [Self::HungUp, Self::RelayFailed, Self::NoConnection, Self::ConnectionLost];
        reported.into_iter().find(|reason| <&str>::from(*reason) == name)
    }
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct VoiceCallSide {
    pub secret: String,
    pub description: String,
    device: String,
    description_count: u8,
    is_connected: bool,
    seen_at: Timestamp,
}

impl VoiceCallSide {
    pub fn is_open_to(&self, device: &str) -> bool {
        self.device.is_empty() || self.device == device
    }
}

#[derive(Clone, Copy, Default)]
pub struct VoiceCallReport<'r> {
    pub is_agent: bool,
    /// Empty for a page that only looks.
    pub device: &'r str,
    pub description: &'r str,
    pub is_connected: bool,
    pub end_reason: Option<VoiceCallEndReason>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct VoiceCallState {
    pub site: SiteId,
    pub conversation: ConversationId,
    pub agent_id: AgentId,
    /// The call ends with the sign-in that has offered it.
    #[serde(default)]
    pub agent_token: TokenOrigin,
    pub agent: VoiceCallSide,
    pub customer: VoiceCallSide,
    pub accepted_at: Option<Timestamp>,
    pub end: Option<(VoiceCallEndReason, Timestamp)>,
    /// How many of `commands_after_offer` the journal has.
    pub recorded: usize,
    offered_at: Timestamp,
}

impl VoiceCallState {
    pub fn new(
        site: SiteId,
        conversation: ConversationId,
        (agent_id, agent_token): (AgentId, TokenOrigin),
        secrets: [String; 2],
        now: Timestamp,
    ) -> Self {
        let [agent, customer] = secrets.map(|secret| VoiceCallSide {
            secret,
            seen_at: now,
            ..VoiceCallSide::default()
        });

        let accepted_at = None;
        let end = None;
        let recorded = 0;
        let offered_at = now;
        Self {
            site,
            conversation,
            agent_id,
            agent_token,
            agent,
            customer,
            accepted_at,
            end,
            recorded,
            offered_at,
        }
    }

    /// The own side, and the other one.
    pub fn sides_mut(&mut self, is_agent: bool) -> (&mut VoiceCallSide, &mut VoiceCallSide) {
        let agent = &mut self.agent;
        let customer = &mut self.customer;
        if is_agent { (agent, customer) } else { (customer, agent) }
    }

    pub fn apply_report(
        &mut self,
        report: VoiceCallReport<'_>,
        reachability: Reachability,
        now: Timestamp,
    ) {
        let is_accepted = self.accepted_at.is_some();
        let has_ended = self.end.is_some();
        let (own, peer) = self.sides_mut(report.is_agent);
        if has_ended || !own.is_open_to(report.device) {
            return;
        }

        own.device = report.device.into();
        own.is_connected |= is_accepted && report.is_connected;
        if now.since(own.seen_at) >= SEEN_PRECISION {
            own.seen_at = now;
        }

        let is_needed = is_accepted && !peer.is_connected && !report.description.is_empty();
        if is_needed && own.description_count < MAX_DESCRIPTIONS {
            own.description = report.description.into();
            own.description_count += 1;
        }
        if own.is_connected {
            peer.description.clear();
        }
        let begins = !is_accepted && !own.device.is_empty() && !peer.device.is_empty();
        self.end_if_overdue(reachability, now);

        match report.end_reason {
            Some(reason) if is_accepted => self.end_call(reason, now),
            Some(_) if report.is_agent => self.end_call(VoiceCallEndReason::Cancelled, now),
            Some(_) => self.end_call(VoiceCallEndReason::Declined, now),
            None if begins && self.end.is_none() => self.accepted_at = Some(now),
            None => {}
        }
    }

    /// The first reason stays, so both sides get the same.
    pub fn end_call(&mut self, reason: VoiceCallEndReason, at: Timestamp) {
        self.end.get_or_insert((reason, at));
        self.agent.description.clear();
        self.customer.description.clear();
    }

    pub fn end_if_overdue(&mut self, reachability: Reachability, now: Timestamp) {
        let (reason, deadline) = self.next_deadline(reachability);
        if deadline <= now {
            self.end_call(reason, deadline);
        }
    }

    fn next_deadline(&self, reachability: Reachability) -> (VoiceCallEndReason, Timestamp) {
        let end_of = |timer: SilenceTimer, since: Timestamp, limit: Millis| {
            timer.start(since, limit).earliest_end(reachability)
        };
        let agent = &self.agent;
        let customer = &self.customer;
        let (limit, seen_at) = match self.accepted_at {
            None => {
                let end = end_of(SilenceTimer::CallAnswer, self.offered_at, ANSWER_TIME);
                ((VoiceCallEndReason::Unanswered, end), agent.seen_at)
            }
            // Connected browsers watch each other, so one of them is enough.
            Some(at) if agent.is_connected && customer.is_connected => (
                (VoiceCallEndReason::TooLong, at + MAX_DURATION),
                agent.seen_at.max(customer.seen_at),
            ),
            Some(at) => {
                let end = end_of(SilenceTimer::CallSetup, at, MAX_SILENCE);
                return (VoiceCallEndReason::NoConnection, end);
            }
        };
        let end = end_of(SilenceTimer::CallConnection, seen_at, MAX_SILENCE);
        let silence = (VoiceCallEndReason::ConnectionLost, end);
        std::cmp::min_by_key(limit, silence, |(_, at)| *at)
    }

    /// When the call ends at the earliest without a further report, or when an ended call may be
    /// forgotten.
    pub fn due_at(&self) -> Timestamp {
        self.end.map_or(self.next_deadline(Reachability::ALWAYS).1, |(_, at)| at + KEPT_AFTER_END)
    }

    /// The same for each repetition of a step, so that the journal stores it once.
    pub fn event_id(&self, step: &str) -> ClientMsgId {
        ClientMsgId::derived(format_args!("{step}:{}", self.offered_at.as_millis()))
    }

    /// The command that records the offer in the conversation.
    pub fn command_for_offer(&self) -> Command {
        self.command_for_step("call_offered", false, None)
    }

    /// The commands that record the start and the end, as far as they have happened.
    pub fn commands_after_offer(&self) -> Vec<Command> {
        let is_accepted = self.accepted_at.is_some();
        let start = is_accepted.then(|| self.command_for_step("call_started", true, None));
        let end = self.end.map(|end| self.command_for_step("call_ended", is_accepted, Some(end)));
        start.into_iter().chain(end).collect()
    }

    fn command_for_step(
        &self,
        step: &str,
        is_accepted: bool,
        end: Option<(VoiceCallEndReason, Timestamp)>,
    ) -> Command {
        let length = end.zip(self.accepted_at).map(|((_, end), start)| end.since(start));
        let seconds = length.map_or(0, |length| length.get() / 1_000);
        Command::RecordVoiceCall {
            client_msg_id: self.event_id(step),
            offered_at: self.offered_at,
            is_accepted,
            end_reason: end.map_or("", |(reason, _)| reason.into()).into(),
            seconds: u32::try_from(seconds).unwrap_or(u32::MAX),
        }
    }
}
