//! A `ConversationRecord` says how a conversation went through the queues, for wait estimates and
//! staffing plans. Its *episodes* are the customer's visits to the queues: one begins when a
//! conversation starts or its customer reopens it.

mod builder;
mod record;

pub use builder::RecordBuilder;
pub use record::{
    AssignmentPeriod, ConversationRecord, Episode, EpisodeEnd, EpisodeStart,
    MAX_FIRST_MESSAGE_BYTES, RecordedOffer, RecordedOfferOutcome, RoutingFacts,
};
