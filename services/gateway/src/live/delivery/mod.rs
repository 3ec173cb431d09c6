//! Brings the events of conversations to the connections that follow them. It is responsible for
//! promise P4 of the README.
//!
//! A gateway attaches itself to the owner of each conversation that one of its clients reads. The
//! owner publishes its events on the bus, in one batch for each gateway, so the bus needs no
//! channel for each conversation.
//!
//! The bus is fast, but may lose events, and a reader also misses some when it reconnects or reads
//! too slowly. All three cases have one remedy. Each reader has a cursor, which is the last `seq`
//! that it has received, and each event names its predecessor. If Ada's cursor is 7 and the next
//! event follows 9, the gateway reads everything after 7 from the journal. A client may therefore
//! resume from any `seq`, at any time and on any gateway.
//!
//! An event that changes the conversation's state carries the new state, and so does each page of
//! missed events. `sessions` encodes it for each audience (`shard/state_push.rs`), and the gateway
//! only appends it to the event's frame.
//!
//! A lost last event leaves no gap that a reader could see. So the owner follows each change with
//! three reminders that carry the conversation's latest `seq`. When the bus itself reports a loss,
//! `loss_recovery` compares the cursors with the heads, while live delivery continues.

pub(crate) mod conversation_follower;
pub(crate) mod direct_delivery;
pub(crate) mod dispatch;
pub(crate) mod following;
pub(crate) mod history_budget;
pub(crate) mod loss_recovery;
