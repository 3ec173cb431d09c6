//! Remembers which accesses the audit log already has, so that a connection records each only once.

use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::access::audit::AuditAction;
use parking_lot::Mutex;
use std::collections::HashSet;

/// The accesses of one connection that are already in the audit log.
#[derive(Default)]
pub(crate) struct RecordedAccesses(pub(super) Mutex<HashSet<(AuditAction, ConversationId)>>);
