//! Says on whose behalf a conversation is read, and which limits that reader has.
//!
//! The schema declares who may call a method, but not which conversations the call may touch. If
//! each feature checked that itself, a feature that forgot it would be open to everybody. So the
//! limits travel with the caller: the gateway puts them into `Principal::queues` when it checks the
//! token, and two places apply them. The conversation's owner does so for every read and every
//! command (`chat/decisions/permissions.rs`), and `InboxReader` does so for every list.
//!
//! For example, Alex serves only the queue `sales` on a site that limits agents to their own queues.
//! A new method that reads a resolved conversation of `general` with his `Principal` gets `NotFound`
//! from the owner, although its author has never heard of that setting.
//!
//! Work that has no caller, such as routing, must name a `SystemRight` instead. The owner then
//! checks nothing, so such code must never pass what it has read to a client without a check of its
//! own. A search for the right's name finds all of these places. The bulk reads, such as
//! `scan_event_page` and `list_conversation_summaries`, do not ask the owner at all, so they always
//! take such a right.

use crate::ConversationSummary;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::{Audience, Principal, ReadableQueues};

impl ConversationSummary {
    /// Whether the agent may read the conversation outside these queues too.
    pub fn counts_as_own(&self, agent: AgentId, queues: &ReadableQueues) -> bool {
        if *queues == ReadableQueues::NONE {
            self.current_agents().any(|own| own == agent)
        } else {
            self.involved_agents().any(|own| own == agent)
        }
    }

    /// Whether the conversation is in the caller's queues, or is their own. That lets an agent pick
    /// it and see its customer. It gives no right to read, because a colleague's live chat is
    /// private.
    pub fn is_within_limits_of(&self, caller: &Principal) -> bool {
        !caller.is_limited()
            || caller.queues.include(&self.queue)
            || self.counts_as_own(AgentId::from_uuid(caller.id), &caller.queues)
    }
}

/// The reason why Frontdesk reads a conversation without a caller. Each opens all conversations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SystemRight {
    /// Finds an agent for the conversation, or lets one pick it.
    Routing,
    /// Sends events on to a customer, a webhook or the colleague named in them.
    Delivery,
    /// Finds out whether an earlier attempt has already created the conversation.
    Creation,
    /// Keeps a customer's record, addresses and blocks in step with their conversations.
    CustomerRecords,
    /// Exports or erases personal data.
    Privacy,
    /// Checks whether the link in an email still opens its conversation.
    LinkCheck,
    /// Repairs or inspects Frontdesk's own state.
    Maintenance,
    /// Counts conversations for a report. Only supervisors read reports, and they have no limits.
    Reports,
    /// Keeps the search index and the rows of the inbox in step with the conversations.
    Indexing,
    /// Reads more for a caller whose access is already settled: the owner has just accepted their
    /// read or command, `InboxReader` has chosen the conversations, or the list has only their own.
    CheckedCaller,
}

/// On whose behalf the owner is asked for a conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReadAuthority {
    /// The owner answers `NotFound` unless the caller may read the conversation.
    Caller(Principal),
    System(SystemRight),
}

impl ReadAuthority {
    pub fn caller(&self) -> Option<&Principal> {
        match self {
            Self::Caller(principal) => Some(principal),
            Self::System(_) => None,
        }
    }

    /// The events that the reader may see.
    pub fn audience(&self) -> Audience {
        self.caller().map_or(Audience::Internal, Principal::audience)
    }
}

impl From<&Principal> for ReadAuthority {
    fn from(caller: &Principal) -> Self {
        Self::Caller(caller.clone())
    }
}

impl From<SystemRight> for ReadAuthority {
    fn from(right: SystemRight) -> Self {
        Self::System(right)
    }
}
