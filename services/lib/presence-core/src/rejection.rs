//! The reasons for which the presence group rejects a command.

use frontdesk_core::rejection;
use serde::{Deserialize, Serialize};

/// Why a command was rejected. A repetition gets the same answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Serialize, Deserialize, thiserror::Error, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PresenceRejection {
    #[error("the agent has never connected")]
    UnknownAgent,
    /// The node has not joined in this role, or is dead.
    #[error("the node has not joined in this role")]
    UnknownNode,
    #[error("the node was restarted and has a newer id")]
    StaleNode,
    #[error("the node is draining and gets no more shards")]
    Draining,
    #[error("{}", rejection::AGENT_NOT_CONNECTED)]
    NotConnected,
    #[error("{}", rejection::AGENT_NOT_ONLINE)]
    NotOnline,
    #[error("{}", rejection::AGENT_FULL)]
    NoRoom,
    #[error("{}", rejection::AGENT_AT_QUEUE_LIMIT)]
    QueueLimitReached,
    /// The reservation does not exist, and is not remembered as expired.
    #[error("the reservation does not exist")]
    NoReservation,
    /// The reservation would be in the past.
    #[error("the reservation has expired")]
    Expired,
    #[error("the capacity is not within 1 to 100")]
    BadCapacity,
    #[error("the number of slots is not within 1 to 100")]
    BadWeight,
    #[error("the name, the reason or the list of queues is too long")]
    TooLong,
    #[error("there are too many agents, connections or nodes")]
    LimitReached,
    #[error("a process is too old for the data format")]
    UnknownFormat,
}
