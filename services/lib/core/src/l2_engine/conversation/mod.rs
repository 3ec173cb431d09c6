//! One conversation as a state machine. It is responsible for promises P2, P3 and P6 of the README.
//!
//! `Conversation::apply_command` checks a command and applies the resulting events. It must never
//! reject the repetition of an accepted message with the same `client_msg_id`. It must never show
//! an event to an audience that may not see it.

mod absent_visitor;
mod actions;
mod activity;
mod apply_command;
mod assignment;
mod automation;
mod begin;
mod channels;
mod clock_jumps;
mod command;
mod command_rules;
mod company;
mod correspondents;
mod customer;
pub mod email_facts;
mod erase;
mod event;
mod guests;
mod import;
mod inbox;
mod input_checks;
mod intent;
mod labels;
mod links;
mod messenger_facts;
mod openings;
mod permissions;
mod readers;
mod recent_messages;
mod request;
mod snooze;
mod state;
mod summary;
mod surveys;
#[cfg(test)]
mod tests;
mod ticket;
mod timer_list;
mod transfer;
mod unserved;

pub use crate::addresses::SenderCheck;
pub use crate::protocol_limits::*;
pub use actions::{
    ASSISTANT_ACTION, ActionCustomer, ActionField, ActionKind, ActionLinkTexts, ActionOutcome,
    ActionProposal, ActionReport, AfterAction, ArgumentSchema, CONFIRMATION_QUESTION,
    PendingAction, VerifiedCustomer,
};
pub(crate) use activity::TRANSCRIPT_ACTIVITY;
pub use activity::{Activity, DELIVERY_ACTIVITY, NOTE_EDITED_ACTIVITY, VISITED_PAGES_ACTIVITY};
pub use apply_command::AppliedCommand;
pub use automation::alarm::RaisedAlarm;
pub use automation::alarm_tracker::{
    AlarmInputs, AlarmTracker, ConversationPhaseKind, PendingTransfer, VisitorConnection,
};
pub use automation::assistant::CONTINUES_CONVERSATION;
pub(crate) use automation::assistant_reply::{ANSWERED_ARTICLES, OFFERED_ARTICLES};
pub use automation::assistant_reply::{
    ASSISTANT_ASKED, ASSISTANT_CONFIRMED, ASSISTANT_HANDED_OVER, ASSISTANT_REPLIED, AssistantReply,
    CitedArticle,
};
pub use automation::delayed_rules::count_chats_up_to;
pub use automation::model_step_record::{ASSISTANT_STEP, ModelStepRecord};
pub use automation::questions::{AskedQuestion, OfferedChoice, QuestionPart};
pub use automation::rule_state::FiredRule;
pub use channels::write_first::{SUBJECT_ATTRIBUTE, StaffOpening};
pub use channels::{
    AddressCorrection, DeliveryOutcome, DeliveryReport, DeliveryResult, MAX_COPIES,
    MessageDelivery, MessageOrigin, OPENING_MESSAGE_SEQ, RESEND_MARK, ReceivedMessage, Recipients,
    ReplyContent, SCHEDULED_PREFIX, SENDING_PATIENCE, ScheduledReply, SendTime,
};
pub use command::{
    AcceptedInvitation, Command, CommandEnvelope, CommandError, CommandOutcome, StartRequest,
    TransferTarget, UnservedAction,
};
pub use company::CompanyFacts;
pub use customer::{
    CustomerSignIn, EMAIL_ATTRIBUTE, SignedCustomer, clean_visitor_name, is_reserved_attribute,
};
pub use erase::MessageRemovals;
pub use event::{
    Attachment, Consent, ContactDetails, ErasedReason, Event, EventBody, OfferOutcome,
    QueuedReason, ReleasedReason, UnservedReason,
};
pub use guests::{AttentionRequest, AttentionRequestKind};
pub use import::*;
pub use inbox::{AssignRequest, MessagePreview, UNSEEN_MESSAGE, UnassignedReason};
pub use input_checks::is_valid_channel_name;
pub use intent::MessageIntent;
pub use links::{
    CopiedMessage, GroupStep, LinkHistory, LinkKind, LinkedConversation, LinkedOpening,
    LinkedSummaries, copy_message_id, quote_for_forward,
};
pub use messenger_facts::{
    BUTTON_KEY, ECHO_PREFIX, FILES_OF_KEY, QUOTED_SEQ_KEY, RECIPIENT_ACTIVITY, REFERRAL_KEYS,
    WINDOW_KEY, WRITTEN_AT_KEY, is_messenger,
};
pub use openings::{ConversationOpening, PendingOpenings, may_open_conversation};
pub use permissions::COLLABORATOR_REJECTION;
pub use readers::{Disclosure, ReaderHistory};
pub use request::{
    AutomationHold, AutomationStep, Exchange, Outcome, Request, RequestClocks, RequestParts, Turn,
};
pub use snooze::{CustomerState, Snooze, SnoozeRequest, WakeReason, WakesOn};
pub use state::{Conversation, ConversationPhase, Offer};
pub use summary::ConversationSummary;
pub use ticket::TicketState;
pub use ticket::subject::{SUBJECT_ACTIVITY, check_subject};
pub use timer_list::{NO_TIMER, TicketFilter, TicketPosition};
pub use unserved::{ContactStatus, QueueArrival};
