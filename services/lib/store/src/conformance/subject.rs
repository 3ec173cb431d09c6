//! The journal under test, which a test can close and open again.

use crate::journal::Journal;
use async_trait::async_trait;
use std::sync::Arc;

/// How a journal ends before it is opened again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JournalShutdown {
    /// With a call of `close`.
    Orderly,
    /// Without warning, as far as the implementation allows.
    Abrupt,
}

/// A journal under test.
#[async_trait]
pub trait JournalSubject: Send {
    /// Tests must drop their clones before they reopen the journal.
    fn journal(&self) -> Arc<dyn Journal>;

    /// Ends the journal and opens it again on the same storage.
    async fn shut_down_and_reopen_journal(&mut self, shutdown: JournalShutdown);
}
