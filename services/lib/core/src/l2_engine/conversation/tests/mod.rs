//! Tests of a conversation: step by step, and properties under any commands.

/// Asserts that a command was refused with this variant of `CommandError`.
macro_rules! assert_rejected {
    ($result:expr, $error:ident) => {{
        let result = $result;
        assert!(matches!(result, Err(CommandError::$error(_))), "{result:?}");
    }};
}

mod actions;
mod activities;
mod activity_proptests;
mod alarm_proptests;
mod alarms;
mod assistant;
mod channels;
mod clock_jumps;
mod customers;
mod delivery;
mod erase;
mod guests;
mod inbox;
mod lifecycle;
mod messengers;
mod proptests;
mod pushes;
mod questions;
mod random_commands;
mod reader_proptests;
mod request_proptests;
mod requests;
mod rule_fixture;
mod rule_proptests;
mod rules;
mod snooze;
mod supervisor_commands;
mod ticket_fields;

use super::parts::automation::UNDO_TIME;
use super::*;
use crate::ids::{ConversationId, OfferId, VisitorId};
use crate::principal::{Origin, Participant, ParticipantKind, Principal, UserRole};
use crate::rules::{RuleAction, RuleActionKind};
use crate::skills::SkillLevel;
use crate::test_support::{agent_id, at_secs, queue_id, skills};
use crate::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use uuid::Uuid;

const SITE: &str = "shop";
const VISITOR: u128 = 1;
const ANN: u128 = 10;
const BOB: u128 = 11;
const SUE: u128 = 12;

fn principal_with_id(site: &str, role: UserRole, id: u128) -> Principal {
    Principal {
        site: site.parse().unwrap(),
        role,
        id: Uuid::from_u128(id),
        name: Arc::from(format!("person {id}")),
        is_bot: false,
    }
}

fn visitor_origin() -> Origin {
    Origin::Client(principal_with_id(SITE, UserRole::Visitor, VISITOR))
}

fn agent_origin(id: u128) -> Origin {
    Origin::Client(principal_with_id(SITE, UserRole::Agent, id))
}

fn supervisor_origin() -> Origin {
    Origin::Client(principal_with_id(SITE, UserRole::Supervisor, SUE))
}

fn agent_participant(id: u128) -> Participant {
    Participant::agent_participant(agent_id(id), format!("person {id}"))
}

fn offer_id(id: u128) -> OfferId {
    OfferId::from_uuid(Uuid::from_u128(id))
}

fn start_request() -> StartRequest {
    StartRequest {
        page: Arc::from("https://shop.example/"),
        language: Arc::from("en"),
        ..StartRequest::for_queue(queue_id("sales"))
    }
}

fn start_command() -> Command {
    Command::Start(Box::new(start_request()))
}

fn send_command(id: &str, text: &str) -> Command {
    Command::send_text(id.parse().unwrap(), text.into())
}

fn note_command(id: &str) -> Command {
    Command::Note {
        client_msg_id: id.parse().unwrap(),
        text: Arc::from("psst"),
        mentions: vec![],
        attachments: vec![],
    }
}

fn mention_command(id: &str, agents: &[u128]) -> Command {
    let mentions = agents.iter().map(|id| agent_participant(*id)).collect();
    Command::Note {
        client_msg_id: id.parse().unwrap(),
        text: Arc::from("look"),
        mentions,
        attachments: vec![],
    }
}

fn whisper_command(id: &str) -> Command {
    Command::Whisper { client_msg_id: id.parse().unwrap(), text: Arc::from("be kind") }
}

fn invite_command(agent: u128) -> Command {
    Command::Invite { agent: agent_participant(agent), note: Arc::from("help me") }
}

fn leave_command(agent: Option<u128>) -> Command {
    Command::Leave { agent: agent.map(agent_id) }
}

/// The supervisor Sue, as a participant.
fn sue_participant() -> Participant {
    Participant { kind: ParticipantKind::Supervisor, ..agent_participant(SUE) }
}

fn take_over_command() -> Command {
    let by = principal_with_id(SITE, UserRole::Supervisor, SUE);
    let request = AssignRequest { by, assignee: sue_participant(), only_if_unassigned: false };
    Command::Assign { request: Box::new(request), has_reservation: true }
}

/// It is a pick if both agents are the same.
fn assign_command(by: u128, to: u128, has_reservation: bool) -> Command {
    let assignee = agent_participant(to);
    let only_if_unassigned = by == to;
    let by = principal_with_id(SITE, UserRole::Agent, by);
    let request = Box::new(AssignRequest { by, assignee, only_if_unassigned });
    Command::Assign { request, has_reservation }
}

