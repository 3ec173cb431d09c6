//! Mail to and from visitors and staff.

pub(crate) mod incoming;
pub(crate) mod outgoing;
