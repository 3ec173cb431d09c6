//! One conversation as a state machine. It is responsible for promises P2, P3 and P6 of the README.
//!
//! `Conversation::apply_command` checks a command and applies the resulting events. It must never
//! refuse the repetition of an accepted message with the same `client_msg_id`. It must never show
//! an event to an audience that may not see it.

mod activity;
mod alarm;
mod alarm_tracker;
mod apply_command;
mod assistant;
mod channels;
mod clock_jumps;
mod command;
mod command_rules;
mod customer;
mod delayed_rules;
mod erase;
mod event;
mod guests;
mod import;
mod inbox;
mod input_checks;
mod limits;
mod openings;
pub mod page_input;
mod permissions;
mod questions;
mod recent_messages;
mod rule_actions;
mod rule_reaction;
mod rule_state;
mod snooze;
mod state;
mod summary;
#[cfg(test)]
mod tests;
mod ticket;
mod transfer;
mod unserved;

pub use activity::Activity;
pub use alarm::{AlarmKind, DueQueueAlarm, LocalizedText, RaisedAlarm};
pub use alarm_tracker::{
    AlarmInputs, AlarmTracker, ConversationPhaseKind, PendingTransfer, RaisedAlarmWithTime,
    VisitorConnection,
};
pub use apply_command::AppliedCommand;
pub use assistant::{AssistantState, CONTINUES_CONVERSATION};
pub use channels::write_first::{SUBJECT_ATTRIBUTE, StaffOpening};
pub use channels::{
    MessageDelivery, MessageOrigin, OPENING_MESSAGE_SEQ, ReceivedMessage, SenderCheck,
};
pub use command::{
    AcceptedInvitation, Command, CommandEnvelope, CommandError, CommandOutcome, StartRequest,
    TransferTarget, UnservedAction,
};
pub use customer::{CustomerSignIn, EMAIL_ATTRIBUTE, SignedCustomer};
pub use erase::MessageRemovals;
pub use event::{
    Attachment, Consent, ContactDetails, ErasedReason, Event, EventBody, OfferOutcome,
    QueuedReason, ReleasedReason, ResolvedReason, UnservedReason,
};
pub use guests::{AttentionRequest, AttentionRequestKind};
pub use import::*;
pub use inbox::{AssignRequest, MessagePreview, UNSEEN_MESSAGE};
pub use input_checks::is_valid_channel_name;
pub use limits::*;
pub use openings::{ConversationOpening, PendingOpenings, has_room_to_open};
pub use questions::{AnswerInput, AskedQuestion, GivenAnswer, OfferedChoice, QuestionPart};
pub use rule_state::{FiredRule, QuickReplyHold};
pub use snooze::{CustomerState, Snooze, SnoozeRequest, WakeReason, WakesOn};
pub use state::{Conversation, ConversationPhase, Offer};
pub use summary::ConversationSummary;
pub use ticket::TicketState;
pub use unserved::{ContactStatus, QueueArrival};
