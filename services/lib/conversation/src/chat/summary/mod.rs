//! The summary of a conversation: all that lists, queues, offers and the courier know about it. The
//! journal stores the latest one beside the events, so most readers never replay a conversation.

mod builder;
pub(crate) mod disclosure;
pub(crate) mod fields;
mod placeholders;
pub(crate) mod reply_route;
pub(crate) mod timers;
