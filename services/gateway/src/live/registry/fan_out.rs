//! The result of handing one delivery to all the connections that it concerns.

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FanOutResult {
    pub(crate) queued_count: u64,
    pub(crate) dropped_count: u64,
    /// Whether the delivery could not be decoded.
    pub(crate) is_undecodable: bool,
    /// Whether the last follower has left.
    pub(crate) lost_last_follower: bool,
}
