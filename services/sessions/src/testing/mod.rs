//! Test doubles: a journal that fails on demand, and a bus and an observer that record.

mod fake_journal;
mod fixture;
mod recording_bus;

pub(crate) use fake_journal::{AppendFault, FakeJournal, STALL_TIME};
pub(crate) use fixture::{
    SessionsFixture, conversation_id, gateway_id, history_query, message_command, note_command,
    run_ready_tasks, sent_seq, start_command, test_agent, test_visitor,
};
pub(crate) use recording_bus::{RecordingBus, RecordingObserver};
