//! The steps on a message's way, as logs and metrics name them.

use strum::VariantNames;

/// A step between a client's message and its acknowledgement or delivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, VariantNames)]
#[strum(serialize_all = "snake_case")]
pub enum MessageStep {
    /// From the gateway's receipt to its answer. Contains the next four steps.
    Acknowledgement,
    /// Until the owner in another process has answered. Contains the next three steps.
    OwnerAnswer,
    /// Until the shard has an owner that can be reached.
    OwnerLookup,
    ConversationLoad,
    JournalCommit,
    /// From the owner's publish to the gateway.
    BusTransit,
    /// From an event that the bus has lost until the gateway notices the gap.
    LostDelivery,
    /// A gateway reads events that a client has missed.
    HistoryRead,
    /// The client's socket accepts no more bytes.
    ClientSocket,
}
