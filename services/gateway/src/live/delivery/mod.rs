//! Brings the events of conversations to the connections that follow them. It is responsible for
//! guarantee P4 in the handbook.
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
//! A lost last event of a conversation leaves no gap that a reader could see. So each process
//! numbers its batches to each gateway, and repeats its latest number after a second of silence
//! (`numbering` in the bus). While the numbers are complete, the gateway checks nothing. After a gap,
//! `loss_recovery` compares the cursors with the heads, but only in the shards of that sender. It
//! reads a thousand heads with one call, and pauses between its rounds, so an outage of Redis
//! causes no stampede. If the sender has the role `routing`, the agents also get their offers and
//! assignments again, and if it is a courier, `lists` asks the desk for changed rows. A lost hint
//! stays lost. Hints that are dropped on purpose cause no check, because that happens before a
//! batch gets its number, or after it has arrived.
//!
//! An event may also be stored without ever getting into a batch. If its owner dies or its shard
//! moves, the gateway attaches to the new owner, whose answer has the heads. If a shard restarts
//! after a panic, it asks its gateways for a check. If the outcome of an append is unknown, the
//! owner reads the journal, and publishes what it finds. If the journal has lost events in a
//! failover, the owner publishes a `JournalLoss`; should that get lost, the check finds the readers
//! who are ahead of the head. A gateway that restarts has no readers, and they bring their cursors
//! when they return.

pub(crate) mod conversation_follower;
pub(crate) mod direct_delivery;
pub(crate) mod dispatch;
pub(crate) mod following;
pub(crate) mod history_budget;
pub(crate) mod loss_recovery;