fn offer_command(id: u128, agent: u128, expires_at: Timestamp) -> Command {
    Command::Offer { offer: offer_id(id), agent: agent_participant(agent), expires_at }
}

fn accept_command(id: u128, agent: u128) -> Command {
    Command::Accept { offer: offer_id(id), agent: agent_id(agent) }
}

fn end_offer_command(id: u128, outcome: OfferOutcome) -> Command {
    Command::EndOffer { offer: offer_id(id), outcome, reason: Arc::from("") }
}

fn contact_command(email: &str) -> Command {
    Command::ProvideContact(ContactDetails {
        email: Arc::from(email),
        phone: Arc::from(""),
        text: Arc::from("please write"),
    })
}

fn transfer_command(target: TransferTarget) -> Command {
    Command::Transfer { target, note: Arc::from("knows it all"), warm: false }
}

fn transfer_to_queue(name: &str) -> Command {
    transfer_command(TransferTarget::Queue(queue_id(name)))
}

fn warm_transfer_command(target: TransferTarget) -> Command {
    Command::Transfer { target, note: Arc::from("knows it all"), warm: true }
}

fn snooze_command(wakes_on: WakesOn, until_secs: Option<u64>) -> Command {
    Command::Snooze(SnoozeRequest { wakes_on, until: until_secs.map(at_secs), seen_seq: None })
}

fn guest_ids(conversation: &Conversation) -> Vec<u128> {
    conversation.summary().guests.iter().map(|guest| guest.id.as_u128()).collect()
}

/// The parts keep their fields private, so this changes one in a snapshot. `place` is a JSON pointer.
fn with_stored_value(conversation: &Conversation, place: &str, value: u32) -> Conversation {
    let mut snapshot = serde_json::to_value(conversation).unwrap();
    *snapshot.pointer_mut(place).unwrap() = value.into();
    serde_json::from_value(snapshot).unwrap()
}

impl Conversation {
    fn try_command(
        &mut self,
        origin: &Origin,
        command: &Command,
        secs: u64,
    ) -> Result<AppliedCommand, CommandError> {
        self.apply_command(origin, command, at_secs(secs))
    }

    /// The content of the events that the command causes.
    #[track_caller]
    fn run_command(&mut self, origin: &Origin, command: &Command, secs: u64) -> Vec<EventBody> {
        let applied = self.try_command(origin, command, secs).unwrap();
        applied.events.into_iter().map(|event| event.body).collect()
    }

    /// The offer expires after 25 s.
    fn offer_to_agent(&mut self, offer: u128, agent: u128, secs: u64) {
        self.run_command(&Origin::System, &offer_command(offer, agent, at_secs(secs + 25)), secs);
    }

    /// Returns the events of the acceptance.
    fn offer_and_accept(&mut self, offer: u128, agent: u128, secs: u64) -> Vec<EventBody> {
        self.offer_to_agent(offer, agent, secs);
        self.run_command(&Origin::System, &accept_command(offer, agent), secs)
    }
}

fn try_start(
    origin: &Origin,
    command: &Command,
    secs: u64,
) -> Result<(Conversation, AppliedCommand), CommandError> {
    let id = ConversationId::from_uuid(Uuid::from_u128(100));
    Conversation::start_conversation(id, origin, command, at_secs(secs))
}

fn new_conversation() -> (Conversation, AppliedCommand) {
    try_start(&visitor_origin(), &start_command(), 100).unwrap()
}

fn replay_events(events: &[Event]) -> Conversation {
    let mut conversation = Conversation::from_started_event(&events[0]).unwrap();
    events[1..].iter().for_each(|event| conversation.apply_event(event));
    conversation
}

/// A conversation that was opened at 100 s and assigned to Ann at 110 s.
fn conversation_with_ann() -> Conversation {
    let (mut conversation, _) = new_conversation();
    conversation.offer_to_agent(1, ANN, 105);
    conversation.run_command(&Origin::System, &accept_command(1, ANN), 110);
    conversation
}

fn assert_assigned_to(conversation: &Conversation, agent_number: u128) {
    assert!(
        matches!(conversation.phase(), ConversationPhase::Assigned { agent, .. } if agent.id == Uuid::from_u128(agent_number)),
        "{:?}",
        conversation.phase()
    );
}

fn visitor_id() -> VisitorId {
    VisitorId::from_uuid(Uuid::from_u128(VISITOR))
}
