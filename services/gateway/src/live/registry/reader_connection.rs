//! A connection as the delivery of events sees it: who reads, where the frames go, and which
//! conversations it follows.

use super::reader_cursor::ReaderCursor;
use crate::live::frames::outbox::Outbox;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConnectionId, ConversationId, Seq};
use frontdesk_core::principal::{Audience, Principal, UserRole};
use frontdesk_telemetry::traces::{Span, TraceSpanKind, TracedRole};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of conversations that a connection may follow.
pub(crate) const MAX_FOLLOWED_CONVERSATIONS: usize = 1_000;

pub(crate) struct ReaderConnection {
    pub(crate) connection_id: ConnectionId,
    pub(crate) principal: Principal,
    pub(crate) outbox: Arc<Outbox>,
    pub(super) followed_conversations: Mutex<Vec<ConversationId>>,
    /// The client has named these cursors, but the owners did not answer.
    unresumed_cursors: Mutex<BTreeMap<ConversationId, ReaderCursor>>,
}

impl ReaderConnection {
    pub(crate) fn new(
        connection_id: ConnectionId,
        principal: Principal,
        outbox: Arc<Outbox>,
    ) -> Self {
        Self {
            connection_id,
            principal,
            outbox,
            followed_conversations: Mutex::default(),
            unresumed_cursors: Mutex::default(),
        }
    }

    /// Records the way of the next frame from the bus to the socket.
    pub(super) fn trace_next_delivery(&self, trace: TraceContext) {
        let kind = TraceSpanKind::Consumer;
        let mut span = Span::new_child(TracedRole::Gateway, "gateway.delivery", kind, trace);
        span.set_attribute("frontdesk.reader", self.principal.role.as_str());
        span.set_attribute("frontdesk.connection.id", self.connection_id.to_string());
        self.outbox.trace_next_frame(span);
    }

    pub(crate) fn remember_unresumed_cursor(&self, id: ConversationId, cursor: ReaderCursor) {
        let mut cursors = self.unresumed_cursors.lock();
        if cursors.len() < MAX_FOLLOWED_CONVERSATIONS {
            cursors.insert(id, cursor);
        }
    }

    pub(crate) fn forget_unresumed_cursor(&self, id: ConversationId) {
        self.unresumed_cursors.lock().remove(&id);
    }

    /// The position from which the gateway follows a conversation without a request of the client.
    pub(crate) fn unresumed_cursor_or_start(&self, id: ConversationId) -> ReaderCursor {
        self.unresumed_cursors.lock().get(&id).copied().unwrap_or_else(|| Seq::ZERO.into())
    }

    pub(crate) fn is_visitor(&self) -> bool {
        self.principal.role == UserRole::Visitor
    }

    /// The oldest subscription, if there is no room for another. It then counts as the newest.
    pub(crate) fn rotate_subscriptions_if_full(&self) -> Option<ConversationId> {
        let mut followed = self.followed_conversations.lock();
        if followed.len() < MAX_FOLLOWED_CONVERSATIONS {
            return None;
        }
        followed.rotate_left(1);
        followed.last().copied()
    }

    /// The events that this reader may see.
    pub(crate) fn audience(&self) -> Audience {
        self.principal.audience()
    }
}
