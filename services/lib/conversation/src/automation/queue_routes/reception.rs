//! The settings by which the owner of a conversation chooses the queue of a request.

use super::QueueRoute;
use frontdesk_core::ids::{CalendarId, QueueId};
use std::collections::BTreeMap;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReceptionPolicy {
    pub(crate) routes: Vec<QueueRoute>,
    pub(crate) default_queue: QueueId,
    /// All queues of the site. `None` if a queue's hours change nothing for its customers.
    pub(crate) queues: BTreeMap<QueueId, Option<QueueClosing>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct QueueClosing {
    pub(crate) hours: CalendarId,
    /// Takes the requests while the queue is closed.
    pub(crate) fallback: Option<QueueId>,
}
